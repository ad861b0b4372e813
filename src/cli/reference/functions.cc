// The functions, aggregates and window functions, as their tables describe them.
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "cli/reference/reference.h"
#include "sql/syntax/sql_functions.h"

namespace rs {
namespace {
// There is one for each rows::Topic.
std::vector<ReferenceGroup> empty_function_groups() {
  return {
      {"Conditions, nulls and casts", {}},
      {"Numbers", {}},
      {"Text", {}},
      {"Patterns", {}},
      {"Dates and times", {}},
      {"Lists", {}},
      {"Structs and maps", {}},
      {"JSON", {}},
      {"Other functions", {}},
      {"Plain lines", {}, "In SQL, this function can stand only in the verbs after a source."},
      {"Aggregates",
       {},
       "Aggregates skip nulls. Over no values, the counts are 0 and the others are null. In SQL they take DISTINCT, "
       "FILTER and ORDER BY.",
       "sales.csv"},
      {"Window functions",
       {},
       "A window function computes a column from other rows, and keeps every row. The verb set also has the short "
       "forms fill_down(x), fill_up(x), running_sum(x) and moving_avg(x, 7).",
       "events.jsonl"},
  };
}

std::string help_of(const rows::Description& about) {
  std::string text(about.help);
  if (!about.aliases.empty())
    absl::StrAppend(&text, "; also ", absl::StrReplaceAll(std::string(about.aliases), {{" ", ", "}}));
  for (const sql::SqlFunction* function : sql::sql_functions_named(about.name())) {
    const bool is_scalar = about.topic != rows::Topic::kConditions && about.topic < rows::Topic::kAggregates;
    if (&function->about == &about && (is_scalar || !function->definition.empty())) return "in SQL, " + text;
  }
  return text;
}
}  // namespace

std::vector<ReferenceGroup> function_reference() {
  std::vector<ReferenceGroup> groups = empty_function_groups();
  for (const rows::Description* about : sql::function_descriptions())
    groups.at(static_cast<size_t>(about->topic))
        .entries.push_back({about->usage, help_of(*about), about->example, about->types});
  return groups;
}
}  // namespace rs
