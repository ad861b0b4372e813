#include "format/table/table_view.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "format/file_view.h"
#include "format/line_limit.h"
#include "format/stored_fields.h"
#include "format/table/cells.h"
#include "format/table/live_records.h"
#include "format/table/marks.h"
#include "format/table/record_view.h"
#include "format/table/row_syntax.h"
#include "format/text/field.h"
#include "format/text/scan.h"
#include "format/text/utf8_bytes.h"

namespace rs {
namespace {
constexpr size_t kTableHeadBytes = size_t{256} << 10;

// Splits a row into its cells as they are written, with their quotes and escapes.
void split_written_cells(std::string_view row, const RecordLayout& layout, std::vector<std::string_view>* cells) {
  cells->clear();
  size_t begin = 0;
  bool quoted = false, plain = false;
  for (size_t at = 0; at < row.size(); ++at) {
    if (row[at] == layout.dialect.quote && row[at] != '\0' && !plain) {
      quoted = !quoted;
    } else if (row[at] == layout.dialect.separator && !quoted) {
      cells->push_back(row.substr(begin, at - begin));
      begin = at + 1;
      plain = false;
    } else {
      plain |= !quoted && row[at] != ' ';
      if (row[at] == '\\' && layout.backslashes) ++at;
    }
  }
  cells->push_back(row.substr(begin));
  if (quoted) cells->clear();
}

// Moves the cells of each row to the table's columns. The file's header becomes a blank line.
class ReorderedCsv final : public FileView {
 public:
  ReorderedCsv(std::unique_ptr<io::File> records, const FileLayout& layout, const std::vector<std::string>& header,
               uint64_t first_row)
      : FileView(std::move(records)),
        layout_(layout),
        order_(column_positions(layout.names, header)),
        width_(header.size()),
        read_(first_row) {}

  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    RS_CHECK(offset >= begin_, "the rows are read forwards");
    while (offset >= begin_ + rows_.size()) {
      begin_ += rows_.size();
      rows_.clear();
      for (size_t end = input_.find('\n', taken_); end != input_.npos; end = input_.find('\n', taken_)) {
        put_row(std::string_view(input_).substr(taken_, end - taken_));
        taken_ = end + 1;
        if (rows_.size() >= kTableHeadBytes) break;
      }
      if (!rows_.empty()) continue;
      input_.erase(0, std::exchange(taken_, 0));
      RS_ASSIGN_OR_RETURN(got, file_->read(read_, piece_));
      if (got.kind == io::ReadResult::Kind::kWait || (got.size == 0 && input_.empty())) return got;
      read_ += got.size;
      input_.append(got.size == 0 ? "\n" : std::string_view(piece_.data(), got.size));
      // The reader fails at a line of this length.
      if (input_.size() > kLargestLineLimitBytes + 2 * kTableHeadBytes) rows_ = std::exchange(input_, {});
    }
    return io::ReadResult{io::ReadResult::Kind::kData, rows_.copy(to.data(), to.size(), offset - begin_)};
  }

 private:
  // A row that does not fit its own header must not fit the table either, so that it is refused.
  void put_row(std::string_view row) {
    const RecordLayout& records = layout_.records;
    const char separator = records.dialect.separator;
    while (row.ends_with('\r')) row.remove_suffix(1);
    split_written_cells(row, records, &cells_);
    if (is_blank_line(row) || (records.comment != '\0' && row.starts_with(records.comment))) cells_.clear();
    if (cells_.empty() || (cells_.size() != width_ && !layout_.ragged)) {
      rows_.append(row).append(cells_.size() == order_.size() ? 1 : 0, separator).push_back('\n');
      return;
    }
    if (cells_.size() > width_ && layout_.refuses_long_rows) {
      rows_.append(row).append(order_.size() - width_, separator).push_back('\n');
      return;
    }
    const size_t begin = rows_.size();
    if (row.starts_with("\"\"") && row.find_first_not_of(separator, 2) == row.npos) cells_[0] = {};
    for (size_t column = 0; column < order_.size(); ++column)
      rows_.append(order_[column] < cells_.size() ? cells_[order_[column]] : "").push_back(separator);
    // A marked row of nulls stays marked (marks.h).
    if (row.starts_with('"') && rows_.size() - begin == order_.size()) rows_.insert(begin, "\"\"");
    rows_.back() = '\n';
  }

  const FileLayout layout_;
  const std::vector<uint32_t> order_;
  const size_t width_;
  uint64_t read_, begin_ = 0;  // The offsets of the end of input_ in the file, and of rows_ in the result.
  std::string input_, rows_ = "\n", piece_ = std::string(kTableHeadBytes, '\0');
  size_t taken_ = 0;  // Of input_.
  std::vector<std::string_view> cells_;
};

// Chooses the view by the first bytes. Most files need none that has to start at their beginning after a restart.
class TableView final : public FileView {
 public:
  TableView(std::unique_ptr<io::File> text, FileLayout layout, std::string name)
      : FileView(std::move(text)), layout_(std::move(layout)), name_(std::move(name)) {}

  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    while (!chosen_) {
      RS_ASSIGN_OR_RETURN(got,
                          file_->read(head_.size(), to.first(std::min(to.size(), kTableHeadBytes - head_.size()))));
      if (got.kind == io::ReadResult::Kind::kWait) return got;
      head_.append(to.data(), got.size);
      if (got.size == 0 || head_.size() == kTableHeadBytes) chosen_ = choose(std::exchange(head_, {}), offset);
    }
    RS_RETURN_IF_ERROR(*chosen_);
    RS_ASSIGN_OR_RETURN(got, file_->read(offset, to));
    if (scanner_) scanner_->rewrite(to.first(got.size));
    return got;
  }

