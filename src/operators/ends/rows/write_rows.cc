// The last operator before a csv: sink. Rows whose cells need neither quotes nor a guard are copied in bulk.
#include <algorithm>
#include <array>
#include <unordered_set>

#include "base/check.h"
#include "base/error.h"
#include "format/table/cells.h"
#include "format/table/irregular_lines.h"
#include "format/table/marks.h"
#include "format/text/field.h"
#include "format/text/utf8_bytes.h"
#include "operators/ends/rows/rows.h"
#include "operators/line_output.h"

namespace rs {
namespace {
class WriteRowsOperator : public Operator {
 public:
  explicit WriteRowsOperator(const WriteRows& spec) : spec_(spec) {}

  // Keys are dropped: ChunkRouter restores line feeds only in payloads of plain lines.
  Status process(const Batch& in, Emitter& out) override {
    text_.clear();
    RS_RETURN_IF_ERROR(for_each_piece(in, [&](std::string_view lines) { return write(lines, out); }));
    return flush(out);
  }

 protected:
  // Lists the lines that cannot be copied, in their order.
  virtual void find_irregular(std::string_view lines, LineViews* irregular) {
    find_rows_to_rewrite(lines, spec_.dialect, spec_.separator, irregular);
  }

  // Appends the row without its line feed. After an error, the caller removes what was appended.
  virtual Status rewrite(std::string_view line, std::string* text) {
    const size_t begin = text->size();
    CellReader reader(line, spec_.dialect);
    for (std::string_view cell; reader.next(&scratch_, &cell); *text += spec_.separator)
      put_file_cell(cell, spec_.separator, spec_.guards_formulas, text);
    if (reader.broken()) return broken_csv(line);
    RS_CHECK(text->size() > begin, "each row has a cell");
    text->pop_back();
    if (text->size() == begin) *text += "\"\"";  // Readers skip an empty line.
    return Ok();
  }

 private:
  static constexpr size_t kFullBytes = size_t{128} << 10;

  Status write(std::string_view lines, Emitter& out) {
    find_irregular(lines, &irregular_);
    const char* next = lines.data();
    for (const std::string_view line : irregular_) {
      copy(next, line.data());
      next = line.data() + line.size() + 1;
      const size_t begin = text_.size();
      const Status written = rewrite(line, &text_);
      text_ += '\n';
      if (written.ok()) continue;
      text_.resize(begin);
      RS_RETURN_IF_ERROR(flush(out));
      RS_RETURN_IF_ERROR(out.refuse(line, written));
    }
    copy(next, lines.data() + lines.size());
    return text_.size() >= kFullBytes ? flush(out) : Ok();
  }

  void copy(const char* begin, const char* end) {
    text_.append(begin, end);
    if (spec_.separator != spec_.dialect.separator)
      std::replace(text_.end() - (end - begin), text_.end(), spec_.dialect.separator, spec_.separator);
  }

  Status flush(Emitter& out) {
    RS_CHECK(text_.size() < (size_t{1} << 31), "a batch is below 2 GiB");
    const Run all{0, static_cast<uint32_t>(text_.size())};
    Status status = text_.empty() ? Ok() : out.emit({text_, {&all, 1}});
    text_.clear();
    return status;
  }

  const WriteRows spec_;
  LineViews irregular_;
  std::string text_, scratch_;
};

class WriteTableOperator final : public WriteRowsOperator {
 public:
  explicit WriteTableOperator(const WriteTable& table)
      : WriteRowsOperator(table.rows), table_(table), names_(table_.names.begin(), table_.names.end()) {
    for (const std::string& name : table_.names) starts_name_.at(static_cast<uint8_t>(name[0])) = true;
  }

 private:
  void find_irregular(std::string_view lines, LineViews* irregular) override {
    WriteRowsOperator::find_irregular(lines, &to_quote_);
    irregular->clear();
    auto next = to_quote_.begin();
    for_each_line(lines, [&](std::string_view line) {
      const bool is_found = next != to_quote_.end() && next->data() == line.data();
      if (is_found) ++next;
      if (is_found || may_need_mark(line)) irregular->push_back(line);
    });
    RS_CHECK(next == to_quote_.end(), "each irregular line is a line of the block");
  }

  // REQUIRES: the first cell has no quotes.
  bool may_need_mark(std::string_view line) const {
    const char separator = table_.rows.dialect.separator;
    if (table_.partitioned) line.remove_prefix(line.find(separator) + 1);
    if (line.empty() || line[0] == separator || line[0] == '#' || line[0] == '\x1a' || line.starts_with(kByteOrderMark))
      return true;
    if (table_.names.size() == 1) return line.find_first_of(",;|\t") != line.npos;
    return starts_name_[static_cast<uint8_t>(line[0])] && names_.contains(line.substr(0, line.find(separator)));
  }

  // Often only a late cell, such as a comment, needs attention.
  size_t bytes_to_copy(std::string_view line) const {
    if (table_.partitioned || table_.names.size() == 1 || table_.rows.separator != table_.rows.dialect.separator)
      return 0;
    const size_t bytes = copyable_prefix(line, table_.rows.dialect);
    return bytes == 0 || may_need_mark(line) ? 0 : bytes;
  }

  // True if a reader would take the cells for a blank row or for a header.
  bool needs_mark(CellReader reader) {
    bool is_blank = table_.names.size() > 1, only_names = is_blank;
    for (std::string_view cell; (is_blank || only_names) && reader.next(&cell_, &cell);) {
      is_blank = is_blank && cell.empty();
      only_names = only_names && names_.contains(cell);
    }
    return is_blank || only_names;
  }

  Status rewrite(std::string_view line, std::string* text) override {
    const WriteRows& rows = table_.rows;
    const size_t copied = bytes_to_copy(line);
    CellReader reader(line.substr(copied), rows.dialect);
    std::string_view cell;
    if (table_.partitioned && reader.next(&cell_, &cell)) text->append(cell).push_back(rows.separator);
    const size_t begin = text->size();
    const bool marks = copied == 0 && needs_mark(reader);
    text->append(line.substr(0, copied));
    CellPlace place = copied > 0 ? CellPlace::kLater : table_.names.size() == 1 ? CellPlace::kOnly : CellPlace::kFirst;
    for (; reader.next(&cell_, &cell); place = CellPlace::kLater) {
      put_exact_cell(cell, place, rows.separator, rows.guards_formulas, marks && place == CellPlace::kFirst, text);
      *text += rows.separator;
    }
    if (reader.broken() || text->size() == begin) return broken_csv(line);
    text->pop_back();
    const std::string_view row = std::string_view(*text).substr(begin);
    if (!marks || is_marked_row(row, {rows.separator}) || !is_header(row)) return Ok();
    return make_error(ErrorId::kRowWidth, "a row repeats the names of the columns, so it would be read as a header",
                      {{"tuple", shown_line(row)}, {"next", "remove it with `where`, or write JSON"}});
  }

  bool is_header(std::string_view row) const {
    const std::vector<std::string> cells = split_cells(row, {table_.rows.separator});
    return std::ranges::is_permutation(cells, table_.names);
  }

  const WriteTable table_;
  const std::unordered_set<std::string_view> names_;
  std::array<bool, 256> starts_name_ = {};
  LineViews to_quote_;
  std::string cell_;
};
}  // namespace

std::unique_ptr<Operator> make_write_table(const WriteTable& spec) {
  return std::make_unique<WriteTableOperator>(spec);
}
std::unique_ptr<Operator> make_write_rows(const WriteRows& spec) { return std::make_unique<WriteRowsOperator>(spec); }
}  // namespace rs
