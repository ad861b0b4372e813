#include "serve/error_states.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "pgwire/replies.h"
#include "rows/expr/caret.h"

namespace rs::serve {
namespace {
// The first phrase that a message has decides. test/views/dialect_cases.sql compares the states with PostgreSQL's.
constexpr std::pair<std::string_view, const char*> kStatesOfPhrases[] = {
    {"cannot be a divisor", "22012"},
    {"is out of range", "22003"},
    {"outside the years", "22008"},
    {"is not a time", "22007"},
    {"is not a duration", "22007"},
    {"is not a number", "22P02"},
    {"is not valid JSON", "22P02"},
    {"is not of the type", "22P02"},
    {"is not an array of one", "22P02"},
    {"is not a known time zone", "22023"},
    {"rows came from a subquery", "21000"},
    {"is not supported", "0A000"},
    {"are not supported", "0A000"},
    {"there is no function", "42883"},
    {"there is no window function", "42883"},
    {"expected a type", "42704"},
    {"` is ambiguous", "42702"},
    {"is neither in GROUP BY", "42803"},
    {"an aggregate is not allowed", "42803"},
    {"a window function is not allowed", "42P20"},
    {"expected a condition", "42804"},
    {"the select list has no column", "42P10"},
    {"is too complex", "54001"},
    {"levels deep", "54001"},
};
}  // namespace

Status with_postgres_state(const Status& error) {
  if (error.ok() || !error_id(error)) return error;
  ErrorReport report = report_of(error);
  const std::string state = pgwire::state_of(error);
  const auto* const found = std::ranges::find_if(
      kStatesOfPhrases, [&report](const auto& row) { return report.message.find(row.first) != std::string::npos; });
  if ((state != "42601" && state != "22000") || report.row->id == ErrorId::kViewError ||
      found == std::end(kStatesOfPhrases))
    return error;
  report.details.emplace(report.details.begin(), kStateDetail, found->second);
  const Status stated = make_error(report.row->id, report.message, report.details);
  const std::optional<rows::PlacedError> placed = rows::placed_error(error);
  return placed ? rows::with_offset(stated, placed->offset) : stated;
}
}  // namespace rs::serve
