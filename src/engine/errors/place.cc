#include "engine/errors/place.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/error.h"

namespace rs {
namespace {
bool has_place(const ErrorReport& report) {
  return std::any_of(report.details.begin(), report.details.end(),
                     [](const auto& detail) { return detail.first == "where"; });
}
}  // namespace

std::string place_text(const InputPlace& place) {
  const std::string input = absl::StrReplaceAll(place.input, {{"\t", "\\t"}, {"\n", "\\n"}});
  if (place.offset == InputPlace::kInName) return input + " or later";
  return absl::StrCat(input, place.exact ? " byte " : " from byte ", place.offset);
}

Status placed(const Status& error, const std::string& where) {
  ErrorReport report = report_of(error);
  if (report.row->id == ErrorId::kInternal || has_place(report)) return error;
  report.details.insert(report.details.begin(), {"where", where});
  return make_error(report.row->id, report.message, report.details);
}
}  // namespace rs
