package rainstorm;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.Suppressed;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.kstream.Windowed;

/** Runs Kafka Streams. The properties "job" (filter or count), "input" and "output" choose the job; the others are settings. */
public final class StreamsJobs {
  private static final JsonFactory JSON = new JsonFactory();

  private static KStream<byte[], byte[]> filter(StreamsBuilder builder, String input) {
    // Latin-1 needs no decoding, and String.contains is an intrinsic of the JVM.
    return builder.stream(input, Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
        .filter((key, value) -> new String(value, ISO_8859_1).contains("checkout"))
        .selectKey((key, value) -> null);
  }

  /** Parses only as far as the field "ts", and builds no tree. */
  private static long eventTime(ConsumerRecord<Object, Object> record, long partitionTime) {
    try (JsonParser parser = JSON.createParser((byte[]) record.value())) {
      parser.nextToken();
      for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
        parser.nextToken();
        if (name.equals("ts")) return parser.getLongValue();
        parser.skipChildren();
      }
      throw new IOException("a click has no ts");
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private static byte[] result(Windowed<String> page, long count) {
    return ("{\"window_start\":\"" + page.window().startTime() + "\",\"window_end\":\"" + page.window().endTime()
        + "\",\"page\":\"" + page.key() + "\",\"count\":" + count + "}").getBytes(UTF_8);
  }

  /** The page is the key of each message, so no repartition topic is needed. */
  private static KStream<byte[], byte[]> count(StreamsBuilder builder, String input) {
    return builder.stream(input, Consumed.with(Serdes.String(), Serdes.ByteArray()).withTimestampExtractor(StreamsJobs::eventTime))
        .groupByKey()
        .windowedBy(TimeWindows.ofSizeWithNoGrace(Duration.ofMinutes(1)))
        .count(Materialized.as(Materialized.StoreType.IN_MEMORY))
        .suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded()))
        .toStream()
        .map((page, count) -> KeyValue.pair(null, result(page, count)));
  }

  private static AutoCloseable start(Properties job) {
    var builder = new StreamsBuilder();
    String input = (String) job.remove("input");
    KStream<byte[], byte[]> results = job.remove("job").equals("filter") ? filter(builder, input) : count(builder, input);
    results.to((String) job.remove("output"), Produced.with(Serdes.ByteArray(), Serdes.ByteArray()));
    var streams = new KafkaStreams(builder.build(job), job);
    streams.start();
    return streams;
  }

  public static void main(String[] arguments) {
    Requests.serve(StreamsJobs::start);
  }
}
