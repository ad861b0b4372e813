#include "lifecycle/fill_feed.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "engine/circuit/members.h"
#include "engine/task/stateful_operator.h"
#include "operators/ends/views/views.h"
#include "operators/weighted/operators.h"
#include "operators/weighted/state.h"
#include "operators/weighted/stored_results.h"
#include "operators/weighted/table_index.h"

namespace rs {
FillFeed::FillFeed(const Graph& before, const Graph& after, const MemberIds& kept, std::deque<MemberRead> reads,
                   FillQueue* queue)
    : before_(before), views_(views_of(after)), reads_(std::move(reads)), queue_(*queue) {
  for (uint32_t join = 0; join < after.tasks.size(); ++join) {
    for (const size_t side : {kLeftSide, kRightSide}) {
      if (!weighted::is_unstored(after.tasks[join].unstored_sides, side)) continue;
      const std::unique_ptr<const weighted::JoinPath> path = weighted::path_to_input(after, TaskId(join), side);
      for (const weighted::JoinPath* step = path.get(); step != nullptr; step = step->to_side.get())
        for (const auto& [old, table] : kept)
          if (step->index && table == step->sender) indexes_[old].push_back(*step->index);
    }
  }
}

Status FillFeed::begin(const IdleCircuit& circuit) {
  const TaskId views = views_task(before_).value();
  RS_RETURN_IF_ERROR(stage_views(circuit.member(views), views_));
  std::map<TaskId, StatefulOperator*> members;
  for (const TaskId id : members_of(before_, views))
    if (before_.tasks[id.value].fold) members[id] = circuit.member(id);
  member_ = [members](TaskId id) { return members.at(id); };  // The operators outlive their task.
  for (const MemberRead& read : reads_) {
    StatefulOperator* const work = member_(read.member);
    copies_.push_back(
        {read, read.member == views ? copy_of_views(work, read.view_ids) : work->copy_state(), work->state()->keys()});
    RS_CHECK(copies_.back().state != nullptr, "the members of a circuit that can be updated in place have copies");
    if (read.kind != MemberRead::Kind::kEntries || !read.view_ids.empty()) work->record_results(&results_[read.member]);
  }
  for (const auto& [table, keys] : indexes_) weighted::shared_table_of(member_(table)).begin_indexes(keys);
  return Ok();
}

void FillFeed::leave(bool has_taken_effect) {
  has_ended_ = true;
  if (member_ == nullptr) return;
  copies_.clear();
  for (const auto& [member, results] : results_) member_(member)->record_results(nullptr);
  if (!has_taken_effect) {
    for (const auto& [table, keys] : indexes_) weighted::shared_table_of(member_(table)).drop_new_indexes();
    drop_staged_views(member_(views_task(before_).value()));
  }
  member_ = nullptr;
}

bool FillFeed::step(const IdleCircuit& circuit) {
  if (has_ended_ || (member_ == nullptr && awaits_swap(circuit.member(views_task(before_).value())))) return false;
  const auto work = [&]() -> StatusOr<bool> {
    if (member_ == nullptr) RS_RETURN_IF_ERROR(begin(circuit));
    if (circuit.epoch != epoch_) pass_changes(circuit);
    RS_ASSIGN_OR_RETURN(has_read, read_copy());
    RS_ASSIGN_OR_RETURN(has_built, build());
    return has_read || has_built;
  };
  const StatusOr<bool> has_worked = work();
  if (has_worked.ok()) return *has_worked;
  queue_.fail(has_worked.status());
  leave(false);
  return false;
}

void FillFeed::pass_changes(const IdleCircuit& circuit) {
  CircuitChanges changes{.epoch = epoch_ = circuit.epoch, .time_ns = circuit.time_ns};
  for (auto& [member, results] : results_) {
    changes.bytes += results.size();
    if (!results.empty()) changes.results[member].push_back(std::exchange(results, {}));
    if (auto* const state = dynamic_cast<weighted::WeightedState*>(member_(member)->state()))
      changes.errors[member] = state->errors();
  }
  queue_.put_changes(std::move(changes));
}

StatusOr<bool> FillFeed::read_copy() {
  if (copies_.empty() || !queue_.has_room_for_rows()) return false;
  const auto& [read, state, keys] = copies_.front();
  MemberRows rows{.keys = keys};
  const auto add = [&rows](KeyGroup, std::string_view payload) { rows.payloads.emplace_back(payload); };
  RS_ASSIGN_OR_RETURN(is_done, read.kind == MemberRead::Kind::kEntries ? state->snapshot_step(add)
                               : read.kind == MemberRead::Kind::kInput
                                   ? weighted::read_input_step(state.get(), 1, &rows.payloads.emplace_back())
                                   : weighted::read_lines_step(before_.tasks[read.member.value], state.get(),
                                                               &rows.payloads.emplace_back()));
  rows.is_last = is_done;
  if (is_done) copies_.pop_front();
  queue_.put_rows(std::move(rows));
  return true;
}

StatusOr<bool> FillFeed::build() {
  StatefulOperator* const views = member_(views_task(before_).value());
  const std::optional<std::string> lines = queue_.take_view_rows();
  if (lines && !lines->empty()) RS_RETURN_IF_ERROR(add_staged_rows(views, views_, *lines));
  may_index_ |= lines && lines->empty();
  if (has_indexes_) return lines.has_value();
  for (const auto& [table, keys] : indexes_) {
    RS_ASSIGN_OR_RETURN(is_built, weighted::shared_table_of(member_(table)).index_step());
    if (!is_built) return true;
  }
  if (!may_index_) return lines.has_value();
  RS_ASSIGN_OR_RETURN(is_built, index_staged_views(views));
  has_indexes_ = is_built;
  if (is_built) queue_.note_indexes();
  return true;
}
}  // namespace rs
