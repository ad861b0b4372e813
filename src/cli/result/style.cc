#include "cli/result/style.h"

#include <string_view>
#include <utility>

#include "base/error.h"

namespace rs {
StatusOr<ResultFormat> parse_result_format(const std::string& word) {
  using enum ResultFormat;
  constexpr std::pair<std::string_view, ResultFormat> kFormats[] = {
      {"", kDefault},  {"table", kTable},       {"csv", kCsv},      {"tsv", kTsv},
      {"json", kJson}, {"markdown", kMarkdown}, {"python", kPython}};
  for (const auto& [name, format] : kFormats)
    if (name == word) return format;
  return make_error(ErrorId::kBadValue, "--format " + word + ": invalid value",
                    {{"next", "use table, csv, tsv, json or markdown"}});
}

Status format_clash(const std::string& other, const std::string& next) {
  return make_error(ErrorId::kOptionClash, "--format cannot be used with " + other, {{"next", next}});
}

Status format_without_query() { return format_clash("a job without SQL", "end the job with > csv:- or > json:-"); }
}  // namespace rs
