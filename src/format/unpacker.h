// Decoders for gzip, zstd and UTF-16. They take their input in pieces that may end anywhere.
#pragma once
#include <memory>
#include <span>
#include <string_view>

#include "format/packing.h"

namespace rs {
struct Unpacked {
  size_t eaten = 0, made = 0;  // Bytes of input and of output; both are 0 only if the input was empty.
  bool border = false;         // The file may end here.
};

class Unpacker {
 public:
  virtual ~Unpacker() = default;
  // kDataLoss says what is damaged; kOutOfRange means that decoding would take too much memory.
  virtual StatusOr<Unpacked> step(std::string_view packed, std::span<char> text) = 0;
};
std::unique_ptr<Unpacker> make_unpacker(Packing packing);
}  // namespace rs
