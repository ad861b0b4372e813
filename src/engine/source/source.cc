#include "engine/source/source.h"

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/time.h"
#include "format/text/scan.h"

namespace rs {
Status line_too_long(const std::string& place, size_t most) {
  return make_error(
      ErrorId::kLineTooLong, absl::StrCat(place, ": a line of more than ", most, " bytes"),
      {{"next", most < kLargestLineLimitBytes
                    ? "raise the limit with --max-line 16MiB, or set such lines aside with --on-error quarantine"
                    : "split the lines first: fold -b -w 1000000 FILE | rainstorm run '...'"}});
}

std::string_view first_lines(std::string_view text, uint64_t lines) {
  if (lines == UINT64_MAX) return text;
  size_t end = 0;
  for (; lines > 0 && end < text.size(); --lines) end = line_end(text, end);
  return text.substr(0, end);
}

StatusOr<int64_t> SplitEnumerator::discover() { return kNever; }

std::string SplitReading::place(const Split& split, const Fault& fault) {
  if (fault.offset) return absl::StrCat(name(split.file), ", byte ", *fault.offset);
  return absl::StrCat(name(split.file), ", bytes ", split.begin, " to ", split.end);
}
}  // namespace rs
