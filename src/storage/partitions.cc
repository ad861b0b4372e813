#include "storage/partitions.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/uuid.h"
#include "storage/start.h"

namespace rs::storage {
namespace {
constexpr size_t kIdDigits = 8;  // They keep a partition apart from one that a removed stream of this name has left.
}  // namespace

Target partition_target(const Target& stream, uint32_t partition) {
  RS_CHECK(stream.id != Uuid() && partition < kMaxPartitions, "the stream has this partition");
  const std::string id = uuid_text(stream.id);
  return {.name = absl::StrCat(stream.name, "#", partition, "#", id.substr(0, kIdDigits)),
          .id = derived_uuid(absl::StrCat("stream partition ", id, " ", partition))};
}

std::string_view stream_of(std::string_view name) { return name.substr(0, name.find('#')); }
std::string_view shown_name(std::string_view name) { return name.substr(0, name.rfind('#')); }

Status check_stream_or_partition_name(std::string_view name) {
  const std::string_view suffix = name.substr(stream_of(name).size());
  const auto is_allowed = [](char c) { return c == '#' || absl::ascii_isxdigit(static_cast<unsigned char>(c)); };
  const bool is_partition =
      std::ranges::count(suffix, '#') == 2 && suffix.size() <= kIdDigits + 4 && std::ranges::all_of(suffix, is_allowed);
  return check_stream_name(is_partition ? stream_of(name) : name);
}

uint32_t partition_for(std::string_view key, size_t partitions) {
  RS_CHECK(partitions > 0, "a stream has a partition");
  return static_cast<uint32_t>(hash64(key) % partitions);
}

std::vector<Partition> partitions_of(Target target, const Info& info) {
  target.id = info.id;
  if (info.partitions.empty()) return {{target, info}};
  std::vector<Partition> all;
  for (const PartitionRange& range : info.partitions) {
    if (all.size() == kMaxPartitions) break;
    const Target own = partition_target(target, static_cast<uint32_t>(all.size()));
    all.push_back({own,
                   {.id = own.id,
                    .range = {range.first, range.end},
                    .first_line = range.first_line,
                    .end_line = range.end_line,
                    .offset_at_time = range.offset_at_time}});
  }
  return all;
}

Status needs_one_partition(std::string_view stream, std::string_view what, const std::string& next) {
  return make_error(
      ErrorId::kStreamPartitions,
      absl::StrCat("stream:", std::string(stream), " has several partitions, so it has no ", std::string(what)),
      {{"next", next}});
}
}  // namespace rs::storage
