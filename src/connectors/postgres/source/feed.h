// The half of the source that runs in its task. It keeps one batch ahead, hands its lines to the inputs that share the
// subscription, and knows which position is durable.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "connectors/external/backoff.h"
#include "connectors/external/client_queue.h"
#include "connectors/postgres/source/fetcher.h"
#include "connectors/postgres/source/table_places.h"
#include "engine/source.h"

namespace rs::postgres {
class Feed {
 public:
  // The subscription has a table for each place.
  Feed(const SourceContext& context, io::CallThreads* threads, SourceLibrary* library, Subscription subscription,
       TablePlaces places);

  bool start(const ReadPosition& stored);  // Returns false if the position does not fit the subscription.
  StatusOr<int64_t> advance();             // See SplitEnumerator::discover().

  bool has_lines(size_t place) const;  // True if the open epoch can take lines of this table now.
  bool is_within_batch() const { return is_within_batch_; }
  std::string take_lines(size_t place);  // REQUIRES: has_lines(place).
  bool is_done() const { return follows() ? has_unsubscribed_ : taken_.copied_tables > 0; }
  // True if the lines so far are a consistent state of all tables.
  bool is_filled() const {
    return follows() && taken_.copied_tables == subscription_.tables.size() && taken_.lsn >= taken_.held_until;
  }
  bool has_moved() const;
  // Returns the position for the record of the open epoch. REQUIRES: the record before it is durable.
  ReadPosition close_epoch();

 private:
  bool follows() const { return !subscription_.slot.empty(); }
  StatusOr<int64_t> take_result(StatusOr<Fetched> fetched);  // Returns the pause before the next call.
  void drop_empty_batch();

  const SourceContext context_;
  io::CallThreads& threads_;
  SourceLibrary& library_;
  const TablePlaces places_;
  const Subscription whole_;  // With the tables that were dropped.
  Subscription subscription_;
  const size_t batch_bytes_;
  Backoff backoff_;
  std::optional<ClientQueue<Fetcher>> queue_;
  Pending<StatusOr<Fetched>> fetching_;
  int64_t inspect_ns_ = 0;  // When the slot and the catalog are next looked at.

  std::optional<LineBatch> ready_;
  bool is_within_batch_ = false;  // Some of its lines have been taken.
  size_t epoch_bytes_ = 0;
  bool epoch_has_controls_ = false;

  ReadPosition taken_;  // After the last batch that has been handed out.
  // The position with which the job has started, until the server has been told of the other tables of an update.
  std::optional<ReadPosition> former_;
  // A feed without tables drops the slot at each start, because the slot may be older than the first position.
  bool has_unsubscribed_ = false;
  bool has_new_places_ = false;  // That has happened, and no epoch has recorded it yet.
  Lsn recorded_ = 0, durable_ = 0;
  int64_t recorded_ns_ = 0;
};
}  // namespace rs::postgres
