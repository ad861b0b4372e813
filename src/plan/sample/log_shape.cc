#include "plan/sample/log_shape.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "base/check.h"
#include "format/table/cells.h"
#include "format/table/log_fields.h"
#include "format/text/field.h"
#include "format/text/scan.h"

namespace rs {
namespace {
bool share_a_name(const std::vector<std::string>& some, const std::vector<std::string>& others) {
  const auto same = [](const std::string& a, const std::string& b) { return absl::EqualsIgnoreCase(a, b); };
  return std::ranges::find_first_of(some, others, same) != some.end();
}

// An ordinary table may have such a comment too. Its first row then has other separators, or is a header.
bool is_row_of_log(std::string_view row, const CsvShape& shape, bool has_version,
                   const std::vector<std::string>& wanted) {
  std::string with_tabs(row);
  if (shape.spaces) separate_by_tabs(row, shape.names.size(), &with_tabs);
  const std::vector<std::string> cells = split_cells(with_tabs, kLogDialect);
  if (cells.size() < 2 || share_a_name(cells, shape.names) || share_a_name(cells, wanted)) return false;
  // The shortest clock or address has seven bytes, and a year in a header has four.
  const auto is_data = [](const std::string& cell) { return cell.size() >= 7 && absl::ascii_isdigit(cell[0]); };
  if (std::ranges::any_of(cells, is_data)) return has_version || cells.size() == shape.names.size();
  return cells.size() == shape.names.size() && share_a_name(shape.names, wanted) &&
         row.find_first_of(",;|") == row.npos;
}
}  // namespace

std::optional<CsvShape> find_log_shape(const TableSample& sample, const TableOptions& options,
                                       const std::vector<std::string>& wanted) {
  if (!options.reads_logs || options.header || !options.columns.empty() || options.comment.value_or('#') != '#' ||
      options.separator.value_or('\t') != '\t' || options.quote.value_or('\0') != '\0' ||
      options.backslashes.value_or(false))
    return std::nullopt;
  const std::string_view text = sample.text;
  CsvShape shape{
      .layout = {.kind = RecordLayout::Kind::kCsv, .dialect = kLogDialect}, .header_is_sure = true, .has_fields = true};
  bool has_version = false;
  size_t at = text.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
  for (uint64_t number = 1; at < text.size(); ++number, at = line_end(text, at)) {
    std::string line;
    put_as_utf8(text.substr(at, line_end(text, at) - at), options.encoding, &line);
    line.erase(line.find_last_not_of("\r\n") + 1);
    if (!line.starts_with('#') && !is_blank_line(line)) {
      if (shape.names.empty() || !is_row_of_log(line, shape, has_version, wanted)) return std::nullopt;
      break;
    }
    has_version |= line.starts_with("#Version:") || line.starts_with("#separator ");
    if (declared_fields(line).size() < 2 || line.find_first_of(",;\r") != line.npos) continue;
    shape.names = declared_fields(line);
    shape.header_line = number;
    shape.spaces = line.starts_with("#Fields:");
  }
  if (shape.names.empty()) return std::nullopt;
  RS_CHECK(at <= text.size() && shape.header_line > 0, "the rows begin within the sample, below the names");
  shape.layout.offset = at;
  shape.marks.assign(shape.names.size(), {.point = true});
  return shape;
}
}  // namespace rs
