// The syntax tree of a script. Expressions are those of rows/expr, and every offset counts bytes of the script.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "rows/expr/syntax.h"
#include "sql/dialect.h"
#include "sql/parameter.h"

namespace rs::sql {
using rows::Syntax;

// A subquery within an expression is a call of this name. Its argument is an index into Script::subqueries.
constexpr std::string_view kSubqueryCall = "subquery()";
// No function can have these names either.
constexpr std::string_view kLambdaCall = "lambda()";   // The names of its variables as texts, and then its body.
constexpr std::string_view kNamedArgumentCall = ":=";  // The name as a text, and the value.
// COLUMNS(...) has a pattern, a list or a lambda, or else a star and the names that it excludes. With a star in front,
// it is the argument of the second call, and stands for several arguments.
constexpr std::string_view kColumnsCall = "columns()", kUnpackCall = "unpack()";
// The body of a macro, and an argument within a subquery or a lambda of that body. The second argument of both is the
// number of the call. The names in an argument are those of the caller.
constexpr std::string_view kMacroCall = "macro()", kMacroArgumentCall = "macro argument()";
// In a statement on a database, a parameter without a value. Its argument is its number.
constexpr std::string_view kParameterCall = "parameter()";
constexpr std::string_view kRowMarker = "*";  // count(t.*) counts the column of t that has this name.
constexpr size_t kMaxTables = 1000;           // The tables and SELECTs that one script may name.

struct Name {
  std::string text = {};
  uint32_t at = 0;
};

struct Query;
using QueryPtr = std::shared_ptr<const Query>;
struct TableReference;
using TablePtr = std::shared_ptr<const TableReference>;

enum class JoinKind : uint8_t { kInner, kLeft, kRight, kFull, kSemi, kAnti };

struct NamedValue {
  Name name;
  Syntax value;
};

struct Reshaping;

struct TableReference {
  enum class Kind : uint8_t { kNamed, kSource, kSubquery, kFunction, kJoin, kPivot, kUnpivot };
  Kind kind = Kind::kNamed;
  Name name = {};           // Of a table or a function, the string of a source, or the first keyword of a join.
  std::string schema = {};  // Only a statement on a database can name one.
  Name alias = {};
  std::vector<Name> column_aliases = {};
  std::optional<Syntax> system_time = {};  // After FOR SYSTEM_TIME AS OF. Only the right table of a join has it.
  QueryPtr query = nullptr;

  // A function. Those of time windows take `left` as their first argument.
  std::vector<Syntax> arguments = {}, partition = {};
  std::vector<NamedValue> options = {};
  bool has_ordinality = false;

  std::shared_ptr<const Reshaping> reshaping = nullptr;  // Of the rows of `left`.

