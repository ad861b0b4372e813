// Writes gzip members and zstd frames, and reads files that consist of them. "Member" stands for both.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "format/packing.h"

namespace rs {
// Returns kGzip for a name that ends in .gz, kZstd for .zst, in any case, and otherwise kNone.
Packing packing_of_name(std::string_view name);
// These two require kGzip or kZstd.
std::string_view extension_of(Packing packing);  // ".gz"
std::string_view program_of(Packing packing);    // "gzip"

// The bytes depend on the processor and on the version of the library. A writer that may write a place of a file twice
// must therefore keep them, and not compress the text again.
class Packer {
 public:
  virtual ~Packer() = default;
  // Both append to *packed. After finish(), which ends a member even if it has no text, add() begins the next one.
  virtual void add(std::string_view text, std::string* packed) = 0;
  virtual void finish(std::string* packed) = 0;
};
std::unique_ptr<Packer> make_packer(Packing packing);  // REQUIRES: kGzip or kZstd.

std::string pack(Packing packing, std::string_view text);  // Returns one member, or with kNone the text itself.

// Passes the text of consecutive members to `take` in pieces, until that returns false. Returns true if all of `packed`
// was read and it ends with a complete member. Errors: those of Unpacker::step().
StatusOr<bool> unpack(Packing packing, std::string_view packed, const std::function<bool(std::string_view)>& take);

// Returns up to `most_bytes` of the text with which the first bytes of a file begin, as far as they can be decoded.
std::string unpack_beginning(Packing packing, std::string_view beginning, size_t most_bytes);

// The refusal (kOutputExists) to append members to the file `name`, which holds something else.
Status other_packing(const std::string& name, Packing wanted);
}  // namespace rs
