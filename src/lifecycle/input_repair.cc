// The planner fuses stages, so no part of the new graph reads the old job's lines. This file therefore plans a job that
// never runs, in which a program stands where those lines appear. The chain after that program is the repair.
#include "lifecycle/input_repair.h"

#include <algorithm>
#include <ranges>
#include <span>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/check.h"
#include "operators/ends/rows/rows.h"
#include "operators/operands.h"
#include "plan/syntax/compiled_stage.h"
#include "plan/syntax/spelling.h"
#include "rows/expr/printer.h"
#include "rows/expr/syntax.h"

namespace rs {
namespace {
using StageSpan = std::span<const StageSpec>;
constexpr char kRepairMark[] = "(the lines of the old job)";  // No stage is written like this.

bool is_same_stage(const StageSpec& a, const StageSpec& b) {
  return a.kind == b.kind && a.argv == b.argv && a.framed == b.framed && a.rows == b.rows && a.input == b.input &&
         a.branch == b.branch;
}

bool is_builtin(const StageSpec& stage, std::initializer_list<VerbType> types) {
  return !stage.stands_in && stage.type() && std::ranges::count(types, *stage.type()) > 0;
}
bool is_row_filter(const StageSpec& stage) { return is_builtin(stage, {VerbType::kFilter}); }
bool is_row_key(const StageSpec& stage) { return is_builtin(stage, {VerbType::kKey}); }
bool is_chainable(const StageSpec& stage) {
  using enum VerbType;
  return is_builtin(stage, {kEdit, kFilter, kProject, kParse, kUnnest, kLookup, kKey});
}

struct SelectedColumn {
  std::string name, source;
};
using SelectedColumns = std::vector<SelectedColumn>;

StageSpec select_stage(const SelectedColumns& columns) {
  ColumnArguments list;
  for (const auto& [name, source] : columns) list.items.push_back({rows::column_syntax({source}, true), name});
  return compiled_stage("select", std::move(list));
}

bool is_select(const StageSpec& stage) {
  return verb_of_stage(stage) == verb_of_stage(select_stage({{"line", "line"}}));
}

// SQL applies these calls to the columns of a sink. They may respell a value, but applying them again changes nothing.
const rows::Syntax& without_type_marks(const rows::Syntax& value) {
  const bool is_mark = value.kind == rows::Syntax::Kind::kCoalesce ? value.arguments.size() == 1
                                                                   : value.text == "as_type" || value.text == "conform";
  return is_mark && !value.arguments.empty() ? without_type_marks(value.arguments[0]) : value;
}

// Returns nothing unless the stage is a `select` that only keeps and renames columns.
std::optional<SelectedColumns> selected_columns(const StageSpec& stage) {
  if (!is_select(stage)) return std::nullopt;
  const std::string words = absl::StrJoin(stage.argv.begin() + 1, stage.argv.end(), ",");
  const auto items = stage.operands || !stage.arguments.empty() ? items_of(call_of(stage)) : rows::parse_list(words);
  if (!items.ok()) return std::nullopt;
  SelectedColumns columns;
  for (const rows::ListItem& item : *items) {
    const rows::Syntax& value = without_type_marks(item.value);
    if (value.kind != rows::Syntax::Kind::kColumn || value.path.size() != 1) return std::nullopt;
    columns.push_back({item.name.value_or(value.text), value.text});
  }
  return columns;
}

// Returns the stage that gives the columns their earlier names.
StageSpec inverse_of(const SelectedColumns& columns) {
  SelectedColumns inverse;
  for (const SelectedColumn& column : columns)
    if (std::ranges::count(inverse, column.source, &SelectedColumn::name) == 0)
      inverse.push_back({column.source, column.name});
  return select_stage(inverse);
}

// True if each value that leaves the stage has entered it.
bool keeps_values(const StageSpec& stage) {
  return is_row_filter(stage) || is_row_key(stage) || selected_columns(stage).has_value();
}

class InputRepairPlanner {
 public:
  explicit InputRepairPlanner(const RepairRequest& request)
      : request_(request), old_(request.old_stages), new_(request.job.stages) {}

