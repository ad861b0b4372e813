#include "connectors/file/epoch_packer.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "connectors/partitioned/partitioning.h"
#include "engine/task/packed_output.h"

namespace rs {
EpochPacker::EpochPacker(const SinkSpecPhysical& sink, const Rules& rules, Spool* spool) : sink_(sink), spool_(*spool) {
  const Packing packing =
      sink.partitioning.empty() ? packing_of_sink(sink, rules) : packing_of_partitions(sink.partitioning);
  if (packing == Packing::kNone) return;
  RS_CHECK(sink.mode != SinkMode::kAppendLean, "a replay might be compressed differently, so the record has the bytes");
  packer_ = make_packer(packing);
  using namespace std::string_view_literals;
  constexpr std::string_view kGzip = "\x1f\x8b\x08\0\0\0\0\0\0\xff\x03\0\0\0\0\0\0\0\0\0"sv;
  constexpr std::string_view kZstd = "\x28\xb5\x2f\xfd\x20\0\x01\0\0"sv;
  if (sink.partitioning.empty()) empty_member_ = packing == Packing::kGzip ? kGzip : kZstd;
}

Status EpochPacker::pack_epoch(Epoch epoch, bool begins_file, std::vector<Chunk>* chunks) {
  constexpr size_t kSortedBytes = size_t{4} << 20;  // Each partition gets a member for so many bytes of the epoch.
  const bool has_lines = std::ranges::any_of(*chunks, [](const Chunk& chunk) { return chunk.bytes() > 0; });
  if (!packer_ || (!has_lines && !begins_file)) return Ok();
  std::optional<PartitionedLines> partitions;
  if (!sink_.partitioning.empty()) {
    RS_ASSIGN_OR_RETURN(partitioning, decode_partitioning(sink_.partitioning));
    partitions.emplace(std::move(partitioning));
  }
  std::string packed;
  const auto keep = [&] {
    if (packed.empty()) return;
    chunks->push_back(spool_.keep(make_chunk(epoch, Origin(), PayloadKind::kLines, std::exchange(packed, {}), 0)));
  };
  for (Chunk& chunk : std::exchange(*chunks, {})) {
    RS_ASSIGN_OR_RETURN(text, loaded(std::exchange(chunk, {})));
    if (partitions) {
      RS_RETURN_IF_ERROR(partitions->add(*text.payload));
      if (partitions->bytes() >= kSortedBytes) packed += partitions->take_packed(packer_.get());
    } else {
      packer_->add(*text.payload, &packed);
    }
    if (packed.size() >= kChunkBytes) keep();
  }
  if (partitions)
    packed += partitions->take_packed(packer_.get());
  else
    packer_->finish(&packed);
  keep();
  return Ok();
}
}  // namespace rs
