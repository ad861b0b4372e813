// Recognizes a file of a log by its content. All files here may change while they are read.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "connectors/file/read_range.h"
#include "connectors/tail/mark.h"
#include "io/file.h"

namespace rs {
// The first byte from `offset` on that is not NUL, if there is one.
StatusOr<std::optional<uint64_t>> skip_nuls(io::File& file, uint64_t offset);

// The start of the line that has this offset, but at least `floor`.
StatusOr<uint64_t> start_of_line(io::File& file, uint64_t floor, uint64_t offset);
// The size of the first `size` bytes without the NULs at their end.
StatusOr<uint64_t> size_of_text(io::File& file, uint64_t size);

// Extends the mark's head to `bytes`, read at its start. NULs end a head, because they may be overwritten later.
void extend_head(std::string_view bytes, TailMark* mark);
// Moves the mark's position behind `lines`, which stand at that position.
void advance(std::string_view lines, TailMark* mark);

enum class Likeness {
  kOther,
  kShorter,   // It begins alike, but ends before what is known of the marked file.
  kDiverged,  // It has the head, but other bytes before the position.
  kSame,
};
// `head` gets the file's bytes at the mark's start.
StatusOr<Likeness> compare_with_mark(io::File& file, const TailMark& mark, std::string* head = nullptr);

// Whether `file` has the bytes that `copy` has from `offset` on. At most 64 KiB are compared.
StatusOr<bool> contains_copy(io::File& file, io::File& copy, uint64_t offset);

// Finds the mark's position in an edited file whose text begins at `start`: behind the last of the mark's last lines
// that is still there. At least half of these lines, and at least two, must occur exactly once and in their order.
StatusOr<std::optional<uint64_t>> find_position(io::File& file, uint64_t start, const TailMark& mark);
}  // namespace rs
