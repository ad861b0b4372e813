#include "lifecycle/repair_plan.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/rules.h"
#include "connectors/table_shape.h"
#include "engine/framed/operator_work.h"
#include "engine/task/repair.h"
#include "lifecycle/input_repair.h"
#include "operators/aggregate/stats/specs.h"
#include "operators/planning/error_names.h"
#include "operators/stored_form.h"

namespace rs {
namespace {
// The groups of tasks of a graph, without its quarantine.
class RepairGroups {
 public:
  explicit RepairGroups(const Graph& graph) : graph_(graph) {
    const std::vector<TaskId> starts = group_starts(graph);
    for (uint32_t group = 0; group < starts.size(); ++group) {
      if (is_quarantine(graph.tasks[starts[group].value])) continue;
      starts_.push_back(starts[group]);
      numbers_.push_back(group);
    }
  }
  size_t size() const { return starts_.size(); }
  TaskId start(size_t group) const { return starts_[group]; }
  const TaskSpec& task(size_t group) const { return graph_.tasks[starts_[group].value]; }
  uint32_t number(size_t group) const { return numbers_[group]; }  // As JobChange::groups counts.

  std::vector<size_t> receivers(size_t group) const {
    std::vector<size_t> groups;
    for (const OutputSpec& output : task(group).outputs) {
      const auto next = std::ranges::upper_bound(starts_, graph_.channels[output.channels[0].value].to);
      if (!output.refused) groups.push_back(static_cast<size_t>(next - starts_.begin()) - 1);
    }
    return groups;
  }

  // All that two versions of a task must share, so that the operators of one fit into the other.
  auto outline(size_t group) const {
    const TaskSpec& spec = task(group);
    std::vector<std::pair<uint32_t, uint32_t>> forks;
    for (const Fork& fork : spec.forks) forks.emplace_back(fork.input, fork.from);
    std::vector<std::tuple<uint32_t, uint32_t, bool, bool, bool>> outputs;
    for (const OutputSpec& output : spec.outputs)
      if (!output.refused)
        outputs.emplace_back(output.input, output.fork, output.routing == Routing::kHash, output.combine != nullptr,
                             output.clock.has_value());
    return std::tuple(spec.kind, spec.fold != nullptr, spec.program.has_value(), forks, outputs, receivers(group),
                      spec.sink ? spec.sink->connector + ":" + spec.sink->path : "");
  }

 private:
  const Graph& graph_;
  std::vector<TaskId> starts_;
  std::vector<uint32_t> numbers_;
};

Repair stateless_work(const TaskSpec& task) {
  Repair work;
  for (const uint32_t number : chain_numbers(task)) work.chains.push_back(chain_of(task, number));
  for (const OutputSpec& output : task.outputs)
    if (output.combine) work.combiners.push_back(output.combine);
  return work;
}

bool is_same_work(const Repair& a, const Repair& b) {
  const auto is_same = [](const std::vector<OperatorSpecPtr>& x, const std::vector<OperatorSpecPtr>& y) {
    return std::ranges::equal(x, y, {}, work_of, work_of);
  };
  return std::ranges::equal(a.chains, b.chains, is_same) && is_same(a.combiners, b.combiners);
}

std::vector<std::string> column_names(const SinkSpecPhysical& sink) {
  std::vector<std::string> names;
  const TableShape shape = decode_table_shape(sink.table_shape).value_or(TableShape());
  for (const TableShape::Column& column : shape.columns)
    if (!shape.open) names.push_back(column.name);
  return names;
}

class RepairPlanner {
 public:
  explicit RepairPlanner(const RepairRequest& request)
      : request_(request), old_(request.before), new_(request.after), graph_(request.before) {}

  RepairPlan plan() {
    if (!graph_.rules().stores_plan) return {.obstacle = "the state was started by the first release"};
    remove_input_repairs(&graph_);
    const std::optional<PlannedInputRepair> input = plan_input_repair(request_);
    const bool has_input = input && add_input_repair(*input);
    // A row must not pass twice through a stage that changes it.
    const bool has_work = (!has_input || input->keeps_values) && !request_.has_quarantined && add_repairs();
    if (!obstacle_.empty() && has_repairs(request_.before))
      obstacle_ += "; an unfinished update still takes the rows that it corrects, so leave its changes out for now";
    if (has_input || has_work) return {std::move(graph_), has_input ? "" : obstacle_};
    return {.obstacle = obstacle_};
  }

 private:
  bool has_same_outline() const {
    if (old_.size() != new_.size()) return false;
    for (size_t group = 0; group < old_.size(); ++group) {
      const std::optional<uint32_t> origin = request_.change.groups.at(new_.number(group));
      if (old_.outline(group) != new_.outline(group) || (origin && *origin != old_.number(group))) return false;
    }
    return true;
  }

  bool has_same_work(size_t group) const {
    return is_same_work(stateless_work(old_.task(group)), stateless_work(new_.task(group)));
  }

  // An earlier repair is known to fit the tasks around it, so a second one may be added beside it.
  bool is_unchanged(size_t group) const {
    const std::vector<Repair>& earlier = old_.task(group).repairs;
    return has_same_work(group) || (!earlier.empty() && is_same_work(earlier.back(), stateless_work(new_.task(group))));
  }

