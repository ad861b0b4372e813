#include "sim/row_folds.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "operators/planning/row_builder.h"
#include "operators/planning/run_rows.h"
#include "operators/registry.h"

namespace rs::sim {
namespace {
struct RowStage {
  const char *verb, *arguments;
};

RowStage row_stage(const std::string& what) {
  if (what == "first") return {"dedup", "keep=first"};
  if (what == "last") return {"dedup", "keep=last"};
  if (what == "best") return {"top", "2 length(line)"};
  RS_CHECK(what == "stats", "the workload names a stage that exists");
  return {"stats", "count(), sum(length(line)), count_distinct(line), max(length(line))"};
}
}  // namespace

const std::vector<std::string>& row_folds() {
  static const std::vector<std::string> kNames = {"first", "last", "best", "stats"};
  return kNames;
}

bool is_row_fold(const std::string& what) { return std::ranges::count(row_folds(), what) > 0; }

std::string row_fold_text(const std::string& what, uint64_t tasks) {
  const RowStage stage = row_stage(what);
  return absl::StrCat("by 1 | ", tasks, "x ", stage.verb, " ", stage.arguments);
}

void plan_row_fold(const std::string& what, TaskSpec* task) {
  const RowStage stage = row_stage(what);
  const std::vector<std::string> argv = {stage.verb, stage.arguments};
  RowBuilder rows;
  rows.set_keys({rows.find("1").value()});
  const StatusOr<PlannedVerb> planned =
      find_verb(stage.verb)->plan_rows({.argv = argv, .arguments = stage.arguments, .as_typed = true}, &rows);
  RS_CHECK(planned.ok(), "the stage is valid");
  task->fold = planned->verb;
  const rows::Slot line = rows.line();
  task->chain.push_back(run_rows_verb({.program = rows.take_program({&line, 1}), .line = line}));
}
}  // namespace rs::sim
