#include "rows/formats/format.h"

#include "base/error.h"
#include "format/text/field.h"
#include "rows/formats/binary_row.h"
#include "rows/formats/parse_step.h"
#include "rows/parquet/packed_row.h"

namespace rs::rows {
Status no_match(const Parse& parse, std::string_view text, std::string_view expected, std::string_view advice) {
  const bool is_line = parse.from == 0;
  const std::string next = std::string(advice) + "; remove other " + (is_line ? "lines with grep" : "rows with where") +
                           " before parse, or set them aside with --on-error quarantine";
  return make_error(ErrorId::kNoMatch, (is_line ? "a line is not " : "a value is not ") + std::string(expected),
                    {{"tuple", shown_line(text)}, {"next", next}});
}

std::string_view with_line_feeds(std::string_view text, Arena* arena) {
  if (text.find(kCellBreak) == text.npos) return text;
  return arena->commit(std::replace_copy(text.begin(), text.end(), arena->reserve(text.size()), kCellBreak, '\n'));
}

StatusOr<std::vector<std::string>> column_names(const InputFormat& format) {
  if (format.kind == InputFormat::Kind::kCombined) return combined_columns();
  if (format.is_syslog()) return syslog_columns();
  if (format.kind == InputFormat::Kind::kRegex) return regex_columns(format.pattern);
  return std::vector<std::string>();
}

std::unique_ptr<FormatStep> make_parser(const Parse& parse) {
  switch (parse.format.kind) {
    case InputFormat::Kind::kJson:
      return make_json_parser(parse);
    case InputFormat::Kind::kLogfmt:
      return make_logfmt_parser(parse);
    case InputFormat::Kind::kCsv:
      return make_csv_parser(parse);
    case InputFormat::Kind::kCombined:
      return make_combined_parser(parse);
    case InputFormat::Kind::kSyslog:
    case InputFormat::Kind::kSpacedSyslog:
      return make_syslog_parser(parse);
    case InputFormat::Kind::kRegex:
      return make_regex_parser(parse);
    case InputFormat::Kind::kTyped:
      break;
  }
  RS_CHECK(parse.format.kind == InputFormat::Kind::kTyped, "each format has a parser");
  return make_typed_parser(parse);
}

std::unique_ptr<FormatStep> make_writer(const Write& write) {
  if (!write.packed_schema.empty()) return make_packed_row_writer(write);
  if (write.kind == Write::Kind::kCsv) return make_csv_writer(write);
  if (write.kind == Write::Kind::kJson || write.kind == Write::Kind::kJsonWithNan) return make_json_writer(write);
  if (write.kind == Write::Kind::kBinaryRow) return make_binary_row_writer(write);
  RS_CHECK(write.kind == Write::Kind::kTyped || write.kind == Write::Kind::kPacked, "each format has a writer");
  return make_typed_writer(write);
}
}  // namespace rs::rows
