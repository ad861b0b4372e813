// The half of the source that runs in its task. It keeps one batch ahead, hands its lines to the inputs that share the
// subscription, and knows which position is durable.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "connectors/capture/fetcher.h"
#include "connectors/external/backoff.h"
#include "connectors/external/client_queue.h"
#include "engine/source/source.h"

namespace rs::postgres {
class Feed {
 public:
  Feed(const SourceContext& context, io::CallThreads* threads, SourceLibrary* library, Subscription subscription);

  // Takes the arguments of restore_position(). Returns false if the positions do not fit the subscription.
  bool start(std::span<const StoredPosition> stored, uint64_t reused);
  StatusOr<int64_t> advance();  // See SplitEnumerator::discover().

  bool has_lines(size_t place) const;  // True if the open epoch can take lines of this table now.
  bool is_within_batch() const { return is_within_batch_; }
  std::string take_lines(size_t place);  // REQUIRES: has_lines(place).
  bool is_done() const { return follows() ? has_unsubscribed_ : taken_.is_complete; }
  bool is_filled() const { return follows() && taken_.is_consistent(); }  // The lines so far are a state of all tables.
  bool has_events() const { return subscription_.has_events(); }
  bool is_caught_up() const { return is_caught_up_ && !ready_ && is_filled(); }  // The server has no more for now.
  bool has_moved() const;
  // Returns the position for the record of the open epoch. REQUIRES: the record before it is durable. A long list of
  // tables is not repeated in each position, and *is_complete is then false.
  StoredPosition close_epoch(bool* is_complete);
  void require_complete_position() { stored_tables_ = nullptr; }

 private:
  bool follows() const { return !subscription_.slot.empty(); }
  StatusOr<int64_t> take_result(StatusOr<Fetched> fetched);  // Returns the pause before the next call.
  void drop_empty_batch();

  const SourceContext context_;
  io::CallThreads& threads_;
  SourceLibrary& library_;
  const Subscription subscription_;
  const bool has_inputs_;  // Not all of them have been dropped.
  const size_t batch_bytes_;
  Backoff backoff_;
  std::optional<ClientQueue<Fetcher>> queue_;
  Pending<StatusOr<Fetched>> fetching_;
  int64_t inspect_ns_ = 0;  // When the slot and the catalog are next looked at.

  std::optional<LineBatch> ready_;
  bool is_within_batch_ = false;  // Some of its lines have been taken.
  bool is_caught_up_ = false;
  size_t epoch_bytes_ = 0;
  bool epoch_has_controls_ = false;

  ReadPosition taken_;  // After the last batch that has been handed out.
  // A feed without inputs drops the slot at each start, because the slot may be older than the first position.
  bool has_unsubscribed_ = false;
  bool had_slot_ = false;                                   // The last stored position is that of a slot.
  std::shared_ptr<const FollowedTableList> stored_tables_;  // Those of the last complete position.
  size_t epochs_without_tables_ = 0;                        // Since that one.
  FetchRequest recorded_, durable_;                         // Only their places in the log are used.
  int64_t recorded_ns_ = 0;
};
}  // namespace rs::postgres
