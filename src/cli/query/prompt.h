// `rainstorm sql` without a query: reads statements from the terminal, and runs each in a process of its own.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "cli/client/backend.h"
#include "cli/console.h"
#include "cli/query/query.h"

namespace rs {
struct StatementOutcome {
  bool defines = false;                 // The statement is a valid definition, which later ones may use.
  std::vector<std::string> names = {};  // See sql::CompiledQuery.
};
// Runs the statement, and prints its result or its error. It is called in a copy of this process.
using RunStatement = std::function<StatementOutcome(const Query& statement)>;

// Returns at the end of the input, or after `exit`. Neither an error nor Ctrl-C ends it.
void run_sql_prompt(const RunStatement& run, const Console& console, const ClientBackend& backend);

// True if the text needs no further line: it ends with a semicolon, is blank, or is a word such as `exit`, `\d` or
// `.mode`.
bool is_complete_entry(const std::string& text);
}  // namespace rs
