#include "connectors/capture/change_writer.h"

#include "base/error.h"

namespace rs::postgres {
Relation relation_of(const StreamMessage& message, uint64_t generation) {
  Relation relation{.oid = message.tables.at(0),
                    .name = {std::string(message.schema), std::string(message.name)},
                    .has_full_identity = message.has_full_identity,
                    .generation = generation};
  for (const StreamMessage::Column& column : message.columns) {
    relation.columns.push_back({.name = std::string(column.name), .modifier = column.modifier, .type = column.type});
    if (column.is_identity && !message.has_full_identity) relation.identity.emplace_back(column.name);
  }
  return relation;
}

bool has_width(const StreamMessage& change, size_t width) {
  if (change.kind == StreamMessage::Kind::kTruncate) return true;
  if (change.kind == StreamMessage::Kind::kDelete) return change.old_row.size() == width;
  return change.new_row.size() == width && (change.old_row.empty() || change.old_row.size() == width);
}

Status malformed_stream() {
  return make_error(ErrorId::kServerRefused, "PostgreSQL sent a malformed message of logical replication");
}
}  // namespace rs::postgres
