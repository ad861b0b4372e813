// Relational algebra. Relations are immutable and may have several consumers, so a plan is a directed acyclic graph.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/status.h"
#include "format/column_statistics.h"
#include "operators/join_type.h"
#include "plan/syntax/pipeline_tree.h"
#include "rows/expr/over.h"
#include "sql/algebra/expr.h"
#include "sql/syntax/ast.h"

namespace rs {
struct LookupTable;
}

namespace rs::sql {
struct LookupKey {
  std::string name;
  bool is_text = false;      // The join compares it by bytes.
  bool is_inferred = false;  // A cell such as NA is null, unless the column is text.
};

struct PinnedLookup {
  std::shared_ptr<const LookupTable> table;
  std::string pin;
};

// A string after FROM, with what is known about its rows.
struct Source {
  std::string job;                    // The one-liner of `pipeline`, which identifies the source.
  PipelineTree pipeline = {};         // Its sources have no tables.
  std::vector<std::string> names;     // Of its columns, or of the members that its sampled records have.
  DataType columns = {};              // A kStruct with the types that are known, by the same names.
  bool has_cells = false;             // It is CSV, whose values are all spelled as text.
  bool has_numbered_columns = false;  // It is CSV that has neither a header nor names from the job.
  bool exceeds_sample = false;        // Its files have more bytes than the sample of one.
  size_t path_columns = 0;            // So many of the last names are columns that the paths of its files give.
  // For each name that the header repeats or that was made for a repetition: the number of its column, from 1.
  std::map<std::string, size_t> repeated_names = {};
  size_t once_sorted_names = 0;                 // Release 0.4.0 had so many of the first names in alphabetical order.
  std::set<std::string> names_with_marks = {};  // Their numbers have a known decimal mark, and may separate thousands.
  std::vector<std::string> sampled_paths = {};  // Of JSON, with dots. It is empty if the source has verbs.
  bool has_records = false;                     // Its rows are JSON or logfmt records.
  bool has_all_names = true;                    // No row has a column that `names` lacks.
  bool is_live = false;
  bool has_windows = false;  // Its verbs end in the results of windows.
  bool has_changes = false;  // It has changes=, or its verbs end in results that change while input arrives.
  std::optional<std::vector<std::string>> key = {};  // No two of its rows agree in these columns.
  std::vector<std::string> declared_key = {};  // The PRIMARY KEY of a table without changes=, which nothing enforces.
  bool is_reread = false;                      // It is a finite columnar source, so each use reads its own columns.
  bool has_footer_totals = false;              // It may give the members of format/table/footer_columns.h.
  double rows = 1;
  TableStatistics statistics = {};
  // It is set for a small CSV or Parquet file. It returns the table of a `lookup` with these options before `on`, or
  // nothing if that verb would not give the result of a join.
  std::function<std::optional<PinnedLookup>(const std::vector<std::string>& options,
                                            const std::vector<LookupKey>& keys)>
      read_lookup = {};
  size_t most_lookup_bytes = 0;  // Of all such tables of the script.
  std::string file_name = {};    // Of that file, without its directory.
};

// One use of a source. Binding adds columns as the query names them.
struct Scan {
  std::shared_ptr<const Source> source;
  std::map<ColumnId, std::vector<std::string>> paths = {};
};

// Returns the expression that gives a column of a source, or a part of its value, the form that its type promises.
Expr in_form_of_type(Expr value, bool is_cell);

struct Output {
  ColumnId id = 0;
  Expr value = {};
};

struct SortKey {
  Expr value = {};
  bool descending = false, nulls_first = false;
  bool operator==(const SortKey&) const = default;
};

struct Frame {
  struct Bound {
    rows::FrameBound::Kind kind = rows::FrameBound::Kind::kCurrentRow;
    std::optional<Expr> offset = {};  // A literal.
    bool operator==(const Bound&) const = default;
  };
  rows::Frame::Unit unit = rows::Frame::Unit::kRows;
  Bound start = {rows::FrameBound::Kind::kUnboundedPreceding}, end = {};
  bool operator==(const Frame&) const = default;
};

// An aggregate or a window function of the verbs.
struct Call {
  ColumnId id = 0;
  std::string function = {};
  std::vector<Expr> arguments = {};
  bool is_distinct = false;
  std::vector<SortKey> order = {};  // Of the arguments. grouped() removes it.
  // Only window functions have these.
  std::vector<Expr> filter = {};
  bool ignores_nulls = false;
  std::optional<Frame> frame = {};

