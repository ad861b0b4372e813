// The operators that write each row anew: `select`, and the last one before a csv: sink.
#include "base/check.h"
#include "engine/verbs/operators.h"
#include "format/table/cells.h"
#include "format/table/column_reader.h"
#include "format/text/field.h"

namespace rs {
namespace {
class RowRewriter : public Operator {
 public:
  Status process(const Batch& in, Emitter& out) override {
    output_.begin();
    Status status;
    const auto add = [&](std::string_view line) {
      if (!status.ok()) return;
      const StatusOr<std::string_view> row = rewrite(line);
      if (row.ok()) output_.text.append(*row).push_back('\n');
      if (!row.ok() || output_.full()) status = output_.emit(in, out);
      if (row.ok() || !status.ok()) return;
      output_.skip();
      status = out.refuse(line, row.status());
    };
    for (const Run& run : in.runs) for_each_line(text_of(in, run), add);
    return status.ok() ? output_.emit(in, out) : status;
  }

 private:
  virtual StatusOr<std::string_view> rewrite(std::string_view line) = 0;  // Valid until the next call.
  LineOutput output_;
};

class SelectOperator final : public RowRewriter {
 public:
  explicit SelectOperator(const Select& select) : reader_(select.columns, select.dialect, select.dialect) {}

 private:
  StatusOr<std::string_view> rewrite(std::string_view line) override {
    std::string_view row;
    if (!reader_.read(line, &row)) return reader_.broken(line);
    return row;
  }
  ColumnReader reader_;
};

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

std::unique_ptr<Operator> make_select(const Select& select) { return std::make_unique<SelectOperator>(select); }
std::unique_ptr<Operator> make_write_rows(const WriteRows& spec) { return std::make_unique<WriteRowsOperator>(spec); }
}  // namespace rs
