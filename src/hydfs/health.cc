#include "hydfs/health.h"

#include "base/bytes.h"

namespace rs::hydfs {
std::string encode(const NodeHealth& health) {
  std::string out;
  for (const uint64_t number :
       {health.disk_bytes, health.free_bytes, static_cast<uint64_t>(health.room), health.scrubbed_percent,
        health.bad_records, health.copy_bytes_per_s, uint64_t{health.groups.size()}})
    put_varint(&out, number);
  for (const GroupHealth& group : health.groups) {
    for (const uint64_t number :
         {uint64_t{group.group.value}, uint64_t{group.replicas}, uint64_t{group.in_doubt}, group.copy_bytes})
      put_varint(&out, number);
    put_string(&out, group.waits_for);
  }
  return out;
}

StatusOr<NodeHealth> decode_health(std::string_view bytes) {
  const Status malformed = absl::DataLossError("malformed node health report");
  ByteReader in(bytes);
  NodeHealth health;
  health.disk_bytes = in.varint();
  health.free_bytes = in.varint();
  const uint64_t room = in.varint();
  health.scrubbed_percent = in.varint();
  health.bad_records = in.varint();
  health.copy_bytes_per_s = in.varint();
  const uint64_t groups = in.varint();
  if (!in.ok() || room > static_cast<uint64_t>(Room::kNoAppends) || groups > kGroups) return malformed;
  health.room = static_cast<Room>(room);
  for (uint64_t i = 0; i < groups; ++i) {
    const uint64_t number = in.varint();
    if (number >= kGroups) return malformed;
    GroupHealth group{GroupId(static_cast<uint16_t>(number))};
    group.replicas = static_cast<uint32_t>(in.varint());
    group.in_doubt = in.varint() != 0;
    group.copy_bytes = in.varint();
    group.waits_for = in.string();
    if (!in.ok()) return malformed;
    health.groups.push_back(std::move(group));
  }
  if (!in.done()) return malformed;
  return health;
}
}  // namespace rs::hydfs
