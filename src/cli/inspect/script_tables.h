// Finds the tables that a script in SQL names. It looks only at words, so the script need not be complete. Pure.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace rs {
struct SourceLiteral {
  size_t begin = 0, end = 0;  // With its quotes.
  std::string content;
};

struct ScriptTable {
  std::string name;          // The content of a source's string, a call such as read_csv(...), or the name of a table.
  std::string alias;         // It is empty if there is none.
  std::string_view earlier;  // The statements of the script that may define the table.
  std::string query;         // It selects all columns of the table.
  std::vector<SourceLiteral> sources;  // A name has none.
};

// Returns the tables in the order of the text, once for each time that they are named.
std::vector<ScriptTable> tables_in_script(std::string_view script);

std::string sql_literal(std::string_view content);
}  // namespace rs
