#include "plan/bind/early_windows.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "operators/window/timed_spec.h"
#include "plan/plan.h"
#include "plan/syntax/spelling.h"

namespace rs {
namespace {
// A stage with state would take each early result as a new row, and any program may have state. A filter could pass an
// early result and drop the final one. Returns null if no such stage follows.
const StageSpec* later_stage_for_final_results(const LogicalPlan& plan, const LogicalNode& node) {
  const StageSpec* found = nullptr;
  plan.on_any_path(node, [&](const LogicalNode& later, size_t, bool*) -> std::optional<bool> {
    if (later.is_sink()) return false;
    const StageSpec& stage = later.stage;
    const VerbDescriptor* verb = verb_of_stage(stage);
    if (verb != nullptr && !verb->traits.stateful && verb->type != VerbType::kSort && !selects_rows(verb->type))
      return std::nullopt;
    found = &stage;
    return true;
  });
  return found;
}
}  // namespace

void emit_early_windows(LogicalPlan* plan, LogicalNode* node) {
  const auto note = [&](const std::string& why) {
    plan->notes.push_back(
        absl::StrCat("despite --emit changes, `", node->stage.text, "` emits only closed windows, because ", why));
  };
  if (node->stage.is_join() && plan->input_of(*node).windowed) return note("a join has no early results");
  const VerbFacts facts = facts_of(node->verb);
  if (facts.timing == nullptr || !facts.timing->adds_bounds() || facts.emits_early) return;
  const auto writes_changes = [](const LogicalNode& later, size_t, bool*) {
    return later.is_sink() ? std::optional(later.sink.takes_changes()) : std::nullopt;
  };
  if (plan->on_any_path(*node, writes_changes)) return note("a sink with changes= needs their final results");
  const StatusOr<VerbPtr> early = node->verb->with_early_results();
  if (!early.ok()) return note(std::string(early.status().message()));
  if (const StageSpec* const later = later_stage_for_final_results(*plan, *node))
    return note("`" + later->text + "` needs their final results");
  node->verb = *early;
  node->output.updated_at = node->stage.text;
}

bool has_early_windows(const Graph& graph) {
  return std::ranges::any_of(graph.tasks, [](const TaskSpec& task) { return facts_of(task.fold).emits_early; });
}
}  // namespace rs
