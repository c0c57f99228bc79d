import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

/**
 * A word count, a windowed count and a stream-stream join, all written to `counts`.
 * Arguments: bootstrap, state folder, processing guarantee, and optionally a line at which the application hangs.
 */
public class Counts {
  static Topology topology(String lastLine) {
    var builder = new StreamsBuilder();
    KStream<String, String> lines = builder.stream("lines");
    KStream<String, String> payments = builder.stream("payments");
    var grace = Duration.ofHours(1);

    var words = lines.flatMapValues(line -> List.of(line.split(" "))).groupBy((key, word) -> word, Grouped.as("words"));
    words.count().toStream()
        .map((word, count) -> KeyValue.pair("word:" + word, count.toString()))
        .to("counts");
    words.windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMinutes(1), grace)).count().toStream()
        .map((word, count) -> KeyValue.pair("window:" + word.key() + "@" + word.window().start(), count.toString()))
        .to("counts");
    lines.join(payments, (line, shop) -> shop, JoinWindows.ofTimeDifferenceAndGrace(Duration.ofSeconds(5), grace))
        .groupBy((key, shop) -> shop).count().toStream()
        .map((shop, count) -> KeyValue.pair("join:" + shop, count.toString()))
        .to("counts");
    // This comes last, so the line's words have been sent, and their transaction stays open.
    lines.foreach((key, line) -> {
      while (line.equals(lastLine)) LockSupport.park();
    });
    return builder.build();
  }

  public static void main(String[] args) {
    var settings = new Properties();
    settings.putAll(Map.of(
        "bootstrap.servers", args[0],
        "state.dir", args[1],
        "processing.guarantee", args[2],
        "session.timeout.ms", "10000",
        "application.id", "counter",
        "commit.interval.ms", "200",
        "repartition.purge.interval.ms", "500",
        "default.key.serde", Serdes.StringSerde.class,
        "default.value.serde", Serdes.StringSerde.class));
    var streams = new KafkaStreams(topology(args.length > 3 ? args[3] : null), settings);
    streams.setStateListener((state, previous) -> {
      if (state == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
    });
    // Leaving the group spares the next run a session timeout.
    var leave = CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> streams.close(leave)));
    streams.start();
  }
}
