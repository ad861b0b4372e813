// Compresses the epochs of a local sink. The sink records and writes the result as it does plain lines, so a recovery
// writes the bytes of the first compression again (E12e).
#pragma once
#include <memory>
#include <vector>

#include "engine/graph.h"
#include "engine/task/chunk.h"
#include "engine/task/spool.h"
#include "format/packer.h"

namespace rs {
class EpochPacker {
 public:
  EpochPacker(const SinkSpecPhysical& sink, const Rules& rules, Spool* spool);  // `sink` and `spool` outlive this.

  // Replaces the chunks of an epoch with pieces of one member or, for a partitioned output, with results of
  // PartitionedLines::take_packed(). An epoch without lines gives nothing, unless it `begins_file`. The chunks of a
  // plain output stay as they are.
  Status pack_epoch(Epoch epoch, bool begins_file, std::vector<Chunk>* chunks);

  // A member without text, with which a file begins that epochs are appended to. Its bytes never change, so it needs no
  // record. It is empty unless the output is one compressed file.
  std::string_view empty_member() const { return empty_member_; }

 private:
  const SinkSpecPhysical& sink_;
  Spool& spool_;
  std::string_view empty_member_;
  std::unique_ptr<Packer> packer_;  // Null if the output is plain.
};
}  // namespace rs
