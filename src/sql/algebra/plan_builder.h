// Makes the columns and relations of one script, and keeps its first error. After an error the results are well formed
// but meaningless, so a caller needs to check only before it loops or recurses.
#pragma once
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/released/revision.h"
#include "base/status.h"
#include "sql/algebra/keys.h"
#include "sql/algebra/relation.h"

namespace rs::sql {
struct ColumnFacts {
  std::string name;
  DataType type = types::kAny;
  std::optional<int64_t> delay_micros = {};  // Of a declared watermark.
  bool is_processing_time = false;
  std::optional<TimeWindow::Kind> bounds = {};  // It is the start or the end of such windows.
  bool has_mark = false;                        // See Source::names_with_marks.
  std::string warning = {};                     // For a query that uses it.
  bool is_beside_watermark = false;             // Its table declares a watermark for another column.
  std::optional<ColumnId> origin = {};          // The first column from which it has its values.
  bool seeds_random_values = false;             // It numbers the rows for random() or uuid().
  // PlanBuilder::make() sets these two for the columns of a scan.
  ColumnStatistics statistics = {};
  double source_rows = 0;
};

// The distinct values of some columns of a relation. `columns` maps each of those to its copy in `relation`.
struct Domain {
  RelationPtr relation;
  Substitution columns;
};

// What SET and the options of a view say about the stages of one statement.
struct LiveSettings {
  std::optional<int64_t> ttl_micros = {};
  std::optional<int64_t> idle_micros = {};  // Zero stands for off.
  bool operator==(const LiveSettings&) const = default;
};

class PlanBuilder {
 public:
  bool failed() const { return !error_.ok(); }
  const Status& error() const { return error_; }
  void fail(size_t offset, std::string_view message, std::string_view next);
  void fail(size_t offset, const Status& error);
  // Counts work, and fails if a short script asks for an exponential amount of it. Returns false after any error.
  bool spend(size_t steps, uint32_t at);

  // The setting enable_optimizer. Without it, the passes make only the rewrites that the verbs require.
  bool optimizes = true;
  bool accumulates_values = false;       // For finite input, `stats` may compute distinct counts and exact quantiles.
  bool accumulates_live_values = false;  // It may do so for other input, and for all aggregates with DISTINCT.

  bool has_join_types = false;  // For finite input, `join` may be a semi or anti join, and may have a condition.
  // They are set after binding. With the first, all sources count as live, and with the second, those with changes=.
  bool emits_changes = false, has_live_source = false;
  bool will_emit_changes = false;  // The binder reads this instead.
  // The offsets of the window functions whose results reach a sink that cannot take a row back.
  std::set<uint32_t> appending_windows = {};
  // The value of now() in microseconds, unless that is a call. Binding sets `uses_start` if it needs this or the seed.
  std::optional<int64_t> now_micros = {};
  std::optional<uint64_t> random_seed = {};
  bool uses_start = false;
  const Rules* rules = &current_rules();  // Those of CompileOptions::revision.

  // These two belong to the current statement. The second is the setting integer_division.
  Dialect dialect = Dialect::kScripts;
  bool truncates_quotients = false;
  bool has_postgres_types = false;  // A value so far may have another type than in the dialect of scripts.
  std::string time_zone;            // The setting TimeZone at the current statement. It is empty for UTC.
  bool has_cells = false;           // A source so far is CSV with sampled types.
  bool may_wait_for_right(const Relation& join) const {
    return has_join_types && !has_live_source && !join.is_live && !join.has_changes && !join.has_windows;
  }
  std::map<uint32_t, LiveSettings> settings = {{0, {}}};  // By the offset at which each statement begins.
  const LiveSettings& settings_at(uint32_t at) const { return std::prev(settings.upper_bound(at))->second; }
  bool is_processing_time(const Expr& time) const {
    return time.is_call("proctime") || (time.is_column() && facts(time.column).is_processing_time);
  }
  Keys keys() const { return {*rules, has_cells}; }

  const ColumnFacts& facts(ColumnId id) const { return columns_.at(id); }
  ColumnFacts& facts(ColumnId id) { return columns_.at(id); }
  const ColumnFacts& source_facts(ColumnId id) const { return facts(facts(id).origin.value_or(id)); }
  Expr column(ColumnId id) const { return column_expr(id, facts(id).type); }
  Expr new_column(std::string name, DataType type);
  // Appends a new column with this value, and returns that. A copy of a column inherits its facts.
  Expr define(Expr value, std::vector<Output>* outputs, const std::string& name = {});

  // Appends the Keys::match_key() of a value, and returns what a join compares with the other side.
  Expr define_match_key(const Expr& value, std::vector<Output>* outputs);

  RelationPtr make(Relation relation);
  RelationPtr with_inputs(const Relation& relation, std::vector<RelationPtr> inputs);
  RelationPtr filter(RelationPtr input, std::vector<Expr> conditions);
  RelationPtr project(RelationPtr input, std::vector<Output> outputs);
  RelationPtr extend(RelationPtr input, std::vector<Output> outputs);  // Also keeps the columns of the input.
  RelationPtr aggregate(RelationPtr input, std::vector<Output> keys, std::vector<Call> calls, uint32_t at);
  RelationPtr join(JoinKind kind, RelationPtr left, RelationPtr right, std::vector<Expr> conditions, uint32_t at);
  RelationPtr unite(RelationPtr left, RelationPtr right, uint32_t at);
  // Keeps the rows of each partition whose number, from 1, is above `offset` and at most `offset` + `limit`.
  RelationPtr slice(Relation over, uint64_t offset, std::optional<uint64_t> limit);
  // The integers from 0 to count - 1. *value receives their column.
  RelationPtr range(uint64_t count, Expr* value = nullptr);

  // Adds a row for each element of a list to *rows, and returns the element.
  Expr unnest(RelationPtr* rows, Expr list, DataType element, uint32_t at);
  // Gives `columns` new ids, so that a relation can be joined with another use of itself.
  RelationPtr rename(RelationPtr input, const std::vector<Expr*>& columns);
  Domain domain(RelationPtr input, const ColumnSet& columns, uint32_t at);
  // The conditions that pair each row with its own values in a domain.
  std::vector<Expr> match_domain(const Substitution& columns) const;

 private:
  void note_statistics(const Scan& scan);

  std::vector<ColumnFacts> columns_;
  size_t steps_ = 0;
  Status error_;
};

Status needs_retractions(const std::string& reason, const std::string& next);
}  // namespace rs::sql
