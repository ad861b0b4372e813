// The syntax tree of a script. Expressions are those of rows/expr, and every offset counts bytes of the script.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "rows/expr/syntax.h"

namespace rs::sql {
using rows::Syntax;

// A subquery within an expression is a call of this name. Its argument is an index into Script::subqueries.
constexpr std::string_view kSubqueryCall = "subquery()";
constexpr size_t kMaxTables = 1000;  // The tables and SELECTs that one script may name.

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

struct TableReference {
  enum class Kind : uint8_t { kNamed, kSource, kSubquery, kFunction, kJoin };
  Kind kind = Kind::kNamed;
  Name name = {};  // Of a table or a function, the string of a source, or the first keyword of a join.
  Name alias = {};
  std::vector<Name> column_aliases = {};
  QueryPtr query = nullptr;

  // A function. Those of time windows take `left` as their first argument.
  std::vector<Syntax> arguments = {}, partition = {};
  std::vector<NamedValue> options = {};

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
};

struct Query {
  enum class Kind : uint8_t { kSelect, kValues, kNested, kUnion, kIntersect, kExcept, kDescribe };
  Kind kind = Kind::kSelect;
  uint32_t at = 0;
  std::vector<NamedQuery> with = {};
  Select select = {};
  std::vector<std::vector<Syntax>> values = {};
  QueryPtr left = nullptr, right = nullptr;  // kNested, a query in parentheses, and kDescribe have only the first.
  bool keeps_duplicates = false, matches_by_name = false;
  std::optional<Syntax> order = {};  // See rows::order_keys_of().
  std::optional<Syntax> limit = {}, offset = {};
};

struct ColumnDefinition {
  Name name;
  Syntax value;  // The column, within the cast to its type if it has one.
};

struct Statement {
  enum class Kind : uint8_t { kQuery, kCopy, kTable, kView, kSet };
  Kind kind = Kind::kQuery;
  uint32_t at = 0;
  bool explains = false, replaces = false;
  NamedQuery definition = {};  // A table and a setting have only the name, and kQuery and kCopy only the query.
  Name text = {};              // The source, the sink, or the value of a setting.
  std::vector<ColumnDefinition> columns = {};
  std::vector<std::string> primary_key = {};
  std::optional<NamedValue> watermark = {};
  std::vector<std::pair<Name, std::string>> options = {};  // Of COPY.
};

struct Script {
  std::vector<Statement> statements;
  std::vector<QueryPtr> subqueries;
};

// Every error has an offset (rows/expr/caret.h).
StatusOr<Script> parse_script(std::string_view text);
bool is_reserved_word(std::string_view lower_case);
}  // namespace rs::sql
