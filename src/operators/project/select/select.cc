// select: keeps some columns of a table.
#include <algorithm>
#include <vector>

#include "format/table/column_reader.h"
#include "operators/descriptor.h"
#include "operators/option_fields.h"
#include "operators/parse_words.h"
#include "operators/planning/parse_verb.h"
#include "operators/row_rewriter.h"
#include "operators/table_columns.h"

namespace rs {
namespace {
struct Select {
  static constexpr StoredForm kForm = {.name = "select", .tag = 10};
  static constexpr OperatorTraits kTraits = {};
  std::vector<TableColumn> columns;
  CsvDialect dialect;  // Of the rows that it reads and writes.
};
template <class Fields>
void fields_of(Select& select, Fields& f) {
  f(select.columns, select.dialect);
}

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

class SelectVerb final : public VerbOf<Select> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return std::make_unique<SelectOperator>(options()); }
};

StatusOr<ParsedVerb> parse_select(const VerbCall&) {
  return wrong_use("select", "it selects columns of a table, but its input is plain lines",
                   "csv:FILE | select city,amount; for fields of lines, select 1,3");
}

StatusOr<VerbPtr> parse_select_columns(const VerbCall& call, TableColumns* table) {
  RS_ASSIGN_OR_RETURN(columns, table->find_all(call.argv));
  const FieldSpec row = table->key_of(columns);
  table->ranked &= columns.size() > 1 && columns.back().place.number == table->names.size();
  table->become(columns, row.dialect);
  return make_verb<SelectVerb>({row.columns, row.dialect});
}

Status plan_select(const ColumnArguments& list, const StageContext& stage, RowBuilder* rows) {
  RS_ASSIGN_OR_RETURN(columns, plan_column_list(list, stage.text, false, rows));
  // `top N` ranks by the last column, which must still be a result.
  if (rows->facts.ranked) {
    const std::span<const RowColumn> before = rows->columns();
    const auto keys = before.first(std::min(rows->facts.keys, before.size()));
    rows->facts.ranked = columns.size() > 1 && std::ranges::count(keys, columns.back().slot, &RowColumn::slot) == 0;
  }
  rows->select(std::move(columns));
  return Ok();
}
}  // namespace

OperatorDescriptor describe_select() {
  return {.verbs = {{.name = "select",
                     .type = VerbType::kProject,
                     .example = {"select", "2,1"},
                     .traits = Select::kTraits,
                     .parse = parse_select,
                     .columns = ColumnRule::kNames,
                     .parse_columns = parse_select_columns,
                     .plan_rows = parse_then_plan<parse_column_list, plan_select>,
                     .reads_text = true,
                     .is_new_spelling = is_expression_list}},
          .help = {{"select A, B = EXPR", "keeps, renames or computes columns (rainstorm help rows)"}},
          .decoders = {decoder_of<SelectVerb>()}};
}
}  // namespace rs
