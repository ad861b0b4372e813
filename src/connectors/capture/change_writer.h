// Turns the rows of a copy and the changes of the stream into the lines of a batch: as rows that replace those with the
// same key (row_writer.cc), or as events (event_writer.cc).
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "connectors/capture/batch_builder.h"
#include "connectors/capture/followed_tables.h"

namespace rs::postgres {
// A table as the stream has last described it.
struct Relation {
  uint32_t oid = 0;
  TableName name = {};
  std::vector<SourceColumn> columns = {};  // They have only a name, a type and a modifier.
  std::vector<std::string> identity = {};  // The names of the columns that identify a row, unless that takes all.
  bool has_full_identity = false;
  uint64_t generation = 0;  // It differs in each description.
};

// Where a change, a message or a copied row stands in the history of the server.
struct ChangePlace {
  Lsn commit = 0;              // Of the transaction, or else the place of the message or of the snapshot.
  uint64_t transaction = 0;    // Its id, or zero.
  uint64_t number = 0;         // Of the change within the transaction, from 1.
  uint64_t time = 0;           // Of the commit, or else of the last look at the server. See unix_micros().
  std::string_view gtid = {};  // Of a transaction of MySQL.
};

// Tables are given by their indexes in FollowedTables.
class ChangeWriter {
 public:
  virtual ~ChangeWriter() = default;
  // `is_first`: the job has read nothing from the stream that is older than the snapshot.
  virtual void begin_copy(size_t table, Lsn snapshot, bool is_first) = 0;
  virtual Status add_copied(size_t table, const Cells& row) = 0;  // Errors: kTableChanged.
  virtual void end_copy(size_t /*table*/) {}
  virtual void add_null_columns(size_t /*table*/) {}  // It has gained them, and keeps its rows.
  // Takes an insert, an update, a delete or a truncation. Errors: kTableChanged, kServerRefused.
  virtual Status add_change(const Relation& relation, const StreamMessage& change, const ChangePlace& place) = 0;
  virtual void add_message(const StreamMessage& /*message*/, const ChangePlace& /*place*/) {}

  // The changes of a table that is being copied wait in memory until its copy has ended.
  virtual size_t deferred_bytes() const { return 0; }
  virtual bool has_deferred(size_t /*table*/) const { return false; }
  virtual void drop_deferred() {}
};

// The arguments must outlive the result.
// With `defers_changes`, the changes of a table that is being copied may be later than its snapshot.
std::unique_ptr<ChangeWriter> make_row_writer(FollowedTables* tables, BatchBuilder* builder, bool defers_changes);
using DescribeTypes = std::function<Status(std::span<SourceColumn>)>;  // See Upstream.
std::unique_ptr<ChangeWriter> make_event_writer(const Subscription* subscription, FollowedTables* tables,
                                                BatchBuilder* builder, DescribeTypes describe_types);

Relation relation_of(const StreamMessage& message, uint64_t generation);
bool has_width(const StreamMessage& change, size_t width);  // True if the rows of the change have so many cells.
Status malformed_stream();                                  // kServerRefused
}  // namespace rs::postgres