  // Compares the part of a task that has no repair: its program, its measures or its sink.
  bool has_same_head(size_t group) const {
    const TaskSpec &old = old_.task(group), &task = new_.task(group);
    if (old.sink && task.sink) return column_names(*old.sink) == column_names(*task.sink);
    if (old.program && task.program) return old.stages[0] == task.stages[0] || old.program->argv == task.program->argv;
    if (!old.fold) return true;
    if (!request_.change.groups.at(new_.number(group))) return work_of(old.fold) == work_of(task.fold);
    const StatsSpec *const before = facts_of(old.fold).aggregates, *const after = facts_of(task.fold).aggregates;
    if (before == nullptr || after == nullptr) return before == after;
    const auto measure = [](const Aggregation& each) { return std::pair(each.kind, each.fraction); };
    return std::ranges::equal(before->aggregations, after->aggregations, {}, measure, measure);
  }

  // The results of an aggregate have the same columns whatever the stages before it are, and no single row passes it.
  bool is_aggregate(size_t group) const {
    const VerbFacts facts = facts_of(old_.task(group).fold);
    return facts.aggregates != nullptr || facts.folds_lines;
  }

  // Returns a group whose change makes the lines that enter the chain of `group` unfit for the new stages.
  std::optional<size_t> change_before(size_t group) const {
    if (!has_same_head(group)) return group;
    for (size_t sender = 0; sender < old_.size() && !is_aggregate(group); ++sender) {
      if (std::ranges::count(old_.receivers(sender), group) == 0) continue;
      if (const std::optional<size_t> found = is_unchanged(sender) ? change_before(sender) : sender) return found;
    }
    return std::nullopt;
  }

  // Returns a group that would treat what leaves `group` otherwise than the new job does.
  std::optional<size_t> change_after(size_t group) const {
    for (const size_t receiver : old_.receivers(group)) {
      if (!has_same_head(receiver)) return receiver;
      if (is_aggregate(receiver)) continue;
      if (const std::optional<size_t> found = is_unchanged(receiver) ? change_after(receiver) : receiver) return found;
    }
    return std::nullopt;
  }

  std::string text_of(size_t group) const {
    const TaskSpec& task = old_.task(group);
    if (task.sink) return "the columns of the sink";
    if (task.kind == TaskKind::kSource || task.stages.empty()) return "the stages after the source";
    return absl::StrCat("`", task.stages[0], has_same_head(group) ? "` or the stages after it" : "`");
  }

  template <class Edit>
  void edit_tasks(size_t group, const Edit& edit) {
    size_t id = old_.start(group).value;
    RS_CHECK(begins_group(graph_.tasks[id]), "all tasks of a group get the same repair");
    do edit(&graph_.tasks[id]);
    while (++id < graph_.tasks.size() && !begins_group(graph_.tasks[id]));
  }

  bool add_repairs() {
    RS_CHECK(!request_.has_quarantined, "a line that was quarantined must not be repaired in a replay");
    if (!has_same_outline()) {
      obstacle_ = "it adds or removes tasks, such as those of a program, an aggregate or a branch";
      return false;
    }
    bool has_any = false;
    for (size_t group = 0; group < old_.size(); ++group) {
      if (has_same_work(group)) continue;
      std::optional<size_t> other = change_before(group);
      if (!other) other = change_after(group);
      if (other && obstacle_.empty()) obstacle_ = "it also changes " + text_of(*other);
      if (other) continue;
      has_any = true;
      const Repair work = stateless_work(new_.task(group));
      if (!is_unchanged(group)) edit_tasks(group, [&work](TaskSpec* task) { task->repairs.push_back(work); });
    }
    return has_any;
  }

  bool takes(size_t group, const PlannedInputRepair& input) const {
    const TaskSpec &old = old_.task(group), &receiver = input.receiver;
    if (old.sink && receiver.sink) {
      const TableShape shape = decode_table_shape(old.sink->table_shape).value_or(TableShape());
      return rejects_rows(old) && !request_.has_quarantined && old.sink->connector == receiver.sink->connector &&
             old.sink->path == receiver.sink->path && !shape.has_signs && shape.transaction == 0 &&
             column_names(*old.sink) == column_names(*receiver.sink);
    }
    if (!old.program || !receiver.program || old.program->whole_input || old.program->argv != receiver.program->argv)
      return false;
    const auto keeps_keys = [](const OperatorSpecPtr& step) { return step->traits().keeps_lines; };
    if (has_keyed_operator(request_.before, old_.start(group)) && !std::ranges::all_of(input.chain, keeps_keys))
      return false;
    return has_same_outline() && new_.number(group) == input.group && has_same_work(group) && !change_after(group);
  }

  bool add_input_repair(const PlannedInputRepair& input) {
    RS_CHECK(!input.chain.empty(), "an empty chain stands for no repair");
    const auto is_repaired = [](const TaskSpec& task) { return !task.repairs.empty(); };
    if (!input.keeps_values && std::ranges::any_of(graph_.tasks, is_repaired)) return false;
    for (size_t group = 0; group < old_.size(); ++group) {
      if (!takes(group, input)) continue;
      edit_tasks(group, [&input](TaskSpec* task) { task->input_repair = input.chain; });
      return true;
    }
    return false;
  }

  const RepairRequest& request_;
  const RepairGroups old_, new_;
  Graph graph_;
  std::string obstacle_;
};
}  // namespace

RepairPlan plan_repair(const RepairRequest& request) {
  RS_CHECK(request.change.groups.size() == group_starts(request.after).size(), "the two jobs were compared");
  return RepairPlanner(request).plan();
}

void remove_input_repairs(Graph* graph) {
  for (TaskSpec& task : graph->tasks) task.input_repair.clear();
}

bool quarantines_bad_lines(const Graph& graph) {
  return std::ranges::any_of(graph.tasks, is_quarantine) && !graph.quarantines_only_late_rows;
}
}  // namespace rs
