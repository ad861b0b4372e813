#include "lifecycle/changed_inputs.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/time.h"
#include "connectors/table/table.h"
#include "engine/source/input_slots.h"
#include "lifecycle/reused_slots.h"
#include "operators/ends/rows/rows.h"

namespace rs {
Status assign_slots(const Graph& before, const InputOrigins& inputs, const std::set<uint32_t>& replayed, Graph* after) {
  std::vector<uint32_t>& slots = after->input_slots = {};
  uint32_t next = slot_count(before);
  for (const std::optional<uint32_t> old : inputs)
    slots.push_back(old && !replayed.contains(slot_of_input(before, *old)) ? slot_of_input(before, *old) : next++);
  RS_ASSIGN_OR_RETURN(uses, next > kMaxInputs ? reuse_slots(before, *after, &slots) : before.slot_uses);
  const Graph ordered = in_slot_order(before);
  after->dropped_inputs.clear();
  for (uint32_t slot = 0; slot < slot_count(before); ++slot)
    if (std::ranges::count(slots, slot) == 0) after->dropped_inputs.push_back({ordered.source_of(slot)});
  if (after->dropped_inputs.empty() && std::ranges::is_sorted(slots) && next == slot_count(before) &&
      before.input_slots.empty())
    slots.clear();
  after->slot_uses = std::move(uses);
  if (next > slot_count(before) && after->sources.size() > 1)
    return update_refused("a job in which several tasks read the input can neither gain an input nor replay one");
  return Ok();
}

std::string name_of_slot(const ComparedJob& job, uint32_t slot) {
  for (size_t input = 0; input < job.graph.inputs(); ++input)
    if (slot_of_input(job.graph, input) == slot) return input_name(job.identity, input);
  return "an input";
}

Status check_written_tables_stay(const Graph& before, const std::set<uint32_t>& replayed) {
  for (size_t input = 0; input < before.inputs(); ++input)
    if (const SourceBinding& source = before.source_of(input);
        table::is_written(source) && replayed.contains(slot_of_input(before, input)))
      return make_error(ErrorId::kUpdateRefused,
                        "the rows of the table " + source.names.at(0) + " cannot be read again in their order",
                        {{"next",
                          "omit --replay (in psql: WITH DATA); a view that needs their order must begin "
                          "with --from-now (in psql: WITH NO DATA), or read a table with a primary key"}});
  return Ok();
}

Status check_no_written_table_leaves(const Graph& before, const InputOrigins& inputs) {
  std::vector<std::string> leaving;
  for (uint32_t old = 0; old < before.inputs(); ++old)
    if (table::is_written(before.source_of(old)) && !std::ranges::contains(inputs, std::optional(old)))
      leaving.push_back(before.source_of(old).names.at(0));
  return leaving.empty() ? Ok() : table::rows_would_be_lost(leaving, "this update");
}

Status check_reading(const ComparedJob& before, const InputOrigins& inputs, const InputChanges& changes,
                     const Graph& after) {
  const auto form_of = [](const Graph& graph, size_t input) {
    const std::vector<OperatorSpecPtr>& chain = chain_of(graph.tasks[0], input);
    return chain.empty() ? "" : reading_form(*chain[0]);
  };
  for (size_t input = 0; input < inputs.size(); ++input) {
    if (!inputs[input] || form_of(before.graph, *inputs[input]) == form_of(after, input)) continue;
    const auto replayed = changes.replayed.find(slot_of_input(before.graph, *inputs[input]));
    if (replayed == changes.replayed.end() || !replayed->second.has_other_files)
      return update_refused("the columns or the format of the source would be read differently");
  }
  return Ok();
}

void list_inputs(const ComparedJob& before, const JobIdentity& identity, const Graph& after, JobChange* change) {
  const auto list = [change](const std::string& verb, const std::string& name, const char* rest) {
    if (!absl::EndsWith(name, ":idle")) change->lines.push_back(verb + name + rest);
  };
  const std::set<uint32_t> added = new_slots(before.graph, after);
  for (size_t input = 0; input < after.inputs(); ++input) {
    if (!added.contains(slot_of_input(after, input))) continue;
    const std::string name = input_name(identity, input);
    change->inputs[input] ? list("read ", name, " again") : list("add the input ", name, "");
  }
  for (uint32_t old = 0; old < before.graph.inputs(); ++old)
    if (std::ranges::count(change->inputs, std::optional(old)) == 0)
      list("drop the input ", input_name(before.identity, old), "");
  for (const std::string& name : forgotten_replication_slots(before.graph, after))
    change->warnings.push_back("the job no longer tries to drop the replication slot " + name +
                               "; if the server still has it, drop it there");
}

StatusOr<InputChanges> examine_inputs(const ComparedJob& before, const ChangeOptions& options, const Graph& after,
                                      JobChange* change) {
  InputChanges changes;
  for (size_t old = 0; old < before.graph.inputs(); ++old)
    changes.age_micros = std::max(
        changes.age_micros, (options.wall_ns - (before.graph.source_of(old).dates.first_start + 1) * kSecond) / 1000);
  for (uint32_t slot = 0; slot < slot_count(before.graph); ++slot) changes.names[slot] = name_of_slot(before, slot);
  for (size_t input = 0; input < after.inputs(); ++input) {
    const std::optional<uint32_t> old = change->inputs[input];
    if (!old) continue;
    const uint32_t slot = slot_of_input(before.graph, *old);
    changes.next_slots[slot] = slot_of_input(after, input);
    const bool is_backfilled = options.backfilled.contains(slot);
    if (changes.next_slots[slot] == slot && !is_backfilled) continue;
    RS_ASSIGN_OR_RETURN(remaining, options.examine ? options.examine(input, slot) : RemainingInput());
    if (std::ranges::count(before.graph.tasks[0].missed_slots, slot) > 0) {
      remaining.missing = changes.names[slot] + " lacks the rows from before the restore with --restart-input";
      remaining.has_current_rows = false;
    }
    if (!remaining.missing.empty() && !remaining.has_current_rows)
      change->warnings.push_back(
          absl::StrCat(is_backfilled ? "the backfill" : "the replay", " reads what is there now: ", remaining.missing));
    changes.replayed[slot] = std::move(remaining);
    if (!is_backfilled) change->replayed.insert(input);
  }
  return changes;
}

bool has_finite_input(const Graph& graph, const std::set<uint32_t>& slots) {
  for (size_t input = 0; input < graph.inputs(); ++input)
    if (!graph.source_of(input).endless && slots.contains(slot_of_input(graph, input))) return true;
  return false;
}
}  // namespace rs
