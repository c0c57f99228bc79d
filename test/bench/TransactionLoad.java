import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Transactions of one record, through Kafka's Java client. Reads one command a line, and answers each with a line of JSON.
 * One process serves a whole benchmark, so that its own code is compiled before anything is measured.
 *
 *   rate    BOOTSTRAP TOPIC PARTITIONS BYTES SECONDS PRODUCERS
 *   latency BOOTSTRAP TOPIC PARTITIONS BYTES SECONDS TRANSACTIONS_PER_SECOND
 */
public class TransactionLoad {
  static final ExecutorService THREADS = Executors.newCachedThreadPool();

  record Load(String bootstrap, String topic, int partitions, int bytes, double seconds) {
    /** Has committed a record to each partition, so its connections are open. */
    KafkaProducer<byte[], byte[]> producer(int number) {
      var settings = Map.<String, Object>of(
          "bootstrap.servers", bootstrap, "transactional.id", topic + "-" + number, "linger.ms", 0);
      var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
      producer.initTransactions();
      producer.beginTransaction();
      for (int partition = 0; partition < partitions; partition++) producer.send(record(partition));
      producer.commitTransaction();
      return producer;
    }

    ProducerRecord<byte[], byte[]> record(int number) {
      return new ProducerRecord<>(topic, number % partitions, null, new byte[bytes]);
    }
  }

  /** Each producer begins its next transaction when the last one is committed. */
  static String rate(Load load, int producerCount) throws Exception {
    var producers = new ArrayList<KafkaProducer<byte[], byte[]>>();
    for (int number = 0; number < producerCount; number++) producers.add(load.producer(number));
    long startNs = System.nanoTime();
    var counts = producers.stream().map(producer -> THREADS.submit(() -> {
      int count = 0;
      for (; System.nanoTime() - startNs < load.seconds * 1e9; count++) {
        producer.beginTransaction();
        producer.send(load.record(count));
        producer.commitTransaction();
      }
      return count;
    })).toList();
    long transactions = 0;
    for (var count : counts) transactions += count.get();
    double seconds = (System.nanoTime() - startNs) / 1e9;
    producers.forEach(KafkaProducer::close);
    return "{\"transactions\":" + transactions + ",\"seconds\":" + seconds + "}";
  }

  /** From the call that commits a stored record, until a read_committed consumer has that record. */
  static String latency(Load load, int perSecond) throws Exception {
    int count = (int) Math.ceil(load.seconds * perSecond);
    var settings = Map.<String, Object>of(
        "bootstrap.servers", load.bootstrap, "isolation.level", "read_committed", "auto.offset.reset", "earliest");
    try (var producer = load.producer(0);
        var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      var partitions = new ArrayList<TopicPartition>();
      for (int index = 0; index < load.partitions; index++) partitions.add(new TopicPartition(load.topic, index));
      consumer.assign(partitions);
      read(consumer, load.partitions, load);
      var reading = THREADS.submit(() -> read(consumer, count, load));
      var committedNs = new LinkedHashMap<String, Long>();
      long startNs = System.nanoTime();
      for (int number = 0; number < count; number++) {
        LockSupport.parkNanos(startNs + (long) (number * 1e9 / perSecond) - System.nanoTime());
        producer.beginTransaction();
        var stored = producer.send(load.record(number)).get();
        committedNs.put(stored.partition() + "@" + stored.offset(), System.nanoTime());
        producer.commitTransaction();
      }
      var readNs = reading.get();
      var latenciesMs = new ArrayList<Double>();
      committedNs.forEach((place, ns) -> latenciesMs.add((readNs.get(place) - ns) / 1e6));
      return latenciesMs.toString();
    }
  }

  /** @return when each record arrived, by partition and offset */
  static Map<String, Long> read(KafkaConsumer<byte[], byte[]> consumer, int count, Load load) {
    var readNs = new HashMap<String, Long>();
    long lastNs = System.nanoTime();
    while (readNs.size() < count) {
      for (var record : consumer.poll(Duration.ofSeconds(1))) {
        lastNs = System.nanoTime();
        readNs.put(record.partition() + "@" + record.offset(), lastNs);
      }
      if (System.nanoTime() - lastNs > 60e9) throw new IllegalStateException(load.topic + " lacks committed records");
    }
    return readNs;
  }

  public static void main(String[] args) {
    try (var lines = new BufferedReader(new InputStreamReader(System.in))) {
      for (String line; (line = lines.readLine()) != null; ) {
        var words = line.split(" ");
        var load = new Load(
            words[1], words[2], Integer.parseInt(words[3]), Integer.parseInt(words[4]), Double.parseDouble(words[5]));
        int number = Integer.parseInt(words[6]);
        System.out.println(words[0].equals("rate") ? rate(load, number) : latency(load, number));
      }
    } catch (Exception error) {
      // The clients' threads would keep the process alive.
      error.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }
}
