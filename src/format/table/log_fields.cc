#include "format/table/log_fields.h"

#include <algorithm>

#include "absl/strings/str_split.h"
#include "base/check.h"
#include "format/table/cells.h"

namespace rs {
namespace {
// Returns the number of cells.
size_t put_spaced_cells(std::string_view row, bool has_quotes, std::string* out) {
  out->clear();
  size_t cells = 0;
  for (row = without_spaces(row); !row.empty(); ++cells) {
    size_t close = row.npos;
    if (has_quotes && row.size() > 1 && row.starts_with('"')) {
      close = std::min(row.find("\" ", 1), row.ends_with('"') ? row.size() - 1 : row.npos);
      has_quotes = close != row.npos;
    }
    const std::string_view cell = close != row.npos ? row.substr(1, close - 1) : row.substr(0, row.find(' '));
    if (cells > 0) out->push_back('\t');
    out->append(cell);
    row = without_spaces(row.substr(close != row.npos ? close + 1 : cell.size()));
  }
  return cells;
}
}  // namespace

std::vector<std::string> declared_fields(std::string_view line) {
  constexpr std::string_view kOfW3c = "#Fields:", kOfZeek = "#fields\t";
  static_assert(kOfW3c.size() == kOfZeek.size());
  if (!line.starts_with(kOfW3c) && !line.starts_with(kOfZeek)) return {};
  return absl::StrSplit(std::string(line.substr(kOfW3c.size())), absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
}

void separate_by_tabs(std::string_view row, size_t width, std::string* out) {
  RS_CHECK(row.data() != out->data(), "a row is not rewritten in place");
  if (row.find('\t') != row.npos) {
    out->assign(row);
  } else if (put_spaced_cells(row, true, out) != width && put_spaced_cells(row, false, out) != width) {
    put_spaced_cells(row, true, out);
  }
}
}  // namespace rs
