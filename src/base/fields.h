// Structs as bytes: one list of a struct's fields serves for writing and for reading. A struct names them in a template
// fields_of(value, f), which calls f with all of them, as plan/released/graph_fields.h does; then write_fields() and
// read_fields() know it.
//
// Integers are varints (signed ones zigzag), texts and lists begin with their length, which is checked against the
// bytes that remain. An enum is written as f(choice(value, Enum::kLast)), so that no unknown value gets in.
#pragma once
#include <bit>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/uuid.h"

namespace rs {
template <class Enum>
struct Choice {
  Enum& value;
  Enum last;
};
template <class Enum>
Choice<Enum> choice(Enum& value, Enum last) {
  return {value, last};
}

class StructWriter {
 public:
  explicit StructWriter(std::string* out) : out_(out) {}
  template <class... Values>
  void operator()(Values&&... values) {
    (put(values), ...);
  }
  // Writes the fields that later releases have added at the very end of a message. Those after the last one that
  // differs from its default are left out, so earlier releases can read a message that does not use them.
  template <class Struct, class First, class... Rest>
  void tail(Struct& value, First first, Rest... rest) {
    const Struct plain{};
    if (value.*first == plain.*first && (... && (value.*rest == plain.*rest))) return;
    put(value.*first);
    if constexpr (sizeof...(rest) > 0) tail(value, rest...);
  }

 private:
  void put(bool& value) { out_->push_back(value ? 1 : 0); }
  void put(char& value) { out_->push_back(value); }
  void put(double& value) { put_fixed(out_, std::bit_cast<uint64_t>(value)); }
  void put(std::string& value) { put_string(out_, value); }
  void put(Uuid& value) { put_uuid(out_, value); }
  template <class Int>
    requires std::is_integral_v<Int>
  void put(Int& value) {
    if constexpr (std::is_signed_v<Int>) {
      const auto wide = static_cast<int64_t>(value);
      put_varint(out_, static_cast<uint64_t>(wide) << 1 ^ static_cast<uint64_t>(wide >> 63));
    } else {
      put_varint(out_, value);
    }
  }
  template <class Tag, class Int>
  void put(Id<Tag, Int>& id) {
    put(id.value);
  }
  template <class Enum>
  void put(Choice<Enum>& value) {
    out_->push_back(static_cast<char>(value.value));
  }
  template <class Value>
  void put(std::optional<Value>& value) {
    out_->push_back(value ? 1 : 0);
    if (value) put(*value);
  }
  template <class A, class B>
  void put(std::pair<A, B>& pair) {
    put(pair.first);
    put(pair.second);
  }
  template <class... Kinds>
  void put(std::variant<Kinds...>& value) {  // by the place of its kind in the list
    out_->push_back(static_cast<char>(value.index()));
    std::visit([this](auto& kind) { this->put(kind); }, value);
  }
  template <class Value>
  void put(std::vector<Value>& list) {
    put_varint(out_, list.size());
    for (Value& value : list) put(value);
  }
  template <class Struct>
    requires requires(Struct& value, StructWriter& writer) { fields_of(value, writer); }
  void put(Struct& value) {
    fields_of(value, *this);
  }
  std::string* out_;
};

class StructReader {
 public:
  explicit StructReader(ByteReader* in) : in_(*in) {}
  template <class... Values>
  void operator()(Values&&... values) {
    (take(values), ...);
  }
  template <class Struct, class First, class... Rest>
  void tail(Struct& value, First first, Rest... rest) {
    if (!ok() || in_.done()) return;
    take(value.*first);
    if (in_.done()) ok_ &= value.*first != Struct{}.*first;
    if constexpr (sizeof...(rest) > 0) tail(value, rest...);
  }
  bool ok() const { return ok_ && in_.ok(); }

 private:
  void take(bool& value) {
    const auto byte = in_.fixed<uint8_t>();
    ok_ &= byte <= 1;
    value = byte == 1;
  }
  void take(char& value) { value = static_cast<char>(in_.fixed<uint8_t>()); }
  void take(double& value) { value = std::bit_cast<double>(in_.fixed<uint64_t>()); }
  void take(std::string& value) { value = in_.string(); }
  void take(Uuid& value) { value = take_uuid(&in_); }
  template <class Int>
    requires std::is_integral_v<Int>
  void take(Int& value) {
    const uint64_t read = in_.varint();
    if constexpr (std::is_signed_v<Int>) {
      const auto wide = static_cast<int64_t>(read >> 1 ^ (~(read & 1) + 1));
      value = static_cast<Int>(wide);
      ok_ &= static_cast<int64_t>(value) == wide;
    } else {
      value = static_cast<Int>(read);
      ok_ &= value == read;
    }
  }
  template <class Tag, class Int>
  void take(Id<Tag, Int>& id) {
    take(id.value);
  }
  template <class Enum>
  void take(Choice<Enum>& value) {
    const auto byte = in_.fixed<uint8_t>();
    const bool known = byte <= static_cast<uint8_t>(value.last);
    ok_ &= known;
    if (known) value.value = static_cast<Enum>(byte);
  }
  template <class Value>
  void take(std::optional<Value>& value) {
    bool there = false;
    take(there);
    if (there) take(value.emplace());
  }
  template <class A, class B>
  void take(std::pair<A, B>& pair) {
    take(pair.first);
    take(pair.second);
  }
  template <class... Kinds>
  void take(std::variant<Kinds...>& value) {
    const auto index = in_.fixed<uint8_t>();
    ok_ &= index < sizeof...(Kinds);
    size_t kind = 0;
    ((kind++ == index ? take(value.template emplace<Kinds>()) : void()), ...);
  }
  template <class Value>
  void take(std::vector<Value>& list) {
    const uint64_t count = in_.varint();
    ok_ &= count <= in_.remaining();  // each has a byte at least
    list.clear();                     // of what stands there by default
    for (uint64_t i = 0; i < count && ok(); ++i) take(list.emplace_back());
  }
  template <class Struct>
    requires requires(Struct& value, StructReader& reader) { fields_of(value, reader); }
  void take(Struct& value) {
    fields_of(value, *this);
  }
  ByteReader& in_;
  bool ok_ = true;
};

template <class Struct>
std::string write_fields(Struct value) {
  std::string bytes;
  StructWriter writer(&bytes);
  writer(value);
  return bytes;
}

template <class Struct>
bool read_fields(std::string_view bytes, Struct* value) {
  ByteReader in(bytes);
  StructReader reader(&in);
  reader(*value);
  return reader.ok() && in.done();
}
}  // namespace rs
