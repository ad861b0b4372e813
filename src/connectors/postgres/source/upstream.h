// What a source does with a replication slot of PostgreSQL. sql_upstream.h implements it in SQL, and fake_upstream.h
// simulates it. All calls block. After any error, the object is destroyed, which closes its connections.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include "connectors/capture/fetcher.h"
#include "connectors/postgres/source/pgoutput.h"

namespace rs::postgres {
class Upstream {
 public:
  // Says whether the job knows a partition of a table. File::is_empty is set only for the attached ones that it does
  // not.
  using KnowsFile = std::function<bool(const TableState&, uint32_t oid)>;
  virtual ~Upstream() = default;
  // The first call connects, and ends a session that uses the slot, unless it is of a later incarnation.
  virtual StatusOr<Inspection> inspect(const KnowsFile& knows) = 0;
  // Creates or alters the job's own publication. A table is not added while that would keep its writers waiting.
  // Returns false if a lock has prevented the removal.
  virtual StatusOr<bool> publish(std::span<const TableName> added, std::span<const TableName> removed) = 0;
  // With `creates_slot`, it is the snapshot of the subscription's slot, which replaces one that is lost. The result
  // must not outlive this object.
  virtual StatusOr<std::unique_ptr<Snapshot>> snapshot(bool creates_slot) = 0;
  // Returns a place in the log at which these tables have no rows, not even uncommitted ones, or else zero.
  virtual StatusOr<Lsn> place_without_rows(std::span<const TableState> /*tables*/) { return 0; }
  // Completes columns that have only `type` and `modifier`. A type that no longer exists is taken for text.
  virtual Status describe_types(std::span<SourceColumn> columns) = 0;
  // Begins to send the transactions that commit at or after `from`. The server silently starts at the slot's confirmed
  // place instead if that is later.
  virtual Status start_stream(Lsn from) = 0;
  // Returns the next message, which is valid until the next call. With `waits`, it returns nothing only after about
  // half a second of silence.
  virtual StatusOr<std::optional<std::string_view>> receive(bool waits) = 0;
  virtual Status confirm(Lsn durable) = 0;  // The server may forget the transactions before it.
};

class SlotLibrary : public SourceLibrary {
 public:
  virtual std::unique_ptr<Upstream> follow(const Subscription& subscription) = 0;  // It does not connect yet.
  std::unique_ptr<Fetcher> make_fetcher(Subscription subscription, ReadPosition position, size_t batch_bytes) final;
};
}  // namespace rs::postgres
