// Follows all partitions of a topic, and sends single records to some of them. It prints the fewest
// bytes that the consumer has received for a delivery. Its arguments are the brokers, the topic, and
// the number of records.

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class FollowPartitions {
  public static void main(String[] arguments) throws Exception {
    String topic = arguments[1];
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", arguments[0],
        "client.id", "follower",
        "auto.offset.reset", "earliest",
        "key.serializer", StringSerializer.class,
        "value.serializer", StringSerializer.class,
        "key.deserializer", StringDeserializer.class,
        "value.deserializer", StringDeserializer.class);
    try (var producer = new KafkaProducer<String, String>(settings);
         var consumer = new KafkaConsumer<String, String>(settings)) {
      var partitions = producer.partitionsFor(topic).stream()
          .map(one -> new TopicPartition(topic, one.partition())).toList();
      consumer.assign(partitions);
      var bytes = consumer.metrics().get(new MetricName(
          "incoming-byte-total", "consumer-metrics", "", Map.of("client-id", "follower")));
      double fewest = Double.MAX_VALUE;
      for (int number = 0; number < Integer.parseInt(arguments[2]); number++) {
        // The session forgets a paused partition, and gets it back before its record.
        consumer.resume(consumer.paused());
        consumer.pause(List.of(partitions.get((number / 5 + 1) * 5)));
        double before = (double) bytes.metricValue();
        int partition = partitions.get(number).partition();
        producer.send(new ProducerRecord<>(topic, partition, "key", "" + number)).get();
        var records = consumer.poll(Duration.ofMinutes(1));
        if (records.count() != 1 || !records.iterator().next().value().equals("" + number))
          throw new IllegalStateException("record " + number + " has not arrived alone");
        double received = (double) bytes.metricValue() - before;
        if (received > 0) fewest = Math.min(fewest, received);
      }
      System.out.println(fewest);
    }
  }
}
