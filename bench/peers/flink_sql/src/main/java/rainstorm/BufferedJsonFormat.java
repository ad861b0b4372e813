package rainstorm;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HashSet;
import java.util.Set;
import org.apache.flink.api.common.serialization.BulkWriter;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ConfigOptions;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.connector.file.table.factories.BulkWriterFormatFactory;
import org.apache.flink.formats.json.JsonFormatFactory;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.connector.format.EncodingFormat;
import org.apache.flink.table.connector.sink.DynamicTableSink;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.factories.DynamicTableFactory;
import org.apache.flink.table.types.DataType;
import org.apache.flink.types.RowKind;
import org.apache.flink.util.InstantiationUtil;

/**
 * Flink's JSON format, with two changes that make it write what RainStorm writes, at no greater cost.
 *
 * <p>It writes through a buffer, whereas Flink's sink makes two writes to a local file for each row. And with the option
 * `weights`, it accepts a result that changes, and ends each row with a weight of 1 or -1. That is shorter than the
 * envelopes of Flink's changelog formats.
 */
public final class BufferedJsonFormat implements BulkWriterFormatFactory {
  private static final ConfigOption<Boolean> WEIGHTS = ConfigOptions.key("weights").booleanType().defaultValue(false);
  private static final byte[] INSERTED = ",\"weight\":1}".getBytes(), DELETED = ",\"weight\":-1}".getBytes();
  private final JsonFormatFactory json = new JsonFormatFactory();

  private record Writer(SerializationSchema<RowData> encoder, OutputStream out, boolean hasWeights)
      implements BulkWriter<RowData> {
    @Override
    public void addElement(RowData row) throws IOException {
      byte[] text = encoder.serialize(row);
      out.write(text, 0, hasWeights ? text.length - 1 : text.length);
      boolean inserts = row.getRowKind() == RowKind.INSERT || row.getRowKind() == RowKind.UPDATE_AFTER;
      if (hasWeights) out.write(inserts ? INSERTED : DELETED);
      out.write('\n');
    }

    @Override
    public void flush() throws IOException {
      out.flush();
    }

    @Override
    public void finish() throws IOException {
      out.flush();
    }
  }

  private static BulkWriter.Factory<RowData> writers(SerializationSchema<RowData> model, boolean hasWeights) {
    return file -> {
      try {
        SerializationSchema<RowData> encoder = InstantiationUtil.clone(model);
        encoder.open(null);
        return new Writer(encoder, new BufferedOutputStream(file, 256 << 10), hasWeights);
      } catch (Exception failure) {
        throw new IOException(failure);
      }
    };
  }

  @Override
  public EncodingFormat<BulkWriter.Factory<RowData>> createEncodingFormat(
      DynamicTableFactory.Context table, ReadableConfig options) {
    boolean hasWeights = options.get(WEIGHTS);
    var plain = json.createEncodingFormat(table, options);
    return new EncodingFormat<>() {
      @Override
      public BulkWriter.Factory<RowData> createRuntimeEncoder(DynamicTableSink.Context sink, DataType type) {
        return writers(plain.createRuntimeEncoder(sink, type), hasWeights);
      }

      @Override
      public ChangelogMode getChangelogMode() {
        return hasWeights ? ChangelogMode.all() : ChangelogMode.insertOnly();
      }
    };
  }

  @Override
  public String factoryIdentifier() {
    return "buffered-json";
  }

  @Override
  public Set<ConfigOption<?>> requiredOptions() {
    return json.requiredOptions();
  }

  @Override
  public Set<ConfigOption<?>> optionalOptions() {
    var options = new HashSet<>(json.optionalOptions());
    options.add(WEIGHTS);
    return options;
  }
}
