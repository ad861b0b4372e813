#include "connectors/kafka/debezium/envelope.h"

#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "codecs/codec.h"
#include "connectors/capture/event_lines.h"
#include "connectors/kafka/debezium/column.h"
#include "connectors/kafka/message_maker.h"
#include "connectors/kafka/schemas/framing.h"
#include "connectors/kafka/schemas/registry.h"
#include "format/json/scanner.h"
#include "format/text/scan.h"
#include "rows/value/convert.h"
#include "rows/value/times.h"

namespace rs::debezium {
namespace {
constexpr const char* kConnectorName = "io.debezium.connector.postgresql.";
enum EventPath : uint8_t {
  kOp,
  kOld,
  kNew,
  kAbsent,
  kTransaction,
  kPosition,
  kTime,
  kRecord,
  kPrefix,
  kContent,
  kNumber
};

std::vector<JsonPath> event_paths() {
  std::vector<JsonPath> paths;
  for (const char* name : {"op", "old", "new", "absent", "transaction", "position", "time", postgres::kRecordMember,
                           "prefix", "content", "number"})
    paths.push_back({{.name = name}});
  return paths;
}

ConnectSchema struct_schema(std::string name, std::string field, bool is_optional, std::vector<ConnectSchema> fields,
                            int version = 0) {
  return {"struct", std::move(field), is_optional, std::move(name), version, {}, std::move(fields)};
}

ConnectSchema source_schema(bool is_mysql) {
  const ConnectSchema snapshot{
      "string", "snapshot",
      true,     "io.debezium.data.Enum",
      1,        {{"allowed", "true,first,first_in_data_collection,last_in_data_collection,last,false,incremental"}}};
  std::vector<ConnectSchema> fields = {{"string", "version", false},
                                       {"string", "connector", false},
                                       {"string", "name", false},
                                       {"int64", "ts_ms", false},
                                       snapshot,
                                       {"string", "db", false},
                                       {"string", "sequence"},
                                       {"int64", "ts_us"},
                                       {"int64", "ts_ns"}};
  if (is_mysql) {
    fields.insert(fields.end(), {{"string", "table"},
                                 {"int64", "server_id", false},
                                 {"string", "gtid"},
                                 {"string", "file", false},
                                 {"int64", "pos", false},
                                 {"int32", "row", false},
                                 {"int64", "thread"},
                                 {"string", "query"}});
    return struct_schema("io.debezium.connector.mysql.Source", "source", false, fields, 1);
  }
  fields.insert(fields.end(), {{"string", "schema", false},
                               {"string", "table", false},
                               {"int64", "txId"},
                               {"int64", "lsn"},
                               {"int64", "xmin"},
                               {"string", "origin"},
                               {"int64", "origin_lsn"}});
  return struct_schema(absl::StrCat(kConnectorName, "Source"), "source", false, fields, 1);
}

ConnectSchema transaction_schema() {
  return struct_schema(
      "event.block", "transaction", true,
      {{"string", "id", false}, {"int64", "total_order", false}, {"int64", "data_collection_order", false}}, 1);
}

// Writes payloads as they are, beside their schema, or in Avro.
class PayloadEncoder {
 public:
  Status open(const ConnectSchema& schema, const ExternalEnd& end, const std::string& subject,
              const ExternalAccess& access) {
    if (end.settings.contains("schemas")) start_ = R"({"schema":)" + json_schema(schema) + R"(,"payload":)";
    if (end.codec.empty()) return Ok();
    StatusOr<std::unique_ptr<MessageSchema>> compiled = kAvroCodec.messages->compile({avro_schema(schema, false)});
    if (!compiled.ok())
      return make_error(ErrorId::kBadSchema,
                        absl::StrCat(subject, " has no Avro schema: ", compiled.status().message()),
                        {{"next", "give the columns names that differ in their letters and digits, or write json:"}});
    avro_ = *std::move(compiled);
    RS_ASSIGN_OR_RETURN(id, SchemaRegistry(end, access).add({subject, "AVRO", avro_schema(schema, true)}));
    start_ = schema_prefix(id);
    return Ok();
  }

