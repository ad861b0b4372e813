#include "connectors/kafka/table_topics.h"

#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "base/error.h"
#include "connectors/kafka/debezium/envelope.h"
#include "connectors/kafka/message_maker.h"
#include "connectors/kafka/selection.h"
#include "connectors/postgres/described_rows.h"
#include "connectors/postgres/value_converter.h"
#include "format/text/scan.h"

namespace rs {
namespace {
constexpr const char* kMessageTopic = "message";  // It stands for the table of a logical message.
constexpr size_t kMostKnownTables = 10'000;       // Each change of a table's columns adds one.

// Writes the lines as a sink of this table alone would.
class PlainMessages final : public TableMessages {
 public:
  explicit PlainMessages(std::unique_ptr<KafkaMessageMaker> maker) : maker_(std::move(maker)) {}

  StatusOr<std::span<const KafkaMessage>> make(std::string_view lines) override {
    if (maker_->has_schemas()) {
      StatusOr<std::span<const KafkaMessage>> messages = maker_->make(lines);
      if (error_id(messages.status()) != ErrorId::kKafkaRejected || maker_->encoders().empty()) return messages;
    }
    maker_->observe(lines);
    RS_RETURN_IF_ERROR(maker_->choose_schemas().status());
    return maker_->make(lines);
  }

 private:
  const std::unique_ptr<KafkaMessageMaker> maker_;
};

// In Debezium, a character that a topic's name cannot have becomes an underscore. Tables could then share a topic and
// replace each other's rows, so it is otherwise a hyphen and the hexadecimal digits of each byte.
std::string topic_for(const std::string& pattern, const std::string& table, bool is_debezium) {
  std::string name;
  for (const char c : table)
    name += is_topic_name(std::string{'a', c}) ? std::string{c}
            : is_debezium                      ? "_"
                                               : "-" + absl::BytesToHexString({&c, 1});
  return postgres::with_table_name(pattern, name);
}
}  // namespace

bool is_topic_pattern(const Url& url) { return url.path.find('*') != std::string::npos; }

bool has_table_topics(const ExternalEnd& sink) {
  return is_topic_pattern(sink.url) || setting_of(sink.settings, "format") == "debezium";
}

TableTopics::TableTopics(ExternalEnd end, SinkContent content, ExternalAccess access)
    : end_(std::move(end)),
      content_(std::move(content)),
      access_(std::move(access)),
      is_debezium_(setting_of(end_.settings, "format") == "debezium"),
      has_signs_(decode_table_shape(content_.table_shape).value_or(TableShape()).has_signs) {}

KafkaNewTopic TableTopics::new_topic(const std::string& name) const {
  KafkaNewTopic topic{.name = name};
  if (has_signs_) topic.settings["cleanup.policy"] = "compact";
  if (!absl::SimpleAtoi(setting_of(end_.settings, "partitions"), &topic.partitions)) topic.partitions = 0;
  return topic;
}

Status TableTopics::route(std::string_view lines, const Send& send) {
  if (tables_.size() > kMostKnownTables) tables_.clear();
  std::map<std::string_view, std::vector<std::pair<Table*, std::string>>> runs;  // By topic.
  Status status;
  for_each_line(lines, [&](std::string_view line) {
    if (!status.ok() || (has_signs_ && postgres::is_table_mark(line.substr(1)))) return;
    const StatusOr<Table*> table = table_of(line.substr(has_signs_ ? 1 : 0));
    status = table.status();
    if (!status.ok()) return;
    auto& of_topic = runs[(*table)->topic];
    if (of_topic.empty() || of_topic.back().first != *table) of_topic.emplace_back(*table, "");
    std::string& run = of_topic.back().second;
    if (has_signs_) run.append(1, line[0]).push_back('{');
    run.append(has_signs_ ? postgres::members_after_description(line.substr(1)) : line).push_back('\n');
  });
  RS_RETURN_IF_ERROR(status);
  for (const auto& [topic, of_topic] : runs) {
    for (const auto& [table, run] : of_topic) {
      RS_ASSIGN_OR_RETURN(messages, table->messages->make(run));
      if (!messages.empty()) RS_RETURN_IF_ERROR(send(table->topic, messages));
    }
  }
  return Ok();
}

StatusOr<TableTopics::Table*> TableTopics::table_of(std::string_view line) {
  const bool is_described = is_debezium_ || has_signs_;
  const std::string_view description = is_described          ? postgres::description_in(line)
                                       : scanner_.scan(line) ? scanner_.found(0).in(line)
                                                             : "";
  if (const auto known = tables_.find(description); known != tables_.end()) return &known->second;
  RS_ASSIGN_OR_RETURN(table, open_table(description));
  return &tables_.emplace(description, std::move(table)).first->second;
}

StatusOr<TableTopics::Table> TableTopics::open_table(std::string_view description) const {
  std::optional<postgres::SourceTable> table;
  if (JsonScanner name({}); is_debezium_ || has_signs_) {
    table = postgres::decode_description(description);
  } else if (name.scan(description) && (description == "null" || description.starts_with('"'))) {
    table.emplace().name.name = description == "null" ? "" : postgres::json_string_content(name.whole(), description);
  }
  if (!table)
    return make_error(ErrorId::kKafkaRejected, "a result does not say to which table it belongs",
                      {{"next", "keep the column `table` of the events, or name one topic"}});
  const std::string prefix = topic_for(end_.url.path, "", is_debezium_).substr(0, end_.url.path.find('.'));
  ExternalEnd end = end_;
  end.config.clear();
  end.url.path = !table->name.name.empty() ? topic_for(end_.url.path, table->name.name, is_debezium_)
                 : is_debezium_            ? prefix + "." + kMessageTopic
                                           : topic_for(end_.url.path, kMessageTopic, false);
  if (!is_topic_name(end.url.path))
    return make_error(ErrorId::kKafkaRejected, "a topic cannot have the name " + end.url.path);
  if (is_debezium_) {
    RS_ASSIGN_OR_RETURN(envelopes, debezium::open_envelopes(*table, prefix, end, access_));
    return Table{end.url.path, std::move(envelopes)};
  }
  SinkContent content = content_;
  if (has_signs_) content.table_shape = encode_table_shape(postgres::shape_of_table(*table));
  RS_ASSIGN_OR_RETURN(maker, KafkaMessageMaker::for_sink(end.settings, content, has_signs_));
  RS_RETURN_IF_ERROR(maker->open_encoders(end, content, access_));
  return Table{end.url.path, std::make_unique<PlainMessages>(std::move(maker))};
}
}  // namespace rs
