// Checks of JMS with Qpid JMS. The arguments are the nodes' addresses. It prints "ok NAME" or
// "not ok NAME: why" for each check, and "want ACTION" for a fault, after which it reads a line.

import jakarta.jms.Connection;
import jakarta.jms.ConnectionFactory;
import jakarta.jms.InvalidClientIDException;
import jakarta.jms.InvalidDestinationException;
import jakarta.jms.JMSContext;
import jakarta.jms.JMSException;
import jakarta.jms.Message;
import jakarta.jms.MessageConsumer;
import jakarta.jms.Queue;
import jakarta.jms.Session;
import jakarta.jms.TemporaryQueue;
import jakarta.jms.TemporaryTopic;
import jakarta.jms.Topic;
import jakarta.jms.TransactionRolledBackRuntimeException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.apache.qpid.jms.JmsConnectionFactory;
import org.apache.qpid.jms.JmsQueue;
import org.apache.qpid.jms.JmsTopic;

public final class JmsChecks {
  static final long HANG_MS = 60_000;
  static final String RED = "colour = 'red'";
  static final BufferedReader INPUT = new BufferedReader(new InputStreamReader(System.in));
  static String[] nodes;

  interface Action {
    void run() throws Exception;
  }

  static ConnectionFactory factory(int node) {
    return new JmsConnectionFactory("guest", "guest", "amqp://" + nodes[node - 1]);
  }

  static Connection connect(int node, String clientId) throws JMSException {
    Connection connection = factory(node).createConnection();
    try {
      if (clientId != null) connection.setClientID(clientId);
      connection.start();
    } catch (JMSException refused) {
      connection.close();
      throw refused;
    }
    return connection;
  }

  static void expect(Object expected, Object found) {
    if (!Objects.equals(expected, found))
      throw new AssertionError("expected " + expected + ", but found " + found);
  }

  static void expectError(Class<? extends Exception> type, Action action) throws Exception {
    try {
      action.run();
    } catch (Exception error) {
      if (type.isInstance(error)) return;
      throw error;
    }
    throw new AssertionError("expected " + type.getSimpleName());
  }

  static void send(Connection connection, Topic topic, String... colours) throws JMSException {
    try (Session session = connection.createSession()) {
      for (String colour : colours) {
        Message message = session.createTextMessage(colour);
        message.setStringProperty("colour", colour);
        session.createProducer(topic).send(message);
      }
    }
  }

  // The client drains its link before it reports that there is no message.
  static List<String> take(MessageConsumer consumer) throws JMSException {
    List<String> bodies = new ArrayList<>();
    for (Message one; (one = consumer.receiveNoWait()) != null; )
      bodies.add(one.getBody(String.class));
    return bodies;
  }

  static void want(String action) throws IOException {
    System.out.println("want " + action);
    INPUT.readLine();
  }

  static void commitToNewQueue() {
    Queue queue = new JmsQueue("orders/eu");
    try (JMSContext context = factory(1).createContext(JMSContext.SESSION_TRANSACTED)) {
      context.createProducer().send(queue, "first").send(queue, "second");
      context.commit();
      try (var consumer = context.createConsumer(queue)) {
        expect("first", consumer.receiveBody(String.class, HANG_MS));
        expect("second", consumer.receiveBody(String.class, HANG_MS));
      }
    }
  }

  static void deletedTemporaryDestinations() throws Exception {
    try (Connection owner = connect(1, null);
        Connection other = connect(2, null);
        JMSContext context = factory(2).createContext(JMSContext.SESSION_TRANSACTED)) {
      TemporaryQueue queue = owner.createSession().createTemporaryQueue();
      TemporaryTopic topic = owner.createSession().createTemporaryTopic();
      queue.delete();
      topic.delete();
      Session session = other.createSession();
      for (var gone : List.of(queue, topic)) {
        // A destination that has come through a message does not know that it was deleted.
        Message request = session.createMessage();
        request.setJMSReplyTo(gone);
        session.createProducer(new JmsQueue("carrier")).send(request);
        try (MessageConsumer consumer = session.createConsumer(new JmsQueue("carrier"))) {
          var replyTo = consumer.receive(HANG_MS).getJMSReplyTo();
          expectError(InvalidDestinationException.class, () -> session.createProducer(replyTo));
          expectError(
              InvalidDestinationException.class,
              () -> session.createProducer(null).send(replyTo, session.createMessage()));
          context.createProducer().send(replyTo, "lost");
          expectError(TransactionRolledBackRuntimeException.class, context::commit);
        }
      }
    }
  }

  static void temporaryTopic() throws Exception {
    try (Connection owner = connect(1, null);
        Connection other = connect(2, null)) {
      Session session = owner.createSession();
      TemporaryTopic topic = session.createTemporaryTopic();
      send(other, topic, "early");
      MessageConsumer all = session.createConsumer(topic), red = session.createConsumer(topic, RED);
      send(other, topic, "blue", "red");
      expect(List.of("blue", "red"), take(all));
      expect(List.of("red"), take(red));
    }
  }

