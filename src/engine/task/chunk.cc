#include "engine/task/chunk.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/variants.h"

namespace rs {
namespace {
constexpr uint8_t kHasPartition = 0x80;  // A flag beside the stored kind.

uint64_t origin_seed(const Origin& origin) {
  return origin.task.value * 0x9E3779B97F4A7C15u + origin.split * 0xC2B2AE3D27D4EB4Fu + origin.piece;
}
}  // namespace

uint64_t chunk_digest(const Chunk& chunk) { return hash64(*chunk.payload, origin_seed(chunk.origin)); }

Chunk make_chunk(Epoch epoch, Origin origin, PayloadKind kind, std::string payload, uint64_t tuples) {
  RS_CHECK(!payload.empty(), "an empty chunk says nothing");
  Chunk chunk{epoch, origin, kind, tuples, 0, std::make_shared<const std::string>(std::move(payload))};
  chunk.digest = chunk_digest(chunk);
  return chunk;
}

StatusOr<Chunk> loaded(Chunk chunk) {
  if (chunk.payload) return chunk;
  RS_CHECK(chunk.stored != nullptr, "a chunk is in memory or on disk");
  RS_ASSIGN_OR_RETURN(payload, chunk.stored->read());
  chunk.payload = payload;
  chunk.stored = nullptr;
  return chunk;
}

Chunk without_keys(Chunk chunk) {
  if (chunk.kind != PayloadKind::kKeyed) return chunk;
  std::string lines;
  ByteReader in(*chunk.payload);
  while (!in.done()) {
    in.string();
    lines += in.string();
  }
  RS_CHECK(in.ok(), "a chunk is as its sender made it");
  Chunk plain = make_chunk(chunk.epoch, chunk.origin, PayloadKind::kLines, std::move(lines), chunk.tuples);
  plain.place = std::move(chunk.place);
  plain.partition = std::move(chunk.partition);
  return plain;
}

void sort_by_split(std::vector<Chunk>* chunks) {
  std::stable_sort(chunks->begin(), chunks->end(),
                   [](const Chunk& a, const Chunk& b) { return a.origin.split < b.origin.split; });
}

void encode_chunk_head(const Chunk& chunk, std::string* out) {
  put_varint(out, chunk.epoch.value);
  put_varint(out, chunk.origin.task.value);
  put_varint(out, chunk.origin.split);
  put_varint(out, chunk.origin.piece);
  const bool has_partition = chunk.partition && !broken(Variant::kPartitionNotLogged);
  out->push_back(static_cast<char>(static_cast<uint8_t>(chunk.kind) | (has_partition ? kHasPartition : 0)));
  if (has_partition) {
    put_varint(out, chunk.partition->id);
    put_string(out, chunk.partition->name);
  }
  put_varint(out, chunk.tuples);
  put_fixed<uint64_t>(out, chunk.digest);
  put_varint(out, chunk.payload->size());
}

bool decode_chunk(ByteReader* in, Chunk* chunk) {
  chunk->epoch = Epoch(in->varint());
  chunk->origin.task = TaskId(static_cast<uint32_t>(in->varint()));
  chunk->origin.split = in->varint();
  chunk->origin.piece = static_cast<uint32_t>(in->varint());
  auto kind = in->fixed<uint8_t>();
  if ((kind & kHasPartition) != 0) chunk->partition = {in->varint(), std::string(in->string())};
  kind &= ~kHasPartition;
  chunk->tuples = in->varint();
  chunk->digest = in->fixed<uint64_t>();
  std::string_view payload = in->string();
  if (!in->ok() || kind > static_cast<uint8_t>(PayloadKind::kFailedLines) || payload.empty()) return false;
  chunk->kind = static_cast<PayloadKind>(kind);
  chunk->payload = std::make_shared<const std::string>(payload);
  return chunk->digest == chunk_digest(*chunk);
}
}  // namespace rs