  TablePtr left = nullptr, right = nullptr;
  JoinKind join = JoinKind::kInner;
  bool is_natural = false, is_asof = false;
  std::optional<Syntax> condition = {};
  std::vector<Name> using_columns = {};
};

struct SelectItem {
  Syntax value;  // The path of a kStar names its table.
  Name alias = {};
  std::vector<Name> excluded = {};
  std::vector<NamedValue> replaced = {};
  std::vector<std::pair<Name, Name>> renamed = {};
  bool needs_free_name = false;  // It is RENAME COLUMN a TO b, and no column may be called b yet.
};

struct PivotKey {
  Syntax value;
  std::vector<SelectItem> listed = {};  // After IN. Without any, the values come from the rows.
};

struct Reshaping {
  std::vector<SelectItem> items = {};  // The aggregates of PIVOT, or the columns of UNPIVOT.
  std::vector<PivotKey> keys = {};
  std::vector<Syntax> group_by = {};  // Without any, PIVOT groups by all other columns.
  std::string name_column = "name", value_column = "value";
  bool keeps_nulls = false;
};

struct Select {
  bool is_distinct = false, groups_by_all = false;
  std::vector<Syntax> distinct_on = {};
  std::vector<SelectItem> items = {};
  TablePtr from = nullptr;
  std::optional<Syntax> where = {}, having = {}, qualify = {};
  std::vector<Syntax> group_by = {};  // ROLLUP, CUBE, GROUPING SETS and lists in parentheses ("row") are calls.
  std::vector<NamedValue> windows = {};
};

struct NamedQuery {
  Name name;
  std::vector<Name> columns = {};
  QueryPtr query = nullptr;
  bool is_recursive = false;  // It may refer to itself.
};

struct Query {
  enum class Kind : uint8_t { kSelect, kValues, kNested, kUnion, kIntersect, kExcept, kDescribe, kSummarize };
  Kind kind = Kind::kSelect;
  uint32_t at = 0;
  std::vector<NamedQuery> with = {};
  Select select = {};
  std::vector<std::vector<Syntax>> values = {};
  QueryPtr left = nullptr, right = nullptr;  // Only the set operations have the second.
  bool keeps_duplicates = false, matches_by_name = false;
  std::optional<Syntax> order = {};  // See rows::order_keys_of().
  std::optional<Syntax> limit = {}, offset = {};
};

struct ColumnDefinition {
  Name name;
  Syntax value;                               // The column, within the cast to its type if it has one.
  std::string type = {}, default_value = {};  // As they were written.
  bool is_required = false;
};

struct Statement {
  enum class Kind : uint8_t { kQuery, kCopy, kTable, kView, kMacro, kSet, kIndex };
  Kind kind = Kind::kQuery;
  uint32_t at = 0;
  bool explains = false, replaces = false;
  bool is_materialized = false;
  bool analyzes = false;       // It is EXPLAIN ANALYZE.
  bool lists_tables = false;   // It is SHOW TABLES, a kQuery without a definition.
  bool is_alert = false;       // It is CREATE ALERT, which is a kCopy like CREATE SINK.
  bool is_written = false;     // It is a kTable without a source (sql/written_table.h).
  NamedQuery definition = {};  // A table and a setting have only the name, and a query and COPY only the query.
  // The source, the sink, or the value of a setting. An index has its name here, and its table as its definition.
  Name text = {};
  std::vector<ColumnDefinition> columns = {};
  std::vector<std::string> primary_key = {};  // Or the KEY of an alert.
  std::optional<Syntax> alert_delay = {};
  std::optional<NamedValue> watermark = {};
  // Those of COPY, where a value is a text or a list of texts; or the LiveSettings of a view or of SET.
  std::vector<NamedValue> options = {};
  Dialect dialect = Dialect::kScripts;
  std::set<std::string> tables = {};  // The tables and views that it reads by their names, in lower case.
};

// A place where a table or a view is read by its name.
struct TableUse {
  std::string name;                        // In lower case.
  bool may_take_alias = false;             // It has none, although one could follow it.
  std::set<std::string> query_names = {};  // Those that the WITH clauses of its statement define.
};

struct Script {
  std::map<uint32_t, TableUse> table_uses;  // By their offsets.
  std::vector<Statement> statements;
  std::vector<QueryPtr> subqueries;
  std::set<std::string> counted_tables;  // Each t of count(t.*), in lower case.
  size_t parameters = 0;                 // The highest number in a kParameterCall.
};

// Every error has an offset (rows/expr/caret.h). A statement on a database may use more of PostgreSQL's syntax.
StatusOr<Script> parse_script(std::string_view text, const Parameters& parameters = {}, bool is_on_database = false);
StatusOr<DataType> parse_type_name(std::string_view text);  // Such as DECIMAL(10, 2).
inline bool is_call_of(const Syntax& tree, std::string_view name) {
  return tree.kind == Syntax::Kind::kCall && tree.text == name;
}
// Returns what PostgreSQL calls a column with this value. Without `takes_weak`, it is empty unless a column or a
// function gives the name. REQUIRES: the tree is in PostgreSQL's dialect.
std::string postgres_name(const Syntax& value, bool takes_weak = true);
bool is_reserved_word(std::string_view lower_case);

// The parser gives such a call a number as its argument. The copies that BETWEEN and CASE make of it share one value.
inline bool is_random_call(const Syntax& tree) {
  return tree.kind == Syntax::Kind::kCall && (tree.text == "random" || tree.text == "uuid");
}
}  // namespace rs::sql
