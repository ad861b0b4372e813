// hash64() of bytes that arrive in pieces.
#pragma once
#include <cstdint>
#include <memory>
#include <string_view>

namespace rs {
class StreamHash {
 public:
  StreamHash();
  ~StreamHash();
  void add(std::string_view bytes);
  uint64_t value() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};
}  // namespace rs
