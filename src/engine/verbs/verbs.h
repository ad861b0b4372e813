// The built-in verbs: what the words of a stage mean, and the operators of the stateless ones.
#pragma once
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/status.h"
#include "engine/aggregate.h"
#include "engine/batch.h"
#include "format/text/pattern.h"

namespace rs {
struct Identity {};
struct Words {};  // each word a line of its own; key = value = the word
struct By {
  FieldSpec key;
};  // the key alone changes
struct Grep {
  std::vector<Pattern> patterns;  // a line matches if one of them does
  bool invert = false;
  bool word = false;  // -w
  bool line = false;  // -x; wins over -w
};
struct Replace {
  std::string from, to;
};                       // neither holds '\n', `from` is not empty
struct ReplacePattern {  // replace -E
  Pattern pattern;
  std::vector<std::string> parts;  // literal texts; between two of them stands the match
};
struct Cut {
  std::vector<std::pair<uint32_t, uint32_t>> ranges;  // 1-based, both ends included, ascending, not touching
  bool fields = false;                                // else bytes
  char delimiter = '\t';
  bool only_delimited = false;  // -s
};
struct Transform {
  std::vector<uint32_t> columns;
};  // CSV columns, 1-based, in the order of the output
struct Where {
  enum class Comparison { kEqual, kUnequal, kLess, kAtMost, kGreater, kAtLeast, kMatches };
  FieldSpec field;
  Comparison comparison = Comparison::kEqual;
  std::string value;
  bool numeric = false;  // Else texts are compared, byte by byte.
};
struct Select {
  std::vector<TableColumn> columns;
  CsvDialect dialect;  // Of the rows that it reads and writes.
};

// Nobody types these two: the planner puts them behind the source and before the sink of a table.
struct ReadRows {
  std::vector<std::string> names;  // Of the columns; JSON has none.
  CsvDialect dialect;
  Encoding encoding = Encoding::kAuto;
  bool ragged = false;            // Rows may have any number of cells.
  std::vector<uint64_t> offsets;  // For each file the byte at which its rows begin.
  bool has_header = false;        // Rows that repeat the names are dropped.
  bool only_checks = false;       // Behind a stage that edits rows as text: nothing is converted or dropped.
};
struct WriteRows {
  CsvDialect dialect;  // Of the rows that it reads.
  char separator = ',';
  bool guards_formulas = true;
};

// The order is part of a stored plan.
using Verb = std::variant<Identity, Words, By, Grep, Replace, ReplacePattern, Cut, Transform, AggregateSpec, Where,
                          Select, ReadRows, WriteRows>;

// Where a verb has a program's name or a program's pattern and it is not sure that we answer exactly like the
// program, the program stands in: as an external operator, with LC_ALL=C in its environment.
struct StandIn {
  std::vector<std::string> argv;
  std::string why;  // for the plan: "grep -c is not built in"
};
using ParsedVerb = std::variant<Verb, StandIn>;

std::span<const std::string_view> verb_names();

// argv[0] is a verb (any other word is RS1018: reserved, with the hint `exec NAME`). Wrong use is RS1020.
// The key of an AggregateSpec is the whole line: the planner sets it from the `by` or `words` before.
StatusOr<ParsedVerb> parse_verb(std::span<const std::string> argv);

// Any verb but an AggregateSpec. `words` answers unkeyed lines, `by` a keyed batch; the others keep the keys
// that a batch brings.
std::unique_ptr<Operator> make_operator(const Verb& verb);
}  // namespace rs