 private:
  Status choose(std::string head, uint64_t offset) {
    RS_CHECK(head.size() <= kTableHeadBytes, "the choice does not depend on the sizes of reads");
    const bool whole = head.size() < kTableHeadBytes;
    file_ = std::make_unique<RewoundFile>(std::move(file_), head, whole);
    RecordLayout records = layout_.records;
    records.offset = head.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
    if (records.kind == RecordLayout::Kind::kJson || records.kind == RecordLayout::Kind::kGluedJson) {
      if (spans_lines(head.substr(records.offset) + (whole ? "\n" : "")))
        file_ = record_view(std::move(file_), records);
      return Ok();
    }
    records.cr_ends_rows = head.find('\n') == head.npos;
    RecordScanner(records).rewrite(head);
    const size_t begin = std::min(head.find_first_not_of("\r\n", records.offset), head.size());
    const size_t end = std::min(head.find('\n', begin), head.size());
    RS_ASSIGN_OR_RETURN(header, other_header(std::string_view(head).substr(begin, end - begin)));
    if (!header.empty()) {
      file_ = std::make_unique<ReorderedCsv>(record_view(std::move(file_), records), layout_, header, end);
      return Ok();
    }
    if (offset > 0) records.offset = 0;
    scanner_.emplace(records);
    return Ok();
  }

  // A stray line among JSON Lines must not make one record of all that follows it.
  bool spans_lines(const std::string& head) const {
    const size_t first = head.find_first_not_of(" \t\r\n");
    if (first == head.npos) return false;
    if (head[first] == '[' || layout_.records.kind == RecordLayout::Kind::kGluedJson) return true;
    std::string joined = head;
    return join_live_records(layout_.records, head, false, joined.data()) <= first
               ? head.size() + kByteOrderMark.size() >= kTableHeadBytes
               : count_newlines(joined) < count_newlines(head) || head.find("},\n{") != head.npos;
  }

  // Returns nothing if the row is the table's own header, or data.
  StatusOr<std::vector<std::string>> other_header(std::string_view row) const {
    std::string utf8;
    put_as_utf8(row.substr(0, row.find_last_not_of('\r') + 1), layout_.encoding, &utf8);
    std::vector<std::string> header = split_cells(utf8, layout_.records.dialect);
    for (std::string& cell : header)
      cell = without_spaces(absl::StrReplaceAll(cell, {{"\r", ""}, {"\v", " "}, {"\u00a0", " "}}));
    for (std::string& cell : header)
      if (is_guarded_formula(cell) && std::ranges::count(layout_.names, cell) == 0) cell.erase(0, 1);
    if (layout_.names.empty() || header == layout_.names) header.clear();
    const std::vector<uint32_t> order = column_positions(layout_.names, header);
    const auto known =
        static_cast<size_t>(std::ranges::count_if(order, [](uint32_t at) { return at != kAbsentColumn; }));
    if (known == header.size()) return header;
    const std::vector<uint32_t> columns = column_positions(header, layout_.names);
    const auto unknown = static_cast<size_t>(std::ranges::find(columns, kAbsentColumn) - columns.begin());
    const auto is_value = [](const std::string& cell) { return cell.empty() || absl::ascii_isdigit(cell[0]); };
    if (known == 0 || unknown == header.size() || std::ranges::any_of(header, is_value))
      return std::vector<std::string>();
    return make_error(ErrorId::kTableUnclear,
                      name_ + " has the column `" + header[unknown] + "`, which the sampled objects lack",
                      {{"tuple", shown_line(utf8)}, {"next", "add sample=all after the source, and start over"}});
  }

  const FileLayout layout_;
  const std::string name_;
  std::string head_;
  std::optional<Status> chosen_;
  std::optional<RecordScanner> scanner_;
};
}  // namespace

template <class Fields>
void fields_of(FileLayout& layout, Fields& f) {
  RecordLayout& records = layout.records;
  f(choice(records.kind, RecordLayout::Kind::kGluedJson), records.dialect, records.comment, records.backslashes,
    layout.names, choice(layout.encoding, Encoding::kWindows1252), layout.ragged);
  f.tail(layout, &FileLayout::reading, &FileLayout::refuses_long_rows);
}

std::string encode_table_layout(FileLayout layout) { return write_fields(std::move(layout)); }

std::optional<FileLayout> decode_table_layout(std::string_view bytes) {
  FileLayout layout;
  const CsvDialect& dialect = layout.records.dialect;
  if (!read_fields(bytes, &layout) || dialect.quote == dialect.separator || dialect.separator == ' ')
    return std::nullopt;
  return layout;
}

std::vector<uint32_t> column_positions(const std::vector<std::string>& names, const std::vector<std::string>& header) {
  RS_CHECK(header.size() < kAbsentColumn, "no position is taken for an absent column");
  std::map<std::string_view, uint32_t> positions;
  for (uint32_t i = 0; i < header.size(); ++i) positions.emplace(header[i], i);
  std::vector<uint32_t> order;
  for (const std::string& name : names) {
    const auto found = positions.extract(name);
    order.push_back(found ? found.mapped() : kAbsentColumn);
  }
  return order;
}

std::unique_ptr<io::File> table_view(std::unique_ptr<io::File> text, const FileLayout& layout, std::string name) {
  return std::make_unique<TableView>(std::move(text), layout, std::move(name));
}
}  // namespace rs
