// Counts the last word of each record of the topic "words", and writes the counts to "counts".
// Its arguments are the brokers, a folder for its state, and further settings as KEY=VALUE.

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;

public class WordCount {
  public static void main(String[] arguments) {
    StreamsBuilder builder = new StreamsBuilder();
    builder.<String, String>stream("words")
        .groupBy((key, line) -> line.substring(line.lastIndexOf(' ') + 1), Grouped.as("words"))
        .count(Materialized.as("store"))
        .toStream()
        .mapValues(count -> count.toString())
        .to("counts");
    // Without a cache, each record reaches the changelog, so there is something to compact.
    Map<String, Object> settings = new HashMap<>(Map.of(
        "application.id", "count",
        "bootstrap.servers", arguments[0],
        "state.dir", arguments[1],
        "default.key.serde", Serdes.StringSerde.class,
        "default.value.serde", Serdes.StringSerde.class,
        "statestore.cache.max.bytes", 0,
        "commit.interval.ms", 500,
        "repartition.purge.interval.ms", 500));
    for (int index = 2; index < arguments.length; index++) {
      String[] setting = arguments[index].split("=", 2);
      settings.put(setting[0], setting[1]);
    }
    KafkaStreams streams = new KafkaStreams(builder.build(), new StreamsConfig(settings));
    Runtime.getRuntime().addShutdownHook(new Thread(() -> streams.close(
        CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP))));
    streams.start();
  }
}
