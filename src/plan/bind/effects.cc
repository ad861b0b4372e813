#include "plan/bind/effects.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/quote.h"
#include "base/rules.h"
#include "operators/aggregate/stats/plan.h"
#include "operators/planning/event_time.h"
#include "operators/program_traits.h"
#include "plan/syntax/spelling.h"

namespace rs {
namespace {
std::string arguments_of(const StageSpec& stage) {
  if (stage.as_typed) return stage.arguments;
  return absl::StrJoin(stage.argv.begin() + 1, stage.argv.end(), ",",
                       [](std::string* out, const std::string& word) { out->append(quote_word(word)); });
}

// With -u, -c or a long option, sort may do more than order lines.
bool only_orders(const StageSpec& stage) {
  if (stage.type() != VerbType::kSort) return false;
  return stage.as_typed || std::ranges::none_of(stage.argv, [](const std::string& word) {
           return word.starts_with("--") || (word.starts_with('-') && word.find_first_of("ucC") != std::string::npos);
         });
}

bool depends_on_order(const StageSpec& stage) {
  if (stage.type() == VerbType::kAggregate) return has_ordered_aggregate(call_of(stage));
  if (stage.type() == VerbType::kWindow && !stage.operands) {
    const StageWord unit = next_stage_word(stage.arguments, next_stage_word(stage.arguments, 0).end());
    return unit.text == "rows" || unit.text == "row";
  }
  return stage.type() == VerbType::kDedup || stage.type() == VerbType::kOver || stage.type() == VerbType::kLimit;
}

class EffectChecker {
 public:
  EffectChecker(const JobSpec& job, bool has_state, std::vector<std::string>* notes)
      : job_(job), has_state_(has_state), notes_(*notes) {}

  Status check(size_t pipeline) {
    for (const StageSpec& stage : job_.stages)
      if (job_.pipeline_of(stage) == pipeline || (stage.has_second_input() && job_.other_pipeline(stage) == pipeline))
        RS_RETURN_IF_ERROR(follow(stage));
    const auto branch = static_cast<uint32_t>(pipeline < job_.inputs() ? 0 : pipeline - job_.inputs() + 1);
    const SinkSpec& sink = job_.sink_of(branch);
    const bool sink_uses_key = (pipeline == 0 || branch > 0) && sink.connector().takes_rows && sink.settings.empty();
    if (!sink_uses_key || dropped_at_ != nullptr) end_key();
    return Ok();
  }

 private:
  Status follow(const StageSpec& stage) {
    // A branch may use the key or the order, and the binder refuses a key before a union.
    if (stage.is_tee() || stage.link == StageSpec::Link::kUnion) by_ = dropped_at_ = sort_ = nullptr;
    const VerbDescriptor* verb = verb_of_stage(stage);
    if (only_orders(stage)) {
      if (sort_ != nullptr && stage.as_typed)
        notes_.push_back(absl::StrCat("`", sort_->text, "` has no effect, because `", stage.text,
                                      "` orders the rows anew; list all columns in one sort"));
      sort_ = &stage;
    } else if (verb == nullptr || depends_on_order(stage)) {
      sort_ = nullptr;
    }
    if (stage.framed || (verb != nullptr && verb->traits.stateful)) return use_key(stage);
    if (verb != nullptr)
      return verb->type == VerbType::kKey || verb->type == VerbType::kSplit ? replace_key(stage) : Ok();
    if (by_ != nullptr && dropped_at_ == nullptr) {
      dropped_at_ = &stage;
      routes_ = (has_state_ || stage.parallel > 0) && !program_traits(stage.argv[0]).sorts;
    }
    return Ok();
  }

  Status replace_key(const StageSpec& stage) {
    const bool is_by = stage.type() == VerbType::kKey;
    if (by_ != nullptr && dropped_at_ == nullptr) {
      RS_RETURN_IF_ERROR(ignored(absl::StrCat("`", stage.text, "` replaces its key"),
                                 is_by ? absl::StrCat("to group by both, write by ", arguments_of(*by_), ",",
                                                      arguments_of(stage), "; otherwise remove it")
                                       : "remove it, or move it after `words`"));
      by_ = nullptr;
    }
    end_key();
    if (is_by) by_ = &stage;
    return Ok();
  }

