#include "codecs/protobuf/decoder.h"

#include <bit>

#include "codecs/protobuf/well_known.h"
#include "format/json/json_null.h"
#include "rows/value/spelling.h"

namespace rs::codecs::protobuf {
inline const char* Decoder::read_tag(const char* in, const char* end, uint64_t* tag) {
  in = read_padded_varint(in, tag);
  if (in != nullptr && in > end) return out_.fail("is cut off");
  return in != nullptr && *tag >= 8 && *tag <= UINT32_MAX ? in : out_.fail("has an invalid field number");
}

[[gnu::always_inline]] inline const char* Decoder::read_payload(uint64_t tag, const char* in, const char* end,
                                                                size_t depth, Occurrence* found) {
  const auto wire = static_cast<Wire>(tag & 7);
  if (wire == Wire::kVarint || wire == Wire::kSized) {
    in = read_padded_varint(in, &found->bits);
    if (in == nullptr) return out_.fail("has a number of more than 64 bits");
  } else if (wire == Wire::kFixed32 || wire == Wire::kFixed64) {
    std::memcpy(&found->bits, in, sizeof found->bits);  // Only the low half of a kFixed32 is used.
    in += wire == Wire::kFixed32 ? 4 : 8;
  } else {
    return wire == Wire::kGroup ? read_group(tag, in, end, depth, found) : out_.fail("has an invalid wire type");
  }
  if (in > end || (wire == Wire::kSized && found->bits > static_cast<uint64_t>(end - in)))
    return out_.fail("is cut off");
  if (wire != Wire::kSized) return in;
  found->data = in;
  return in + found->bits;
}

const char* Decoder::read_group(uint64_t tag, const char* in, const char* end, size_t depth, Occurrence* found) {
  if (depth >= kValueDepthLimit) return out_.fail("is nested too deeply");
  found->data = in;
  while (in != nullptr) {
    found->bits = static_cast<uint64_t>(in - found->data);
    uint64_t inner = 0;
    in = read_tag(in, end, &inner);
    if (in == nullptr || inner == tag + 1) break;
    Occurrence skipped;
    in = read_payload(inner, in, end, depth + 1, &skipped);
  }
  return in;
}

// The last value of a scalar and the last field of a oneof count. The occurrences of a message are merged.
inline void Decoder::note(const Message& type, size_t position, size_t slots, const Occurrence& found) {
  const Field& field = type.fields[position];
  if (field.oneof) {
    const uint32_t before = std::exchange(slots_[slots + type.fields.size() + *field.oneof].first, position + 1);
    if (before != 0 && before != position + 1) slots_[slots + before - 1] = {};
  }
  Slot& slot = slots_[slots + position];
  const auto index = static_cast<uint32_t>(occurrences_.size());
  const bool continues = slot.first != 0 && (field.is_repeated || field.message != nullptr);
  (continues ? occurrences_[slot.last].next : slot.first) = index;
  slot.last = index;
  Occurrence& added = occurrences_.emplace_back();
  added.data = found.data;
  added.bits = found.bits;
}

// As in every implementation, a field with an unknown number or another wire type is skipped.
bool Decoder::split(const Message& type, std::string_view bytes, size_t slots, size_t depth) {
  constexpr size_t kMostOccurrences = 4'000'000;
  RS_CHECK(slots + type.fields.size() + type.oneofs == slots_.size(), "the message is the innermost open one");
  for (const char* in = bytes.data(), * const end = in + bytes.size(); in != end;) {
    uint64_t tag = 0;
    Occurrence found;
    in = occurrences_.size() < kMostOccurrences ? read_tag(in, end, &tag) : out_.fail("has too many values");
    if (in != nullptr) in = read_payload(tag, in, end, depth, &found);
    if (in == nullptr) return false;
    const auto number = static_cast<uint32_t>(tag >> 3);
    size_t position = number - 1;
    if (position >= type.fields.size() || type.fields[position].number != number) {
      const auto known = type.positions.find(number);
      if (known == type.positions.end()) continue;
      position = known->second;
    }
    const auto wire = static_cast<Wire>(tag & 7);
    if (wire == type.fields[position].wire || (wire == Wire::kSized && type.fields[position].is_packable()))
      note(type, position, slots, found);
  }
  return true;
}

char* Decoder::scalar(const Field& field, const Occurrence& value, char* to) {
  const auto low = static_cast<uint32_t>(value.bits);
  switch (field.base) {
    case Base::kBool:
      return put_boolean(value.bits != 0, to);
    case Base::kInt32:
      return spell_integer(static_cast<int32_t>(low), to);
    case Base::kInt64:
      return spell_integer(static_cast<int64_t>(value.bits), to);
    case Base::kUint32:
      return spell_integer(low, to);
    case Base::kUint64:
      return std::to_chars(to, to + kSpellingBytes, value.bits).ptr;
    case Base::kSint32:
      return spell_integer(from_zigzag(low), to);
    case Base::kSint64:
      return spell_integer(from_zigzag(value.bits), to);
    case Base::kFloat:
      return spell_real(std::bit_cast<float>(low), to);
    case Base::kDouble:
      return spell_real(std::bit_cast<double>(value.bits), to);
    case Base::kString:
      return field.plain.kind == DataType::Kind::kJson ? out_.json(value.bytes(), field.keeps_null, to)
                                                       : out_.string(value.bytes(), to);
    case Base::kBytes:
      return out_.blob(value.bytes(), to);
    default:
      break;
  }
  RS_CHECK(field.enumeration != nullptr, "the field is a scalar");
  const auto symbol = field.enumeration->symbols.find(static_cast<int32_t>(low));
  if (symbol != field.enumeration->symbols.end()) return out_.literal(symbol->second, to);
  return put_char('"', spell_integer(static_cast<int32_t>(low), put_char('"', to)));
}

// Writes a comma after each value.
char* Decoder::packed(const Field& field, std::string_view bytes, char* to) {
  RS_CHECK(field.wire != Wire::kSized && field.wire != Wire::kGroup, "only numbers are packed");
  for (const char* in = bytes.data(), * const end = in + bytes.size(); in != end; *to++ = ',') {
    Occurrence value;
    in = read_payload(static_cast<uint64_t>(field.wire), in, end, 0, &value);
    to = in == nullptr ? nullptr : out_.reserve(1, to);
    if (to != nullptr) to = scalar(field, value, to);
    if (to == nullptr) break;
  }
  return to;
}

char* Decoder::repeated(const Field& field, uint32_t first, size_t depth, char* to) {
  *to++ = field.is_map() ? '{' : '[';
  for (uint32_t index = first; index != 0; index = occurrences_[index].next) {
    const Occurrence value{occurrences_[index].data, occurrences_[index].bits};
    const bool is_packed = field.is_packable() && value.data != nullptr;
    to = out_.reserve(0, to);
    if (to == nullptr) return nullptr;
    to = is_packed                  ? packed(field, value.bytes(), to)
         : field.message != nullptr ? message(field, value, depth, to)
                                    : scalar(field, value, to);
    if (to == nullptr) return nullptr;
    if (!is_packed) *to++ = ',';
  }
  return put_char(field.is_map() ? '}' : ']', to[-1] == ',' ? to - 1 : to);
}

inline char* Decoder::member(const Field& field, uint32_t first, size_t depth, char* to) {
  if (first == 0) return field.is_required ? out_.fail("is required, but missing") : out_.literal(field.absent, to);
  if (field.is_repeated) return repeated(field, first, depth, to);
  return field.message != nullptr ? message(field, occurrences_[first], depth, to)
                                  : scalar(field, occurrences_[first], to);
}

char* Decoder::members(const Message& type, size_t slots, size_t depth, char* to) {
  *to++ = '{';
  for (size_t i = 0; const Field& field : type.fields) {
    to = out_.literal(field.key, to);
    if (to != nullptr) to = member(field, slots_[slots + i].first, depth, to);
    if (to == nullptr) return out_.fail_within(type.names.names()[i]);
    ++i;
  }
  return put_char('}', to);
}

char* Decoder::entry(const Message& type, size_t slots, size_t depth, char* to) {
  RS_CHECK(type.fields.size() == 2, "an entry has a key and a value");
  const Field &key = type.fields[0], &value = type.fields[1];
  if (key.base != Base::kString) *to++ = '"';
  to = member(key, slots_[slots].first, depth, to);
  if (to == nullptr) return nullptr;
  if (key.base != Base::kString) *to++ = '"';
  *to++ = ':';
  const uint32_t first = slots_[slots + 1].first;
  return value.message != nullptr ? message(value, occurrences_[first], depth, to) : member(value, first, depth, to);
}

char* Decoder::shaped(const Field& field, size_t slots, size_t depth, char* to) {
  const Message& type = *field.message;
  const auto part = [&](size_t position) -> const Occurrence& { return occurrences_[slots_[slots + position].first]; };
  if (field.is_map()) return entry(type, slots, depth, to);
  if (type.shape == Shape::kWrapper) return member(type.fields[0], slots_[slots].first, depth, to);
  if (type.shape == Shape::kDecimal) return out_.decimal(part(0).bytes(), static_cast<int32_t>(part(2).bits), to);
  if (type.shape == Shape::kValue || type.shape == Shape::kUnion) {
    for (size_t i = type.shape == Shape::kValue ? 1 : 0; i < type.fields.size(); ++i) {
      const Field& chosen = type.fields[i];
      const uint32_t first = slots_[slots + i].first;
      const auto put_value = [&](char* at) { return member(chosen, first, depth, at); };
      if (first != 0) return chosen.tag.is_set() ? chosen.tag.put(&out_, to, put_value) : put_value(to);
    }
    return type.shape == Shape::kValue && field.keeps_null && slots_[slots].first != 0 ? out_.raw(kJsonNull, to)
                                                                                       : put_null(to);
  }
  if (type.shape >= Shape::kTimestamp) {
    TimeFields parts = {};
    RS_CHECK(type.fields.size() <= parts.size(), "the shape guarantees the fields");
    for (size_t i = 0; i < type.fields.size(); ++i)
      parts[i] =
          type.fields[i].base == Base::kInt64 ? static_cast<int64_t>(part(i).bits) : static_cast<int32_t>(part(i).bits);
    if (char* const end = spell_time(field, parts, to)) return end;
  }
  return members(type, slots, depth, to);
}

char* Decoder::message(const Field& field, Occurrence first, size_t depth, char* to) {
  if (depth >= kValueDepthLimit) return out_.fail("is nested too deeply");
  const Message& type = *field.message;
  const size_t slots = slots_.size(), occurrences = occurrences_.size();
  slots_.resize(slots + type.fields.size() + type.oneofs);
  for (Occurrence part = first; part.data != nullptr; part = occurrences_[part.next])
    if (!split(type, part.bytes(), slots, depth)) return nullptr;
  to = shaped(field, slots, depth + 1, to);
  slots_.resize(slots);
  occurrences_.resize(occurrences);
  return to;
}

Status Decoder::split_row(const Message& row, std::string_view bytes) {
  occurrences_.resize(1);
  slots_.assign(row.fields.size() + row.oneofs, {});
  out_.begin(0);  // It forgets the last fault.
  return split(row, bytes, 0, 0) ? Ok() : out_.finish(nullptr, nullptr);
}

Status Decoder::decode_field(const Message& row, size_t position, size_t most_bytes, std::string* json) {
  return out_.finish(member(row.fields[position], slots_[position].first, 1, out_.begin(most_bytes)), json);
}

Status Decoder::decode(const Message& row, std::string_view bytes, size_t most_bytes, std::string* json_object) {
  occurrences_.resize(1);
  RS_CHECK(occurrences_[0].next == 0, "nothing is appended to an absent field");
  slots_.assign(row.fields.size() + row.oneofs, {});
  char* to = out_.begin(most_bytes);
  to = split(row, {padded_.assign(bytes), bytes.size()}, 0, 0) ? members(row, 0, 1, to) : nullptr;
  if (bytes.size() > kKeptBufferBytes) padded_ = {};
  if (occurrences_.capacity() * sizeof(Occurrence) > kKeptBufferBytes) occurrences_ = std::vector<Occurrence>();
  return out_.finish(to, json_object);
}
}  // namespace rs::codecs::protobuf
