// Sorts the rows or the events of several tables of PostgreSQL into topics that are named after the tables, and makes
// their messages. It belongs to the thread of a KafkaWriter, and blocks while it registers the schema of a table.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "connectors/external/external.h"
#include "connectors/kafka/client.h"
#include "connectors/postgres/source/source_table.h"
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

class TableTopics {
 public:
  TableTopics(ExternalEnd end, SinkContent content, ExternalAccess access);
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

  const ExternalEnd end_;
  const SinkContent content_;
  const ExternalAccess access_;
  const bool is_debezium_, has_signs_;
  JsonScanner scanner_{{{{.name = "table"}}}};
  std::map<std::string, Table, std::less<>> tables_;  // By their description, or else by their name as JSON.
};
}  // namespace rs
