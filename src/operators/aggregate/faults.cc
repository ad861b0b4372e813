#include "operators/aggregate/faults.h"

#include <string>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "base/error.h"

namespace rs::aggregate {
namespace {
constexpr size_t kShownBytes = 100;

std::string shown(std::string_view bytes) {
  std::string text = absl::Utf8SafeCHexEscape({bytes.data(), std::min(bytes.size(), kShownBytes)});
  if (bytes.size() > kShownBytes) text += "...";
  return text;
}
}  // namespace

Status not_a_number(std::string_view text, NumberFault fault, std::string_view line, bool of_table) {
  RS_CHECK(fault != NumberFault::kNone, "only a fault is reported");
  std::string message = "\"" + shown(text) + "\" ";
  message.append(fault_text(fault)).append(", in the line \"").append(shown(line)).append("\"");
  const char* next =
      "check the field number, or filter out such lines first with grep -v; the source csv:FILE skips a header";
  if (of_table)
    next = "filter out such rows (where COLUMN!=TEXT), fix them (replace), or set decimal=point or decimal=comma";
  if (text.empty() && !line.empty() && line.find('\t') == line.npos)  // Only top rejects a missing number.
    next = "top ranks lines by the number after their last tab: aggregate first (count | top 10), or use sort -rn";
  if (text.substr(0, text.size() - 1).find('\r') != text.npos)
    next = "the input seems to use CR line endings; convert it: tr '\\r' '\\n' < FILE | rainstorm run '...'";
  if (fault == NumberFault::kTooLong)
    next = "use stats, which also handles floats: stats sum(field(2)), or parse json | stats sum(COLUMN)";
  if (fault == NumberFault::kAmbiguous) next = "specify it: csv:FILE decimal=point, or decimal=comma";
  return make_error(ErrorId::kNotANumber, message, {{"tuple", shown(line)}, {"next", next}});
}

Status number_overflow(std::string_view key) {
  return make_error(
      ErrorId::kNumberOverflow, "the sum of key \"" + shown(key) + "\" has more than 38 digits",
      {{"next", "use stats, whose sums have no such limit: stats sum(field(2)), or parse json | stats sum(COLUMN)"}});
}

Status malformed_payload() { return absl::DataLossError("a payload of aggregates is malformed"); }
}  // namespace rs::aggregate