  bool is_extreme() const { return function == "min" || function == "max"; }
  bool adds_values() const { return function == "sum" || function == "avg"; }
  bool picks_by_order() const { return function == "first" || function == "last"; }
};

struct TimeWindow {
  enum class Kind : uint8_t { kTumble, kHop, kSession, kCumulate };
  Kind kind = Kind::kTumble;
  std::string size = {}, step = {};          // As the verb spells them.
  int64_t size_micros = 0, step_micros = 0;  // Zero for months.
  std::map<std::string, std::string> options = {};
  ColumnId start = 0, end = 0;
};

struct Relation;
using RelationPtr = std::shared_ptr<const Relation>;

struct Relation {
  enum class Kind : uint8_t {
    kScan,
    kFilter,      // Keeps the rows that meet all `conditions`.
    kProject,     // Has exactly `outputs`.
    kAggregate,   // Groups by the text of `outputs`, and adds `calls`.
    kJoin,        // Is never kRight or kFull. A semi or anti join has only the left columns.
    kUnion,       // Both inputs have the same columns.
    kSort,        // By `order`.
    kLimit,       // Skips `offset` rows, and keeps `limit`.
    kTop,         // Keeps the first `limit` rows of each `partition` in `order`.
    kOver,        // Adds `calls` over `partition` and `order`.
    kUnnest,      // Adds the one of `outputs`, with a row for each element of its value.
    kTimeWindow,  // Adds the bounds of `window`. The time is the one of `order`, or that of processing.
    // The first of `partition` is true in the start rows, and the others are their columns. Each round pairs the last
    // round's rows with the other rows of the input, if `has_table`, keeps the pairs that meet the `conditions`, and
    // computes the next values of those columns as `outputs`. It has the rows of at most `limit` rounds, in those ids.
    // If `join` is kLeft, the first condition is that of a left join of the last round with the table.
    kRecursion,
    // An inner or left join whose `conditions` are equalities. Unless `as_of` is kNow, `order` has the time of each
    // input, and a right row in which the first of `partition` is true matches nothing. A second one is the time of
    // its deletion.
    kTemporalJoin,
    // Keeps the first row of each `partition`, by the event time in `order` or else by arrival.
    kDedup,
  };
  Kind kind = Kind::kScan;
  uint32_t at = 0;  // The offset in the script, for errors.
  std::vector<RelationPtr> inputs = {};
  std::shared_ptr<Scan> scan = nullptr;
  std::vector<Expr> conditions = {};
  std::vector<Output> outputs = {};
  std::vector<Call> calls = {};
  std::vector<Expr> partition = {};
  std::vector<SortKey> order = {};
  JoinKind join = JoinKind::kInner;
  std::optional<uint64_t> limit = {};
  uint64_t offset = 0;
  bool has_ties = false;                        // A kTop also keeps the rows that equal its last one.
  bool has_table = false, is_distinct = false;  // Of a kRecursion. With the second, a repeated row is dropped.
  TimeWindow window = {};
  AsOf as_of = AsOf::kNo;
  bool must_append = false;     // A kTemporalJoin refuses inputs that would make its result change.
  bool has_deletions = false;   // Such a row of a kTemporalJoin also deletes the versions with later times.
  bool keeps_all_keys = false;  // A kDedup enforces a primary key, so no time to live applies to it.
  bool is_reversed = false;     // A kOver or a kDedup takes the rows in the opposite order of their arrival.

  // PlanBuilder::make() derives these.
  ColumnSet outer = {};  // The columns of enclosing queries that it or its inputs use.
  bool is_live = false;
  bool has_changes = false;         // One of its sources has changes.
  bool has_windows = false;         // Its rows may be the results of time windows.
  double rows = 1, table_rows = 1;  // Estimates: of its rows, and of those of its largest table before any filter.
  uint32_t height = 1;

  bool is_join() const { return kind == Kind::kJoin || kind == Kind::kTemporalJoin; }
  const RelationPtr& input() const { return inputs.at(0); }
};

JoinType type_of_verb(JoinKind kind);
std::string join_name(JoinKind kind);  // Such as "left join".

ColumnSet columns_of(const Relation& relation);
void for_each_expr(Relation* relation, const std::function<void(Expr*)>& visit);
Substitution definitions_of(const std::vector<Output>& outputs);
// Returns each relation once, after all its inputs.
std::vector<RelationPtr> in_dependency_order(const std::vector<RelationPtr>& roots);
// True if some of their rows come from a live source without changes. Nothing keeps those rows for an update.
bool reads_appended_rows(const std::vector<RelationPtr>& roots);
// A root counts as one consumer.
std::map<const Relation*, int> count_consumers(const std::vector<RelationPtr>& roots);

// The equalities of a join that have one input on each side, and its other conditions.
struct JoinConditions {
  std::vector<std::pair<Expr, Expr>> keys;
  std::vector<Expr> others;
};
JoinConditions split_conditions(const std::vector<Expr>& conditions, const ColumnSet& left, const ColumnSet& right);
}  // namespace rs::sql
