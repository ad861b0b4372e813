#include "operators/weighted/stored_results.h"

#include "operators/aggregate/stats/big_number.h"
#include "operators/weighted/join_inputs.h"
#include "operators/weighted/sender.h"
#include "operators/weighted/specs.h"
#include "operators/weighted/state.h"
#include "operators/weighted/table_rows.h"
#include "operators/weighted/upsert_values.h"

namespace rs::weighted {
namespace {

// See temporal_filter.cc for the key. A row has been emitted if it is due at the end of its interval.
void put_passing_row(const StateStore::Entry& entry, std::string* lines) {
  const std::string_view after_begin = entry.key.bytes.substr(sizeof(int64_t));
  if (entry.due == read_sortable(after_begin))
    put_weighted_line(after_begin.substr(sizeof(int64_t)), read_sortable(entry.value), lines);
}

}  // namespace

// The results of closed windows are forgotten, and so are the rows of a left join that have a null key.
StoredResult stored_result_of(const TaskSpec& task) {
  using enum StoredResult;
  if (!takes_weights(task)) return kNone;
  const OperatorSpec& verb = *task.fold;
  if (const auto* const upserts = options_of<UpsertsToWeights>(verb))
    return upserts->window_end || upserts->emits_at_end || upserts->emits_history ? kNone : kLines;
  if (options_of<KeptRows>(verb) || options_of<WeightedStats>(verb) || options_of<TemporalFilter>(verb)) return kLines;
  if (const auto* const join = dynamic_cast<const JoinVerb*>(&verb))
    return join->spec.type == JoinType::kInner && join->spec.expiry_micros == 0 ? kInput : kNone;
  return options_of<WeightedTop>(verb) ? kInput : kNone;
}

StatusOr<bool> read_lines_step(const TaskSpec& task, AggregateState* state, std::string* lines) {
  auto& stored = dynamic_cast<WeightedState&>(*state);
  if (options_of<KeptRows>(*task.fold))
    return stored.rows().scan_step(
        [lines](std::string_view line, std::string_view, int64_t count) { put_weighted_line(line, count, lines); });
  StateStore& values = stored.values(Values::kCurrent);
  if (options_of<TemporalFilter>(*task.fold))
    return values.scan_step([lines](const StateStore::Entry& entry) { put_passing_row(entry, lines); });
  const bool has_groups = options_of<WeightedStats>(*task.fold) != nullptr;  // A group's value begins with its line.
  const auto* const table = options_of<UpsertsToWeights>(*task.fold);
  const rows::RowLayout layout(table != nullptr ? table->layout : std::vector<std::string>());
  std::string converted;
  return values.scan_step([&](const StateStore::Entry& entry) {
    const RowCopies row = has_groups ? RowCopies{ByteReader(entry.value).string(), 1} : copies_in(entry.value);
    put_weighted_line(json_line(layout, row.line, &converted), row.count, lines);
  });
}

void put_input_entry(std::string_view group, std::string_view row, int64_t weight, std::string* entries) {
  std::string number;
  put_varint(&number, stats::zigzag(weight));
  put_string(entries, group);
  put_varint(entries, number.size() + row.size());
  entries->append(number).append(row);
}

StatusOr<bool> read_input_step(AggregateState* state, int sign, std::string* entries) {
  auto& stored = dynamic_cast<WeightedState&>(*state);
  return stored.rows().scan_step([&](std::string_view group, std::string_view kept, int64_t count) {
    put_input_entry(group, stored.logged_row(kept), sign * count, entries);
  });
}

// A join stores no row that can match nothing, and those have the empty key.
Status store_join_input(std::string_view entries, AggregateState* state) {
  std::string payload;
  while (!entries.empty())
    if (const Change entry = take_entry(&entries); !entry.group.bytes.empty())
      put_rows_entry(entry.group.bytes, entry.row, entry.weight, &payload);
  return state->fold(payload);
}

}  // namespace rs::weighted
