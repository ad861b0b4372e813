#include "rows/expr/caret.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "base/check.h"

namespace rs::rows {
namespace {
constexpr std::string_view kOffsetDetail = "offset";

const std::string* find_detail(const ErrorReport& report, std::string_view name) {
  const auto found = std::ranges::find(report.details, name, &ErrorDetails::value_type::first);
  return found == report.details.end() ? nullptr : &found->second;
}
}  // namespace

Status expression_error(size_t offset, std::string_view message, std::string_view next) {
  RS_CHECK(!message.empty(), "an error says what is wrong");
  if (next.empty()) next = "see `rainstorm help expressions`";
  return with_offset(make_error(ErrorId::kExpression, message, {{"next", std::string(next)}}), offset);
}

Status with_offset(const Status& error, size_t offset) {
  RS_CHECK(!error.ok(), "only an error has an offset");
  ErrorReport report = report_of(error);
  if (find_detail(report, kOffsetDetail) != nullptr) return error;
  report.details.emplace_back(kOffsetDetail, std::to_string(offset));
  return make_error(report.row->id, report.message, report.details);
}

std::optional<PlacedError> placed_error(const Status& error) {
  if (error.ok()) return std::nullopt;
  const ErrorReport report = report_of(error);
  const std::string* offset = find_detail(report, kOffsetDetail);
  PlacedError placed{.id = report.row->id, .offset = 0, .message = report.message, .next = {}};
  if (offset == nullptr || !absl::SimpleAtoi(*offset, &placed.offset)) return std::nullopt;
  if (const std::string* next = find_detail(report, "next")) placed.next = *next;
  return placed;
}
}  // namespace rs::rows
