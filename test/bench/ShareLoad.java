import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * A backlog, and share consumers that accept it, through Kafka's Java client. Reads one command a line, and responds with JSON.
 * `consume` responds when its measurement starts, when it ends, and when the consumers have closed.
 *
 *   fill    BOOTSTRAP TOPIC PARTITIONS RECORDS BYTES
 *   consume BOOTSTRAP TOPIC PARTITIONS RECORDS GROUP CONSUMERS ACQUIRE_MODE MAX_POLL_RECORDS SECONDS
 */
public class ShareLoad {
  static final ExecutorService THREADS = Executors.newCachedThreadPool();

  record Backlog(String bootstrap, String topic, int partitions, int records) {}

  static void fill(Backlog backlog, int bytes) throws Exception {
    var settings = Map.<String, Object>of("bootstrap.servers", backlog.bootstrap, "linger.ms", 100);
    var value = new byte[bytes];
    var failures = new ConcurrentLinkedQueue<Exception>();
    try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      for (int number = 0; number < backlog.records; number++) {
        producer.send(new ProducerRecord<>(backlog.topic, number % backlog.partitions, null, value), (stored, error) -> {
          if (error != null) failures.add(error);
        });
      }
    }
    if (!failures.isEmpty()) throw failures.peek();
    System.out.println("{}");
  }

  /** One group. Only records whose acknowledgement the broker has confirmed count. */
  static class Run {
    final AtomicLong accepted = new AtomicLong();
    final AtomicLong errors = new AtomicLong();
    final BitSet distinct = new BitSet();
    volatile boolean isStopping;

    void consume(Backlog backlog, Map<String, Object> settings, CountDownLatch starting) {
      try (var consumer = new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
        consumer.setAcknowledgementCommitCallback((offsets, error) -> offsets.forEach((partition, confirmed) -> {
          (error == null ? accepted : errors).addAndGet(confirmed.size());
          if (error != null) return;
          synchronized (distinct) {
            for (long offset : confirmed) distinct.set((int) offset * backlog.partitions + partition.partition());
          }
        }));
        consumer.subscribe(List.of(backlog.topic));
        for (boolean hasStarted = false; !isStopping; ) {
          if (consumer.poll(Duration.ofMillis(100)).isEmpty() || hasStarted) continue;
          hasStarted = true;
          starting.countDown();
        }
      }
    }
  }

  static void consume(Backlog backlog, String[] words) throws Exception {
    var settings = Map.<String, Object>of(
        "bootstrap.servers", backlog.bootstrap, "group.id", words[5], "share.acquire.mode", words[7], "max.poll.records", words[8]);
    var run = new Run();
    var starting = new CountDownLatch(Integer.parseInt(words[6]));
    var consumers = new ArrayList<Future<?>>();
    for (long left = starting.getCount(); left > 0; left--) consumers.add(THREADS.submit(() -> run.consume(backlog, settings, starting)));
    boolean hasStarted = starting.await(60, TimeUnit.SECONDS);
    System.out.println("{}");
    long startNs = System.nanoTime(), before = run.accepted.get();
    // The last tenth is left out, because some partitions may be finished by then.
    while (System.nanoTime() - startNs < Double.parseDouble(words[9]) * 1e9 && run.accepted.get() < 0.9 * backlog.records) Thread.sleep(5);
    System.out.println("{\"records\":" + (run.accepted.get() - before) + ",\"seconds\":" + (System.nanoTime() - startNs) / 1e9 + "}");
    long errors = run.errors.get();
    run.isStopping = true;
    for (var consumer : consumers) consumer.get();
    if (!hasStarted) throw new IllegalStateException("a consumer got no records");
    System.out.println("{\"errors\":" + errors + ",\"repeats\":" + (run.accepted.get() - run.distinct.cardinality()) + "}");
  }

  public static void main(String[] args) {
    try (var lines = new BufferedReader(new InputStreamReader(System.in))) {
      for (String line; (line = lines.readLine()) != null; ) {
        var words = line.split(" ");
        var backlog = new Backlog(words[1], words[2], Integer.parseInt(words[3]), Integer.parseInt(words[4]));
        if (words[0].equals("fill")) fill(backlog, Integer.parseInt(words[5]));
        else consume(backlog, words);
      }
    } catch (Exception error) {
      // The clients' threads would keep the process alive.
      error.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }
}
