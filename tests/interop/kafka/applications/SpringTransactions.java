// Copies the records of "words" to "echoes" in transactions, as a member of a KIP-848 group. Every
// twentieth call of the listener fails after its write. Its argument is the brokers.

import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.transaction.KafkaTransactionManager;

@Configuration(proxyBeanMethods = false)
@EnableKafka
public class SpringTransactions {
  private static String brokers;
  private final AtomicInteger calls = new AtomicInteger();
  private final KafkaTemplate<String, String> template = new KafkaTemplate<>(
      new DefaultKafkaProducerFactory<>(
          Map.of("bootstrap.servers", brokers, "transactional.id", "spring-"),
          StringSerializer::new, StringSerializer::new));

  public static void main(String[] arguments) {
    brokers = arguments[0];
    new AnnotationConfigApplicationContext(SpringTransactions.class).registerShutdownHook();
  }

  @KafkaListener(id = "spring", topics = "words", concurrency = "2")
  public void echo(String line) {
    template.send("echoes", line).join();
    if (calls.incrementAndGet() % 20 == 0) throw new IllegalStateException("a planned failure");
  }

  @Bean
  ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
    var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
    factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(
        Map.of("bootstrap.servers", brokers, "auto.offset.reset", "earliest",
            "isolation.level", "read_committed", "group.protocol", "consumer"),
        StringDeserializer::new, StringDeserializer::new));
    factory.getContainerProperties().setKafkaAwareTransactionManager(
        new KafkaTransactionManager<>(template.getProducerFactory()));
    return factory;
  }
}
