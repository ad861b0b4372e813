// Writes and reads the state of a partition, which may be larger than memory. It consists of small items and of texts.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/status.h"

namespace rs {
class ScratchFile;
}

namespace rs::over {
class PieceWriter {
 public:
  // Without a file, all bytes stay in the buffer.
  explicit PieceWriter(std::string* buffer, ScratchFile* file = nullptr) : buffer_(*buffer), file_(file) {}
  std::string* next();  // The caller appends an item or a text to the result.
  Status finish();      // REQUIRES: there is a file.

 private:
  std::string& buffer_;
  ScratchFile* const file_;
  Status status_;
};

class PieceReader {
 public:
  explicit PieceReader(std::string_view bytes) : in_(bytes) {}
  explicit PieceReader(const ScratchFile* file) : in_(""), file_(file) {}
  ByteReader& next();         // The result has at least one whole item, unless the bytes end before that.
  std::string_view string();  // The result is valid until the next call of a method.
  bool ok() const { return in_.ok() && status_.ok(); }
  const Status& status() const { return status_; }  // An error of the disk.

 private:
  void fill(uint64_t bytes);

  ByteReader in_;
  const ScratchFile* const file_ = nullptr;
  uint64_t offset_ = 0;
  std::string buffer_;
  Status status_;
};
}  // namespace rs::over
