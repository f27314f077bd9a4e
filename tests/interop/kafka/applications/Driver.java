// The driver for Java's client. ../drivers/README.md describes its commands and events.

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Scanner;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Driver {
  static void report(String line) {
    System.out.println(line.replace('\n', ' '));
  }

  static void keepConsuming(Map<String, Object> common, String[] words) {
    var settings = new HashMap<>(common);
    settings.put("group.id", words[2]);
    settings.put("auto.offset.reset", "earliest");
    if (words.length > 3) settings.put("isolation.level", words[3]);
    if (words.length > 4) settings.put("client.rack", words[4]);
    var text = new StringDeserializer();
    while (true) {
      try (var consumer = new KafkaConsumer<>(settings, text, text)) {
        consumer.subscribe(List.of(words[1]));
        while (true) {
          for (var record : consumer.poll(Duration.ofSeconds(1))) {
            report("record " + words[2] + " " + record.partition() + " " + record.offset() + " "
                + Objects.toString(record.value(), ""));
          }
        }
      } catch (RuntimeException error) {
        report("restart " + words[2] + " " + error);
      }
      LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
    }
  }

  public static void main(String[] arguments) throws Exception {
    Map<String, Object> common =
        Map.of("client.id", arguments[1], "bootstrap.servers", arguments[2]);
    var producer = new KafkaProducer<>(common, new StringSerializer(), new StringSerializer());
    var build = new Properties();
    build.load(Driver.class.getResourceAsStream("/kafka/kafka-version.properties"));
    report("version " + build.getProperty("version"));
    for (var input = new Scanner(System.in); input.hasNextLine();) {
      String[] words = input.nextLine().split(" ");
      if (words[0].equals("consume")) {
        new Thread(() -> keepConsuming(common, words)).start();
      } else {
        producer.send(new ProducerRecord<>(words[1], words[2], words[2]), (stored, error) ->
            report(error == null ? "sent " + words[2] : "failed " + words[2] + " " + error));
      }
    }
    System.exit(0);
  }
}
