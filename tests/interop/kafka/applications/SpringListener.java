// Declares the topic "echoes", and copies the records of "words" to it.
// Its argument is the brokers.

import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.messaging.handler.annotation.SendTo;

@Configuration(proxyBeanMethods = false)
@EnableKafka
public class SpringListener {
  private static String brokers;

  public static void main(String[] arguments) {
    brokers = arguments[0];
    new AnnotationConfigApplicationContext(SpringListener.class).registerShutdownHook();
  }

  @KafkaListener(id = "spring", topics = "words", concurrency = "2")
  @SendTo("echoes")
  public String echo(String line) {
    return line;
  }

  @Bean
  KafkaAdmin admin() {
    return new KafkaAdmin(Map.of("bootstrap.servers", brokers));
  }

  @Bean
  NewTopic echoes() {
    return TopicBuilder.name("echoes").partitions(2).replicas(3).build();
  }

  @Bean
  ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
    var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
    factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(
        Map.of("bootstrap.servers", brokers, "auto.offset.reset", "earliest"),
        StringDeserializer::new, StringDeserializer::new));
    factory.setReplyTemplate(new KafkaTemplate<>(new DefaultKafkaProducerFactory<>(
        Map.of("bootstrap.servers", brokers), StringSerializer::new, StringSerializer::new)));
    return factory;
  }
}
