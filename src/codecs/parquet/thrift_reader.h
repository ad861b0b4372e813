// Reads Thrift's compact protocol, in which Parquet stores its metadata. After an error, ok() is false, values are
// zero, and all loops end.
#pragma once
#include <cstdint>
#include <string_view>

#include "base/bytes.h"
#include "codecs/message_types.h"

namespace rs::codecs {
// The reader stands before one value, at first a struct. Reading it as another type gives zero, and leaves it unread.
class ThriftReader {
 public:
  explicit ThriftReader(std::string_view bytes) : in_(bytes) {}
  bool ok() const { return in_.ok(); }
  void fail() { in_.raw(SIZE_MAX); }
  size_t remaining() const { return in_.remaining(); }

  bool boolean() { return take(kTrue); }
  int64_t integer() {
    if (take(kByte)) return in_.fixed<int8_t>();
    return take(kInt16) || take(kInt32) || take(kInt64) ? from_zigzag(in_.varint()) : 0;
  }
  std::string_view bytes() { return take(kBinary) ? in_.string() : std::string_view(); }

  // Calls `each` with the number of each field of a struct. A value that it does not read is skipped.
  template <class Each>
  void fields(const Each& each) {
    if (!take(kStruct)) return;
    uint64_t number = 0;
    while (const auto header = in_.fixed<uint8_t>()) {
      number = header >> 4 != 0 ? number + (header >> 4) : static_cast<uint64_t>(from_zigzag(in_.varint()));
      visit(header & 15, [&] { each(number); });
    }
  }

  // The same for the elements of a list.
  template <class Each>
  void elements(const Each& each) {
    if (!take(kList) && !take(kSet)) return;
    const auto header = in_.fixed<uint8_t>();
    for (uint64_t left = header >> 4 == 15 ? in_.varint() : header >> 4; left > 0 && ok(); --left)
      visit(element_type(header & 15), each);
  }

 private:
  enum Type { kTaken, kTrue, kFalse, kByte, kInt16, kInt32, kInt64, kDouble, kBinary, kList, kSet, kMap, kStruct };
  static constexpr int kMostDepth = 32;

  // Within a collection, a boolean has a byte of its own. Every element therefore consumes input.
  static int element_type(int type) { return type <= kFalse ? kByte : type; }

  bool take(Type type) {
    if (type_ != type) return false;
    type_ = kTaken;
    return true;
  }

  template <class Each>
  void visit(int type, const Each& each) {
    if (type == kTaken || type > kStruct || depth_ == kMostDepth) return fail();
    type_ = type;
    ++depth_;
    each();
    if (type_ != kTaken) skip();
    --depth_;
  }

  void skip() {
    integer();
    bytes();
    fields([](uint64_t) {});
    elements([] {});
    if (take(kDouble)) in_.raw(sizeof(double));
    uint64_t pairs = take(kMap) ? in_.varint() : 0;
    for (const int types = pairs > 0 ? in_.fixed<uint8_t>() : 0; pairs > 0 && ok(); --pairs)
      for (const int type : {types >> 4, types & 15}) visit(element_type(type), [] {});
    type_ = kTaken;
  }

  ByteReader in_;
  int type_ = kStruct, depth_ = 0;
};
}  // namespace rs::codecs
