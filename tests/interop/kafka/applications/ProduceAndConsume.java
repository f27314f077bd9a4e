// Produces numbered records in two rounds. After each, a new member of one group reads and commits
// them, and prints each as "ROUND PARTITION OFFSET VALUE". Its arguments are the brokers, a topic
// with two partitions, and the number of records in a round.

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class ProduceAndConsume {
  public static void main(String[] arguments) throws Exception {
    String topic = arguments[1];
    int count = Integer.parseInt(arguments[2]);
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", arguments[0],
        "group.id", topic,
        "auto.offset.reset", "earliest",
        "key.serializer", StringSerializer.class,
        "value.serializer", StringSerializer.class,
        "key.deserializer", StringDeserializer.class,
        "value.deserializer", StringDeserializer.class);
    for (int round = 0; round < 2; round++) {
      try (var producer = new KafkaProducer<String, String>(settings)) {
        for (int number = round * count; number < (round + 1) * count; number++)
          producer.send(new ProducerRecord<>(topic, number % 2, "key", "" + number)).get();
      }
      try (var consumer = new KafkaConsumer<String, String>(settings)) {
        consumer.subscribe(List.of(topic));
        for (int received = 0; received < count;) {
          for (var record : consumer.poll(Duration.ofSeconds(1))) {
            System.out.println(
                round + " " + record.partition() + " " + record.offset() + " " + record.value());
            received++;
          }
        }
        consumer.commitSync();
      }
    }
  }
}
