#include "connectors/kafka/schemas/exact_values.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "connectors/kafka/schemas/widen.h"

namespace rs {
namespace {
// Programs print up to 17 digits of a double, although fewer may identify it.
bool is_long_spelling_of_double(std::string_view number) {
  constexpr int kPrintedDigits = 17;
  const std::optional<codecs::ExactNumber> exact = codecs::exact_number(number);
  double real = 0;
  if (!exact || exact->length > kPrintedDigits) return false;
  if (std::from_chars(number.data(), number.data() + number.size(), real).ec != std::errc()) return false;
  char again[32];
  const auto printed = std::to_chars(again, again + sizeof again, real, std::chars_format::general, exact->length);
  RS_CHECK(printed.ec == std::errc(), "there is room for the digits and an exponent");
  return exact == codecs::exact_number({again, printed.ptr});
}
}  // namespace

ExactValues::ExactValues(const DataType& row_type, const codecs::TypeHints& hints)
    : row_(hints.planned.children.empty() ? field_of(row_type, &hints.preferred, false)
                                          : field_of(row_type, &hints.planned, true)) {
  RS_CHECK(row_type.kind == DataType::Kind::kStruct, "rows have columns");
  for (const DataType& column : hints.fixed.children) row_.positions.erase(column.name);
}

ExactValues::Field ExactValues::field_of(const DataType& type, const DataType* planned, bool has_final_types) {
  const DataType own{type.kind, type.name, type.precision, type.scale};
  Field field{own, own, planned != nullptr && planned->kind == type.kind};
  if (field.is_planned && has_final_types) {
    field.is_final = planned->is_final() && planned->precision == type.precision && planned->scale == type.scale;
    field.type.is_inferred = planned->is_inferred;
    field.is_planned = type.is_nested() || !planned->is_inferred;  // A sampled double may have any spelling.
  }
  for (const DataType& child : type.children) {
    const DataType* within = nullptr;
    if (field.is_planned)
      within = type.kind >= DataType::Kind::kStruct ? planned->member(child.name) : &planned->children.back();
    field.positions.emplace(child.name, field.children.size());
    field.children.push_back(field_of(child, within, has_final_types));
  }
  return field;
}

Status ExactValues::check(std::string_view row) {
  if (keeps(&row_, {JsonSpan::Kind::kObject, row}, 0, false)) return Ok();
  return absl::InvalidArgumentError("the type of `" + column_ + "` would change its value");
}

bool ExactValues::could_fit(std::string_view row) {
  return json_.members_of_row(row) != nullptr && keeps(&row_, {JsonSpan::Kind::kObject, row}, 0, true);
}

void ExactValues::set_decimals(const Field& field, DataType* observed) {
  if (field.type.kind == DataType::Kind::kDecimal) *observed = field.needed;
  if (field.type.kind != observed->kind || !observed->is_nested()) return;
  if (observed->kind != DataType::Kind::kStruct) return set_decimals(field.children.back(), &observed->children.back());
  for (DataType& member : observed->children)
    if (const auto found = field.positions.find(member.name); found != field.positions.end())
      set_decimals(field.children[found->second], &member);
}

bool ExactValues::keeps(Field* field, const codecs::JsonValue& value, size_t depth, bool may_widen) {
  if (value.is_null() || field->type.kind == DataType::Kind::kUnion) return true;
  if (!field->type.is_nested())
    return keeps_scalar(*field, value) || (may_widen && !field->is_final && can_widen(field, value));
  if (field->type.kind == DataType::Kind::kList ? !value.is_array() : !value.is_object()) return false;
  const std::span<const codecs::JsonValue> children = json_.children(value, depth);
  const size_t step = value.is_object() ? 2 : 1;
  RS_CHECK(children.size() % step == 0, "each key has a value");
  for (size_t i = 0; i < children.size(); i += step) {
    size_t position = field->children.size() - 1;
    if (field->type.kind == DataType::Kind::kStruct) {
      const auto found = field->positions.find(children[i].content(&text_));
      if (found == field->positions.end()) continue;
      position = found->second;
    }
    if (keeps(&field->children[position], children[i + step - 1], depth + 1, may_widen)) continue;
    column_ = children[i].content(&text_);
    return false;
  }
  return true;
}

bool ExactValues::keeps_scalar(const Field& field, const codecs::JsonValue& value) {
  using Kind = DataType::Kind;
  if (field.is_final) {  // The encoders refuse all other losses.
    scratch_.clear();
    return (!field.type.is_timestamp() && field.type.kind != Kind::kTime) ||
           codecs::parse_unchanged(field.type, value, &scratch_);
  }
  if (codecs::fits_exactly(field.type, value, &scratch_)) return true;
  const Kind kind = field.type.kind;
  // Text is also the type of a column of mixed scalars, such as the codes A1 and 12 in CSV.
  if (kind == Kind::kText) return value.is_number() || value.is_boolean();
  if (kind == Kind::kDouble && value.kind == JsonSpan::Kind::kNumber)
    return !field.is_planned && is_long_spelling_of_double(value.text);
  // An integer may be spelled 2.0, and strict JSON has NaN and the infinities in quotes.
  const bool is_other_spelling = kind == Kind::kFloat || kind == Kind::kDouble
                                     ? std::ranges::none_of(value.text, absl::ascii_isdigit)
                                     : kind >= Kind::kInt8 && kind <= Kind::kUint64 && value.is_number();
  scratch_.clear();
  return is_other_spelling && codecs::parse_value(field.type, value, &scratch_);
}

bool ExactValues::can_widen(Field* field, const codecs::JsonValue& value) {
  using Kind = DataType::Kind;
  RS_CHECK(field->needed.kind == field->type.kind, "only digits are noted");
  if (!value.is_number()) return false;
  DataType more{Kind::kDouble};
  if (field->type.kind == Kind::kDecimal || !codecs::survives_as_double(value.text)) {
    const std::optional<codecs::ExactNumber> exact = codecs::exact_number(value.text);
    if (!exact) return false;
    const int scale = std::max(-exact->exponent, 0);
    more = {.kind = Kind::kDecimal, .precision = std::max(exact->length + exact->exponent, 0) + scale, .scale = scale};
    if (more.precision > kDecimalTypeDigits) return false;
  }
  DataType wider = field->needed;
  widen_type(more, &wider);
  if (!codecs::fits_exactly(wider, value, &scratch_)) return false;
  if (field->type.kind == Kind::kDecimal) field->needed = wider;
  return true;
}
}  // namespace rs
