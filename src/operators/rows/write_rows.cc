// The last operator before a csv: sink.
#include "base/check.h"
#include "format/table/cells.h"
#include "format/text/field.h"
#include "operators/row_rewriter.h"
#include "operators/rows/rows.h"

namespace rs {
namespace {
class WriteRowsOperator final : public RowRewriter {
 public:
  explicit WriteRowsOperator(const WriteRows& spec) : spec_(spec) {}
  // Keys are dropped: ChunkRouter restores line feeds only in payloads of plain lines.
  Status process(const Batch& in, Emitter& out) override { return RowRewriter::process({in.text, in.runs}, out); }

 private:
  StatusOr<std::string_view> rewrite(std::string_view line) override {
    row_.clear();
    CellReader reader(line, spec_.dialect);
    for (std::string_view cell; reader.next(&scratch_, &cell); row_ += spec_.separator)
      put_file_cell(cell, spec_.separator, spec_.guards_formulas, &row_);
    if (reader.broken()) return broken_csv(line);
    RS_CHECK(!row_.empty(), "each row has a cell");
    row_.pop_back();
    return row_.empty() ? "\"\"" : std::string_view(row_);  // Readers skip an empty line.
  }
  const WriteRows spec_;
  std::string row_, scratch_;
};
}  // namespace

std::unique_ptr<Operator> make_write_rows(const WriteRows& spec) { return std::make_unique<WriteRowsOperator>(spec); }
}  // namespace rs
