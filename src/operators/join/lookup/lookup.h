// `lookup TABLE on a[=b], ...`: the words of the stage, and the table in the form in which it is pinned to a job.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/fields.h"
#include "base/status.h"
#include "format/table/dialect.h"
#include "operators/verb.h"

namespace rs {
struct LookupWords {
  struct Key {
    std::string of_row, of_table;
  };
  std::vector<std::string> source;  // A source such as csv:PATH, and its options.
  std::string prefix;               // For the names of the added columns.
  bool adds_keys = false;           // It has add=, so keys may be added too, and no row may be repeated.
  std::vector<std::string> added;   // The columns after add=. It is empty for `all`.
  std::string condition;            // After where=. The table has only the rows that meet it.
  int64_t reload_ns = 0;            // How often the table is checked for a new version. Zero: never.
  std::vector<Key> keys;            // Never empty.
  std::string pin;                  // The last word if it is a pin, as in the text that a node gets.
};
StatusOr<LookupWords> parse_lookup_words(VerbWords argv);  // Errors: kVerbUse.

struct LookupTable {
  struct Column {
    std::string name;
    DecimalMark mark = DecimalMark::kPlain;
  };
  uint32_t keys = 0;
  std::vector<Column> columns = {};  // Those that the stage adds.
  std::string rows = {};             // See rows::Lookup::table.
  std::string schema = {};           // The types of the columns, if the stage names a binary format.
  bool is_reloaded = false;          // It is only the first version. Older nodes cannot decode such a table.
  bool is_current = false;           // This process has read it, and not restored it. This is not stored.
};
template <class Fields>
void fields_of(LookupTable::Column& column, Fields& f) {
  f(column.name, choice(column.mark, DecimalMark::kText));
}
template <class Fields>
void fields_of(LookupTable& table, Fields& f) {
  f(table.keys, table.columns, table.rows);
}
// The format is described in docs/internals/formats/job.md.
std::string encode_lookup_table(const LookupTable& table);
std::optional<LookupTable> decode_lookup_table(std::string_view bytes);

// A pin names a table by the hash of its encoding: @ and 16 hexadecimal digits.
std::string table_pin(std::string_view encoded);
bool is_table_pin(std::string_view word);
}  // namespace rs
