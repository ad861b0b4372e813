// where: keeps the lines or rows for which one comparison, or an expression, is true.
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/rules.h"
#include "format/table/cells.h"
#include "operators/descriptor.h"
#include "operators/parse_words.h"
#include "operators/planning/row_builder.h"
#include "operators/project/where/where.h"
#include "operators/table_columns.h"
#include "rows/expr/short_form.h"
#include "rows/value/address.h"

namespace rs {
namespace {
class WhereVerb final : public VerbOf<Where> {
 public:
  using VerbOf::VerbOf;
  StoredForm form() const override { return options().form(); }
  std::unique_ptr<Operator> make() const override { return make_where(options()); }
};

StatusOr<ParsedVerb> parse_where(const VerbCall& call) {
  const auto find = [](std::string_view name) { return parse_field("where", name); };
  RS_ASSIGN_OR_RETURN(where, parse_condition(call.argv, find, !call.rules->compares_by_value));
  return make_verb<WhereVerb>(std::move(where));
}

StatusOr<VerbPtr> parse_where_columns(const VerbCall& call, TableColumns* table) {
  const auto find = [table](std::string_view name) -> StatusOr<FieldSpec> {
    RS_ASSIGN_OR_RETURN(column, table->find(std::string(name)));
    return table->field_of(column);
  };
  RS_ASSIGN_OR_RETURN(where, parse_condition(call.argv, find, true));
  return make_verb<WhereVerb>(std::move(where));
}

StatusOr<std::vector<std::string>> compared_column(VerbWords argv) {
  std::vector<std::string> names;
  const auto note = [&](std::string_view name) {
    names.emplace_back(name);
    return FieldSpec();
  };
  RS_RETURN_IF_ERROR(parse_condition(argv, note, false).status());
  return names;
}

bool is_new_condition(VerbWords argv, std::string_view) { return argv.size() > 1 && !compared_column(argv).ok(); }

rows::ConditionForm form_of_condition(const VerbCall& call, const RowScope& rows) {
  const std::string text = call.arguments.empty() ? absl::StrJoin(call.argv.subspan(1), " ", absl::StreamFormatter())
                                                  : std::string(call.arguments);
  rows::ConditionForm form = rows::condition_form(text, [&](std::string_view name) { return rows.has_column(name); });
  if (call.arguments.empty()) form.is_expression = false;
  // Releases refused a parenthesis outside quotes, so a call is never taken for a bare word.
  if (call.as_typed && text.find('(') != text.npos) form.is_expression |= rows::may_be_expression(text);
  if (form.is_expression || call.arguments.empty() || !rows.guesses_columns || !rows.accepts_any_name()) return form;
  // Without known columns, spaces tell a = b + 1 from id=abc-def, and a key is assumed to have no operator but `-`.
  const size_t sign = std::min(text.find_first_of("=!<>~"), text.size());
  const bool computes_name = without_spaces(std::string_view(text).substr(0, sign)).find_first_of(" +*/%") != text.npos;
  const bool computes_value = text.find_first_of(" *", text.find_first_not_of("=!<>~ ", sign)) != text.npos;
  return {.is_expression = (computes_name || computes_value) && rows::may_be_expression(text)};
}

StatusOr<FilterArguments> parse_filter(const VerbCall& call, const RowScope& rows) {
  const rows::ConditionForm form = form_of_condition(call, rows);
  if (form.is_expression) {
    RS_ASSIGN_OR_RETURN(tree, rows::parse_expression(call.arguments));
    return FilterArguments{std::move(tree)};
  }
  std::string column, warning;
  const auto note = [&](std::string_view name) {
    column = name;
    return FieldSpec{.kind =
                         rows.is_open() || name.starts_with("json:") ? FieldSpec::Kind::kJson : FieldSpec::Kind::kCell};
  };
  RS_ASSIGN_OR_RETURN(where, parse_condition(call.argv, note, false));
  // Quotes around the word say that the text is meant. Splitting the stage into words has removed them.
  const std::string& word = form.column_as_value;
  if (!word.empty() && call.text.find('"' + word + '"') == call.text.npos && !call.text.ends_with("'" + word + "'"))
    warning = absl::Substitute(
        "`$0` compares with the text \"$1\"; to compare with the column $1, put the condition in parentheses",
        std::string(call.text), word);
  return FilterArguments{
      .short_form = {{column, std::string(sign_of(where.comparison)), where.value, where.numeric, warning}}};
}

StatusOr<rows::Expression> short_condition(const FilterArguments::Comparison& where, RowBuilder* rows) {
  RS_ASSIGN_OR_RETURN(column, rows->find(where.column));
  if (!where.warning.empty()) rows->notes.push_back(where.warning);
  const rows::Expression sign = text_constant(where.sign), other = text_constant(where.value);
  rows::Expression value = column_value(column);
  if (rows->is_blob(column.declared)) value = rows::call_expression("from_base64", {value});
  const auto test =
      rows->rules->compares_addresses ? rows::address_test(where.sign, where.value) : rows::AddressTest::kNone;
  if (test == rows::AddressTest::kOrder) return rows::call_expression("order_addresses", {value, sign, other});
  if (test == rows::AddressTest::kRange) value = rows::call_expression("enclosing_range", {value, other});
  rows::Expression condition = rows::call_expression(
      "where", {value, sign, other, rows::constant_expression(rows::Value::of_boolean(where.is_numeric))});
  condition.nodes.back().rules = rows::value_rules_of(*rows->rules);
  return condition;
}

Status plan_where(const FilterArguments& where, const StageContext& stage, RowBuilder* rows) {
  RS_ASSIGN_OR_RETURN(condition, where.short_form ? short_condition(*where.short_form, rows)
                                                  : rows::bind_condition(where.condition, stage.text, rows->scope()));
  rows->add_step(rows::Filter{std::move(condition)});
  return Ok();
}

VerbPtr read_where_by_value(StructReader& in) {
  Where where;
  in(where);
  where.former_values = false;
  return make_verb<WhereVerb>(std::move(where));
}
}  // namespace

OperatorDescriptor describe_where() {
  return {.verbs = {{.name = "where",
                     .type = VerbType::kFilter,
                     .example = {"where", "1!=a"},
                     .traits = Where::kTraits,
                     .parse = parse_where,
                     .columns = ColumnRule::kNames,
                     .parse_columns = parse_where_columns,
                     .column_names = compared_column,
                     .compares = true,
                     .plan_rows = parse_then_plan<parse_filter, plan_where>,
                     .reads_text = true,
                     .is_new_spelling = is_new_condition}},
          .help = {{"where F=VALUE", "keeps lines whose field F matches: = != < <= > >= ~"},
                   {"where EXPR", "keeps the rows for which the expression is true"}},
          .decoders = {decoder_of<WhereVerb>(), {Where::kFormByValue, read_where_by_value}}};
}
}  // namespace rs