  Status encode(const std::string& payload, std::string* out) const {
    out->assign(start_);
    if (avro_ == nullptr) {
      out->append(payload).append(start_.empty() ? "" : "}");
      return Ok();
    }
    const Status encoded = avro_->encode(payload, MessageSchema::Framing::kRegistry, out);
    return encoded.ok()
               ? Ok()
               : make_error(ErrorId::kKafkaRejected, absl::StrCat("an event has no Avro form: ", encoded.message()));
  }

 private:
  std::string start_;
  std::unique_ptr<MessageSchema> avro_;
};

class Envelopes final : public TableMessages {
 public:
  Envelopes(postgres::SourceTable table, const std::string& prefix, const ExternalEnd& end)
      : table_(std::move(table)), replays_partitions_(replays_partitions(end.settings)) {
    for (const postgres::SourceColumn& column : table_.columns) {
      columns_.emplace_back(column, !end.codec.empty());
      rows::put_json_string(column.name, &names_.emplace_back());
    }
    source_start_ =
        absl::StrCat(R"("source":{"version":"RainStorm","connector":")", table_.is_mysql ? "mysql" : "postgresql");
    rows::put_json_string(prefix, &source_start_.append(R"(","name":)"));
    rows::put_json_string(table_.is_mysql ? table_.name.schema : table_.database, &database_.assign(R"(,"db":)"));
    if (!table_.is_mysql) rows::put_json_string(table_.name.schema, &table_name_.assign(R"(,"schema":)"));
    rows::put_json_string(table_.name.name, &table_name_.append(R"(,"table":)"));
  }

  Status open(const std::string& prefix, const ExternalEnd& end, const ExternalAccess& access) {
    const auto [key, value] = table_.name.name.empty() ? message_schemas() : table_schemas(prefix);
    if (!key.children.empty()) RS_RETURN_IF_ERROR(keys_.open(key, end, end.url.path + "-key", access));
    return values_.open(value, end, end.url.path + "-value", access);
  }

  StatusOr<std::span<const KafkaMessage>> make(std::string_view lines) override {
    messages_.clear();
    used_texts_ = 0;
    Status status;
    for_each_line(lines, [&](std::string_view line) {
      line_ = line;
      if (status.ok()) status = scanner_.scan(line) ? add_event() : rejected("it is not JSON");
    });
    RS_RETURN_IF_ERROR(status);
    return std::span<const KafkaMessage>(messages_);
  }

 private:
  using Row = std::vector<std::string_view>;  // A value for each column, or an empty text if it is absent.

  // Only the columns of the key are required, so that the registry accepts any later version of a table.
  std::pair<ConnectSchema, ConnectSchema> table_schemas(const std::string& prefix) const {
    const std::string name = absl::StrCat(prefix, ".", table_.name.text(), ".");
    std::vector<ConnectSchema> fields, key;
    fields.reserve(columns_.size());
    for (const Column& column : columns_) fields.push_back(column.schema());
    for (const uint32_t column : table_.key) {
      fields[column].is_optional = false;
      key.push_back(fields[column]);
    }
    return {struct_schema(name + "Key", "", false, key),
            struct_schema(name + "Envelope", "", false,
                          {struct_schema(name + "Value", "before", true, fields),
                           struct_schema(name + "Value", "after", true, fields),
                           source_schema(table_.is_mysql),
                           transaction_schema(),
                           {"string", "op", false},
                           {"int64", "ts_ms"},
                           {"int64", "ts_us"},
                           {"int64", "ts_ns"}},
                          2)};
  }

  static std::pair<ConnectSchema, ConnectSchema> message_schemas() {
    const std::string name = absl::StrCat(kConnectorName, "Message");
    return {struct_schema(name + "Key", "", false, {{"string", "prefix"}}, 1),
            struct_schema(name + "Value", "", false,
                          {{"string", "op", false},
                           {"int64", "ts_ms"},
                           source_schema(false),
                           transaction_schema(),
                           struct_schema(name, "message", false, {{"string", "prefix"}, {"bytes", "content"}}, 1)},
                          1)};
  }

  std::string_view text_at(EventPath path) const { return scanner_.found(path).in(line_); }
  Status rejected(const std::string& why) const {
    return make_error(ErrorId::kKafkaRejected,
                      "an event of " + table_.text() + " has no form in Debezium's envelope: " + why,
                      {{"next", "leave such events out with `where`, or set them aside with --on-error quarantine"}});
  }

  void read_row(EventPath path, Row* row) {
    const std::string_view object = text_at(path);
    row->assign(columns_.size(), "");
    if (!row_scanner_.scan_children(object, &members_)) return;
    for (size_t column = 0, member = 0; column < columns_.size() && member < members_.size(); ++column) {
      if (members_[member].in(object) != names_[column]) continue;
      (*row)[column] = members_[member + 1].in(object);
      member += 2;
    }
  }

  // Debezium knows no reset, but a truncation has the same effect. A row whose key changes is deleted and created.
  Status add_event() {
    const std::string_view op = text_at(kOp);
    if (op == R"("reset")" && !replays_partitions_) return Ok();
    const std::string_view time = text_at(kTime);
    micros_ = rows::parse_time(time.size() > 2 ? time.substr(1, time.size() - 2) : "").value_or(rows::Ticks()).micros;
    if (op == R"("message")") return add_logical_message();
    if (op == R"("truncate")" || op == R"("reset")") return add_change('t', nullptr, nullptr);
    read_row(kOld, &old_);
    read_row(kNew, &new_);
    if (op == R"("copy")" || op == R"("insert")") return add_change(op[1] == 'c' ? 'r' : 'c', nullptr, &new_);
    const auto differs = [this](uint32_t column) { return old_[column] != new_[column]; };
    if (op == R"("update")" && std::ranges::none_of(table_.key, differs))
      return add_change('u', text_at(kAbsent).starts_with(R"(["old")") ? nullptr : &old_, &new_);
    RS_RETURN_IF_ERROR(add_change('d', &old_, nullptr));
    if (!table_.key.empty()) messages_.push_back({.key = messages_.back().key});
    return op == R"("update")" ? add_change('c', nullptr, &new_) : Ok();
  }

  Status put_column(size_t column, const Row& row, std::string* out) const {
    const Column& type = columns_[column];
    out->append(out->ends_with('{') ? "" : ",").append(type.member());
    if (row[column].empty())
      &row == &old_ ? type.put_unknown(out) : type.put_unavailable(out);
    else if (!type.put_value(row[column], out))
      return rejected("it has no spelling for this value of the column " + table_.columns[column].name);
    return Ok();
  }

  Status put_row(const Row* row) {
    value_.append(row == nullptr ? "null" : "{");
    for (size_t column = 0; row != nullptr && column < columns_.size(); ++column)
      RS_RETURN_IF_ERROR(put_column(column, *row, &value_));
    value_.append(row == nullptr ? "," : "},");
    return Ok();
  }

  void put_source(bool is_copy) {
    absl::StrAppend(&value_, source_start_, R"(,"ts_ms":)", micros_ / 1000,
                    is_copy ? R"(,"snapshot":"true")" : R"(,"snapshot":"false")", database_);
    if (table_.is_mysql) return put_mysql_source();
    value_.append(R"(,"sequence":"[\")").append(text_at(kPosition)).append(R"(\",\")").append(text_at(kRecord));
    absl::StrAppend(&value_, R"(\"]","ts_us":)", micros_, R"(,"ts_ns":)", micros_ * 1000, table_name_, R"(,"txId":)");
    value_.append(text_at(kTransaction)).append(R"(,"lsn":)").append(text_at(kRecord));
    value_.append(R"(,"xmin":null,"origin":null,"origin_lsn":null},"transaction":null,)");
  }

  // A job knows no file of the log, but `pos` and `row` still order the changes.
  void put_mysql_source() {
    absl::StrAppend(&value_, R"(,"sequence":null,"ts_us":)", micros_, R"(,"ts_ns":)", micros_ * 1000, table_name_);
    value_.append(R"(,"server_id":0,"gtid":)").append(text_at(kRecord).starts_with('"') ? text_at(kRecord) : "null");
    value_.append(R"(,"file":"","pos":)").append(text_at(kPosition)).append(R"(,"row":)").append(text_at(kNumber));
    value_.append(R"(,"thread":null,"query":null},"transaction":null,)");
  }

  Status add_change(char op, const Row* before, const Row* after) {
    const Row* const keyed = after != nullptr ? after : before;
    key_.assign(keyed == nullptr || table_.key.empty() ? "" : "{");
    for (const uint32_t column : key_.empty() ? std::span<const uint32_t>() : table_.key)
      RS_RETURN_IF_ERROR(put_column(column, *keyed, &key_));
    if (!key_.empty()) key_.push_back('}');
    value_.assign(R"({"before":)");
    RS_RETURN_IF_ERROR(put_row(before));
    value_.append(R"("after":)");
    RS_RETURN_IF_ERROR(put_row(after));
    put_source(op == 'r');
    value_.append(R"("op":")").push_back(op);
    absl::StrAppend(&value_, R"(","ts_ms":)", micros_ / 1000, R"(,"ts_us":)", micros_, R"(,"ts_ns":)", micros_ * 1000,
                    "}");
    RS_RETURN_IF_ERROR(add_message());
    // Messages without a key would otherwise be spread, and a deletion would miss the partition of its row.
    if (replays_partitions_ && key_.empty()) messages_.back().destination = op == 't' ? kAllPartitions : 0;
    return Ok();
  }

  Status add_logical_message() {
    key_.assign(R"({"prefix":)").append(text_at(kPrefix)).push_back('}');
    value_ = absl::StrCat(R"({"op":"m","ts_ms":)", micros_ / 1000, ",");
    put_source(false);
    value_.append(R"("message":{"prefix":)").append(text_at(kPrefix));
    value_.append(R"(,"content":)").append(text_at(kContent)).append("}}");
    return add_message();
  }

  std::string& next_text() { return used_texts_++ < texts_.size() ? texts_[used_texts_ - 1] : texts_.emplace_back(); }

  Status add_message() {
    std::string &key = next_text(), &value = next_text();
    if (!key_.empty()) RS_RETURN_IF_ERROR(keys_.encode(key_, &key));
    RS_RETURN_IF_ERROR(values_.encode(value_, &value));
    messages_.push_back({.key = key_.empty() ? std::nullopt : std::optional<std::string_view>(key), .value = value});
    return Ok();
  }

  const postgres::SourceTable table_;
  const bool replays_partitions_;
  std::vector<Column> columns_;
  std::vector<std::string> names_;  // As an event spells them.
  std::string source_start_, database_, table_name_;
  PayloadEncoder keys_, values_;

  JsonScanner scanner_{event_paths()}, row_scanner_{{}};
  std::string_view line_;
  std::vector<JsonSpan> members_;
  Row old_, new_;
  int64_t micros_ = 0;
  std::string key_, value_;
  std::deque<std::string> texts_;  // Those of the messages. They are used again by the next call.
  size_t used_texts_ = 0;
  std::vector<KafkaMessage> messages_;
};
}  // namespace

StatusOr<std::unique_ptr<TableMessages>> open_envelopes(const postgres::SourceTable& table, const std::string& prefix,
                                                        const ExternalEnd& end, const ExternalAccess& access) {
  auto envelopes = std::make_unique<Envelopes>(table, prefix, end);
  RS_RETURN_IF_ERROR(envelopes->open(prefix, end, access));
  return envelopes;
}
}  // namespace rs::debezium
