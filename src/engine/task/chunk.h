// A chunk: what a channel carries. It is made once, by a source or a DURABLE task, and shared from then on.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "engine/log/stored_bytes.h"
#include "format/line_limit.h"

namespace rs {
constexpr size_t kChunkBytes = 256u << 10;  // a payload is closed when it reaches this; a long line may exceed it
constexpr size_t kKeyRoom = 4096;           // a stage may make so much more of a line: a key with its value behind it
constexpr size_t kLongestMadeLineBytes = 2 * kLargestLineLimitBytes;  // A longer one fits no frame between tasks.

enum class PayloadKind : uint8_t {
  kLines,        // complete lines
  kKeyed,        // varint key length, key, varint line length, line with its '\n'; repeated
  kEntries,      // partial aggregates (aggregate.h)
  kErrors,       // See row_errors.h.
  kFailedLines,  // See kept_errors.h.
};

// Where a chunk's content comes from: the last source or DURABLE task behind it, and the position there (E3). A
// TRANSPARENT task hands it on; `piece` counts what it made of one input chunk for one channel.
struct Origin {
  TaskId task;
  uint64_t split = 0;  // source: the split; DURABLE: the ordinal in its epoch. Orders chunks within an epoch
  uint32_t piece = 0;  // ordinal within the split; one channel carries a split's pieces in order
  auto operator<=>(const Origin&) const = default;
};

// Where in the input the lines of a chunk come from, for errors and the rows of a quarantine. Neither digests nor logs
// cover it.
struct InputPlace {
  static constexpr uint64_t kInName = UINT64_MAX;  // As the offset: `input` itself names the first line.
  std::string input;
  uint64_t offset = 0;
  bool exact = false;  // The payload is the input's bytes from there on. Otherwise it was made of lines from there on.
  bool operator==(const InputPlace&) const = default;
};

// The partition to which all rows of a chunk belong (T7). Logs hold it, but digests do not cover it.
struct ChunkPartition {
  uint64_t id = 0;
  std::string name = {};
  auto operator<=>(const ChunkPartition&) const = default;
};

struct Chunk {
  Epoch epoch;
  Origin origin;
  PayloadKind kind = PayloadKind::kLines;
  uint64_t tuples = 0;
  uint64_t digest = 0;
  std::shared_ptr<const std::string> payload;  // shared by sender and receivers until the last acknowledgement
  std::optional<InputPlace> place = {};        // Only in jobs that need it, and only up to the first DURABLE task.
  StoredPtr stored = {};  // Set instead of `payload` while a task holds the chunk on disk (spool.h).
  std::optional<ChunkPartition> partition = {};  // Only on a channel that carries partitions.
  size_t bytes() const { return payload ? payload->size() : stored->size(); }
};

// The same chunk with its payload in memory.
StatusOr<Chunk> loaded(Chunk chunk);

// The digest of an epoch on a channel is the sum of its chunks' digests: a multiset hash over origins and contents, so
// the order of arrival cannot matter (E3, docs/internals/design/engine.md#digests).
uint64_t chunk_digest(const Chunk& chunk);

Chunk make_chunk(Epoch epoch, Origin origin, PayloadKind kind, std::string payload, uint64_t tuples);

// The lines alone, for programs and files: keys are for routing.
Chunk without_keys(Chunk chunk);

// A split comes over one channel, in order; the splits of an epoch are its order (design.md section 3).
void sort_by_split(std::vector<Chunk>* chunks);

// For the task log, which relies on the payload being the last field.
void encode_chunk_head(const Chunk& chunk, std::string* out);  // All that precedes the bytes of its payload.
bool decode_chunk(class ByteReader* in, Chunk* chunk);  // false: malformed, or the digest is not that of the payload
}  // namespace rs
