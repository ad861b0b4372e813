// A stream with several partitions holds no lines itself (S9). Each partition is a stream of its own, whose name and id
// follow from those of the whole, and which therefore lies in another placement group.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "storage/protocol.h"

namespace rs::storage {
Target partition_target(const Target& stream, uint32_t partition);  // REQUIRES: the stream's id is known.
std::string_view stream_of(std::string_view name);             // Of a partition. Any other name is returned unchanged.
std::string_view shown_name(std::string_view name);            // The same for people: "web#3".
Status check_stream_or_partition_name(std::string_view name);  // kStreamName

// The partition that gets the lines with this key, or those of this producer. The rule never changes.
uint32_t partition_for(std::string_view key, size_t partitions);

struct Partition {
  Target target;
  Info info;  // Only the id, the offsets and the numbers of lines.
};
// Returns the partitions of a stream that Stat has described. For a file or any other stream, that is the target
// itself.
std::vector<Partition> partitions_of(Target target, const Info& info);

Status needs_one_partition(std::string_view stream, std::string_view what,
                           const std::string& next);  // kStreamPartitions
}  // namespace rs::storage