  std::optional<PlannedInputRepair> plan() {
    if (!find_change()) return std::nullopt;
    const bool keeps = std::ranges::all_of(new_tail(), [this](const StageSpec& stage) {
      const auto is_same = [&stage](const StageSpec& old) { return is_same_stage(old, stage); };
      return is_row_filter(stage) || std::ranges::any_of(old_tail(), is_same);
    });
    if (std::ranges::any_of(old_tail(), is_select) && !uses_only_named_columns()) return std::nullopt;
    // If an old filter may be what fails, its rows need the new stages, and must not get them a second time.
    if (!keeps && std::ranges::any_of(old_tail(), is_row_filter)) return std::nullopt;
    while (begin_ > 0 && is_here(new_[begin_ - 1]) && (is_row_key(new_[begin_ - 1]) || is_row_filter(new_[begin_ - 1])))
      --begin_;
    const StageSpec* const program = end_ < new_.size() && is_here(new_[end_]) ? &new_[end_] : nullptr;
    if (program != nullptr ? !program->time.column.empty() : !ends_in_sink()) return std::nullopt;
    StatusOr<PlannedGraph> probe = plan_after({mark({"sed", "s/^//"})});  // Its output keeps the columns.
    if (probe.ok() && (program != nullptr ? program->rows : request_.job.sink_of(place_.branch).json))
      probe = plan_after_json(*probe);
    std::optional<PlannedInputRepair> repair = probe.ok() ? chain_after_mark(probe->graph) : std::nullopt;
    if (!repair || repair->receiver.program.has_value() != (program != nullptr)) return std::nullopt;
    repair->keeps_values = keeps;
    if (program != nullptr) repair->group = group_of_program();
    return repair;
  }

 private:
  bool is_here(const StageSpec& stage) const { return stage.input == place_.input && stage.branch == place_.branch; }
  StageSpan new_tail() const { return new_.subspan(begin_, end_ - begin_); }
  StageSpan old_tail() const { return old_.subspan(begin_, end_ + old_.size() - new_.size() - begin_); }

  // Finds the stages that differ, together with the harmless ones that follow them.
  bool find_change() {
    begin_ = static_cast<size_t>(std::ranges::mismatch(old_, new_, is_same_stage).in1 - old_.begin());
    size_t same_end = 0;
    while (begin_ + same_end < std::min(old_.size(), new_.size()) &&
           is_same_stage(old_[old_.size() - 1 - same_end], new_[new_.size() - 1 - same_end]))
      ++same_end;
    end_ = new_.size() - same_end;
    if (new_tail().empty()) return false;
    place_ = {new_[begin_].input, new_[begin_].branch};
    while (end_ < new_.size() && is_here(new_[end_]) && keeps_values(new_[end_])) ++end_;
    const auto fits_old = [this](const StageSpec& stage) { return is_here(stage) && keeps_values(stage); };
    const auto fits_new = [this](const StageSpec& stage) { return is_here(stage) && is_chainable(stage); };
    return std::ranges::all_of(old_tail(), fits_old) && std::ranges::all_of(new_tail(), fits_new);
  }

  // The old lines lack the columns that were not selected, so the new stages must not see or pass on whole rows.
  bool uses_only_named_columns() const {
    for (const StageSpec& stage : new_tail()) {
      if (is_select(stage)) return true;
      if (verb_of_stage(stage)->use_of_rows(stage.argv) == RowUse::kNever) return false;
    }
    return false;
  }

  // The lines of CSV for a sink are no longer rows, because their cells have guards and line feeds.
  bool ends_in_sink() const {
    const JobSpec& job = request_.job;
    const bool has_sink =
        place_.branch == 0 ? place_.input == 0 : job.branches[place_.branch - 1].kind == Branch::Kind::kSink;
    return has_sink && job.sink_of(place_.branch).connector().rejects_rows && !job.sink_of(place_.branch).csv &&
           std::ranges::none_of(new_.subspan(end_), [this](const StageSpec& stage) { return is_here(stage); });
  }

  static StageSpec mark(std::vector<std::string> argv) {
    return {.argv = std::move(argv), .parallel = 1, .text = kRepairMark};
  }

