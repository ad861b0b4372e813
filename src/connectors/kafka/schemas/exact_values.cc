#include "connectors/kafka/schemas/exact_values.h"

#include "base/check.h"

namespace rs {
ExactValues::ExactValues(const DataType& row_type, const DataType& declared) : row_(field_of(row_type)) {
  RS_CHECK(row_type.kind == DataType::Kind::kStruct, "rows have columns");
  for (const DataType& column : declared.children) row_.positions.erase(column.name);
}

ExactValues::Field ExactValues::field_of(const DataType& type) {
  Field field{type.kind};
  for (const DataType& child : type.children) {
    field.positions.emplace(child.name, field.children.size());
    field.children.push_back(field_of(child));
  }
  return field;
}

Status ExactValues::check(std::string_view row) {
  if (keeps(row_, {JsonSpan::Kind::kObject, row}, 0)) return Ok();
  return absl::InvalidArgumentError("the type of `" + column_ + "` would change its value");
}

bool ExactValues::keeps(const Field& field, const codecs::JsonValue& value, size_t depth) {
  if (field.children.empty()) return keeps_scalar(field.kind, value);
  const std::vector<codecs::JsonValue>* const children = json_.children(value.text, depth);
  const size_t step = value.is_object() ? 2 : 1;
  for (size_t i = 0; children != nullptr && i < children->size(); i += step) {
    size_t position = field.children.size() - 1;
    if (field.kind == DataType::Kind::kStruct) {
      const auto found = field.positions.find((*children)[i].content(&text_));
      if (found == field.positions.end()) continue;
      position = found->second;
    }
    if (keeps(field.children[position], children->at(i + step - 1), depth + 1)) continue;
    column_ = (*children)[i].content(&text_);
    return false;
  }
  return true;
}

bool ExactValues::keeps_scalar(DataType::Kind kind, const codecs::JsonValue& value) {
  using Kind = DataType::Kind;
  constexpr int kPrintedDoubleDigits = 17;  // Programs print so many, although fewer may give the same double.
  if (value.is_string() && kind >= Kind::kInt8 && kind <= Kind::kDecimal)
    return !codecs::exact_number(value.content(&text_));
  if (value.is_string() && (kind == Kind::kTimestamp || kind == Kind::kTimestampUtc))
    return !codecs::time_spelling(value.content(&text_)).value_or(codecs::TimeSpelling()).has_nanos;
  if (!value.is_number() || value.kind == JsonSpan::Kind::kNotFinite) return true;
  if (kind == Kind::kDouble && value.kind == JsonSpan::Kind::kNumber) {
    const std::optional<codecs::ExactNumber> exact = codecs::exact_number(value.text);
    return exact && exact->length <= kPrintedDoubleDigits;
  }
  return (kind != Kind::kFloat && kind != Kind::kDouble) || codecs::fits_exactly({kind}, value, &scratch_);
}
}  // namespace rs
