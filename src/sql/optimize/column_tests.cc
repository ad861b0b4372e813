#include "sql/optimize/column_tests.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "rows/formats/format.h"
#include "rows/value/convert.h"

namespace rs::sql {
namespace {
using TestOperands = std::vector<ColumnTest::Operand>;

std::string typed_text(const rows::Value& value) {
  std::string text;
  rows::put_typed(value, &text);
  return text;
}

class TestFinder {
 public:
  TestFinder(const Scan& scan, const StoredTable& table, const DatabaseUse& use)
      : scan_(scan), table_(table), use_(use) {}

  std::optional<ColumnTest> test_of(const Expr& condition) const {
    const std::vector<Expr>& sides = condition.arguments;
    if (condition.kind != Expr::Kind::kCall || sides.size() < 2) return std::nullopt;
    if (condition.is_call("or")) return either(sides);
    if (condition.is_call("case") && sides.size() == 3 && sides[1] == boolean_expr(false)) return test_of(sides[2]);
    if (condition.is_call("list_contains") || condition.is_call("list_contains_text")) {
      // The elements are JSON, in which a time looks like a text. But it equals that time in any spelling.
      const std::optional<size_t> column = column_of(sides[1]);
      const bool has_texts = sides[0].type.children.size() == 1 && sides[0].type.children[0].kind == TypeKind::kText;
      if (column && table_.columns[*column].kind == TypeKind::kText && !has_texts) return std::nullopt;
      return test(sides[1], ColumnTest::Kind::kOneOf, elements(sides[0]));
    }
    if (condition.is_call("in")) return test(sides[0], ColumnTest::Kind::kOneOf, operands(std::span(sides).subspan(1)));
    const bool is_less = condition.is_call("<") || condition.is_call("<=");
    if (!is_less && !condition.is_call("=") && !condition.is_call(">") && !condition.is_call(">=")) return std::nullopt;
    const size_t side = column_of(sides[0]) ? 0 : 1;
    const ColumnTest::Kind kind = condition.is_call("=")   ? ColumnTest::Kind::kOneOf
                                  : is_less == (side == 0) ? ColumnTest::Kind::kAtMost
                                                           : ColumnTest::Kind::kAtLeast;
    return test(sides[side], kind, operands({&sides[1 - side], 1}));
  }

 private:
  std::optional<size_t> column_of(const Expr& value) const {
    const Expr& plain = without_order_wrappers(value);
    const auto path = plain.is_column() ? scan_.paths.find(plain.column) : scan_.paths.end();
    if (path == scan_.paths.end() || path->second.size() != 1) return std::nullopt;
    const auto column = std::ranges::find(table_.columns, path->second[0], &DataType::name);
    return column == table_.columns.end() ? std::nullopt : std::optional<size_t>(column - table_.columns.begin());
  }

  std::optional<ColumnTest> test(const Expr& value, ColumnTest::Kind kind, std::optional<TestOperands> given) const {
    const std::optional<size_t> column = column_of(value);
    return column && given ? std::optional(ColumnTest{*column, kind, *std::move(given)}) : std::nullopt;
  }

  std::optional<ColumnTest> either(const std::vector<Expr>& conditions) const {
    std::optional<ColumnTest> all;
    for (const Expr& condition : conditions) {
      std::optional<ColumnTest> next = test_of(condition);
      if (!next || next->kind != ColumnTest::Kind::kOneOf || (all && all->column != next->column)) return std::nullopt;
      if (!all) all = ColumnTest{next->column};
      std::ranges::move(next->operands, std::back_inserter(all->operands));
    }
    return all;
  }

  static std::optional<std::string> constant_of(const Expr& value) {
    if (!columns_of(value).empty()) return std::nullopt;
    const StatusOr<rows::BoundExpression> bound = bind_alone(value);
    rows::Arena arena;
    const std::optional<rows::Value> constant =
        bound.ok() ? rows::plain_constant(bound->expression, &arena) : std::nullopt;
    return constant ? std::optional(typed_text(*constant)) : std::nullopt;
  }

  std::optional<TestOperands> operands(std::span<const Expr> values) const {
    TestOperands all;
    for (const Expr& value : values) {
      const auto parameter = std::ranges::find_if(
          use_.parameter_columns, [&](const auto& each) { return each.second == without_order_wrappers(value); });
      const std::optional<std::string> constant = constant_of(value);
      if (!constant && parameter == use_.parameter_columns.end()) return std::nullopt;
      all.push_back(constant ? ColumnTest::Operand{.constant = *constant}
                             : ColumnTest::Operand{.parameter = parameter->first.second});
    }
    return all;
  }

  std::optional<TestOperands> elements(const Expr& list) const {
    if (std::optional<TestOperands> given = list.is_column() ? operands({&list, 1}) : std::nullopt) {
      given->front().is_list = true;
      return given;
    }
    const std::string constant = constant_of(list).value_or("");  // A long list is not computed in advance.
    if (constant.empty() && list.is_call("list_value")) return operands(list.arguments);
    rows::Arena arena;
    std::vector<rows::Value> values;
    if (!rows::JsonReader().elements(rows::read_typed(constant, &arena).value_or(rows::Value()), &arena, &values))
      return std::nullopt;
    TestOperands all;
    for (const rows::Value& value : values) all.push_back({typed_text(value)});
    return all;
  }

  const Scan& scan_;
  const StoredTable& table_;
  const DatabaseUse& use_;
};
}  // namespace

const Expr& without_order_wrappers(const Expr& value) {
  const bool is_wrapper = value.is_call("collate") || value.is_call("canonical_key") ||
                          (value.is_call("conform") && value.type.is_floating() && value.arguments[0].type.is_number());
  return is_wrapper ? without_order_wrappers(value.arguments[0]) : value;
}

void find_column_tests(const RelationPtr& root, DatabaseUse* use) {
  const std::map<const Relation*, int> consumers = count_consumers({root});
  const std::vector<RelationPtr> relations = in_dependency_order({root});
  std::map<const Source*, int> uses;
  for (const RelationPtr& relation : relations)
    if (relation->scan != nullptr) uses[relation->scan->source.get()] += consumers.at(relation.get());
  for (const RelationPtr& filter : relations) {
    if (filter->kind != Relation::Kind::kFilter || filter->input()->scan == nullptr) continue;
    const Scan& scan = *filter->input()->scan;
    const auto number = use->read_of_source.find(scan.source.get());
    if (number == use->read_of_source.end() || uses.at(scan.source.get()) > 1) continue;
    TableRead& read = use->reads.at(number->second);
    const TestFinder finder(scan, use->options.tables->at(read.table), *use);
    for (const Expr& condition : conjuncts_of(all_of(filter->conditions)))
      if (std::optional<ColumnTest> test = finder.test_of(condition)) read.tests.push_back(*std::move(test));
  }
}
}  // namespace rs::sql
