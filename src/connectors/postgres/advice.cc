#include "connectors/postgres/advice.h"

#include "absl/strings/match.h"
#include "base/error.h"

namespace rs::postgres {

Status with_stale_rows_advice(const Status& error) {
  if (!error_id(error)) return error;
  ErrorReport report = report_of(error);
  for (auto& [name, value] : report.details) {
    if (name != "next" || !absl::StrContains(value, "--fresh") || absl::StrContains(value, "stale=delete")) continue;
    value += std::string("; with --fresh, ") + kStaleRowsAdvice;
    return make_error(report.row->id, report.message, report.details);
  }
  return error;
}

}  // namespace rs::postgres
