// Checks of Spring's @JmsListener, with transacted sessions as in Spring Boot.

import jakarta.jms.Connection;
import jakarta.jms.Message;
import jakarta.jms.MessageConsumer;
import jakarta.jms.Session;
import jakarta.jms.TemporaryQueue;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.qpid.jms.JmsQueue;
import org.apache.qpid.jms.JmsTopic;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jms.annotation.EnableJms;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.jms.connection.CachingConnectionFactory;
import org.springframework.jms.core.JmsTemplate;
import org.springframework.jms.listener.DefaultMessageListenerContainer;

@EnableJms
public class SpringChecks {
  static final BlockingQueue<String> EVENTS = new LinkedBlockingQueue<>();

  @Bean
  DefaultJmsListenerContainerFactory jmsListenerContainerFactory() {
    var factory = new DefaultJmsListenerContainerFactory();
    factory.setConnectionFactory(JmsChecks.factory(1));
    factory.setSessionTransacted(true);
    factory.setErrorHandler(error -> {});
    return factory;
  }

  @Bean
  DefaultJmsListenerContainerFactory topics() {
    var factory = new DefaultJmsListenerContainerFactory();
    factory.setConnectionFactory(JmsChecks.factory(2));
    factory.setSessionTransacted(true);
    factory.setPubSubDomain(true);
    factory.setSubscriptionDurable(true);
    factory.setSubscriptionShared(true);
    return factory;
  }

  // The test has declared this queue with a delivery limit and a dead-letter queue.
  @JmsListener(destination = "requests")
  String reply(String request) {
    return "reply to " + request;
  }

  @JmsListener(id = "events", destination = "events/eu", subscription = "audit",
      selector = JmsChecks.RED, concurrency = "2", containerFactory = "topics")
  void onEvent(String event) {
    EVENTS.add(event);
  }

  static void requestAndReply() throws Exception {
    var connections = new CachingConnectionFactory(JmsChecks.factory(2));
    try {
      var template = new JmsTemplate(connections);
      template.setReceiveTimeout(JmsChecks.HANG_MS);
      Message reply = template.sendAndReceive("requests", s -> s.createTextMessage("this"));
      JmsChecks.expect("reply to this", reply.getBody(String.class));
    } finally {
      connections.destroy();
    }
  }

  // The request is not acknowledged without its reply, and the listener continues.
  static void replyQueueHasGone() throws Exception {
    try (Connection connection = JmsChecks.connect(2, null)) {
      Session session = connection.createSession();
      TemporaryQueue gone = session.createTemporaryQueue();
      Message request = session.createTextMessage("unanswerable");
      request.setJMSReplyTo(gone);
      gone.delete();
      session.createProducer(new JmsQueue("requests")).send(request);
      MessageConsumer failed = session.createConsumer(new JmsQueue("failed-requests"));
      JmsChecks.expect("unanswerable", failed.receive(JmsChecks.HANG_MS).getBody(String.class));
    }
    requestAndReply();
  }

  static void sharedDurableListener(DefaultMessageListenerContainer container) throws Exception {
    long deadline = System.currentTimeMillis() + JmsChecks.HANG_MS;
    while (!container.isRegisteredWithDestination() && System.currentTimeMillis() < deadline)
      Thread.sleep(20);
    container.shutdown();
    try (Connection connection = JmsChecks.connect(1, null)) {
      JmsChecks.send(connection, new JmsTopic("events/eu"), "red", "blue", "red");
    }
    container.initialize();
    container.start();
    for (String expected : List.of("red", "red"))
      JmsChecks.expect(expected, EVENTS.poll(JmsChecks.HANG_MS, TimeUnit.MILLISECONDS));
  }

  static void run() {
    try (var context = new AnnotationConfigApplicationContext(SpringChecks.class)) {
      var listeners = context.getBean(JmsListenerEndpointRegistry.class);
      var events = listeners.getListenerContainer("events");
      JmsChecks.check("Spring: request and reply", SpringChecks::requestAndReply);
      JmsChecks.check("Spring: the reply queue has gone", SpringChecks::replyQueueHasGone);
      JmsChecks.check(
          "Spring: shared durable listener",
          () -> sharedDurableListener((DefaultMessageListenerContainer) events));
    }
  }
}
