// The pacer (E1): deals splits to the sources of a job and closes job-wide epochs. A pure state machine; the first
// source task owns it, logs what it decides and tells the others.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "engine/graph.h"
#include "engine/log/task_log.h"
#include "engine/source/source.h"

namespace rs {
// How many epochs `task` needs in flight to keep the batch programs after it busy. Zero if there are none.
uint32_t epochs_ahead(const Graph& graph, TaskId task);

class Pacer {
 public:
  struct Plan {                       // an epoch
    std::vector<SourceShare> shares;  // for each source
    int64_t time_ns = 0;
    bool closed = false;   // by close()
    bool durable = false;  // its record is: the sources may be told
    bool final = false;
  };

  // If `ahead` is not zero (see epochs_ahead), epochs get longer while more than that many are unacknowledged.
  Pacer(size_t sources, const SourcePolicy& policy, uint32_t ahead = 0);
  void restore(const SourceRecord& record);  // from the log, in order

  Epoch open() const { return open_; }
  bool input_done() const { return input_done_; }
  bool ended() const { return ended_; }
  bool is_retired(size_t source) const { return retired_[source]; }  // It gets no further split.
  uint64_t splits_dealt() const { return next_number_; }
  // When the oldest epoch that is not acknowledged was opened. Epochs of earlier starts do not count.
  std::optional<int64_t> oldest_epoch_ns() const;
  // The most bytes of the next split for this source. Zero if it gets none, or if the open epoch has to close first.
  uint64_t room(size_t source, int64_t now_ns, bool live) const;
  Split add(size_t source, const Offer& offer, int64_t now_ns);  // Numbers the split, and adds it to the open epoch.
  void made(uint64_t bytes) { made_ += bytes; }                  // by the pacer's source, of the open epoch
  uint64_t made_bytes() const { return made_; }
  void close_soon() { full_ = true; }                // The open epoch has used up the memory that it may take.
  void open_now(int64_t now_ns) { opened(now_ns); }  // The open epoch has to close even if it gets no split.
  // Takes these splits out of the open epoch, which then need not be the last. Their numbers are not used again.
  void discard_splits(const std::set<uint64_t>& numbers);
  void end_input();  // Nothing will come any more, except for the rest of a batch.
  // See SplitEnumerator::is_within_batch(). Meanwhile, the open epoch is never due.
  void set_within_batch(bool is_within);
  bool is_within_batch() const { return is_within_batch_; }
  void acknowledged(Epoch epoch);
  // When the last epoch was opened. Nothing if this start has closed none, which needs an empty one if it has ticks.
  std::optional<int64_t> last_opened_ns() const { return first_ ? std::nullopt : std::optional(opened_ns_); }
  // Delays the next epoch by `span_ns`, unless it fills up. A few delays are waived after a quiet time, so that a burst
  // of input has the lowest latency, and only a steady trickle waits.
  void pause(int64_t span_ns, int64_t now_ns);
  int64_t paused_until_ns() const { return paused_until_ns_; }

  // `live`: the job waits for its input or for the rate. `settled`: the previous commit is durable.
  bool due(int64_t now_ns, bool live, bool settled) const;
  int64_t due_at(bool live) const;  // when the age alone will make it due; 0: nothing is open
  // Closes the open epoch and opens the next. `splits_left`: SplitEnumerator::splits_left.
  SourceRecord close(int64_t wall_ns, size_t splits_left = SIZE_MAX);
  void durable(Epoch epoch) { plans_.at(epoch).durable = true; }

  const Plan* plan(Epoch epoch) const;
  void forget(Epoch up_to);  // recorded by all sources, acknowledged by all receivers

 private:
  Plan& opened(int64_t now_ns);
  int64_t stretched_until() const;

  SourcePolicy policy_;
  const uint32_t ahead_;
  std::map<Epoch, int64_t> unacknowledged_;  // When each of the epochs that this start has closed was opened.
  std::vector<bool> retired_;                // sources that will get no further split
  std::map<Epoch, Plan> plans_;
  Epoch open_{1};
  bool first_ = true;  // of this start: closes early, so that output shows soon
  bool input_done_ = false;
  bool ended_ = false;  // the final epoch is closed
  bool full_ = false;
  bool is_awaited_ = false;  // A split of the open epoch is (Offer::is_awaited).
  bool is_within_batch_ = false, ends_after_batch_ = false;
  uint64_t bytes_ = 0;  // dealt in the open epoch
  uint64_t splits_ = 0;
  uint64_t made_ = 0;  // of it, by one source
  int64_t opened_ns_ = 0, last_time_ns_ = 0, paused_until_ns_ = 0;
  uint64_t next_number_ = 0;
};
}  // namespace rs
