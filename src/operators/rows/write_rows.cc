// The last operator before a csv: sink. Rows whose cells need neither quotes nor a guard are copied in bulk.
#include <algorithm>

#include "base/check.h"
#include "format/table/cells.h"
#include "format/table/irregular_lines.h"
#include "format/text/field.h"
#include "operators/line_output.h"
#include "operators/rows/rows.h"

namespace rs {
namespace {
class WriteRowsOperator final : public Operator {
 public:
  explicit WriteRowsOperator(const WriteRows& spec) : spec_(spec) {}

  // Keys are dropped: ChunkRouter restores line feeds only in payloads of plain lines.
  Status process(const Batch& in, Emitter& out) override {
    text_.clear();
    RS_RETURN_IF_ERROR(for_each_piece(in, [&](std::string_view lines) { return write(lines, out); }));
    return flush(out);
  }

 private:
  static constexpr size_t kFullBytes = size_t{128} << 10;

  Status write(std::string_view lines, Emitter& out) {
    find_rows_to_rewrite(lines, spec_.dialect, spec_.separator, &irregular_);
    const char* next = lines.data();
    for (const std::string_view line : irregular_) {
      copy(next, line.data());
      next = line.data() + line.size() + 1;
      if (rewrite(line)) continue;
      RS_RETURN_IF_ERROR(flush(out));
      RS_RETURN_IF_ERROR(out.refuse(line, broken_csv(line)));
    }
    copy(next, lines.data() + lines.size());
    return text_.size() >= kFullBytes ? flush(out) : Ok();
  }

  void copy(const char* begin, const char* end) {
    text_.append(begin, end);
    if (spec_.separator != spec_.dialect.separator)
      std::replace(text_.end() - (end - begin), text_.end(), spec_.dialect.separator, spec_.separator);
  }

  // Returns false, and writes nothing, if the row's quotes are broken.
  bool rewrite(std::string_view line) {
    const size_t begin = text_.size();
    CellReader reader(line, spec_.dialect);
    for (std::string_view cell; reader.next(&scratch_, &cell); text_ += spec_.separator)
      put_file_cell(cell, spec_.separator, spec_.guards_formulas, &text_);
    if (reader.broken()) {
      text_.resize(begin);
      return false;
    }
    RS_CHECK(text_.size() > begin, "each row has a cell");
    text_.pop_back();
    text_ += text_.size() == begin ? "\"\"\n" : "\n";  // Readers skip an empty line.
    return true;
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
}  // namespace

std::unique_ptr<Operator> make_write_rows(const WriteRows& spec) { return std::make_unique<WriteRowsOperator>(spec); }
}  // namespace rs
