import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Answers questions about partition 0. Arguments: bootstrap, topic, questions. `ISOLATION:OFFSET` prints the records from
 * that offset on, and `time:TIMESTAMP` prints the offset for that time.
 */
public class PartitionDump {
  public static void main(String[] args) {
    var partition = new TopicPartition(args[1], 0);
    for (String question : List.of(args).subList(2, args.length)) {
      String kind = question.split(":")[0];
      long number = Long.parseLong(question.split(":")[1]);
      boolean isTime = kind.equals("time");
      Map<String, Object> config = Map.of("bootstrap.servers", args[0], "isolation.level", isTime ? "read_uncommitted" : kind,
          "auto.offset.reset", "none", "fetch.max.wait.ms", 20);
      try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
        if (isTime) System.out.println(consumer.offsetsForTimes(Map.of(partition, number)).get(partition).offset());
        else dump(consumer, partition, number);
      }
    }
  }

  static void dump(KafkaConsumer<String, String> consumer, TopicPartition partition, long from) {
    consumer.assign(List.of(partition));
    consumer.seek(partition, from);
    long end = consumer.endOffsets(List.of(partition)).get(partition);
    while (consumer.position(partition) < end)
      for (var record : consumer.poll(Duration.ofSeconds(1))) {
        var headers = new StringJoiner(",");
        record.headers().forEach(header -> headers.add(header.key() + "=" + new String(header.value())));
        System.out.println(record.offset() + " " + record.timestamp() + " " + text(record.key()) + " " + text(record.value()) + " " + headers);
      }
  }

  static String text(String field) {
    return field == null ? "NULL" : field;
  }
}
