// Sorts rows into topics that are named after their tables of PostgreSQL, or after the column that topic= names, and
// makes their messages. It belongs to the thread of a KafkaWriter, and blocks while it registers the schema of a table.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "connectors/capture/source_table.h"
#include "connectors/external/external.h"
#include "connectors/kafka/client.h"
#include "format/json/scanner.h"

namespace rs {
// Makes the messages of one table, for as long as it has the same columns.
class TableMessages {
 public:
  virtual ~TableMessages() = default;
  // The result is valid until the next call, and may borrow from the lines. Errors: kKafkaRejected, and those of a
  // schema registry.
  virtual StatusOr<std::span<const KafkaMessage>> make(std::string_view lines) = 0;
};

bool is_topic_pattern(const Url& url);
bool has_table_topics(const ExternalEnd& sink);  // It has a pattern or format=debezium.

// Checks the column of topic= against the rows, if the sink has that setting. Errors: kNoColumn, kBadSink.
Status check_topic_column(const Settings& settings, const SinkContent& content);

class TableTopics {
 public:
  TableTopics(ExternalEnd end, SinkContent content, ExternalAccess access);
  bool follows_column() const { return !column_.empty(); }
  // The topic that is created for a table. It is compacted if it keeps the table's current rows.
  KafkaNewTopic new_topic(const std::string& name) const;
  // Calls `send` with all messages. Those of one topic stay in order.
  using Send = std::function<Status(const std::string& topic, std::span<const KafkaMessage> messages)>;
  Status route(std::string_view lines, const Send& send);

 private:
  struct Table {
    std::string topic;
    std::unique_ptr<TableMessages> messages;
  };
  StatusOr<Table*> table_of(std::string_view line);
  StatusOr<Table> open_table(std::string_view description) const;
  StatusOr<Table> open_topic_of_value(std::string_view json) const;
  StatusOr<Table> open_plain_topic(const std::string& topic, const SinkContent& content) const;

  const ExternalEnd end_;
  const SinkContent content_;
  const ExternalAccess access_;
  const std::string column_;  // That of topic=, or empty.
  const bool is_debezium_, has_signs_;
  const bool has_described_rows_;                     // See connectors/postgres/described_rows.h.
  JsonScanner scanner_;                               // It finds the name of a table, or the value of the column.
  std::map<std::string, Table, std::less<>> tables_;  // By their description, or else by that JSON.
};
}  // namespace rs
