#include "engine/key_filter.h"

#include <bit>
#include <utility>

#include "base/check.h"

namespace rs {
// A key gets 16 to 32 bits, so that fewer than one in a hundred other keys pass.
KeySet::KeySet(size_t keys) : words_(std::bit_ceil(keys / 4 + 1)), mask_(words_.size() - 1) {
  RS_CHECK(mask_ >> 30 == 0, "other bits of a hash choose the word than its bits");
}

void KeyFilter::publish(uint32_t task, KeySet keys) {
  RS_CHECK(sets_.at(task) == nullptr, "a task publishes its keys once");
  sets_[task] = std::make_unique<const KeySet>(std::move(keys));
  for (uint16_t group = 0; group < kKeyGroups; ++group)
    if (owner_of(KeyGroup(group), sets_.size()) == task)
      of_group_[group].store(sets_[task].get(), std::memory_order_release);
}

KeyFilters::KeyFilters(const Graph& graph) {
  std::map<std::pair<TaskId, bool>, std::shared_ptr<KeyFilter>> by_input;  // Of the join with this first task.
  for (const TaskSpec& sender : graph.tasks) {
    for (const OutputSpec& output : sender.outputs) {
      const TaskId first = graph.channels[output.channels.at(0).value].to;
      const TaskSpec& join = graph.tasks[first.value];
      if (join.right_from == 0) continue;
      RS_CHECK(begins_group(join) && output.routing == Routing::kHash, "a sender reaches all tasks of a join by key");
      const bool is_right = std::ranges::find(join.in, output.channels[0]) >= join.in.begin() + join.right_from;
      std::shared_ptr<KeyFilter>& filter = by_input[{first, is_right}];
      if (filter == nullptr) filter = std::make_shared<KeyFilter>(output.channels.size());
      for (const ChannelId channel : output.channels) filters_[channel] = filter;
    }
  }
}

KeyFilter* KeyFilters::of(ChannelId channel) const {
  const auto found = filters_.find(channel);
  return found == filters_.end() ? nullptr : found->second.get();
}
}  // namespace rs
