#include "engine/time/time_paths.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "base/check.h"
#include "base/rules.h"
#include "base/variants.h"
#include "engine/framed/session.h"

namespace rs {
namespace {
constexpr int64_t kLatestCompletion = int64_t{200'000'000'000} * 1'000'000;  // Windows are computable up to here.

// Returns the lowest watermark after which no result of a stage has a time before `time`.
int64_t watermark_beyond(const ResultTiming& timing, int64_t time) {
  if (time == kNoWatermark || time > kLatestCompletion) return time;
  int64_t low = time - 1, high = time;
  for (int64_t step = 1; timing.oldest_after(high) < time; step *= 2) high += step;
  while (high - low > 1) {
    const int64_t middle = low + (high - low) / 2;
    (timing.oldest_after(middle) < time ? low : high) = middle;
  }
  return high;
}

// Puts the suffix of each task of a group before each of those of later groups.
std::set<std::string> with_shares(const Graph& graph, TaskId first, const std::set<std::string>& later) {
  constexpr size_t kMostSuffixes = 4096;  // A stream accepts no more new logs at once.
  std::set<std::string> all;
  for (uint32_t number = 0; graph.tasks.at(first.value + number).number == number && all.size() < kMostSuffixes;
       ++number)
    for (const std::string& suffix : later) all.insert(share_suffix(number) + suffix);
  return all;
}

class Completion {
 public:
  explicit Completion(const Graph& graph) : graph_(graph) {}

  bool leaves_open() const { return leaves_open_; }  // Some result was not due yet.

  // Returns the watermark that this output has to carry for the results that are due at `passed`. Its rows have times
  // up to `row`, and their windows end up to `end`.
  int64_t needed_on(const OutputSpec& output, int64_t row, int64_t end, int64_t passed) {
    const TaskSpec& receiver = graph_.tasks[graph_.channels[output.channels.at(0).value].to.value];
    if (receiver.sink || is_clock_task(receiver)) return kNoWatermark;
    const auto [known, is_new] = known_.try_emplace({&output, row, end, passed}, kNoWatermark);
    int64_t& needed = known->second;
    if (!is_new) return needed;
    const ResultTiming timing = timing_of(receiver);
    if (timing.kind == ResultTiming::Kind::kEventTime) {
      if (!output.awaits_open_windows) row = end;
      const int64_t completed = row > kLatestCompletion ? kEndOfTime : timing.completed_at(row);
      leaves_open_ |= completed > passed;
      needed = completed > passed ? timing.last_end(passed) : completed;
      if (completed == kEndOfTime) needed = passed;
      end = timing.has_windows ? completed : row;
    }
    for (const OutputSpec& next : receiver.outputs) {
      const int64_t sent = next.awaits_open_windows ? timing.oldest_after(passed) : passed - next.hold_back_micros;
      const int64_t later = held_back(needed_on(next, row, end, sent), -next.hold_back_micros);
      needed = std::max(needed, next.awaits_open_windows ? watermark_beyond(timing, later) : later);
    }
    return needed;
  }

 private:
  const Graph& graph_;
  std::map<std::tuple<const OutputSpec*, int64_t, int64_t, int64_t>, int64_t> known_;
  bool leaves_open_ = false;
};
}  // namespace

ResultTiming timing_of(const TaskSpec& task) {
  if (task.fold) return task.fold->timing();
  if (task.program && framed::follows_event_time(*task.program)) return {ResultTiming::Kind::kEventTime};
  return {task.program && task.program->whole_input ? ResultTiming::Kind::kOther : ResultTiming::Kind::kAtOnce};
}

std::vector<GroupOutput> outputs_into(const Graph& graph, const TaskSpec& task) {
  std::set<GroupOutput> found;
  for (const ChannelId in : task.in) {
    const uint32_t from = graph.channels[in.value].from.value;
    const TaskSpec& sender = graph.tasks[from];
    for (size_t index = 0; index < sender.outputs.size(); ++index)
      if (std::ranges::count(sender.outputs[index].channels, in) > 0)
        found.insert({TaskId(from - sender.number), index});
  }
  return {found.begin(), found.end()};
}

bool receives_partitions(const Graph& graph, const TaskSpec& task) {
  return graph.rules().has_partition_clocks && std::ranges::any_of(outputs_into(graph, task), [&](GroupOutput output) {
           return output.in(graph).carries_partitions;
         });
}

bool shares_partitions(const Graph& graph, const TaskSpec& task) {
  return graph.rules().has_partition_clocks && std::ranges::any_of(outputs_into(graph, task), [&](GroupOutput each) {
           const OutputSpec& output = each.in(graph);
           return output.channels.size() > 1 && output.routing != Routing::kRotate;
         });
}

PartitionPaths partition_paths(const Graph& graph, const TaskSpec& task) {
  PartitionPaths paths;
  std::set<std::pair<TaskId, uint32_t>> seen;
  for (std::vector<std::pair<const TaskSpec*, std::set<std::string>>> open = {{&task, {""}}}; !open.empty();) {
    const auto [receiver, suffixes] = std::move(open.back());
    open.pop_back();
    for (const GroupOutput each : outputs_into(graph, *receiver)) {
      const TaskSpec& sender = graph.tasks[each.first.value];
      const OutputSpec& output = each.in(graph);
      if (!output.carries_partitions) continue;
      RS_CHECK(output.input < graph.inputs(), "the rows come from an input of the job");
      const ResultTiming::Kind kind = timing_of(sender).kind;
      const bool is_prompt = kind == ResultTiming::Kind::kAtOnce, is_source = sender.kind == TaskKind::kSource;
      const bool is_new = seen.emplace(each.first, output.input).second, shares = shares_partitions(graph, sender);
      // A table or a backfill beside other inputs may be in any order.
      const bool is_unordered = is_source && !output.later_clock && graph.inputs() > 1;
      paths.has_results |= kind == ResultTiming::Kind::kEventTime;
      paths.repeats_rows |= is_prompt && !is_new;
      paths.keeps_order &= is_new && is_prompt && !shares && !is_unordered;
      if (is_source) paths.suffixes[output.input].insert(suffixes.begin(), suffixes.end());
      if (is_new && is_prompt)
        open.emplace_back(
            &sender, shares && sender.kind == TaskKind::kDurable ? with_shares(graph, each.first, suffixes) : suffixes);
    }
  }
  return paths;
}

PauseStep pause_step(const Graph& graph, const TaskSpec& task, uint64_t clock_set, int64_t time, int64_t passed) {
  RS_CHECK(time != kEndOfTime, "it is the time of a row");
  RS_CHECK(passed != kEndOfTime, "an input that has ended does not pause");
  if (passed == kNoWatermark) return {};
  Completion completion(graph);
  int64_t needed = kNoWatermark;
  for (const OutputSpec& output : task.outputs) {
    if (!output.clock || output.clock_set != clock_set) continue;
    if (!output.clock->is_revised || output.clock->meets_other_clock || broken(Variant::kPauseUnbounded))
      return {passed};
    if (time == kNoWatermark) return {};
    needed = std::max({needed, time - output.clock->delay_micros, completion.needed_on(output, time, time, passed)});
  }
  return {std::min(needed, passed), !completion.leaves_open()};
}
}  // namespace rs
