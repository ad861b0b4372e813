// Compares what a job knows of a table with the catalog, in order to notice the changes that logical replication does
// not report. Pure.
#pragma once
#include <optional>
#include <span>
#include <string>

#include "connectors/capture/position.h"

namespace rs::postgres {
// `is_to_be_copied`: the user must also be able to read its rows.
std::optional<Obstacle> obstacle_to(const Subscription& subscription, const SourceInput& input, const TableState& state,
                                    const PublicationState& publication, bool is_to_be_copied);
// A pattern reads only a table's own rows. Returns a child of the table that no input follows and that the pattern's
// except= does not name, or null. `sorted` is Inspection::tables.
const TableName* missed_child(const Subscription& subscription, const SourceTable& pattern, const TableState& state,
                              std::span<const TableState> sorted);
// Says why the server rejects the table's updates and deletes while it is published, or returns an empty text.
std::string why_updates_fail(const TableState& state);

bool is_read(const SourceTable& input, const TableState::Column& column);  // False if whole rows of the input lack it.
// True if the sink of an exact copy must learn of this change of a column before it gets the new values.
bool changes_type_of_copy(const SourceTable& input, const SourceColumn& before, const SourceColumn& now);

// The table with all columns that the input reads. `input` gives it its database and its kind of types.
SourceTable whole_table(const SourceTable& input, const TableState& state);
bool gains_columns(const SourceInput& input);  // True if the job reads the columns that are added to its table.
// True if the job can do without the column, and need not copy the table again when it goes.
bool is_unused(const SourceInput& input, const SourceTable& table, const std::string& column);
void remove_column(size_t column, SourceTable* table);  // REQUIRES: it is not in the key.

// Brings *followed up to date. Returns why the table must be copied again, as words that follow its name, or an empty
// text. `may_hide_changes`: while the publication has a parent of the table, a change may leave no trace in the stream.
// Errors: kTableChanged, if the job needs what the table no longer has.
StatusOr<std::string> review_table(const SourceInput& input, const TableState& now, bool may_hide_changes,
                                   const Rules& rules, FollowedTable* followed);

// True if no command has altered the table between these two states.
bool is_same_table(const TableState& before, const TableState& after);
const TableState* find_table(std::span<const TableState> sorted, const TableName& name);  // Null if it is not there.

Status table_changed(const SourceTable& table, const std::string& how, const std::string& next);  // kTableChanged
Status not_followed(const SourceTable& table, const Obstacle& obstacle);                          // kTableNotFollowed
}  // namespace rs::postgres
