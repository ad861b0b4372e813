// Plans verbs for rows that can change (docs/internals/design/served-views.md#rows-with-weights). Each function that
// returns a verb ends the builder's program, and leaves the builder describing weighted rows.
#pragma once
#include <string>
#include <vector>

#include "operators/descriptor.h"
#include "operators/planning/row_builder.h"
#include "operators/weighted/specs.h"

namespace rs::weighted {
// Errors: kNeedsRetractions, for a pending window that is no function of the row alone, or an order of the rows.
StatusOr<PlannedVerb> plan_stats(StatsSpec spec, std::vector<RowColumn> columns, const StageContext& stage,
                                 RowBuilder* rows);
StatusOr<PlannedVerb> plan_top(TopSpec spec, uint64_t skipped, RowBuilder* rows);

// The caller sets the keys or the format of the messages.
VerbPtr plan_upserts(UpsertsToWeights spec, RowBuilder* rows);
VerbPtr plan_final_rows(FinalRows spec, RowBuilder* rows);
VerbPtr plan_kept_rows(RowBuilder* rows);
// The result has one column, which holds the text in `line`.
VerbPtr plan_sink_rows(std::vector<rows::Slot> keys, rows::Slot line, RowBuilder* rows);
// Gives weights to the results that an aggregate of appended rows has just been planned to emit.
VerbPtr plan_converter(UpsertsToWeights spec, RowBuilder* rows);
std::string result_without_input(const StatsSpec& spec);  // For UpsertsToWeights::first_row.

// Returns the slot of the weights, and puts a null in its place, so that pack() leaves the last value empty.
WeightSlot take_weight(RowBuilder* rows);
rows::Expression compare_weight(const char* sign, const RowBuilder& rows);  // With zero.
// `subject` cannot work on weighted rows, because of `reason`.
Status refuse_changes(const std::string& subject, const std::string& reason, const std::string& next);
}  // namespace rs::weighted