  Status use_key(const StageSpec& stage) {
    const std::string& name = stage.argv[0];
    if (sort_ != nullptr && !stage.framed) {
      notes_.push_back(absl::StrCat("`", sort_->text, "` has no effect, because `", stage.text,
                                    "` does not keep the order; move it after that stage"));
      sort_ = nullptr;
    }
    if (by_ == nullptr) return Ok();
    Status status;
    if (dropped_at_ != nullptr && routes_ && stage.framed) {
      notes_.push_back(absl::StrCat("`", stage.text, "` has no keys or state, because the key of `", by_->text,
                                    "` is lost at `", dropped_at_->text, "`"));
    } else if (stage.is_join()) {
      status = ignored("a join takes its keys from `on`", "move it after the join, or remove it");
    } else if (dropped_at_ != nullptr) {
      status = ignored(absl::StrCat("its key is lost at `", dropped_at_->text, "`"),
                       absl::StrCat("move it after the program: ", dropped_at_->text, " | ", parse_again(), by_->text,
                                    " | ", stage.text));
    } else if (!stage.framed && verb_of_stage(stage)->names_key(stage.argv)) {
      status = ignored(absl::StrCat("`", stage.text, "` names a key of its own"),
                       absl::StrCat("by ", arguments_of(*by_), ",", arguments_of(stage), " | ", name));
    } else if (stage.type() == VerbType::kTop && !job_.rules().ranks_each_key) {
      status = ignored("`top` ranks all keys together in a job that an earlier release began or runs",
                       "start the job anew to get the top of each key");
    }
    by_ = dropped_at_ = nullptr;
    return status;
  }

  // The stage that gives the columns their names back, if the program is likely to keep the format of its input.
  std::string parse_again() const {
    if (program_traits(dropped_at_->argv[0]).columns != ColumnRule::kLoses) return "";
    for (const StageSpec* next = by_; next != job_.stages.data(); --next)
      if (next[-1].type() == VerbType::kParse) return next[-1].text + " | ";
    if (job_.source.format == TableFormat::kNone) return "";
    if (job_.source.format == TableFormat::kJson) return "parse json | ";
    return "parse csv " + (job_.source.table ? absl::StrJoin(job_.source.table->names, ",") : "NAME,NAME") + " | ";
  }

  // No aggregate or operator has used the key, so the result is the same as without it.
  void end_key() {
    if (by_ != nullptr && (dropped_at_ == nullptr || !routes_))
      notes_.push_back(absl::StrCat("`", by_->text, "` has no effect, because no aggregate or operator uses its key"));
    by_ = dropped_at_ = nullptr;
  }

  Status ignored(const std::string& why, const std::string& next) {
    RS_CHECK(by_ != nullptr, "a key is pending");
    const std::string message = absl::StrCat("`", by_->text, "` has no effect on the result, because ", why);
    // Earlier releases documented what such a job does on plain lines, so it keeps running.
    const bool is_released =
        !job_.rules().refuses_ignored_by || (job_.source.format == TableFormat::kNone && !needs_rows(job_));
    if (!is_released) return at_stage(job_, *by_, make_error(ErrorId::kIgnoredStage, message, {{"next", next}}));
    notes_.push_back(message + "; " + next);
    return Ok();
  }

  const JobSpec& job_;
  const bool has_state_;
  std::vector<std::string>& notes_;
  const StageSpec* by_ = nullptr;          // The last `by`, until a stage uses its key.
  const StageSpec* dropped_at_ = nullptr;  // The first program after it.
  bool routes_ = false;                    // That program gets its lines by key.
  const StageSpec* sort_ = nullptr;        // The last `sort`, as long as no stage has depended on the order.
};
}  // namespace

Status check_effects(const JobSpec& job, bool has_state, std::vector<std::string>* notes) {
  for (size_t pipeline = 0; pipeline < job.pipelines(); ++pipeline)
    RS_RETURN_IF_ERROR(EffectChecker(job, has_state, notes).check(pipeline));
  return Ok();
}
}  // namespace rs
