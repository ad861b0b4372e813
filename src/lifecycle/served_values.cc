#include "lifecycle/served_values.h"

#include "lifecycle/result_history.h"
#include "rows/formats/binary_row.h"
#include "rows/functions/conversion.h"
#include "rows/program/program.h"
#include "rows/value/convert.h"
#include "rows/value/distant_times.h"
#include "rows/value/numbers.h"

namespace rs {
namespace {

void add_value_origins(const OperatorSpecPtr& verb, ValueOrigins* origins) {
  using Kind = rows::InputFormat::Kind;
  const rows::Program* const program = verb ? verb->row_input().program : nullptr;
  for (size_t i = 0; program != nullptr && i < program->steps.size(); ++i) {
    origins->has_cells |= std::holds_alternative<rows::Lookup>(program->steps[i]);
    const auto* const parse = std::get_if<rows::Parse>(&program->steps[i]);
    if (parse == nullptr || parse->format.kind == Kind::kJson || parse->format.kind == Kind::kTyped) continue;
    origins->has_cells = true;
    for (const rows::ParsedColumn& column : parse->columns)
      origins->has_decimal_marks |= column.mark != DecimalMark::kPlain && column.mark != DecimalMark::kText;
  }
}

bool holds_times(const DataType& type) { return type.is_timestamp() || type.kind == DataType::Kind::kDate; }
bool holds_texts(const DataType& type) {
  return type.kind == DataType::Kind::kText || type.kind == DataType::Kind::kUuid;
}

std::optional<rows::Value> value_of_type(const rows::Value& stored, const DataType& type, rows::Arena* arena) {
  const auto only_if = [&stored](bool fits) { return fits ? std::optional(stored) : std::nullopt; };
  if (holds_texts(type)) return only_if(stored.type == rows::Type::kText);
  if (type.kind == DataType::Kind::kBoolean) return only_if(stored.type == rows::Type::kBoolean);
  if (holds_times(type)) return stored.type == rows::Type::kText ? rows::as_time(stored) : std::nullopt;
  if (!type.is_floating() || !stored.is_number()) return only_if(stored.is_number());
  return rows::converted(stored, {DataType::Kind::kDouble}, rows::Conversion::kCast, arena,
                         {rows::ValueRules::kExactFloats});
}

}  // namespace

ValueOrigins value_origins(const GroupGraph& graph, const GroupEdge& edge) {
  GroupEdges edges = {&edge};
  for (const uint32_t group : trace_result(graph, {&edge}).groups)
    for (const GroupEdge* earlier : graph.edges_into(group)) edges.push_back(earlier);
  ValueOrigins origins;
  for (const GroupEdge* each : edges) {
    for (const OperatorSpecPtr& verb : each->operators) add_value_origins(verb, &origins);
    add_value_origins(each->output->combine, &origins);
  }
  return origins;
}

// A sampled type does not say whether a number was a float, or whether a time was a text.
bool can_restore_values(const ViewTerms::Column& column, const DataType& type, ValueOrigins origins) {
  if (column.is_json_member) return true;
  if (type.is_inferred && (origins.has_cells || type.is_floating() || holds_times(type))) return false;
  return holds_texts(type) ? !origins.has_decimal_marks
                           : type.is_number() || holds_times(type) || type.kind == DataType::Kind::kBoolean;
}

std::optional<rows::Value> restored_value(std::string_view binary_row, const ViewTerms::Column& column,
                                          const DataType& type, rows::Arena* arena) {
  constexpr std::string_view kReplacementCharacter = "\xef\xbf\xbd";  // JSON has it for any byte that is not UTF-8.
  const rows::Value stored = rows::RowLayout::member(binary_row, column.place, arena);
  if (stored.is_null()) return stored;
  if (stored.type >= rows::Type::kText && stored.text().find(kReplacementCharacter) != std::string_view::npos)
    return std::nullopt;
  if (holds_times(type) && stored.type == rows::Type::kText && rows::as_distant_time(stored)) return std::nullopt;
  if (column.is_json_member) return stored;
  const std::optional<rows::Value> value = value_of_type(stored, type, arena);
  if (!value || value->is_null()) return std::nullopt;
  if (value->type == rows::Type::kText) return value;
  const rows::Value plain = rows::without_spelling(*value);
  const std::string_view text = rows::to_text(stored, arena);
  return rows::to_text(plain, arena) == text ? plain : plain.spelled(text);
}

}  // namespace rs
