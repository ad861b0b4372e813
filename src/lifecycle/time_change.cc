#include "lifecycle/time_change.h"

#include <algorithm>
#include <set>

#include "base/check.h"
#include "engine/time/time_paths.h"
#include "lifecycle/job_change.h"
#include "operators/over/over.h"
#include "operators/planning/event_time.h"
#include "operators/registry.h"

namespace rs {
namespace {
// Where the watermark of a channel comes from.
struct WatermarkOrigin {
  bool has_clock = false, in_source = false;
  int64_t hold_back_micros = 0;
  bool awaits_open_windows = false;
  auto operator<=>(const WatermarkOrigin&) const = default;
};

WatermarkOrigin origin_of(const Graph& graph, ChannelId channel) {
  const TaskSpec& sender = graph.tasks[graph.channels[channel.value].from.value];
  const auto output = std::ranges::find_if(
      sender.outputs, [&](const OutputSpec& each) { return std::ranges::count(each.channels, channel) > 0; });
  RS_CHECK(output != sender.outputs.end(), "a channel belongs to an output of its sender");
  const bool has_clock = output->clock.has_value();
  const bool uses_watermark =
      timing_of(graph.tasks[graph.channels[channel.value].to.value]).kind == ResultTiming::Kind::kEventTime;
  return {has_clock, has_clock && sender.kind == TaskKind::kSource, output->hold_back_micros,
          uses_watermark && output->awaits_open_windows};
}

bool has_clock_on(const Graph& graph, size_t input) {
  return std::ranges::any_of(graph.tasks[0].outputs,
                             [&](const OutputSpec& output) { return output.input == input && output.clock; });
}
}  // namespace

std::vector<std::string> without_time_options(std::vector<std::string> argv) {
  const VerbDescriptor* verb = find_verb(argv[0]);
  if (verb == nullptr || argv.size() != 2) return argv;
  if (!has_time_options(verb->type) && over_verb_of(argv) == nullptr) return argv;
  const std::string text = std::move(argv[1]);
  argv[1].clear();
  for (StageWord word = next_stage_word(text, 0); !word.text.empty(); word = next_stage_word(text, word.end()))
    if (!word.text.starts_with("delay=") && !word.text.starts_with("idle="))
      argv[1].append(argv[1].empty() ? "" : " ").append(word.text);
  return argv;
}

Status check_same_time(const ComparedTask& before, const ComparedTask& after, const std::string& text) {
  const auto origins = [](const ComparedTask& of) {
    std::set<std::pair<bool, WatermarkOrigin>>
        all;  // By the side of a join. A rescale reorders the channels of a union.
    for (size_t i = 0; i < of.task.in.size(); ++i)
      all.emplace(i < of.task.right_from, origin_of(of.graph, of.task.in[i]));
    return all;
  };
  if (origins(before) != origins(after))
    return update_refused(text + " has state that depends on its watermark, so that cannot come from another place");
  const auto* const old = dynamic_cast<const Verb*>(before.task.fold.get());
  const char* const why =
      old != nullptr ? old->why_not_continued(dynamic_cast<const Verb&>(*after.task.fold)) : nullptr;
  return why != nullptr ? update_refused(text + " " + why) : Ok();
}

Status check_source_clocks(const Graph& before, const Graph& after) {
  RS_CHECK(before.inputs() == after.inputs(), "the sources are the same");
  for (size_t input = 0; input < before.inputs(); ++input)
    if (!before.source_of(input).endless && has_clock_on(before, input) != has_clock_on(after, input))
      return update_refused("delay= cannot be added or removed for an input that ends, because it is read differently");
  return Ok();
}
}  // namespace rs
