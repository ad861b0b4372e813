#include "plan/bind/pending_time.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "operators/join/dedup_within.h"
#include "operators/over/over.h"
#include "operators/planning/event_time.h"
#include "plan/bind/bind.h"
#include "plan/syntax/spelling.h"

namespace rs {
bool sets_time(const StageSpec& stage) { return stage.type() && sets_time(*stage.type()); }

bool follows_arrival(const StageSpec& stage) {
  if (stage.operands) return stage.type() == VerbType::kWindow && items_of(*stage.operands).empty();
  const auto has_word = [&](std::string_view wanted) {
    StageWord word = next_stage_word(stage.arguments, 0);
    while (!word.text.empty() && word.text != wanted) word = next_stage_word(stage.arguments, word.end());
    return !word.text.empty();
  };
  if (stage.type() == VerbType::kWindow) return !has_word("on") && !has_word("rows") && !has_word("row");
  const bool has_span =
      stage.is_join() ? has_word("within") : stage.type() == VerbType::kDedup && has_within_clause(stage.arguments);
  return has_span && !has_word("of");
}

void note_arrival_times(const JobSpec& job, std::vector<std::string>* notes) {
  if (job.unbounded() || job.reads_stdin()) return;
  for (const StageSpec& stage : job.stages)
    if (follows_arrival(stage))
      notes->push_back(absl::StrCat("`", stage.text, "` uses the time at which the job reads each row; for a time in ",
                                    "the data, add `", stage.type() == VerbType::kWindow ? "on" : "of", " COLUMN`"));
}

bool needs_time_release(const JobSpec& job) {
  const LogicalPlan plan = connect_nodes(job);
  for (size_t index = 0; index < job.stages.size(); ++index)
    if (leads_to_timed_stage(plan, plan.stage(index))) return true;
  return !job.sink.partitions.empty() || job.has_tee_or_union();
}

bool leads_to_timed_stage(const LogicalPlan& plan, const LogicalNode& node) {
  const auto step = [](const LogicalNode& next, size_t, bool*) -> std::optional<bool> {
    if (next.is_sink()) return false;
    const StageSpec& stage = next.stage;
    const VerbDescriptor* verb = verb_of_stage(stage);
    if (verb == nullptr) return !stage.time.column.empty();
    if (sets_time(stage) || stage.is_join()) return true;
    if (!verb->traits.stateful && verb->type != VerbType::kSort) return std::nullopt;
    if (verb->type == VerbType::kOver) return has_window_order(call_of(stage));
    return verb->type == VerbType::kDedup && has_within_clause(stage.arguments);
  };
  const std::optional<bool> own = step(node, 0, nullptr);
  return own ? *own : plan.on_any_path(node, step);
}

Status check_time_is_taken(const JobSpec& job, const RowBuilder& rows, const StageSpec* setter,
                           const StageSpec* stage) {
  if (!rows.window() && !rows.expiry_micros()) return Ok();
  RS_CHECK(setter != nullptr, "a stage has set the window or the expiry");
  const VerbDescriptor* verb = stage == nullptr ? nullptr : verb_of_stage(*stage);
  const char* const takers = rows.window() ? "stats, count, top or join" : "stats, count or dedup";
  std::string why = "no aggregate follows it", next = absl::StrCat("add ", takers, " after it, or remove it");
  if (stage != nullptr && sets_time(*stage)) {
    why = "`" + stage->text + "` follows before any aggregate";
    next = "remove one of them";
  } else if (verb != nullptr && verb->traits.stateful) {
    why = "`" + stage->text + "` does not take it";
    next = absl::StrCat("put it before ", takers, ", or remove it");
  } else if (stage != nullptr) {
    why = "it is lost at `" + stage->text + "`";
    next = "move it after that stage, right before the aggregate";
  }
  const std::string message = absl::StrCat("`", setter->text, "` has no effect on the result, because ", why);
  return at_stage(job, *setter, make_error(ErrorId::kIgnoredStage, message, {{"next", next}}));
}
}  // namespace rs
