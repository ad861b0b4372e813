#include "plan/lowering/carried_partitions.h"

#include "plan/lowering/join_notes.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/rules.h"
#include "connectors/registry.h"
#include "engine/time/time_paths.h"
#include "plan/lowering/time_flow.h"

namespace rs {
namespace {
bool holds_rows_back(const LogicalNode& node) {
  if (node.stand_in) return node.stand_in->spill_options != nullptr;
  if (!node.verb) return node.timed.has_value();
  return !node.is_stateless() && node.verb->timing().kind != ResultTiming::Kind::kAtOnce;
}

class PartitionPlanner {
 public:
  PartitionPlanner(Graph* graph, const OlderTimes& older) : graph_(*graph), older_(older) {}

  std::vector<std::string> plan() {
    RS_CHECK(graph_.rules().has_partition_clocks, "the graphs of earlier revisions never change");
    const std::vector<TaskId> groups = group_starts(graph_);
    for (const TaskId first : groups) {
      const TaskSpec& task = graph_.tasks[first.value];
      follow_inputs(first);
      if (is_clock_task(task)) carry_to_clock(task);
      if (task.sink && task.sink->mode == SinkMode::kToken && find_sink(task.sink->connector)->keeps_logs)
        carry_to_stream(task);
    }
    for (auto group = groups.rbegin(); group != groups.rend(); ++group) {
      const TaskSpec& task = graph_.tasks[group->value];
      if (!is_prompt(task) || std::ranges::none_of(task.outputs, &OutputSpec::awaits_open_windows)) continue;
      for (const GroupOutput output : outputs_into(graph_, task))
        change(output, [](OutputSpec& each) { each.awaits_open_windows = true; });
    }
    return {notes_.begin(), notes_.end()};
  }

 private:
  static bool is_prompt(const TaskSpec& task) { return timing_of(task).kind == ResultTiming::Kind::kAtOnce; }

  // True if the watermark of the results waits for the rows that the stage keeps.
  bool waits_for_rows(const ResultTiming& timing) const {
    return graph_.rules().holds_watermarks && timing.keeps_old_times && !timing.has_windows;
  }

  void change(GroupOutput output, const std::function<void(OutputSpec&)>& edit) {
    for (uint32_t id = output.first.value; id == output.first.value || !begins_group(graph_.tasks.at(id)); ++id)
      edit(graph_.tasks[id].outputs[output.index]);
  }

  // Notes whether the rows of a group are live, and which clocks its watermark comes from.
  void follow_inputs(TaskId first) {
    const TaskSpec& task = graph_.tasks[first.value];
    if (task.sink) return;
    std::set<GroupOutput>& clocks = clocks_[first];
    for (const GroupOutput output : outputs_into(graph_, task)) {
      if (is_live(output)) live_.insert(first);
      if (output.in(graph_).clock)
        clocks.insert(output);
      else
        clocks.insert(clocks_[output.first].begin(), clocks_[output.first].end());
    }
    std::set<std::pair<TaskId, uint64_t>> sets;
    for (const GroupOutput clock : clocks)
      if (clock.in(graph_).clock.value().idle_micros > 0) sets.emplace(clock.first, clock.in(graph_).clock_set);
    if (sets.size() <= 1 || timing_of(task).kind != ResultTiming::Kind::kEventTime) return;
    if (std::ranges::all_of(clocks,
                            [&](GroupOutput clock) { return clock.in(graph_).clock.value().meets_other_clock; }))
      return;
    for (const GroupOutput clock : clocks)
      change(clock, [](OutputSpec& each) { each.clock.value().meets_other_clock = true; });
    notes_.insert(
        absl::StrCat("the inputs of `", task.stages.at(0),
                     "` have separate clocks, so time keeps passing while one pauses, and rows that are written "
                     "in batches can be late; ",
                     kRaiseIdle, " above the longest pause, or set it to off"));
  }

  bool is_live(GroupOutput output) const {
    if (graph_.tasks[output.first.value].kind != TaskKind::kSource) return live_.contains(output.first);
    return graph_.source_of(output.in(graph_).input).endless;
  }

  // Marks the paths to a task, back to the sources and to the stages that hold rows back. Returns the groups on them.
  std::set<TaskId> carry_to(const TaskSpec& last, const std::optional<ClockSpec>& clock) {
    std::set<TaskId> senders;
    for (std::vector<const TaskSpec*> open = {&last}; !open.empty();) {
      const TaskSpec& receiver = *open.back();
      open.pop_back();
      // The results of a temporal join belong to the partitions of its events.
      const auto events = receiver.in.begin() + receiver.right_from;
      for (const GroupOutput output :
           outputs_into(graph_, awaits_table(receiver) ? TaskSpec{.in = {receiver.in.begin(), events}} : receiver)) {
        const TaskSpec& sender = graph_.tasks[output.first.value];
        const SourceBinding& source = graph_.source_of(output.in(graph_).input);
        const bool lists =
            sender.kind == TaskKind::kSource && lists_partitions(source) && (source.endless || graph_.inputs() == 1);
        // A stream may hold results, whose watermark has to pass through this job.
        graph_.has_watermarks |= lists && source.connector == kStreamSource.scheme;
        const bool is_piped = sender.kind == TaskKind::kSource && clock && source.connector == "stdin" &&
                              output.in(graph_).input == 0 && graph_.files.empty();
        change(output, [&](OutputSpec& each) {
          each.carries_partitions = true;
          if (older_.contains(output.first)) each.hold_back_micros = older_.at(output.first);
          if ((lists || is_piped) && !each.later_clock) each.later_clock = clock.value_or(kDefaultClock);
        });
        if (senders.insert(output.first).second && is_prompt(sender)) open.push_back(&sender);
      }
    }
    return senders;
  }

