package rainstorm;

import java.util.Set;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.formats.json.JsonFormatFactory;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.connector.format.EncodingFormat;
import org.apache.flink.table.connector.sink.DynamicTableSink;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.factories.DynamicTableFactory;
import org.apache.flink.table.factories.SerializationFormatFactory;
import org.apache.flink.table.types.DataType;

/**
 * Flink's JSON format for a result that is updated: one line for each new version of a row. The changelog formats that
 * come with Flink also write the old version, which is twice the work. A deletion is written like an insertion.
 */
public final class UpsertJsonFormat implements SerializationFormatFactory {
  private final JsonFormatFactory json = new JsonFormatFactory();

  @Override
  public EncodingFormat<SerializationSchema<RowData>> createEncodingFormat(
      DynamicTableFactory.Context table, ReadableConfig options) {
    var plain = json.createEncodingFormat(table, options);
    return new EncodingFormat<>() {
      @Override
      public SerializationSchema<RowData> createRuntimeEncoder(DynamicTableSink.Context sink, DataType type) {
        return plain.createRuntimeEncoder(sink, type);
      }

      @Override
      public ChangelogMode getChangelogMode() {
        return ChangelogMode.upsert();
      }
    };
  }

  @Override
  public String factoryIdentifier() {
    return "upsert-json";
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
