// What the parsers of all formats have in common.
#pragma once
#include <algorithm>
#include <memory>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "format/text/json_field.h"
#include "rows/formats/format.h"
#include "rows/value/convert.h"

namespace rs::rows {
// The values of one row, in the order of Parse::columns.
struct ParsedRow {
  Value* const* columns = nullptr;
  uint32_t row = 0;
  Value& operator[](size_t column) const { return columns[column][row]; }
};

// A Format is constructed from the Parse, and has these members:
//   bool read(std::string_view text, ParsedRow row, Arena* arena);  // Sets every column, or returns false.
//   Status refusal(std::string_view text);                          // Called directly after read() has failed.
template <class Format>
class ParseStep final : public FormatStep {
 public:
  explicit ParseStep(const Parse& parse) : parse_(parse), format_(parse_), columns_(parse.columns.size()) {}

  // In a unit of this size g++ otherwise stops inlining even the constructors of Value.
  [[gnu::flatten]] void run(std::span<Column> slots, Selected rows, Arena* arena, Refusals* refusals) override {
    if (rows.empty()) return;
    for (size_t i = 0; i < columns_.size(); ++i) {
      Column& column = slots[parse_.columns[i].slot];
      RS_CHECK(rows.back() < column.size(), "each slot has room for all rows");
      columns_[i] = column.data();
    }
    const Value* const from = slots[parse_.from].data();
    for (const uint32_t row : rows) {
      std::string_view text = from[row].data != nullptr ? from[row].text() : to_text(from[row], arena);
      if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
      while (text.ends_with('\r')) text.remove_suffix(1);
      if (from[row].is_null() || !format_.read(text, {columns_.data(), row}, arena)) [[unlikely]]
        reject(text, row, from[row].is_null(), refusals);
    }
  }
  Format& format() { return format_; }

 private:
  // A blank input line is no row at all, whereas a blank column leaves its row with nulls.
  [[gnu::noinline]] void reject(std::string_view text, uint32_t row, bool is_null, Refusals* refusals) {
    for (Value* column : columns_) column[row] = {};
    if (is_null) return;
    if (!is_blank_line(text))
      refusals->push_back({row, format_.refusal(text)});
    else if (parse_.from == 0)
      refusals->push_back({row, Ok()});
  }

  const Parse parse_;
  Format format_;
  std::vector<Value*> columns_;
};

// The error kNoMatch. `expected` completes "a line is not ...", and `advice` starts the next step.
Status no_match(const Parse& parse, std::string_view text, std::string_view expected, std::string_view advice);

// Returns the text with a line feed for each kCellBreak. It is copied only if it has one.
std::string_view with_line_feeds(std::string_view text, Arena* arena);

inline Value cell_or_null(std::string_view text, DecimalMark mark = DecimalMark::kPlain) {
  return text.empty() ? Value() : Value::of_cell(text, mark);
}

// Rewrites (?<name>...), as Perl and JavaScript spell a named group, to RE2's (?P<name>...).
std::string with_python_groups(std::string_view pattern);
// The key of logfmt that a path stands for. Keys are flat, but often contain dots.
std::string logfmt_key(const JsonPath& path);

std::unique_ptr<FormatStep> make_json_parser(const Parse& parse);
std::unique_ptr<FormatStep> make_logfmt_parser(const Parse& parse);
std::unique_ptr<FormatStep> make_csv_parser(const Parse& parse);
std::unique_ptr<FormatStep> make_combined_parser(const Parse& parse);
std::unique_ptr<FormatStep> make_syslog_parser(const Parse& parse);
std::unique_ptr<FormatStep> make_regex_parser(const Parse& parse);
std::unique_ptr<FormatStep> make_typed_parser(const Parse& parse);
std::vector<std::string> combined_columns();
std::vector<std::string> syslog_columns();
StatusOr<std::vector<std::string>> regex_columns(std::string_view pattern);

std::unique_ptr<FormatStep> make_csv_writer(const Write& write);
std::unique_ptr<FormatStep> make_json_writer(const Write& write);
std::unique_ptr<FormatStep> make_typed_writer(const Write& write);
}  // namespace rs::rows
