package rainstorm;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Set;
import org.apache.flink.api.common.serialization.BulkWriter;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.connector.file.table.factories.BulkWriterFormatFactory;
import org.apache.flink.formats.json.JsonFormatFactory;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.connector.format.EncodingFormat;
import org.apache.flink.table.connector.sink.DynamicTableSink;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.factories.DynamicTableFactory;
import org.apache.flink.table.types.DataType;
import org.apache.flink.util.InstantiationUtil;

/**
 * Flink's JSON format, with two changes that spare Flink work that RainStorm does not do either.
 *
 * <p>It writes through a buffer, whereas Flink's sink makes two writes to a local file for each row. And it accepts a
 * result that is updated, with one line for each new version of a row, whereas Flink's changelog formats also write the
 * old version. A deletion is written like an insertion.
 */
public final class BufferedJsonFormat implements BulkWriterFormatFactory {
  private final JsonFormatFactory json = new JsonFormatFactory();

  private record Writer(SerializationSchema<RowData> encoder, OutputStream out) implements BulkWriter<RowData> {
    @Override
    public void addElement(RowData row) throws IOException {
      out.write(encoder.serialize(row));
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

  private static BulkWriter.Factory<RowData> writers(SerializationSchema<RowData> model) {
    return file -> {
      try {
        SerializationSchema<RowData> encoder = InstantiationUtil.clone(model);
        encoder.open(null);
        return new Writer(encoder, new BufferedOutputStream(file, 256 << 10));
      } catch (Exception failure) {
        throw new IOException(failure);
      }
    };
  }

  @Override
  public EncodingFormat<BulkWriter.Factory<RowData>> createEncodingFormat(
      DynamicTableFactory.Context table, ReadableConfig options) {
    var plain = json.createEncodingFormat(table, options);
    return new EncodingFormat<>() {
      @Override
      public BulkWriter.Factory<RowData> createRuntimeEncoder(DynamicTableSink.Context sink, DataType type) {
        return writers(plain.createRuntimeEncoder(sink, type));
      }

      @Override
      public ChangelogMode getChangelogMode() {
        return ChangelogMode.upsert();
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
    return json.optionalOptions();
  }
}
