// Result lines, key<TAB>number or the key alone, in pieces of whole lines.
#pragma once
#include <cstring>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "format/decimal.h"
#include "operators/aggregate/key.h"

namespace rs::aggregate {
constexpr size_t kPieceBytes = size_t{256} << 10;      // a longer line is a piece of its own
constexpr size_t kMaxBehindKey = 1 + kMaxDecimalText;  // a tab and a number

class LineWriter {
 public:
  explicit LineWriter(const std::function<void(std::string_view)>& sink)
      : sink_(sink), piece_(std::make_unique_for_overwrite<char[]>(kPieceBytes)) {}
  ~LineWriter() { flush(); }
  LineWriter(const LineWriter&) = delete;
  LineWriter& operator=(const LineWriter&) = delete;

  void add(std::string_view line) {
    if (used_ + line.size() + 1 > kPieceBytes) flush();
    if (line.size() + 1 > kPieceBytes) return sink_(std::string(line) + "\n");
    std::memcpy(piece_.get() + used_, line.data(), line.size());
    used_ += line.size();
    piece_[used_++] = '\n';
  }

  // print(char* to) writes what stands behind the key, at most kMaxBehindKey bytes, and answers where it ends.
  template <class Print>
  void add(const Key& key, Print print) {
    if (__builtin_expect(key.is_long(), 0)) return add(key.bytes(), print);
    if (used_ + sizeof key + kMaxBehindKey > kPieceBytes) flush();
    char* const at = piece_.get() + used_;
    std::memcpy(at, &key, sizeof key);  // the rest of the line overwrites what is not the key's
    char* const end = print(at + key.bytes().size());
    *end = '\n';
    used_ = static_cast<size_t>(end + 1 - piece_.get());
  }

  template <class Print>
  void add(std::string_view key, Print print) {
    if (used_ + key.size() + kMaxBehindKey + 1 > kPieceBytes) {
      char behind[kMaxBehindKey];
      return add(std::string(key).append(behind, print(behind)));
    }
    char* const at = piece_.get() + used_;
    char* const end = print(at + key.copy(at, key.size()));
    *end = '\n';
    used_ = static_cast<size_t>(end + 1 - piece_.get());
  }

  void flush() {
    if (used_ > 0) sink_({piece_.get(), used_});
    used_ = 0;
  }

 private:
  const std::function<void(std::string_view)>& sink_;
  std::unique_ptr<char[]> piece_;
  size_t used_ = 0;
};
}  // namespace rs::aggregate
