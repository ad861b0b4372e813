package rainstorm;

import io.debezium.engine.ChangeEvent;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.format.JsonByteArray;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Runs Debezium, and sends its messages to a broker. The arguments are the broker and files of properties. A line on standard
 * input ends the run with one file, and begins that with the next, in the same warm JVM.
 */
public final class Capture {
  private Capture() {}

  public static void main(String[] arguments) throws IOException {
    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "batch.size", 1_000_000, "linger.ms", 20);
    KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    // It does not wait for the broker, so it does less than a connector that must lose nothing.
    DebeziumEngine.ChangeConsumer<ChangeEvent<byte[], byte[]>> consumer = (events, committer) -> {
      for (ChangeEvent<byte[], byte[]> event : events) {
        producer.send(new ProducerRecord<>(event.destination(), event.key(), event.value()));
        committer.markProcessed(event);
      }
      committer.markBatchFinished();
    };
    DebeziumEngine.CompletionCallback exit = (succeeded, message, failure) -> {
      System.err.println(message);
      if (!succeeded) {
        Runtime.getRuntime().halt(1);
      }
    };
    for (int file = 1; file < arguments.length; file++) {
      Properties properties = new Properties();
      try (Reader reader = Files.newBufferedReader(Path.of(arguments[file]))) {
        properties.load(reader);
      }
      try (var engine = DebeziumEngine.create(JsonByteArray.class).using(properties).notifying(consumer).using(exit).build()) {
        new Thread(engine).start();
        IO.readln();
      }
    }
  }
}
