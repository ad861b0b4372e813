// The source decides for each row group whether its footer is enough, so the plan does not depend on the statistics.
#include <algorithm>
#include <utility>

#include "format/table/footer_columns.h"
#include "sql/optimize/optimize.h"

namespace rs::sql {
namespace {
// Returns nothing unless the scan has this value as a whole column, whose name cannot be taken for a path.
std::optional<std::string> name_in_scan(const Expr& value, const Scan& scan) {
  const auto path = value.is_column() ? scan.paths.find(value.column) : scan.paths.end();
  if (path == scan.paths.end() || path->second.size() != 1 || value.type.is_nested()) return std::nullopt;
  const std::string& name = path->second[0];
  if (name.empty() || name.find_first_of(".[]`") != std::string::npos) return std::nullopt;
  return name;
}

bool is_ordered_by_value(const DataType& type) {
  return type.is_final() && !type.is_numeric() &&
         (type.is_number() || is_dated(type) || type.kind == TypeKind::kBoolean);
}

// Returns the total that can stand for a group's rows in this call, if there is one.
std::optional<FooterColumn> footer_column_of(const Call& call, const Scan& scan) {
  using enum FooterColumn::Kind;
  const bool counts = call.function == "count";
  if (call.is_distinct || call.arguments.size() > 1 || !(counts || call.is_extreme())) return std::nullopt;
  if (call.arguments.empty() || (counts && call.arguments[0].is_literal() && call.arguments[0].type.is_integer() &&
                                 call.arguments[0].text != "null"))
    return FooterColumn{kRows};
  const Expr& argument = call.arguments[0];
  const bool is_text =
      argument.is_call("collate") && argument.has_type(TypeKind::kText) && argument.arguments[1].text == "bytes";
  const std::optional<std::string> name = name_in_scan(is_text ? argument.arguments[0] : argument, scan);
  if (!name) return std::nullopt;
  if (counts) return FooterColumn{kCount, *name};
  if (is_text) return FooterColumn{call.function == "min" ? kMinText : kMaxText, *name};
  if (!is_ordered_by_value(argument.type)) return std::nullopt;
  return FooterColumn{call.function == "min" ? kMin : kMax, *name};
}

bool may_have_totals(const Relation& scan) {
  const Source& source = *scan.scan->source;
  return source.has_footer_totals && !scan.is_live && std::ranges::none_of(source.names, [](const std::string& name) {
           return footer_column_named(name).has_value();
         });
}

// Makes the call take the total where a row has it, and returns the call's former result.
Expr take_total(const FooterColumn& total, Call* call, Scan* scan, PlanBuilder* builder) {
  Expr* value = call->arguments.empty() ? nullptr : call->arguments.data();
  if (value != nullptr && value->is_call("collate")) value = value->arguments.data();
  const DataType type = call->is_extreme() ? value->type : types::kBigint;
  const Expr stated = builder->new_column(total.name(), type);
  scan->paths[stated.column] = {total.name()};
  if (call->is_extreme()) {
    *value = call_expr("coalesce", type, {stated, *value});
    return builder->column(call->id);
  }
  const Expr of_row = total.kind == FooterColumn::Kind::kRows
                          ? integer_expr(1)
                          : call_expr("case", type, {test_expr("is_null", {*value}), integer_expr(0), integer_expr(1)});
  const Expr sum = builder->new_column("count", type);
  *call = {.id = sum.column, .function = "sum", .arguments = {call_expr("coalesce", type, {stated, of_row})}};
  return call_expr("coalesce", type, {sum, integer_expr(0)});
}

// Returns null unless totals can stand for all calls. The result has a scan of its own.
RelationPtr with_totals(Relation aggregate, const std::map<const Relation*, int>& consumers, PlanBuilder* builder) {
  if (aggregate.calls.empty() || !aggregate.outputs.empty()) return nullptr;
  const Relation* input = aggregate.input().get();
  for (; input->kind == Relation::Kind::kProject && consumers.at(input) == 1; input = input->input().get()) {
    Substitution copies = definitions_of(input->outputs);
    for (auto& [id, value] : copies)
      if (!value.is_column()) value = Expr();  // No total stands for null, and so none for a computed column.
    for_each_expr(&aggregate, [&copies](Expr* value) { *value = substituted(*value, copies); });
  }
  if (input->scan == nullptr || !may_have_totals(*input)) return nullptr;
  std::vector<FooterColumn> totals;
  for (const Call& call : aggregate.calls) {
    const std::optional<FooterColumn> total = footer_column_of(call, *input->scan);
    if (!total) return nullptr;
    totals.push_back(*total);
  }
  const auto scan = std::make_shared<Scan>(*input->scan);
  std::vector<Output> results;
  for (size_t i = 0; i < totals.size(); ++i) {
    const ColumnId id = aggregate.calls[i].id;
    results.push_back({id, take_total(totals[i], &aggregate.calls[i], scan.get(), builder)});
  }
  aggregate.inputs = {builder->make({.at = input->at, .scan = scan})};
  return builder->project(builder->make(std::move(aggregate)), std::move(results));
}
}  // namespace

void read_footer_totals(std::vector<RelationPtr>* roots, PlanBuilder* builder) {
  if (!builder->optimizes || builder->failed()) return;
  const std::map<const Relation*, int> consumers = count_consumers(*roots);
  std::map<RelationPtr, RelationPtr> replaced;
  const auto replace = [&replaced](std::vector<RelationPtr> relations) {
    for (RelationPtr& relation : relations)
      if (const auto found = replaced.find(relation); found != replaced.end()) relation = found->second;
    return relations;
  };
  for (const RelationPtr& relation : in_dependency_order(*roots)) {
    if (std::vector<RelationPtr> inputs = replace(relation->inputs); inputs != relation->inputs) {
      replaced[relation] = builder->with_inputs(*relation, std::move(inputs));
    } else if (relation->kind == Relation::Kind::kAggregate) {
      if (RelationPtr totals = with_totals(*relation, consumers, builder)) replaced[relation] = std::move(totals);
    }
  }
  *roots = replace(*roots);
}
}  // namespace rs::sql
