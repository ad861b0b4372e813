// Decides where the rows of a job have weights, and binds the ends at which they begin and end
// (docs/internals/design/served-views.md#rows-with-weights).
#pragma once
#include <string>

#include "operators/planning/row_builder.h"
#include "plan/logical_plan.h"

namespace rs {
bool is_temporal_filter(const StageSpec& stage);  // It is a `where` that calls now().

// R3: refuses a stage on weighted rows whose time zone is not a constant, because the plan cannot hold its offsets.
Status check_zones_are_constant(const StageSpec& stage);

// True if the stage is an aggregate that needs the order of its rows, and so takes each update of a result as a new
// row.
bool aggregates_updates(const StageSpec& stage, const Rules& rules);

// True if a later stage or sink would be wrong unless this stage deletes the results that it replaces.
bool is_followed_by_need_for_weights(const JobSpec& job, const LogicalPlan& plan, const LogicalNode& node,
                                     bool follows_expiry);
// True if a program or a sink gets the stage's results as rows that replace earlier ones.
bool reaches_replacing_rows(const LogicalPlan& plan, const LogicalNode& node);

// If the source has changes=, or its lines are messages, turns them into weighted rows, or into final rows unless the
// job `emits_changes`. Sets the converter of the node, and the key and the weights of its edge.
Status bind_source_changes(const JobSpec& job, const SourceSpec& source, bool emits_changes, RowBuilder* rows,
                           LogicalNode* node);

// Drops the deletions and the weights, which leaves rows that replace earlier ones. If a row of the edge can vanish
// without a replacement, it fails with kNeedsRetractions instead. `subject` is what would take the rows.
Status drop_weights(const Edge& edge, const std::string& subject, const std::string& next, RowBuilder* rows);

// Returns the input of a sink. If its rows are only replaced or expire, and the sink does not ask for changes, it drops
// their deletions, so that the sink keeps the rows of expired keys.
Edge keep_expired_rows(const LogicalPlan& plan, const LogicalNode& sink, RowBuilder* rows);

// Prepares the rows for a sink: as a column, as lines with signs, or by drop_weights(). Returns true for the second.
StatusOr<bool> bind_sink_changes(const SinkSpec& sink, const Edge& edge, RowBuilder* rows);
// Returns the slot of the JSON line with its sign. Sets the converter of the sink if the rows have weights.
StatusOr<rows::Slot> signed_line(const std::vector<std::string>& key, rows::Slot json, const Edge& edge,
                                 RowBuilder* rows, LogicalNode* sink);
rows::Slot with_sign(rows::Slot json, RowBuilder* rows);  // The same for rows that are upserts already.

// Sets the unique key of the weighted rows of a join.
void follow_join_key(const Edge& left, const Edge& right, const std::vector<std::string>& right_keys, Edge* edge);
}  // namespace rs
