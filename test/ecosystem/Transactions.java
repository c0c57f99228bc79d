import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/**
 * Commits, aborts and is fenced, and prints the fenced producer's error and what a consumer reads.
 * Arguments: bootstrap, and one name for the topic, the group and the transactional id.
 */
public class Transactions {
  static String bootstrap;
  static String name;

  static KafkaProducer<String, String> start() {
    var settings = Map.<String, Object>of("bootstrap.servers", bootstrap, "transactional.id", name);
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    return producer;
  }

  static void begin(KafkaProducer<String, String> producer, String value) throws Exception {
    producer.beginTransaction();
    for (int partition : List.of(0, 1)) producer.send(new ProducerRecord<>(name, partition, null, value)).get();
  }

  public static void main(String[] args) throws Exception {
    bootstrap = args[0];
    name = args[1];
    var settings = Map.<String, Object>of(
        "bootstrap.servers", bootstrap, "group.id", name, "isolation.level", "read_committed", "enable.auto.commit", false);
    var first = new TopicPartition(name, 0);
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer()); var old = start()) {
      begin(old, "committed");
      old.sendOffsetsToTransaction(Map.of(first, new OffsetAndMetadata(1)), consumer.groupMetadata());
      old.commitTransaction();
      begin(old, "aborted");
      old.sendOffsetsToTransaction(Map.of(first, new OffsetAndMetadata(2)), consumer.groupMetadata());
      old.abortTransaction();
      begin(old, "fenced");
      try (var successor = start()) {
        try {
          old.commitTransaction();
        } catch (KafkaException error) {
          System.out.println("result " + error.getClass().getSimpleName());
        }
        begin(successor, "successor");
        successor.commitTransaction();
      }
      consumer.assign(List.of(first));
      consumer.seek(first, 0);
      var values = new ArrayList<String>();
      while (!values.contains("successor"))
        for (var record : consumer.poll(Duration.ofSeconds(1))) values.add(record.value());
      System.out.println("result " + String.join(",", values));
    }
  }
}
