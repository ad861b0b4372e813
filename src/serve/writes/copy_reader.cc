#include "serve/writes/copy_reader.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "pgwire/messages.h"
#include "pgwire/replies.h"

namespace rs::serve {
namespace {
Status malformed_copy(std::string_view problem, std::string_view next = {}) {
  return pgwire::sql_error(ErrorId::kRowRefused, "22P04", problem, next);
}

class CopyReader {
 public:
  CopyReader(std::string_view data, const CopyOptions& options, size_t columns)
      : rest_(data),
        format_(options.format),
        delimiter_(options.delimiter.value_or(is_csv() ? ',' : '\t')),
        null_(options.null.value_or(is_csv() ? "" : "\\N")),
        columns_(columns) {}

  std::vector<CopiedCell> cells;

  Status begin() {
    using namespace std::string_view_literals;
    constexpr std::string_view kSignature = "PGCOPY\n\xff\r\n\0"sv, kByteOrderMark = "\xef\xbb\xbf";
    if (format_ != CopyOptions::Format::kBinary) {
      if (rest_.starts_with(kByteOrderMark)) rest_.remove_prefix(kByteOrderMark.size());
      return Ok();
    }
    const bool has_head = take(kSignature.size()) == kSignature && number(4).value_or(UINT64_MAX) >> 16 == 0;
    return has_head && take(number(4).value_or(UINT64_MAX))
               ? Ok()
               : malformed_copy("the data lacks the header of binary COPY");
  }

  // Returns false at the end of the data.
  StatusOr<bool> next_row() {
    cells.clear();
    if (rest_.empty()) return false;
    if (format_ == CopyOptions::Format::kBinary) return binary_row();
    // Older clients end their data with this line. Anywhere else in CSV, it is a value.
    if (rest_ == "\\." || rest_ == "\\.\n" || rest_ == "\\.\r\n") return false;
    for (bool has_more = true; has_more && cells.size() <= columns_;) {
      RS_RETURN_IF_ERROR(is_csv() ? csv_cell() : text_cell());
      has_more = rest_.starts_with(delimiter_);
      rest_.remove_prefix(rest_.starts_with("\r\n") ? 2 : std::min<size_t>(rest_.size(), 1));
    }
    return true;
  }

 private:
  bool is_csv() const { return format_ == CopyOptions::Format::kCsv; }
  bool ends_cell(char byte) const { return byte == delimiter_ || byte == '\n' || byte == '\r'; }

  std::optional<std::string_view> take(uint64_t bytes) {
    if (bytes > rest_.size()) return std::nullopt;
    return std::exchange(rest_, rest_.substr(bytes)).substr(0, bytes);
  }
  std::optional<uint64_t> number(size_t bytes) { return take(bytes).transform(pgwire::read_big_endian); }

  StatusOr<bool> binary_row() {
    const std::optional<uint64_t> count = number(2);
    if (count == UINT16_MAX) return rest_.empty() ? StatusOr<bool>(false) : malformed_copy("data follows the last row");
    for (size_t i = 0; i < count.value_or(1); ++i) {
      const std::optional<uint64_t> size = number(4);
      const std::optional<std::string_view> bytes = size && *size != UINT32_MAX ? take(*size) : std::nullopt;
      if (!count || (!bytes && size != UINT32_MAX)) return malformed_copy("the data ends within a row");
      cells.emplace_back(bytes);
    }
    return true;
  }

  // Reads up to `most` digits from `at`, and returns the byte that they stand for.
  char escaped_byte(size_t* at, size_t most, unsigned base) const {
    unsigned value = 0;
    for (const size_t end = std::min(*at + most, rest_.size()); *at < end; ++*at) {
      const size_t digit = std::string_view("0123456789abcdef").find(absl::ascii_tolower(rest_[*at]));
      if (digit >= base) break;
      value = value * base + static_cast<unsigned>(digit);
    }
    return static_cast<char>(value);
  }

  Status text_cell() {
    constexpr std::string_view kLetters = "bfnrtv", kControls = "\b\f\n\r\t\v";
    std::string text;
    size_t at = 0;
    while (at < rest_.size() && !ends_cell(rest_[at])) {
      const char byte = rest_[at++];
      if (byte != '\\' || at == rest_.size()) {
        text += byte;
      } else if (rest_[at] >= '0' && rest_[at] <= '7') {
        text += escaped_byte(&at, 3, 8);
      } else if (rest_[at] == 'x' && at + 1 < rest_.size() && absl::ascii_isxdigit(rest_[at + 1])) {
        text += escaped_byte(&++at, 2, 16);
      } else if (rest_[at] == '.') {
        return malformed_copy("data follows the mark \\. of its end");
      } else {
        const char letter = rest_[at++];
        text += kLetters.contains(letter) ? kControls[kLetters.find(letter)] : letter;
      }
    }
    cells.push_back(take(at) == null_ ? CopiedCell() : std::move(text));
    return Ok();
  }

  Status csv_cell() {
    std::string text;
    size_t at = 0;
    bool is_quoted = false, has_quotes = false;
    for (; at < rest_.size() && (is_quoted || !ends_cell(rest_[at])); ++at) {
      if (rest_[at] != '"' || (is_quoted && rest_.substr(at).starts_with("\"\""))) {
        text += rest_[at];
        at += rest_[at] == '"' ? 1 : 0;
        continue;
      }
      is_quoted = !is_quoted;
      has_quotes = true;
    }
    if (is_quoted) return malformed_copy("a quote is never closed");
    cells.push_back(take(at) == null_ && !has_quotes ? CopiedCell() : std::move(text));
    return Ok();
  }

  std::string_view rest_;
  const CopyOptions::Format format_;
  const char delimiter_;
  const std::string null_;
  const size_t columns_;
};

Status in_copied_row(const Status& error, size_t row) {
  const ErrorReport report = report_of(error);
  return make_error(report.row->id, absl::StrCat("row ", row, " of COPY: ", report.message), report.details);
}
}  // namespace

Status read_copied_rows(std::string_view data, const CopyOptions& options, size_t columns,
                        const std::function<Status(std::span<const CopiedCell>)>& take) {
  CopyReader reader(data, options, columns);
  RS_RETURN_IF_ERROR(reader.begin());
  for (size_t row = 1;; ++row) {
    const StatusOr<bool> has_row = reader.next_row();
    if (has_row.ok() && !*has_row) return Ok();
    Status status = has_row.status();
    if (status.ok() && reader.cells.size() != columns)
      status = malformed_copy(
          absl::StrCat("it has ", reader.cells.size() > columns ? "more" : "fewer", " than ", columns, " values"),
          "check the FORMAT and the DELIMITER, or list the columns after the table");
    if (status.ok() && (row > 1 || !options.has_header)) status = take(reader.cells);
    if (!status.ok()) return in_copied_row(status, row);
  }
}
}  // namespace rs::serve
