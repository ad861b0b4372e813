#include "codecs/protobuf/encoder.h"

#include <bit>

#include "base/bytes.h"
#include "codecs/message_values.h"
#include "codecs/protobuf/well_known.h"

namespace rs::codecs::protobuf {
void Encoder::put_tag(uint32_t number, Wire wire) { put_varint(out_, number << 3 | static_cast<uint32_t>(wire)); }

void Encoder::put_unless_zero(uint32_t number, int64_t value) {
  if (value == 0) return;
  put_tag(number, Wire::kVarint);
  put_varint(out_, static_cast<uint64_t>(value));
}

size_t Encoder::open(uint32_t number, Wire wire) {
  RS_CHECK(wire == Wire::kSized || wire == Wire::kGroup, "only these have content");
  put_tag(number, wire);
  return out_->size();
}

void Encoder::close(uint32_t number, Wire wire, size_t begin) {
  RS_CHECK(begin <= out_->size(), "the content was only appended to");
  if (wire == Wire::kGroup) return put_tag(number, Wire::kGroupEnd);
  std::string size;
  put_varint(&size, out_->size() - begin);
  out_->insert(begin, size);
}

std::optional<uint64_t> Encoder::bits_for(const Field& field, const JsonValue& json) {
  RS_CHECK(field.base < Base::kString, "the field is a number");
  if (field.base == Base::kFloat || field.base == Base::kDouble) {
    const std::optional<double> real = in_.real(field.plain.kind, json);
    if (!real) return std::nullopt;
    return field.base == Base::kFloat ? std::bit_cast<uint32_t>(static_cast<float>(*real))
                                      : std::bit_cast<uint64_t>(*real);
  }
  if (const Enum* const type = field.enumeration) {
    if (const std::optional<size_t> symbol = type->names.find(in_.text(json), 0)) return type->numbers[*symbol];
    const std::optional<int64_t> number = in_.integer(DataType::Kind::kInt32, json);
    if (!number || (type->is_closed && !type->symbols.contains(static_cast<int32_t>(*number)))) return std::nullopt;
    return *number;
  }
  const std::optional<int64_t> number = in_.integer(field.plain.kind, json);
  if (!number) return std::nullopt;
  return field.base == Base::kSint32 || field.base == Base::kSint64 ? to_zigzag(*number)
                                                                    : static_cast<uint64_t>(*number);
}

bool Encoder::scalar(const Field& field, const JsonValue& json) {
  const DataType::Kind kind = field.plain.kind;
  if (is_json_null(json) && kind == DataType::Kind::kJson) {
    put_string(out_, "null");
    return true;
  }
  if (is_missing(json) || (kind == DataType::Kind::kUuid && !in_.bytes(kind, json)) ||
      !is_spelling_of(kind, json, &in_))
    return in_.misfit(field.title, json);
  if (field.wire == Wire::kSized) {
    const std::optional<std::string_view> bytes = field.base == Base::kBytes      ? in_.bytes(kind, json)
                                                  : kind == DataType::Kind::kJson ? in_.json(json)
                                                                                  : in_.text(json);
    if (bytes) put_string(out_, *bytes);
    return bytes || in_.misfit(field.title, json);
  }
  const std::optional<uint64_t> bits = bits_for(field, json);
  if (!bits) return in_.misfit(field.title, json);
  if (field.wire == Wire::kVarint) put_varint(out_, *bits);
  if (field.wire == Wire::kFixed32) put_fixed(out_, static_cast<uint32_t>(*bits));
  if (field.wire == Wire::kFixed64) put_fixed(out_, *bits);
  return true;
}

bool Encoder::holds_exactly(const Field& field, const JsonValue& json, size_t depth) {
  const Shape shape = field.message == nullptr ? Shape::kValue : field.message->shape;
  if (shape == Shape::kPlain) return json.is_object() && in_.members(json, field.message->names, depth + 1, true);
  if (shape == Shape::kWrapper) return field.message->fields[0].is_map() ? json.is_object() : json.is_array();
  if (field.plain.kind == DataType::Kind::kJson) return json.is_object();
  if (shape == Shape::kUnion || (field.plain.is_floating() && json.kind == JsonValue::Kind::kInteger)) return false;
  return shape == Shape::kDecimal ? json.is_number() : in_.fits_exactly(field.plain.kind, json);
}

// Beside a map, a record would have a tag.
bool Encoder::branch(const Message& type, const JsonValue& json, size_t depth) {
  if (is_missing(json)) return true;
  const std::vector<std::string>& names = type.names.names();
  if (const std::optional<TaggedValue> tagged = split_tag(json)) {
    const std::optional<size_t> named = type.names.find(tagged->tag, 0);
    if (!named) return in_.fail("is a union that has no branch " + tagged->tag.substr(0, 80));
    const Field& field = type.fields[*named];
    if (field.plain.kind == DataType::Kind::kJson) return occurrence(field, json, depth + 1);
    return occurrence(field, field.holds_its_tag() ? tagged->record() : tagged->value, depth + 1);
  }
  std::vector<size_t> fitting;
  for (size_t i = 0; i < type.fields.size(); ++i) {
    const Field& field = type.fields[i];
    if (!holds_exactly(field, json, depth)) continue;
    if (field.message != nullptr && field.message->shape == Shape::kWrapper) return occurrence(field, json, depth + 1);
    fitting.push_back(i);
  }
  if (fitting.size() > 1) return in_.fail(ambiguous_branch(names[fitting[0]], names[fitting[1]]));
  return fitting.empty() ? in_.misfit("union", json) : occurrence(type.fields[fitting[0]], json, depth + 1);
}

bool Encoder::shaped(const Field& field, const JsonValue& json, size_t depth) {
  const Message& type = *field.message;
  if (type.shape == Shape::kUnion) return branch(type, json, depth);
  if (type.shape == Shape::kWrapper) {
    const Field& inner = type.fields[0];
    if (is_missing(json) && (inner.is_repeated || !inner.has_presence)) return in_.misfit(field.title, json);
    return member(inner, json, depth);
  }
  if (type.shape == Shape::kValue) {
    RS_CHECK(type.fields.size() == 6, "there is a field for each kind of JSON");
    if (is_missing(json)) return occurrence(type.fields[0], {JsonValue::Kind::kInteger, "0"}, depth + 1);
    const size_t position = json.is_number()    ? 1
                            : json.is_string()  ? 2
                            : json.is_boolean() ? 3
                            : json.is_object()  ? 4
                                                : 5;
    return occurrence(type.fields[position], json, depth + 1);
  }
  if (json.is_object()) return members(type, json, depth);
  if (is_missing(json) || type.shape < Shape::kDecimal) return in_.misfit(field.title, json);
  if (type.shape == Shape::kDecimal) {
    const std::optional<JsonInput::Decimal> decimal = in_.decimal(json, field.precision, field.scale);
    if (!decimal) return in_.misfit(field.title, json);
    put_tag(1, Wire::kSized);
    put_string(out_, decimal->unscaled);
    put_unless_zero(2, decimal->digits);
    put_unless_zero(3, decimal->scale);
    return true;
  }
  const std::optional<TimeFields> parts = time_fields(field, json, &in_);
  for (uint32_t i = 0; parts && i < parts->size(); ++i) put_unless_zero(i + 1, (*parts)[i]);
  return parts || in_.misfit(field.title, json);
}

// The depth is at least the one that the decoder counts, so that we can read all that we write.
bool Encoder::occurrence(const Field& field, const JsonValue& json, size_t depth) {
  if (field.message == nullptr) {
    put_tag(field.number, field.wire);
    return scalar(field, json);
  }
  if (depth >= kValueDepthLimit) return in_.fail("is nested too deeply");
  if (out_->size() > end_limit_) return in_.fail("is too large");
  const size_t begin = open(field.number, field.wire);
  if (!shaped(field, json, depth)) return false;
  close(field.number, field.wire, begin);
  return true;
}

bool Encoder::repeated(const Field& field, const JsonValue& json, size_t depth) {
  if (field.is_map() ? !json.is_object() : !json.is_array())
    return in_.misfit(field.is_map() ? "map" : "repeated " + field.title, json);
  const std::optional<JsonInput::Values> items = in_.children(json, depth);
  if (!items || items->empty()) return items.has_value();
  if (field.is_packed) {
    const size_t begin = open(field.number, Wire::kSized);
    if (!std::ranges::all_of(*items, [&](const JsonValue& item) { return scalar(field, item); })) return false;
    close(field.number, Wire::kSized, begin);
    return true;
  }
  if (!field.is_map())
    return std::ranges::all_of(*items, [&](const JsonValue& item) { return occurrence(field, item, depth + 1); });
  for (size_t i = 0; i < items->size(); i += 2) {
    const size_t begin = open(field.number, field.wire);
    for (const size_t part : {0, 1})
      if (!occurrence(field.message->fields[part], (*items)[i + part], depth + 1)) return false;
    close(field.number, field.wire, begin);
  }
  return true;
}

// A field without presence omits its zero, all of whose bytes are zero in each wire type.
bool Encoder::member(const Field& field, const JsonValue& json, size_t depth) {
  const bool is_value = is_json_null(json) && !field.is_repeated && field.plain.kind == DataType::Kind::kJson;
  if (is_missing(json) && !is_value) return !field.is_required || in_.misfit("required " + field.title, json);
  if (field.is_repeated) return repeated(field, json, depth + 1);
  if (field.has_presence) return occurrence(field, json, depth + 1);
  RS_CHECK(field.message == nullptr, "a message has presence");
  const size_t begin = out_->size();
  put_tag(field.number, field.wire);
  const size_t payload = out_->size();
  if (!scalar(field, json)) return false;
  if (out_->find_first_not_of('\0', payload) == out_->npos) out_->resize(begin);
  return true;
}

bool Encoder::members(const Message& type, const JsonValue& json, size_t depth) {
  const std::optional<JsonInput::Values> values = in_.members(json, type.names, depth);
  if (!values) return false;
  RS_CHECK(values->size() == type.fields.size(), "each field has a name");
  std::vector<const std::string*> chosen(type.oneofs);
  for (size_t i = 0; i < type.fields.size(); ++i) {
    const Field& field = type.fields[i];
    const std::string& name = type.names.names()[i];
    const std::string* const rival =
        field.oneof && !is_missing((*values)[i]) ? std::exchange(chosen[*field.oneof], &name) : nullptr;
    if (rival != nullptr) in_.fail("shares a oneof with " + *rival + ", so one of them must be null");
    if (rival != nullptr || !member(field, (*values)[i], depth)) return in_.fail_within(name);
  }
  return true;
}

Status Encoder::encode(const Message& row, std::string_view json_object, std::string* out) {
  out_ = out;
  end_limit_ = out->size() + kLongestRowBytes;
  return members(row, {JsonValue::Kind::kObject, json_object}, 0) ? Ok() : in_.error();
}
}  // namespace rs::codecs::protobuf
