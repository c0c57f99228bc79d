import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The loads of load.c and paced.c, through Kafka's Java client with its defaults. Reads one command a line, and responds to each
 * with a line of JSON. Each of the CONNECTIONS clients writes or reads RECORDS. `paced` prints another line first, when its
 * first record is due.
 *
 *   write BOOTSTRAP TOPIC RECORDS BYTES PARTITIONS CONNECTIONS
 *   read  BOOTSTRAP TOPIC RECORDS BYTES PARTITIONS CONNECTIONS
 *   paced BOOTSTRAP TOPIC RECORDS BYTES PARTITIONS RECORDS_PER_SECOND READ_PARTITIONS
 */
public class RecordLoad {
  static final ExecutorService THREADS = Executors.newCachedThreadPool();

  record Load(String bootstrap, String topic, int records, int bytes, int partitions) {
    KafkaConsumer<byte[], byte[]> consumer(int partitionCount) {
      var settings = Map.<String, Object>of("bootstrap.servers", bootstrap);
      var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
      consumer.assign(IntStream.range(0, partitionCount).mapToObj(index -> new TopicPartition(topic, index)).toList());
      return consumer;
    }

    /** @param intervalNs between two records; each value begins with the moment at which it was due */
    void send(double intervalNs, Runnable onStart, Consumer<byte[]> onAcknowledged) throws Exception {
      var failure = new AtomicReference<Exception>();
      var settings = Map.<String, Object>of("bootstrap.servers", bootstrap);
      try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
        producer.partitionsFor(topic);
        onStart.run();
        long startNs = System.nanoTime();
        for (int index = 0; index < records; index++) {
          long dueNs = startNs + (long) (index * intervalNs);
          while (System.nanoTime() < dueNs) LockSupport.parkNanos(dueNs - System.nanoTime());
          var value = ByteBuffer.allocate(bytes).putLong(dueNs).array();
          producer.send(new ProducerRecord<>(topic, index % partitions, null, value), (stored, error) -> {
            if (error == null) onAcknowledged.accept(value);
            else failure.set(error);
          });
        }
      }
      if (failure.get() != null) throw failure.get();
    }

    void receive(KafkaConsumer<byte[], byte[]> consumer, Consumer<byte[]> onValue) {
      long lastNs = System.nanoTime();
      for (int count = 0; count < records; ) {
        var polled = consumer.poll(Duration.ofSeconds(1));
        for (var record : polled) onValue.accept(record.value());
        count += polled.count();
        if (!polled.isEmpty()) lastNs = System.nanoTime();
        if (System.nanoTime() - lastNs > 60e9) throw new IllegalStateException(topic + " lacks records");
      }
    }
  }

  /** Closing waits for the pending long polls, so a consumer is closed without a timeout. */
  @SuppressWarnings("deprecation")
  static void close(KafkaConsumer<byte[], byte[]> consumer) {
    consumer.close(Duration.ZERO);
  }

  static String unpaced(Load load, boolean writes, int connections) throws Exception {
    Callable<Void> client = () -> {
      if (writes) {
        load.send(0, () -> {}, value -> {});
      } else {
        var consumer = load.consumer(load.partitions);
        for (var partition : consumer.assignment()) consumer.seek(partition, 0);
        load.receive(consumer, value -> {});
        close(consumer);
      }
      return null;
    };
    for (var result : THREADS.invokeAll(Collections.nCopies(connections, client))) result.get();
    return "{}";
  }

  static String paced(Load load, int perSecond, int readPartitions) throws Exception {
    List<Double> readMs = new ArrayList<>(), acknowledgedMs = new ArrayList<>();
    var consumer = load.consumer(readPartitions);
    consumer.endOffsets(consumer.assignment()).forEach(consumer::seek);
    // The load begins once the consumer has read a first record of each partition, because many partitions are slow to start.
    var first = new Load(load.bootstrap, load.topic, load.partitions, load.bytes, load.partitions);
    first.send(0, () -> {}, value -> {});
    first.receive(consumer, value -> {});
    var reading = THREADS.submit(() -> load.receive(consumer, value -> readMs.add(ageMs(value))));
    load.send(1e9 / perSecond, () -> System.out.println("{}"), value -> acknowledgedMs.add(ageMs(value)));
    reading.get();
    close(consumer);
    return List.of(readMs, acknowledgedMs).toString();
  }

  static double ageMs(byte[] value) {
    return (System.nanoTime() - ByteBuffer.wrap(value).getLong()) / 1e6;
  }

  public static void main(String[] args) {
    try (var lines = new BufferedReader(new InputStreamReader(System.in))) {
      for (String line; (line = lines.readLine()) != null; ) {
        var words = line.split(" ");
        var numbers = List.of(words).stream().skip(3).mapToInt(Integer::parseInt).toArray();
        var load = new Load(words[1], words[2], numbers[0], numbers[1], numbers[2]);
        System.out.println(
            words[0].equals("paced") ? paced(load, numbers[3], numbers[4]) : unpaced(load, words[0].equals("write"), numbers[3]));
      }
    } catch (Exception error) {
      // The clients' threads would keep the process alive.
      error.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }
}
