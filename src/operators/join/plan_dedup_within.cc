#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "operators/join/dedup_within.h"
#include "operators/join/specs.h"
#include "operators/planning/event_time.h"
#include "operators/planning/passed_times.h"
#include "operators/weighted/plan.h"
#include "rows/expr/caret.h"

namespace rs {
namespace {
constexpr const char* kDedupWithinUsage = "write: dedup id within 1h of time";

// A column may be called `within` too, but no number can follow the name of a column.
std::optional<StageWord> find_within(std::string_view text) {
  for (StageWord word = next_stage_word(text, 0); !word.text.empty();) {
    const StageWord next = next_stage_word(text, word.end());
    if (word.text == "within" && !next.text.empty() && next.text[0] >= '0' && next.text[0] <= '9') return word;
    word = next;
  }
  return std::nullopt;
}

Status cut_keep_option(std::string* text) {
  for (StageWord word = next_stage_word(*text, 0); !word.text.empty(); word = next_stage_word(*text, word.end())) {
    if (word.text == "keep=first") text->replace(word.begin, word.text.size(), word.text.size(), ' ');
    if (word.text == "keep=last")
      return rows::expression_error(word.begin, "`within` keeps the first row, and cannot be used with keep=last",
                                    "for the last row of each period, write: window 1h on time | dedup id keep=last");
  }
  return Ok();
}

Status add_dedup_keys(std::string_view text, RowBuilder* rows, DedupWithinSpec* spec) {
  for (const RowColumn& key : rows->take_keys()) spec->keys.push_back(key.slot);
  RS_ASSIGN_OR_RETURN(list, parse_list_arguments({.argv = {}, .arguments = text}, *rows));
  for (const rows::ListItem& item : list.items) {
    if (item.name || item.descending) return rows::expression_error(item.begin, "expected a column", kDedupWithinUsage);
    RS_ASSIGN_OR_RETURN(column, rows->compile_item(item, text));
    spec->keys.push_back(column.slot);
  }
  if (spec->keys.empty()) spec->keys.push_back(rows->line());
  return Ok();
}

// A member of a record is read anew after the shuffle, so its lag is set by its name (T7).
void mark_dedup_time(const StageWord& time, RowBuilder* rows) {
  if (time.text.empty() || time.text.find('(') != time.text.npos) return;
  if (const StatusOr<RowColumn> column = compile_time(time, rows); column.ok()) rows->set_lag(column->slot, 0);
}
}  // namespace

bool has_within_clause(std::string_view arguments) { return find_within(arguments).has_value(); }

StatusOr<PlannedVerb> plan_dedup_within(const VerbCall& call, RowBuilder* rows) {
  if (rows->weight())
    return weighted::refuse_changes("`dedup` with `within`", "it forgets rows that may yet be deleted",
                                    "remove `within`");
  std::string text(call.arguments);
  RS_ASSIGN_OR_RETURN(options, cut_time_options(&text));
  RS_RETURN_IF_ERROR(cut_keep_option(&text));
  const std::optional<StageWord> within = find_within(text);
  RS_CHECK(within.has_value(), "the caller has found the clause");
  const StageWord span = next_stage_word(text, within->end()), of = next_stage_word(text, span.end());
  RS_ASSIGN_OR_RETURN(micros, parse_span(span, true));
  const StageWord time = of.text == "of" ? next_stage_word(text, of.end()) : StageWord();
  if (!of.text.empty() && time.text.empty())
    return rows::expression_error(of.begin, "expected `of` and the column that holds the time", kDedupWithinUsage);
  if (const StageWord extra = next_stage_word(text, time.end()); !time.text.empty() && !extra.text.empty())
    return rows::expression_error(extra.begin, "expected the end of the stage", kDedupWithinUsage);
  if (time.text.empty() && options.any())
    return rows::expression_error(span.begin, "delay= and idle= need event time", kDedupWithinUsage);

  DedupWithinSpec spec{.within_micros = micros};
  RS_RETURN_IF_ERROR(add_dedup_keys(std::string_view(text).substr(0, within->begin), rows, &spec));
  std::vector<PassedTime> passed;
  std::optional<TimeUse> use = TimeUse();
  if (!time.text.empty()) {
    RS_ASSIGN_OR_RETURN(column, compile_time(time, rows));
    passed = passed_times(column.slot, *rows);
    const rows::EventTime step = use_event_time({.from = column.slot, .name = column.name}, options, rows, &use);
    spec.place = {step.slot, *step.partition, *step.sequence};
  }
  // Rows are held back until the watermark passes them, so what was known about other times no longer holds.
  rows->forget_time_marks();
  spec.row = rows->pack();
  spec.program = rows->take_program(used_slots(spec));
  mark_passed_times(passed, 0, "", rows);
  mark_dedup_time(time, rows);
  return PlannedVerb{dedup_within_verb(std::move(spec)), use};
}
}  // namespace rs
