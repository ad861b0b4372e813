#include "operators/project/branch/union.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/error.h"
#include "base/rules.h"

namespace rs {
namespace {
using UnionInputs = std::array<RowBuilder*, 2>;
using EndProgram = std::function<void(size_t, rows::Slot)>;

rows::Slot typed_line(std::vector<RowColumn> values, RowBuilder* rows) {
  if (const std::optional<rows::Slot> weight = rows->weight()) values.push_back({.slot = *weight});
  const bool packs = rows->rules->packs_words && !rows->weight();
  return rows->write(packs ? rows::Write::Kind::kPacked : rows::Write::Kind::kTyped, values);
}

rows::Slot line_of_side(rows::Slot line, bool has_weights, RowBuilder* rows) {
  if (!has_weights) return line;
  return typed_line({{.slot = line}}, rows);
}

// From now on, each line is a typed line of the record that the builder describes and its weight.
void read_weighted_record(RowBuilder* rows) {
  rows->set_weight(rows::kLineSlot);
  rows->pack();
  rows->take_program({});
}

// If either input has records, the rows of both become JSON objects.
void unite_records(UnionInputs inputs, const EndProgram& end_program) {
  SampledNames names{.complete = true};
  std::set<std::string> seen;
  for (const RowBuilder* input : inputs) {
    for (std::string& name : input->known_names())
      if (seen.insert(name).second) names.names.push_back(std::move(name));
    names.complete &= input->knows_all_names();
  }
  if (std::ranges::any_of(inputs, &RowBuilder::accepts_any_name)) names = {};
  const SampledNames second{.types = inputs[1]->declared_columns()};
  if (const DeclaredType both = inputs[0]->declared_with(*inputs[1], [](const DataType&, DataType*) {})) {
    DataType types = *both;
    for (DataType& column : types.children) {
      const auto other = second.index().types.find(column.name);
      if (other != second.index().types.end() ? *other->second != column : inputs[1]->has_column(column.name))
        column = {.name = column.name};
    }
    names.types = std::make_shared<const DataType>(std::move(types));
  }
  const bool has_weights = inputs[0]->weight().has_value();
  for (const size_t side : {0, 1}) {
    RowBuilder& rows = *inputs[side];
    const bool has_types = names.types != nullptr;
    const rows::Slot record = rows.is_json() && (rows.is_input() || !has_types) ? rows.line() : rows.json(has_types);
    end_program(side, line_of_side(record, has_weights, &rows));
  }
  inputs[0]->read_source({}, {}, std::move(names));
  if (has_weights) read_weighted_record(inputs[0]);
}

// Returns, for each column of the result, the column of `right` that fills it, or null. The first ones are those of
// `left`. Names are matched as RowScope::find() does: exactly, or else in any case.
std::vector<const RowColumn*> match_columns(const std::vector<RowColumn>& left, const std::vector<RowColumn>& right) {
  std::vector<const RowColumn*> matches(left.size());
  std::vector<const RowColumn*> rest;
  rest.reserve(right.size());
  for (const RowColumn& column : right) rest.push_back(&column);
  const NamedColumns named(left);
  for (const bool exactly : {true, false}) {
    std::erase_if(rest, [&](const RowColumn* column) {
      for (const size_t i : named.places_of(column->name, !exactly)) {
        if (matches[i] != nullptr) continue;
        matches[i] = column;
        return true;
      }
      return false;
    });
  }
  matches.insert(matches.end(), rest.begin(), rest.end());
  return matches;
}

// One output column must not have both decimal marks, so numbers with a comma are converted if the other input has
// points.
void use_point(const RowColumn& other, RowBuilder* rows, RowColumn* column) {
  if (column->mark != DecimalMark::kComma || (other.mark != DecimalMark::kPoint && other.mark != DecimalMark::kPlain))
    return;
  const rows::Expression cell = rows::column_expression(column->slot, column->name);
  rows::Expression number = rows::call_expression("", {rows::call_expression("try_cast_decimal", {cell}), cell});
  number.nodes.back().kind = rows::Node::Kind::kCoalesce;
  column->slot = rows->compute(std::move(number));
  column->mark = other.mark;
}

void unite_columns(UnionInputs inputs, const EndProgram& end_program) {
  std::vector<RowColumn> result = inputs[0]->columns();
  const size_t left_columns = result.size();
  const std::vector<RowColumn> right = inputs[1]->columns();
  const std::vector<const RowColumn*> matches = match_columns(result, right);
  const auto null_in = [&](size_t side) {
    return RowColumn{.slot = inputs[side]->compute(rows::constant_expression({}))};
  };
  if (matches.size() == result.size() + right.size())
    inputs[0]->notes.emplace_back("the inputs of `union` have no column in common; `select NEW = OLD` renames one");
  std::array<std::vector<RowColumn>, 2> values = {result, {}};
  for (size_t i = 0; i < matches.size(); ++i) {
    values[1].push_back(matches[i] != nullptr ? *matches[i] : null_in(1));
    if (i == result.size()) {
      result.push_back(*matches[i]);
      values[0].push_back(null_in(0));
    }
    if (matches[i] == nullptr || i >= left_columns) continue;
    RowColumn &first = values[0][i], &second = values[1][i];
    use_point(second, inputs[0], &first);
    use_point(first, inputs[1], &second);
    if (first.type != second.type) result[i].type.reset();
    result[i].declared = common_declared(first.declared, second.declared);
    result[i].mark = first.mark == second.mark ? first.mark : DecimalMark::kAuto;
  }
  for (const size_t side : {0, 1}) end_program(side, typed_line(values[side], inputs[side]));
  inputs[0]->read_union(std::move(result), *inputs[1]);
}
}  // namespace

Status plan_union(UnionInputs inputs, const EndProgram& end_program) {
  if (inputs[0]->is_plain() != inputs[1]->is_plain())
    return make_error(ErrorId::kVerbUse,
                      std::string("union: its ") + (inputs[0]->is_plain() ? "first" : "second") +
                          " input has plain lines, but the other one has columns",
                      {{"next", "read that input with csv: or json:, or name its columns with `parse`"}});
  if (inputs[0]->is_plain()) {
    const bool has_weights = inputs[0]->weight().has_value();
    for (const size_t side : {0, 1}) end_program(side, line_of_side(inputs[side]->line(), has_weights, inputs[side]));
    inputs[0]->read_line_form();
    if (has_weights) read_weighted_record(inputs[0]);
  } else if (std::ranges::any_of(inputs, &RowBuilder::is_open)) {
    unite_records(inputs, end_program);
  } else {
    unite_columns(inputs, end_program);
  }
  return Ok();
}
}  // namespace rs
