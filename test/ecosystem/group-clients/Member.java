import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** See ../group-client.ts. With an output topic as the sixth argument, it copies its records there in transactions. */
public class Member {
  static volatile boolean isStopping;

  public static void main(String[] args) {
    sun.misc.Signal.handle(new sun.misc.Signal("TERM"), signal -> isStopping = true);
    var output = args.length > 5 ? args[5] : null;
    var settings = new HashMap<String, Object>(Map.of(
        "bootstrap.servers", args[0], "group.id", args[1], "group.protocol", args[2], "auto.offset.reset", "earliest",
        "enable.auto.commit", output == null, "auto.commit.interval.ms", 500));
    if (args[2].equals("classic")) settings.put("heartbeat.interval.ms", 500);
    if (!args[4].isEmpty()) settings.put("group.instance.id", args[4]);
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        var producer = output == null ? null : startProducer(args[0])) {
      if (args[3].startsWith("^")) consumer.subscribe(new SubscriptionPattern(args[3]));
      else if (output == null) consumer.subscribe(List.of(args[3]));
      else consumer.subscribe(List.of(args[3]), new RevokeInPoll());
      var heartbeats = consumer.metrics().values().stream()
          .filter(metric -> metric.metricName().name().equals("heartbeat-total")).findFirst().orElseThrow();
      for (int printed = 0; !isStopping; ) {
        var records = consumer.poll(Duration.ofMillis(100));
        if (producer != null && !records.isEmpty()) {
          producer.beginTransaction();
          for (var record : records) producer.send(new ProducerRecord<>(output, record.value()));
          producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
          producer.commitTransaction();
        }
        for (var record : records) System.out.println(record.value());
        for (; printed < (double) heartbeats.metricValue(); printed++) System.out.println("heartbeat");
      }
    }
  }

  /**
   * Without a listener, the consumer's background thread gives up partitions in the middle of a transaction, whose offsets any
   * broker then rejects with ILLEGAL_GENERATION. With one, it waits for the next poll.
   */
  static class RevokeInPoll implements ConsumerRebalanceListener {
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
  }

  static KafkaProducer<String, String> startProducer(String bootstrap) {
    var settings = Map.<String, Object>of(
        "bootstrap.servers", bootstrap, "transactional.id", UUID.randomUUID().toString(), "transaction.timeout.ms", 15_000);
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    return producer;
  }
}
