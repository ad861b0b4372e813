// Any bytes as the pattern of `parse grok`, and as definitions of named patterns: an answer within the limits, or an
// error with its place. The lines after the first one define the patterns A, B, C and so on.
#include "operators/planning/grok.h"

#include <cstdint>
#include <string>
#include <vector>

#include "base/check.h"
#include "operators/planning/parse_verb.h"
#include "operators/planning/row_builder.h"
#include "rows/expr/caret.h"

namespace {
void try_pattern(std::string_view pattern, std::span<const rs::NamedPattern> known) {
  const rs::StatusOr<rs::ExpandedGrok> grok = rs::expand_grok(pattern, known);
  if (grok.ok()) {
    RS_CHECK(grok->regex.size() <= rs::kMaxGrokBytes, "the result is within the limit");
    return;
  }
  const std::optional<rs::rows::PlacedError> error = rs::rows::placed_error(grok.status());
  RS_CHECK(error && error->offset < pattern.size(), "an error points into the pattern");
}
}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  constexpr std::string_view kNames = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  const auto next_line = [&rest] {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    return line;
  };
  const std::string_view pattern = next_line();
  std::vector<rs::NamedPattern> defined;
  for (size_t i = 0; i < kNames.size() && !rest.empty(); ++i) defined.push_back({kNames.substr(i, 1), next_line()});
  try_pattern(pattern, defined);
  try_pattern(pattern, rs::grok_patterns());

  const std::string arguments = "grok " + std::string(pattern);
  rs::RowBuilder rows;
  rs::plan_parse({.argv = {}, .arguments = arguments}, &rows).status().IgnoreError();
  return 0;
}
