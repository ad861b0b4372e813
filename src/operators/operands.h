// The arguments of the verbs that SQL compiles to (docs/internals/design/sql.md#operands). The compiler and a verb's
// parser make the same struct, but the members for typed stages are neither printed nor stored. Offsets refer to
// VerbCall::arguments.
#pragma once
#include <array>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "operators/join_type.h"
#include "operators/planning/time_use.h"
#include "rows/expr/syntax.h"

namespace rs {
// The name by which the compiled stages after a join know its second input.
constexpr const char* kCompiledInputName = "other";

// A word of a stage. Parentheses and quotes keep their content together.
struct StageWord {
  std::string_view text;  // Empty at the end of the stage.
  size_t begin = 0;
  size_t end() const { return begin + text.size(); }
  std::string at_its_offset() const { return std::string(begin, ' ').append(text); }  // For a parser of expressions.
};
inline bool has_no_words(std::string_view text) { return text.find_first_not_of(" \t\r\n") == text.npos; }
struct OwnedWord {
  OwnedWord(StageWord word = {}) : text(word.text), begin(word.begin) {}
  operator StageWord() const { return {text, begin}; }
  std::string text;
  size_t begin;
};

struct ListArguments {  // Of `set`, `unnest`, `stats`, `sort` and `recurse`. A compiled `dedup` has an empty list.
  std::vector<rows::ListItem> items = {};
};

struct ColumnArguments {  // Of `select` and `by`.
  std::vector<rows::ListItem> items = {};
  std::vector<std::string> names = {};  // A typed list of plain names has these instead.
};

struct FilterArguments {
  struct Comparison {
    std::string column, sign, value;
    bool is_numeric = false;
    std::string warning = {};
  };
  rows::Syntax condition = {};
  std::optional<Comparison> short_form = {};  // A typed `where F=VALUE` has this instead.
};

struct LimitArguments {
  std::optional<uint64_t> limit = {};
  uint64_t offset = 0;
};

struct TopArguments {
  std::vector<rows::ListItem> items = {};
  std::optional<uint64_t> limit = {};
  bool has_ties = false;
};

struct OverArguments {  // Of a `set` with window functions.
  std::vector<rows::ListItem> items = {};
  TimeOptions options = {};
  bool takes_any_order = false;           // It has late=update.
  std::optional<size_t> options_at = {};  // Only a typed stage has it.
};

struct WindowArguments {
  bool is_session = false, is_cumulative = false;
  OwnedWord size = {}, step = {};           // Such as 5m or 3mo. The step is empty unless the windows overlap.
  std::optional<rows::ListItem> time = {};  // Without it, windows follow the time of arrival.
  TimeOptions time_options = {};
  std::map<std::string, OwnedWord> options = {};  // The user's values, by names such as `zone`.
  bool counts_rows = false;                       // In a typed stage, the size can be a number of rows.
};

struct JoinArguments {
  using Pair = std::array<OwnedWord, 2>;  // For each input a column, or in a typed stage an expression.
  JoinType type = JoinType::kInner;
  AsOf as_of = AsOf::kNo;
  std::optional<std::string> name = kCompiledInputName;
  std::vector<Pair> keys = {};
  std::optional<Pair> time = {};
  std::optional<rows::Syntax> condition = {};
  std::optional<OwnedWord> ends = {};  // The column of ends=, or of deletes=.
  bool deletes = false, stores_right = false;
  bool takes_any_order = false;  // It has late=update.
  std::optional<int64_t> within_micros = {}, expiry_micros = {};
  size_t within_at = 0;
  TimeOptions options = {};
};

using Operands = std::variant<ListArguments, ColumnArguments, FilterArguments, LimitArguments, TopArguments,
                              OverArguments, WindowArguments, JoinArguments>;

// Returns all columns and expressions of compiled operands, in the order in which they are stored.
std::vector<rows::ListItem> items_of(const Operands& operands);
// The reverse, after the other members have been set. Returns false if the items do not fit those.
bool set_items(std::vector<rows::ListItem> items, Operands* operands);
bool is_bare_column(const rows::ListItem& item);
}  // namespace rs
