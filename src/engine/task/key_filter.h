// Lets the senders of a join drop the rows that can have no match (docs/internals/design/joins.md#key-filters). Only
// the tasks of one process share filters. No result depends on whether or when a sender gets one.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>  // tidy-allow(sharing): the tasks of one process read each other's filters.
#include <optional>
#include <vector>

#include "engine/graph.h"
#include "engine/task/key_set.h"

namespace rs {
// The keys with which a row of one input of a join can still find a match. Any thread may call the methods.
class KeyFilter {
 public:
  // `others` has a bit for each input of the job that feeds the other side of the join. `on_settled` is called when
  // is_awaited() may have become false.
  KeyFilter(size_t tasks, uint64_t others, std::function<void()> on_settled);

  // A task of the join calls this in the epoch in which the other side ends, unless it cannot list its keys. They count
  // once that epoch is durable. Every incarnation of the task publishes the same keys.
  void publish(uint32_t task, HeldKeys keys);
  void note_durable(uint32_t task, Epoch epoch);
  void note_ended_inputs(uint64_t inputs, Epoch epoch);  // No later epoch has a split of these inputs.

  std::shared_ptr<const KeySet> keys() const;  // It is null until the keys of all tasks count.
  // True if the other side has ended before this epoch, and the join has yet to apply that end.
  bool is_awaited(Epoch epoch) const;

 private:
  struct JoinTask {
    std::optional<HeldKeys> keys = {};
    bool are_keys_durable = false;
    Epoch durable = {};
  };

  const uint64_t others_;
  const std::function<void()> on_settled_;
  mutable std::mutex mutex_;  // tidy-allow(sharing): it guards the members below.
  std::vector<JoinTask> tasks_;
  std::optional<Epoch> others_ended_;
  std::shared_ptr<const KeySet> keys_;
};

// The filters of all joins of a graph.
class KeyFilters {
 public:
  KeyFilters(const Graph& graph, const std::function<void()>& wake_sources);
  KeyFilter* of(ChannelId channel) const;  // Null unless the channel leads to a join.

  // These two look at the outputs of one input of a source. The outputs of other tasks have the input 0.
  std::vector<OutputFilter> published(const TaskSpec& sender, size_t input) const;
  bool is_awaited(const TaskSpec& sender, size_t input, Epoch epoch) const;

  void note_durable(const TaskSpec& task, Epoch epoch) const;
  void note_ended_inputs(uint64_t inputs, Epoch epoch) const;

 private:
  std::map<ChannelId, std::shared_ptr<KeyFilter>> filters_;
};
}  // namespace rs
