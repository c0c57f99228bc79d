import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

/**
 * The windowed count in Kafka Streams. counters.ts describes its arguments. With a grace period as a further argument, it runs the
 * pipeline of job-worker.mjs.
 */
public class WindowedCount {
  public static void main(String[] args) {
    var builder = new StreamsBuilder();
    boolean isPipeline = args.length > 7;
    KGroupedStream<String, ?> grouped = isPipeline
        ? builder.stream(args[2], Consumed.with(Serdes.String(), Serdes.String()))
            .filter((user, visit) -> !visit.endsWith("robot"))
            .mapValues(visit -> visit.substring(0, visit.indexOf(' ')))
            .groupBy((user, page) -> page, Grouped.with("page", Serdes.String(), Serdes.String()))
        : builder.stream(args[2], Consumed.with(Serdes.String(), Serdes.ByteArray())).groupByKey();
    var grace = Duration.ofMillis(isPipeline ? Long.parseLong(args[7]) : 0);
    // `EmitStrategy.onWindowClose()` also gives final results, but it turns the cache off, and is much slower here.
    grouped
        .windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMillis(Long.parseLong(args[6])), grace))
        .count()
        .suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded()))
        .toStream()
        .map((key, count) -> KeyValue.pair(key.key(),
            "{\"start\":" + key.window().start() + ",\"end\":" + key.window().end() + ",\"value\":" + count + "}"))
        .to(args[3], Produced.with(Serdes.String(), Serdes.String()));

    var settings = new Properties();
    settings.putAll(Map.of(
        "bootstrap.servers", args[0],
        "application.id", args[1],
        "state.dir", args[4],
        "commit.interval.ms", args[5],
        "processing.guarantee", "exactly_once_v2"));
    var streams = new KafkaStreams(builder.build(), settings);
    streams.setStateListener((state, previous) -> {
      if (state == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
    });
    streams.start();
  }
}
