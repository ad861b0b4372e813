#include "lifecycle/held_rows.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "base/check.h"
#include "lifecycle/time_change.h"
#include "operators/operands.h"
#include "operators/program_traits.h"
#include "operators/registry.h"
#include "plan/bind/inputs.h"
#include "rows/expr/syntax.h"

namespace rs {
namespace {
// The names of the columns that a list yields. With `only_new`, those that it merely refers to are left out.
std::string listed_columns(const StageIdentity& stage, bool only_new) {
  const std::vector<std::string> argv = without_time_options(stage.argv);
  // A stored identity has no operands, and its text must yield the same list as those.
  const std::string text(absl::StripSuffix(absl::StrJoin(argv.begin() + 1, argv.end(), ","), " late=update"));
  const StatusOr<std::vector<rows::ListItem>> items =
      items_of({.argv = argv, .arguments = text, .operands = stage.operands.get()});
  if (!items.ok()) return only_new ? "" : text;
  std::string names;
  for (const rows::ListItem& item : *items)
    if (item.name || !only_new)
      absl::StrAppend(&names, " ", item.name.value_or(text.substr(item.begin, item.end - item.begin)));
  return names;
}

// Marks the stages whose rows reach this one. An input that is nested in another has a higher number.
std::vector<bool> stages_before(const JobIdentity& job, size_t stage) {
  const std::vector<std::optional<size_t>> previous = previous_stages(job.stages);
  std::vector<bool> marks(stage + 1);
  marks[stage] = true;
  for (size_t index = stage; index > 0; --index) {
    if (!marks[index]) continue;
    if (previous[index]) marks[*previous[index]] = true;
    const StageIdentity& own = job.stages[index];
    if (own.type() != VerbType::kJoin && own.type() != VerbType::kUnion) continue;
    for (size_t other = 0; other < index; ++other) {
      const StageIdentity& earlier = job.stages[other];
      if (own.other_branch != 0 ? earlier.branch == own.other_branch || earlier.other_branch == own.other_branch
                                : earlier.input > own.input && earlier.branch == 0)
        marks[other] = true;
    }
  }
  return marks;
}

// Empty if the stage leaves the columns as they are.
std::string shape_after(const StageIdentity& stage, const VerbDescriptor& verb) {
  if (selects_rows(verb.type)) return "";
  if (verb.type == VerbType::kKey) return listed_columns(stage, true);
  if (verb.type == VerbType::kProject || verb.type == VerbType::kUnnest)
    return stage.argv[0] + listed_columns(stage, false);
  // The last word of `lookup` pins the content of its table, which may have other columns after a change.
  return verb.takes_columns() ? absl::StrJoin(without_time_options(stage.argv), " ") : "";
}
}  // namespace

std::string form_of_rows(const JobIdentity& job, size_t stage) {
  RS_CHECK(stage < job.stages.size(), "the job has this stage");
  std::string form;
  bool is_text = true;  // Unchanged records travel as they are, and other rows as typed values.
  const std::vector<bool> is_before = stages_before(job, stage);
  for (size_t index = 0; index < stage; ++index) {
    const StageIdentity& earlier = job.stages[index];
    if (!is_before[index] || earlier.is_tee()) continue;
    const VerbDescriptor* verb = earlier.kind == StageSpec::Kind::kVerb ? find_verb(earlier.argv[0]) : nullptr;
    if (verb != nullptr && verb->use_of_rows(earlier.argv) != RowUse::kNever) {
      const std::string shape = shape_after(earlier, *verb);
      if (shape.empty()) continue;
      absl::StrAppend(&form, shape, "\n");
      is_text = verb->type == VerbType::kParse && shape.find(" from ") == std::string::npos;
      continue;
    }
    if (!is_text) form += "written as lines\n";  // The columns so far become part of the record.
    is_text = true;
    const ColumnRule rule = verb != nullptr ? verb->columns : program_traits(earlier.argv[0]).columns;
    if (rule != ColumnRule::kLoses) continue;
    if (earlier.input == job.stages[stage].input) form.clear();
    form += earlier.framed ? "the output of an operator\n" : "lines\n";
  }
  return form + (is_text ? "as text" : "as values");
}
}  // namespace rs
