#include "format/table/row_errors.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "format/text/field.h"

namespace rs {
namespace {
std::string comment_advice(std::string_view line) {
  if (!line.starts_with('#') && !line.starts_with("//")) return "";
  return std::string("if it is a comment, use a csv: or json: source with comment=") + line[0] + "; otherwise ";
}
}  // namespace

Status broken_quotes(std::string_view row) {
  const bool has_escape = row.find("\\\"") != row.npos;
  return make_error(ErrorId::kBrokenCsv, "a cell starts with a quote but does not end with one",
                    {{"tuple", shown_line(row)},
                     {"next", has_escape ? "if a backslash escapes quotes, use csv:FILE escape=backslash"
                                         : "double each quote inside a quoted cell; if quotes are ordinary text, use "
                                           "csv:FILE quote=none; if a cell spans lines, add records=multiline; see "
                                           "rainstorm explain RS1030"}});
}

Status wrong_row_width(std::string_view row, size_t cells, size_t columns) {
  RS_CHECK(cells != columns, "the row does not fit");
  return make_error(
      ErrorId::kRowWidth,
      absl::StrCat("a row has ", cells, cells == 1 ? " cell" : " cells", ", but the table has ", columns,
                   columns == 1 ? " column" : " columns"),
      {{"tuple", shown_line(row)},
       {"next", absl::StrCat(comment_advice(row), cells > columns ? "quote cells that contain the separator; " : "",
                             "accept such rows with csv:FILE ragged=",
                             cells > columns ? "true" : "short, or ragged=true in a job of an older version",
                             ", or set them aside with --on-error quarantine")}});
}

Status incomplete_object(std::string_view line) {
  return make_error(
      ErrorId::kBrokenJson, "a record is not a complete JSON object",
      {{"tuple", shown_line(line)},
       {"next", comment_advice(line) +
                    "set such lines aside with --on-error quarantine, or skip them: file:FILE | grep ^{ | parse json; "
                    "if a record spans lines, add records=multiline"}});
}
}  // namespace rs
