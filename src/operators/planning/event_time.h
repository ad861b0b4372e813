// How a verb reads the words about time in its stage, and asks for event time (docs/internals/design.md, T1 to T7).
// Errors have offsets into `text`, which is the stage's arguments or a copy with some words blanked out.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"
#include "operators/operands.h"
#include "operators/planning/row_builder.h"

namespace rs {
constexpr int64_t kDefaultDelayMicros = 5'000'000;

constexpr int64_t kMaxSpanMicros = int64_t{3660} * 86'400 * 1'000'000;  // About ten years.

StageWord next_stage_word(std::string_view text, size_t from);

// Parses a duration such as 500ms, 1m or 1h30m, of at most kMaxSpanMicros. Zero is refused unless `allows_zero`.
StatusOr<int64_t> parse_span(const StageWord& word, bool allows_zero = false);

Status check_span(std::optional<int64_t> micros, size_t offset = 0);  // Refuses more than kMaxSpanMicros.

StatusOr<int64_t> parse_time_option(const StageWord& value, bool is_delay);  // Of delay=, or else of idle=.
// Replaces the words delay=DURATION and idle=DURATION|off in *text with spaces, and returns their values.
StatusOr<TimeOptions> cut_time_options(std::string* text);

// A TIME is a column, or any expression that is one word.
StatusOr<rows::ListItem> parse_time_word(const StageWord& word);
StatusOr<RowColumn> compile_time(const StageWord& word, RowBuilder* rows);
StatusOr<RowColumn> compile_time(const rows::ListItem& time, std::string_view text, RowBuilder* rows);

// Adds the step that reads the event time in `step.from`. The caller sets the step's input and its rule for lateness;
// the result is the step with the slots that it writes. A verb calls this once for each input, right before it packs
// the row and takes the program, and returns *use in its PlannedVerb.
//
// The planner then gives the task that runs the program a clock, or holds its watermark back by the lag of that column.
rows::EventTime use_event_time(rows::EventTime step, const TimeOptions& options, RowBuilder* rows,
                               std::optional<TimeUse>* use);
}  // namespace rs
