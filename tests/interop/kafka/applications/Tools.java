// Runs Kafka's tools one after another in one JVM. Each line of the standard input is a JSON array
// of a class, the tool's input and its arguments. The answer is a line with the array of its exit
// code and all that it has printed or logged.

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.internals.Exit;

public class Tools {
  private static Integer exitCode;

  // The console producer cannot begin a transaction. The last argument is a topic.
  public static class Transactions {
    public static void main(String[] arguments) {
      try (var producer = new KafkaProducer<>(
          Map.of("bootstrap.servers", arguments[1], "transactional.id", "payments"),
          new StringSerializer(), new StringSerializer())) {
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(arguments[2], "aborted"));
        producer.flush();
        producer.abortTransaction();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(arguments[2], "committed"));
        producer.commitTransaction();
      }
    }
  }

  public static void main(String[] arguments) throws Exception {
    Exit.setExitProcedure((code, message) -> {
      if (exitCode == null) exitCode = code;
    });
    List<Runnable> hooks = new ArrayList<>();
    Exit.setShutdownHookAdder((name, hook) -> hooks.add(hook));
    BufferedReader requests = new BufferedReader(new InputStreamReader(System.in));
    PrintStream answers = System.out;
    ObjectMapper json = new ObjectMapper();
    for (String line; (line = requests.readLine()) != null;) {
      String[] words = json.readValue(line, String[].class);
      ByteArrayOutputStream output = new ByteArrayOutputStream();
      System.setIn(new ByteArrayInputStream(words[1].getBytes()));
      System.setOut(new PrintStream(output, true));
      System.setErr(System.out);
      int code = run(words[0], Arrays.copyOfRange(words, 2, words.length));
      hooks.forEach(Runnable::run);
      hooks.clear();
      answers.println(json.writeValueAsString(List.of(code, output.toString())));
    }
  }

  private static int run(String tool, String[] arguments) throws ReflectiveOperationException {
    exitCode = null;
    try {
      Class.forName(tool).getMethod("main", String[].class).invoke(null, (Object) arguments);
    } catch (InvocationTargetException thrown) {
      thrown.getCause().printStackTrace();
      return 1;
    }
    return exitCode == null ? 0 : exitCode;
  }
}
