#include "engine/task/key_filter.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/check.h"

namespace rs {
namespace {
// Returns a bit for each input of the job whose rows can reach these channels. `of_tasks` has those of their senders.
uint64_t inputs_feeding(std::span<const ChannelId> channels, const Graph& graph,
                        const std::vector<uint64_t>& of_tasks) {
  uint64_t inputs = 0;
  for (const ChannelId channel : channels) {
    const size_t from = graph.channels[channel.value].from.value;
    inputs |= of_tasks.at(from);
    for (const OutputSpec& output : graph.tasks[from].outputs)
      if (graph.tasks[from].kind == TaskKind::kSource && std::ranges::count(output.channels, channel) > 0)
        inputs |= uint64_t{1} << output.input;
  }
  return inputs;
}
}  // namespace

KeyFilter::KeyFilter(size_t tasks, uint64_t others, std::function<void()> on_settled)
    : others_(others), on_settled_(std::move(on_settled)), tasks_(tasks) {}

void KeyFilter::publish(uint32_t task, HeldKeys keys) {
  const std::lock_guard lock(mutex_);
  if (keys_ == nullptr) tasks_.at(task).keys = std::move(keys);
}

void KeyFilter::note_durable(uint32_t task, Epoch epoch) {
  bool was_awaited = false;
  {
    const std::lock_guard lock(mutex_);
    JoinTask& noted = tasks_.at(task);
    was_awaited = others_ended_ && noted.durable < *others_ended_;
    noted.durable = std::max(noted.durable, epoch);
    noted.are_keys_durable = noted.keys.has_value();
    if (std::ranges::all_of(tasks_, &JoinTask::are_keys_durable)) {
      std::vector<HeldKeys> all;
      for (JoinTask& each : tasks_) {
        all.push_back(std::exchange(each.keys, std::nullopt).value_or(HeldKeys()));
        each.are_keys_durable = false;
      }
      keys_ = std::make_shared<const KeySet>(all);
    }
  }
  if (was_awaited) on_settled_();
}

void KeyFilter::note_ended_inputs(uint64_t inputs, Epoch epoch) {
  const std::lock_guard lock(mutex_);
  if (!others_ended_ && (others_ & ~inputs) == 0) others_ended_ = epoch;
}

std::shared_ptr<const KeySet> KeyFilter::keys() const {
  const std::lock_guard lock(mutex_);
  return keys_;
}

// Every task applies every epoch, so the wait ends whether or not the tasks publish their keys.
bool KeyFilter::is_awaited(Epoch epoch) const {
  const std::lock_guard lock(mutex_);
  const Epoch ended = others_ended_.value_or(epoch);
  return ended < epoch && std::ranges::any_of(tasks_, [ended](const JoinTask& task) { return task.durable < ended; });
}

KeyFilters::KeyFilters(const Graph& graph, const std::function<void()>& wake_sources) {
  std::vector<uint64_t> inputs_of_tasks(graph.tasks.size());
  std::shared_ptr<KeyFilter> of_left, of_right;
  for (size_t index = 0; index < graph.tasks.size(); ++index) {  // A task comes after its senders.
    const TaskSpec& task = graph.tasks[index];
    const auto left = std::span(task.in).first(task.right_from), right = std::span(task.in).subspan(task.right_from);
    const uint64_t left_inputs = inputs_feeding(left, graph, inputs_of_tasks);
    const uint64_t right_inputs = inputs_feeding(right, graph, inputs_of_tasks);
    inputs_of_tasks[index] = left_inputs | right_inputs;
    if (task.right_from == 0 || task.circuit) continue;  // A join of changing rows publishes no keys.
    if (begins_group(task)) {
      size_t tasks = 1;
      while (index + tasks < graph.tasks.size() && !begins_group(graph.tasks[index + tasks])) ++tasks;
      of_left = std::make_shared<KeyFilter>(tasks, right_inputs, wake_sources);
      of_right = std::make_shared<KeyFilter>(tasks, left_inputs, wake_sources);
    }
    for (const ChannelId channel : left) filters_[channel] = of_left;
    for (const ChannelId channel : right) filters_[channel] = of_right;
  }
}

KeyFilter* KeyFilters::of(ChannelId channel) const {
  const auto found = filters_.find(channel);
  return found == filters_.end() ? nullptr : found->second.get();
}

std::vector<OutputFilter> KeyFilters::published(const TaskSpec& sender, size_t input) const {
  std::vector<OutputFilter> filters;
  for (uint32_t output = 0; output < sender.outputs.size(); ++output) {
    const KeyFilter* const filter = of(sender.outputs[output].channels.at(0));
    if (filter == nullptr || sender.outputs[output].input != input) continue;
    if (std::shared_ptr<const KeySet> keys = filter->keys()) filters.push_back({output, std::move(keys)});
  }
  return filters;
}

bool KeyFilters::is_awaited(const TaskSpec& sender, size_t input, Epoch epoch) const {
  return std::ranges::any_of(sender.outputs, [&](const OutputSpec& output) {
    const KeyFilter* const filter = output.input == input ? of(output.channels.at(0)) : nullptr;
    return filter != nullptr && filter->is_awaited(epoch);
  });
}

void KeyFilters::note_durable(const TaskSpec& task, Epoch epoch) const {
  if (task.right_from == 0) return;
  for (const ChannelId channel : {task.in.front(), task.in.back()}) of(channel)->note_durable(task.number, epoch);
}

void KeyFilters::note_ended_inputs(uint64_t inputs, Epoch epoch) const {
  for (const auto& [channel, filter] : filters_) filter->note_ended_inputs(inputs, epoch);
}
}  // namespace rs