  static void noLocal() throws Exception {
    Topic topic = new JmsTopic("/chat/lobby");
    try (Connection own = connect(1, "chatter");
        Connection other = connect(1, null)) {
      MessageConsumer plain = own.createSession().createConsumer(topic, null, true);
      MessageConsumer durable = own.createSession().createDurableConsumer(topic, "s", null, true);
      send(own, topic, "own");
      send(other, topic, "other");
      expect(List.of("other"), take(plain));
      expect(List.of("other"), take(durable));
    }
  }

  static void durableSubscription() throws Exception {
    Topic topic = new JmsTopic("prices/eu");
    try (Connection connection = connect(1, "shop")) {
      connection.createSession().createDurableConsumer(topic, "s", RED, false);
      expectError(InvalidClientIDException.class, () -> connect(2, "shop"));
    }
    try (Connection connection = connect(2, "shop")) {
      Session session = connection.createSession();
      send(connection, topic, "red", "blue");
      try (MessageConsumer resumed = session.createDurableConsumer(topic, "s", RED, false)) {
        expect(List.of("red"), take(resumed));
      }
      expectError(JMSException.class, () -> session.createSharedDurableConsumer(topic, "s"));
      send(connection, topic, "red");
      try (MessageConsumer changed = session.createDurableConsumer(topic, "s")) {
        send(connection, topic, "blue");
        expect(List.of("blue"), take(changed));
      }
      session.unsubscribe("s");
      expectError(InvalidDestinationException.class, () -> session.unsubscribe("s"));
    }
  }

  static void sharedSubscriptions() throws Exception {
    Topic topic = new JmsTopic("jobs");
    try (Connection first = connect(1, null);
        Connection second = connect(2, null)) {
      Session one = first.createSession(), two = second.createSession();
      var durable =
          List.of(
              one.createSharedDurableConsumer(topic, "s"),
              two.createSharedDurableConsumer(topic, "s"));
      var plain =
          List.of(one.createSharedConsumer(topic, "s"), two.createSharedConsumer(topic, "s"));
      send(first, topic, "a", "b", "c", "d");
      for (var consumers : List.of(durable, plain)) {
        List<String> bodies = take(consumers.get(0));
        bodies.addAll(take(consumers.get(1)));
        Collections.sort(bodies);
        expect(List.of("a", "b", "c", "d"), bodies);
        consumers.get(0).close();
      }
      expectError(JMSException.class, () -> one.unsubscribe("s"));
      expectError(JMSException.class, () -> one.createSharedConsumer(topic, "s", RED));
      two.close();
      send(first, topic, "e");
      expect(List.of(), take(one.createSharedConsumer(topic, "s")));
      try (MessageConsumer resumed = one.createSharedDurableConsumer(topic, "s")) {
        expect(List.of("e"), take(resumed));
      }
      one.unsubscribe("s");
    }
  }

  // The client reconnects by itself, with its client id, and resumes its subscription.
  static void failover(String fault, String repair) throws Exception {
    Topic topic = new JmsTopic(fault);
    String url =
        "failover:(amqp://%s,amqp://%s)?failover.nested.amqp.idleTimeout=4000&jms.clientID=%s"
            .formatted(nodes[2], nodes[0], fault);
    try (Connection connection = new JmsConnectionFactory("guest", "guest", url).createConnection();
        Connection other = connect(2, null)) {
      connection.start();
      MessageConsumer consumer =
          connection.createSession().createDurableConsumer(topic, "s", RED, false);
      want(fault);
      try {
        send(other, topic, "blue", "red");
        expect("red", consumer.receive(HANG_MS).getBody(String.class));
      } finally {
        want(repair);
      }
      expectError(InvalidClientIDException.class, () -> connect(2, fault));
    }
  }

  static void check(String name, Action action) {
    try {
      action.run();
      System.out.println("ok " + name);
    } catch (Exception | AssertionError error) {
      error.printStackTrace();
      System.out.println("not ok " + name + ": " + error);
    }
  }

  public static void main(String[] arguments) {
    nodes = arguments;
    check("commit to a new queue", JmsChecks::commitToNewQueue);
    check("deleted temporary destinations", JmsChecks::deletedTemporaryDestinations);
    check("temporary topic", JmsChecks::temporaryTopic);
    check("noLocal", JmsChecks::noLocal);
    check("durable subscription", JmsChecks::durableSubscription);
    check("shared subscriptions", JmsChecks::sharedSubscriptions);
    SpringChecks.run();
    check("killed node", () -> failover("kill", "resume"));
    check("frozen node", () -> failover("hang", "unhang"));
    System.exit(0);
  }
}
