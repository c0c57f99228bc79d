import java.io.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Members of one group on Kafka's Java client, a thread each. read-topic.ts describes the input and output. */
public class Members {
  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      System.exit(1);
    });
    Map<String, Object> config = Map.of("bootstrap.servers", args[0], "group.id", args[1], "group.protocol", "consumer");
    var consumers = new HashMap<String, KafkaConsumer<byte[], byte[]>>();
    var threads = new HashMap<String, Thread>();
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String member = line.split(" ")[1];
      if (line.startsWith("start")) {
        var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumers.put(member, consumer);
        threads.put(member, new Thread(() -> read(member, consumer, args[1])));
        threads.get(member).start();
      } else {
        consumers.remove(member).wakeup();
        threads.remove(member).join();
      }
    }
    System.exit(0);
  }

  static void read(String member, KafkaConsumer<byte[], byte[]> consumer, String topic) {
    try (consumer) {
      consumer.subscribe(List.of(topic));
      while (true) {
        var lines = new StringBuilder();
        // The poll is short, so that its timeout can't account for a measured pause.
        for (var partition : consumer.poll(Duration.ofMillis(20)).partitions())
          lines.append(member + " " + partition.partition() + " " + System.currentTimeMillis() + "\n");
        System.out.print(lines);
      }
    } catch (WakeupException stopped) {
      // The main thread asked for it, and the consumer has closed.
    }
  }
}