  void carry_to_clock(const TaskSpec& task) {
    RS_CHECK(task.outputs.at(0).clock.has_value(), "a clock task feeds the stage that needs it");
    for (const TaskId id : carry_to(task, task.outputs.at(0).clock)) {
      const char* const advice = live_.contains(id) ? advice_after(graph_.tasks[id.value]) : nullptr;
      if (advice != nullptr)
        notes_.insert(absl::StrCat("`", graph_.tasks[id.value].stages.at(0),
                                   "` can emit old times after newer ones, so rows may be late after it; ", advice));
    }
  }

  // Returns null if the stage keeps the order of each partition, or has a watermark for its results.
  const char* advice_after(const TaskSpec& task) const {
    const ResultTiming timing = timing_of(task);
    if (timing.keeps_old_times && !waits_for_rows(timing))
      return "give the next window a delay= that covers the age of those times";
    if (timing.kind == ResultTiming::Kind::kOther)
      return "let it follow the same time with `on` or `of`, use dedup in place of distinct, or raise the next delay=";
    if (timing.kind == ResultTiming::Kind::kEventTime || task.right_from == 0 || awaits_table(task)) return nullptr;
    const auto has_live_input = [&](std::span<const ChannelId> side) {
      return std::ranges::any_of(outputs_into(graph_, {.in = {side.begin(), side.end()}}),
                                 [&](GroupOutput output) { return is_live(output); });
    };
    const std::span<const ChannelId> in = task.in;
    return has_live_input(in.first(task.right_from)) && has_live_input(in.subspan(task.right_from))
               ? "add `within DURATION of TIME` to it"
               : nullptr;
  }

  void carry_to_stream(const TaskSpec& sink) {
    for (const TaskId id : carry_to(sink, std::nullopt)) {
      const TaskSpec& sender = graph_.tasks[id.value];
      if (live_.contains(id) && waits_for_rows(timing_of(sender)))
        notes_.insert(absl::StrCat(
            "`", sender.stages.at(0), "` keeps a row until more rows of its key come, and windows ",
            "on stream:", sink.sink.value().path, " wait for the oldest such row, so a key that ",
            "falls silent stops them; to limit the wait, use a frame or a window that ends after a duration"));
    }
    if (partition_paths(graph_, sink).repeats_rows)
      notes_.insert(absl::StrCat("the rows of one log reach stream:", sink.sink.value().path,
                                 " on several paths, so a window on that stream can find them late; to avoid that, "
                                 "write each branch to a stream of its own"));
  }

  Graph& graph_;
  const OlderTimes& older_;
  std::map<TaskId, std::set<GroupOutput>> clocks_;
  std::set<TaskId> live_;
  std::set<std::string> notes_;
};
}  // namespace

bool partitions_reach_clock(const LogicalPlan& plan, const LogicalNode& node) {
  return plan.on_any_path(node, [&](const LogicalNode& next, size_t side, bool*) -> std::optional<bool> {
    const Edge& rows = plan.input_of(next, side);
    if (next.timed && TimeFlow::needs_clock(rows.ends, rows, next.timed->uses.at(side))) return true;
    return next.is_sink() || holds_rows_back(next) ? std::optional(false) : std::nullopt;
  });
}

bool partitions_reach_stream(const LogicalPlan& plan, const LogicalNode& node) {
  return plan.on_any_path(node, [](const LogicalNode& next, size_t, bool*) -> std::optional<bool> {
    if (next.is_sink()) return next.sink.connector().keeps_logs;
    return holds_rows_back(next) ? std::optional(false) : std::nullopt;
  });
}

bool lists_partitions(const SourceBinding& source) {
  return source.endless || source.connector == kStreamSource.scheme;
}

std::string mixed_partitions_note(const StageSpec& program, bool is_before_clock, bool can_run_in_batches) {
  return absl::StrCat("`", program.text, "` runs as one process, which mixes the partitions of its input, so ",
                      is_before_clock ? "rows can be late after it; " : "a window on the stream can find rows late; ",
                      can_run_in_batches ? "if it treats each line by itself, write: 1x " + program.text
                                         : "use a verb such as dedup, or an operator, in its place");
}

std::vector<std::string> carry_partitions(Graph* graph, const OlderTimes& older) {
  return PartitionPlanner(graph, older).plan();
}
}  // namespace rs
