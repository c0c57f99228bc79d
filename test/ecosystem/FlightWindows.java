import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;

/**
 * The jobs of test/integration/flight-windows/jobs.ts in Kafka Streams. Each writes to `streams-JOB`.
 * Arguments: bootstrap, state folder.
 */
public class FlightWindows {
  static final ObjectMapper JSON = new ObjectMapper();
  static final Duration GRACE = Duration.ofHours(12);
  static final String NO_FLIGHTS = sum(0, 0);

  static long field(String json, String name) {
    try {
      return JSON.readTree(json).get(name).asLong();
    } catch (JsonProcessingException error) {
      // Lambdas can't throw checked exceptions.
      throw new UncheckedIOException(error);
    }
  }

  static String sum(long count, long delay) {
    return "{\"count\":" + count + ",\"delay\":" + delay + "}";
  }

  static String add(String airport, String flight, String sum) {
    return sum(field(sum, "count") + 1, field(sum, "delay") + field(flight, "delay"));
  }

  static String merge(String airport, String one, String other) {
    return sum(field(one, "count") + field(other, "count"), field(one, "delay") + field(other, "delay"));
  }

  static String pair(String departure, String arrival) {
    return "{\"departure\":" + field(departure, "id") + ",\"arrival\":" + (arrival == null ? "null" : field(arrival, "id")) + "}";
  }

  static void writeFinal(KTable<Windowed<String>, String> sums, String topic) {
    sums.suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded())).toStream()
        .map((key, sum) -> KeyValue.pair(key.key(),
            "{\"start\":" + key.window().start() + ",\"end\":" + key.window().end() + ",\"value\":" + sum + "}"))
        .to(topic);
  }

  /** Without the cache, updates reach `suppress` in the order of the input, so none comes after its window has closed. */
  static Topology topology() {
    var builder = new StreamsBuilder();
    var strings = Consumed.with(Serdes.String(), Serdes.String());
    KStream<String, String> departures = builder.stream("departures", strings);
    KStream<String, String> arrivals = builder.stream("arrivals", strings);

    var days = TimeWindows.ofSizeAndGrace(Duration.ofDays(1), GRACE);
    writeFinal(departures.groupByKey().windowedBy(days).aggregate(() -> NO_FLIGHTS, FlightWindows::add), "streams-tumbling");

    // Millrace groups the departures by destination. Here `groupBy` would drop flights as late, because the source
    // partitions of a backlog reach the repartition topic one after another. The arrivals have that key already.
    var threeDays = TimeWindows.ofSizeAndGrace(Duration.ofDays(3), GRACE).advanceBy(Duration.ofDays(1));
    writeFinal(arrivals.groupByKey().windowedBy(threeDays).aggregate(() -> NO_FLIGHTS, FlightWindows::add), "streams-hopping");

    var sessions = SessionWindows.ofInactivityGapAndGrace(Duration.ofHours(2), GRACE);
    writeFinal(departures.groupByKey().windowedBy(sessions).aggregate(() -> NO_FLIGHTS, FlightWindows::add, FlightWindows::merge),
        "streams-sessions");

    var within = JoinWindows.ofTimeDifferenceAndGrace(Duration.ofMinutes(30), GRACE);
    departures.join(arrivals, FlightWindows::pair, within).to("streams-inner");
    departures.leftJoin(arrivals, FlightWindows::pair, within).to("streams-left");
    return builder.build();
  }

  public static void main(String[] args) {
    var settings = new Properties();
    settings.putAll(Map.of(
        "bootstrap.servers", args[0],
        "state.dir", args[1],
        "application.id", "streams",
        "processing.guarantee", "exactly_once_v2",
        "transaction.timeout.ms", "60000",
        "statestore.cache.max.bytes", "0",
        // The changelogs' records have the timestamps of 2001.
        "windowstore.changelog.additional.retention.ms", Duration.ofDays(36_500).toMillis(),
        "default.key.serde", Serdes.StringSerde.class,
        "default.value.serde", Serdes.StringSerde.class));
    // By default a left join looks for unmatched records once a second, and only when a record comes, so it could miss
    // the last ones. A search after each record is only quick enough in memory.
    settings.put("__emit.interval.ms.kstreams.outer.join.spurious.results.fix__", 0L);
    settings.put("dsl.store.suppliers.class", BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers.class);
    var streams = new KafkaStreams(topology(), settings);
    streams.setStateListener((state, previous) -> {
      if (state == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
    });
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }
}
