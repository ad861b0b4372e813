// format=debezium: turns the events of one table of PostgreSQL, or its logical messages, into Debezium's messages
// (docs/guides/from-debezium.md).
#pragma once
#include <memory>
#include <string>
#include <string_view>

#include "connectors/external/external.h"
#include "connectors/kafka/table_topics.h"

namespace rs::debezium {
// `end` names the table's topic. `prefix` is Debezium's topic.prefix. With Avro, this registers the schemas, and
// blocks.
StatusOr<std::unique_ptr<TableMessages>> open_envelopes(const postgres::SourceTable& table, const std::string& prefix,
                                                        const ExternalEnd& end, const ExternalAccess& access);
}  // namespace rs::debezium
