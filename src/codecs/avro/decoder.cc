#include "codecs/avro/decoder.h"

#include "base/bytes.h"
#include "rows/value/spelling.h"

namespace rs::codecs::avro {
namespace {
// As in Parquet, the largest number stands for an infinite date or time. A time of day below zero stays a number.
char* put_temporal(const Type& type, int64_t ticks, char* to) {
  if (type.logical == Logical::kAsFloat) return spell_real(static_cast<float>(ticks), to);
  if (type.logical == Logical::kAsDouble) return spell_real(static_cast<double>(ticks), to);
  RS_CHECK(type.logical >= Logical::kDate, "the other logical types are not stored as numbers");
  if (type.logical == Logical::kTime)
    return ticks < 0 ? spell_integer(ticks, to) : put_char('"', spell_clock(ticks, type.scale, put_char('"', to)));
  const int64_t infinite = type.base == Base::kInt ? INT32_MAX : INT64_MAX;
  if (ticks == infinite || ticks == -infinite)
    return std::ranges::copy(std::string_view(ticks < 0 ? R"("-infinity")" : R"("infinity")"), to).out;
  to = put_char('"', to);
  to = type.logical == Logical::kDate ? spell_day(ticks, to) : spell_instant(0, ticks, type.scale, to);
  return put_char('"', type.logical == Logical::kTimestamp ? put_char('Z', to) : to);
}
}  // namespace

[[gnu::always_inline]] inline bool Decoder::read_long(Cursor* at, int64_t* number) {
  uint64_t bits = 0;
  at->in = read_padded_varint(at->in, &bits);
  *number = from_zigzag(bits);
  if (at->in != nullptr && at->in <= end_) [[likely]]
    return true;
  fail(at->in == nullptr ? "has a number of more than 64 bits" : "is cut off");
  return false;
}

[[gnu::always_inline]] inline bool Decoder::read_bytes(Cursor* at, int64_t size, std::string_view* bytes) {
  if (static_cast<uint64_t>(size) > static_cast<uint64_t>(end_ - at->in)) [[unlikely]] {
    fail(size < 0 ? "has a negative length" : "is cut off");
    return false;
  }
  *bytes = {at->in, static_cast<size_t>(size)};
  at->in += size;
  return true;
}

template <class Real, class Spelled>
inline Decoder::Cursor Decoder::real(Cursor at) {
  std::string_view bytes;
  if (!read_bytes(&at, sizeof(Real), &bytes)) return {};
  return {at.in, spell_real(static_cast<Spelled>(ByteReader(bytes).fixed<Real>()), at.to)};
}

char* Decoder::binary(const Type& type, std::string_view bytes, char* to) {
  if (type.logical == Logical::kDecimal) {
    to = out_.decimal(bytes, type.scale, to);
    if (to == nullptr || !type.trims_zeros || type.scale == 0 || type.scale > kLongestDecimalDigits) return to;
    while (to[-1] == '0') --to;
    return to[-1] == '.' ? to - 1 : to;
  }
  if (type.logical == Logical::kNone || type.logical == Logical::kAsBlob) return out_.blob(bytes, to);
  if (type.logical == Logical::kAsText) return out_.string(bytes, to);
  if (type.logical == Logical::kUuid) return spell_uuid(bytes, to);
  if (type.logical == Logical::kJson) return out_.json(bytes, type.keeps_null, to);
  if (type.logical == Logical::kDuration) return out_.interval(bytes, to);
  RS_CHECK(type.logical == Logical::kBigDecimal, "the other logical types are not stored as bytes");
  ByteReader in(bytes);
  const std::string_view unscaled = in.raw(static_cast<size_t>(from_zigzag(in.varint())));
  const uint64_t scale = in.varint();
  if (!in.ok() || !in.done() || scale > UINT32_MAX) return out_.fail("is not a valid big-decimal");
  return out_.decimal(unscaled, from_zigzag(scale), to);
}

[[gnu::always_inline]] inline Decoder::Cursor Decoder::value(const Type* type, Cursor at, size_t depth) {
  int64_t number = 0;
  std::string_view bytes;
  if (type->base == Base::kUnion) {
    if (!read_long(&at, &number)) return {};
    if (static_cast<uint64_t>(number) >= type->decoded.size()) return fail("chooses a branch that its union lacks");
    type = type->decoded[static_cast<size_t>(number)];
  }
  // The most common types avoid the indirect jump of the switch.
  if (type->base == Base::kString) [[likely]] {
    if (!read_long(&at, &number) || !read_bytes(&at, number, &bytes)) return {};
    return {at.in, type->logical == Logical::kNone ? out_.string(bytes, at.to) : binary(*type, bytes, at.to)};
  }
  if (type->base == Base::kInt || type->base == Base::kLong) [[likely]] {
    if (!read_long(&at, &number)) return {};
    if (type->base == Base::kInt && number != static_cast<int32_t>(number)) return fail("has more than 32 bits");
    return {at.in, type->logical == Logical::kNone ? spell_integer(number, at.to) : put_temporal(*type, number, at.to)};
  }
  switch (type->base) {
    case Base::kNull:
      return {at.in, put_null(at.to)};
    case Base::kBoolean:
      if (!read_bytes(&at, 1, &bytes)) return {};
      return (bytes[0] & ~1) == 0 ? Cursor{at.in, put_boolean(bytes[0] == 1, at.to)}
                                  : fail("is neither true nor false");
    case Base::kFloat:
      return type->logical == Logical::kAsDouble ? real<float, double>(at) : real<float>(at);
    case Base::kDouble:
      return real<double>(at);
    case Base::kFixed:
    case Base::kBytes:
      number = static_cast<int64_t>(type->size);
      if ((type->base == Base::kBytes && !read_long(&at, &number)) || !read_bytes(&at, number, &bytes)) return {};
      return {at.in, binary(*type, bytes, at.to)};
    case Base::kEnum:
      if (!read_long(&at, &number)) return {};
      if (static_cast<uint64_t>(number) >= type->symbols.size()) return fail("chooses a symbol that its enum lacks");
      return {at.in, out_.literal(type->symbols[static_cast<size_t>(number)], at.to)};
    default:
      return nested(*type, at, depth);
  }
}

Decoder::Cursor Decoder::nested(const Type& type, Cursor at, size_t depth) {
  if (depth >= kValueDepthLimit) return fail("is nested too deeply");
  if (type.logical == Logical::kScaledDecimal) return scaled_decimal(at);
  if (type.base == Base::kRecord) return record(type, at, depth);
  if (type.base != Base::kTagged) return blocks(type, at, depth);
  char* const end = type.tag.put(&out_, at.to, [&](char* to) {
    at = value(type.children[0], {at.in, to}, depth);
    return at.to;
  });
  return {at.in, end};
}

Decoder::Cursor Decoder::scaled_decimal(Cursor at) {
  int64_t scale = 0, size = 0;
  std::string_view unscaled;
  if (!read_long(&at, &scale) || !read_long(&at, &size) || !read_bytes(&at, size, &unscaled)) return {};
  if (scale != static_cast<int32_t>(scale)) return fail("has more than 32 bits");
  return {at.in, out_.decimal(unscaled, scale, at.to)};
}

// The values are spelled in the writer's order, and then moved into the reader's.
Decoder::Cursor Decoder::resolved_record(const Type& type, Cursor at, size_t depth) {
  const size_t first = borders_.size(), begin = out_.offset_of(at.to);
  borders_.push_back(0);
  for (const Field& field : type.fields) {
    at.to = out_.reserve(0, at.to);
    if (at.to != nullptr) at = value(field.type, at, depth + 1);
    if (at.to == nullptr) return {nullptr, out_.fail_within(type.names.names()[&field - type.fields.data()])};
    borders_.push_back(out_.offset_of(at.to) - begin);
  }
  values_.assign(out_.at_offset(begin), at.to);
  char* to = out_.at_offset(begin);
  for (const Member& member : *type.members) {
    to = out_.literal(member.text, to);
    if (to != nullptr && member.field) {
      const size_t from = borders_[first + *member.field], upto = borders_[first + *member.field + 1];
      to = out_.raw(std::string_view(values_).substr(from, upto - from), to);
    }
    if (to == nullptr) return {};
  }
  borders_.resize(first);
  RS_CHECK(!type.members->empty(), "an empty record is the same for the reader");
  *out_.at_offset(begin) = '{';
  return {at.in, put_char('}', to)};
}

Decoder::Cursor Decoder::record(const Type& type, Cursor at, size_t depth) {
  if (type.members) return resolved_record(type, at, depth);
  *at.to++ = '{';
  for (const Field& field : type.fields) {
    at.to = out_.literal(field.key, at.to);
    if (at.to != nullptr) at = value(field.type, at, depth + 1);
    if (at.to == nullptr) [[unlikely]]
      return {nullptr, out_.fail_within(type.names.names()[&field - type.fields.data()])};
  }
  return {at.in, put_char('}', at.to)};
}

Decoder::Cursor Decoder::map_key(Cursor at) {
  int64_t size = 0;
  std::string_view key;
  if (!read_long(&at, &size) || !read_bytes(&at, size, &key)) return {};
  at.to = out_.string(key, at.to);
  return {at.in, at.to == nullptr ? nullptr : put_char(':', at.to)};
}

// Items may have no bytes at all, so only the length of the row limits their count.
Decoder::Cursor Decoder::blocks(const Type& type, Cursor at, size_t depth) {
  const bool is_map = type.base == Base::kMap;
  RS_CHECK(is_map || type.base == Base::kArray, "no branch of a union is a union");
  *at.to++ = is_map ? '{' : '[';
  for (bool is_empty = true;; is_empty = false) {
    int64_t count = 0, size = 0;
    if (!read_long(&at, &count) || (count < 0 && !read_long(&at, &size))) return {};
    if (count == 0) return {at.in, put_char(is_map ? '}' : ']', is_empty ? at.to : at.to - 1)};
    if (count != static_cast<int32_t>(count)) return fail("has too many items");
    const char* const begin = at.in;
    for (auto left = static_cast<size_t>(std::abs(count)); left > 0; --left) {
      at.to = out_.reserve(left, at.to);
      if (at.to != nullptr && is_map) at = map_key(at);
      if (at.to != nullptr) at = value(type.children[0], at, depth + 1);
      if (at.to == nullptr) return {};
      *at.to++ = ',';
    }
    if (count < 0 && at.in - begin != size) return fail("has a block of another size than it declares");
  }
}

Status Decoder::decode_field(const Type& row, size_t field, std::string_view* bytes, size_t most_bytes,
                             std::string* json) {
  borders_.clear();
  end_ = bytes->data() + bytes->size();
  const Cursor at = value(row.fields[field].type, {bytes->data(), out_.begin(most_bytes)}, 1);
  if (at.to != nullptr) *bytes = {at.in, end_};
  return out_.finish(at.to != nullptr ? at.to : out_.fail_within(row.names.names()[field]), json);
}

Status Decoder::decode(const Type& row, std::string_view* bytes, size_t most_bytes, std::string* json_object) {
  RS_CHECK(row.base == Base::kRecord, "a row is a record");
  borders_.clear();
  end_ = bytes->data() + bytes->size();
  const Cursor at = record(row, {bytes->data(), out_.begin(most_bytes)}, 0);
  RS_CHECK(at.to == nullptr || at.in <= end_, "no value lies in the padding");
  if (at.to != nullptr) *bytes = {at.in, end_};
  if (values_.capacity() > kKeptBufferBytes) std::string().swap(values_);
  return out_.finish(at.to, json_object);
}
}  // namespace rs::codecs::avro