  // Plans the new job with `reader` before its new stages. Keys are left out, because the lines keep those they have.
  StatusOr<PlannedGraph> plan_after(std::vector<StageSpec> reader) const {
    RS_CHECK(begin_ < end_ && end_ <= new_.size(), "the new stages have been found");
    JobSpec job = request_.job;
    job.describes_outputs = false;
    job.text.clear();  // The offsets of the added stages do not refer to it.
    job.stages.resize(begin_);
    std::ranges::copy_if(old_tail(), std::back_inserter(job.stages), is_select);
    for (const StageSpec& stage : old_tail() | std::views::reverse)
      if (const std::optional<SelectedColumns> columns = selected_columns(stage))
        reader.push_back(inverse_of(*columns));
    for (StageSpec& stage : reader) {
      stage.input = place_.input;
      stage.branch = place_.branch;
      job.stages.push_back(std::move(stage));
    }
    std::ranges::remove_copy_if(new_tail(), std::back_inserter(job.stages), is_row_key);
    std::ranges::copy(new_.subspan(end_), std::back_inserter(job.stages));
    return request_.plan(job);
  }

  // `probe` tells which columns the lines have. The planner knows nothing about the output of a program `json`.
  StatusOr<PlannedGraph> plan_after_json(const PlannedGraph& probe) const {
    const auto found = std::ranges::find(probe.stages, kRepairMark, &PlannedStage::text);
    if (found == probe.stages.end() || found->output.form == Edge::Form::kLines)
      return update_refused("the lines have no columns");
    std::vector<StageSpec> reader = {mark({"json"}), json_parsing_stage()};
    if (found->output.form == Edge::Form::kRecords) return plan_after(std::move(reader));
    SelectedColumns names;
    for (const Edge::Column& column : found->output.columns) names.push_back({column.name, column.name});
    if (names.empty()) return update_refused("the lines have no columns");
    reader.push_back(select_stage(names));
    return plan_after(std::move(reader));
  }

  static std::optional<PlannedInputRepair> chain_after_mark(const Graph& graph) {
    const auto is_mark = [](const TaskSpec& task) { return task.program && task.stages.at(0) == kRepairMark; };
    auto task = std::ranges::find_if(graph.tasks, is_mark);
    RS_CHECK(task != graph.tasks.end(), "each program has a task");
    std::vector<OperatorSpecPtr> chain;
    do {
      const auto output = std::ranges::find(task->outputs, false, &OutputSpec::refused);
      if (std::ranges::count(task->outputs, false, &OutputSpec::refused) != 1 || !task->forks.empty() ||
          output->combine)
        return std::nullopt;
      chain.insert(chain.end(), task->chain.begin(), task->chain.end());
      task = graph.tasks.begin() + graph.channels[output->channels[0].value].to.value;
    } while (task->kind == TaskKind::kTransparent);
    if (!chain.empty() && !reading_form(*chain[0]).empty()) chain.erase(chain.begin());  // It checks `sed`.
    if (chain.empty() || (!task->program && !task->sink)) return std::nullopt;
    return PlannedInputRepair{std::move(chain), *task};
  }

  // Programs with the same text have their groups in the order of the job.
  std::optional<uint32_t> group_of_program() const {
    RS_CHECK(end_ < new_.size(), "a program follows the new stages");
    const std::string& text = new_[end_].text;
    auto earlier = std::ranges::count(new_.first(end_), text, &StageSpec::text);
    const std::vector<TaskId> starts = group_starts(request_.after);
    for (uint32_t group = 0; group < starts.size(); ++group) {
      const TaskSpec& task = request_.after.tasks[starts[group].value];
      if (task.program && task.stages.at(0) == text && earlier-- == 0) return group;
    }
    return std::nullopt;
  }

  const RepairRequest& request_;
  const StageSpan old_, new_;
  size_t begin_ = 0, end_ = 0;  // The stages of the new job that make up the repair.
  PipelineId place_;
};
}  // namespace

std::optional<PlannedInputRepair> plan_input_repair(const RepairRequest& request) {
  return InputRepairPlanner(request).plan();
}
}  // namespace rs
