#include "streams/names.h"

#include <charconv>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "hydfs/name.h"

namespace rs::streams {
namespace {
// Parses "-1-2-3" into its numbers, each below 2^63. Returns none if the text is anything else.
std::vector<uint64_t> parse_numbers(std::string_view text) {
  std::vector<uint64_t> numbers;
  while (text.starts_with('-')) {
    const auto read = std::from_chars(text.data() + 1, text.data() + text.size(), numbers.emplace_back());
    if (read.ec != std::errc() || numbers.back() > uint64_t{INT64_MAX}) return {};
    text.remove_prefix(static_cast<size_t>(read.ptr - text.data()));
  }
  return text.empty() ? numbers : std::vector<uint64_t>();
}
}  // namespace

std::string definition_name(std::string_view stream) { return std::string(kDefinitionFolder).append(stream); }

std::string data_prefix(const Uuid& stream) { return std::string(kDataFolder) + uuid_text(stream) + "/"; }

std::string data_name(const DataName& name, hydfs::GroupId group) {
  RS_CHECK(name.number > 0 && group.value < hydfs::kGroups, "a journal's number and an existing group");
  std::string stem = absl::StrCat(data_prefix(name.stream), name.segment ? "segment-" : "journal-", name.number, "-");
  if (const std::optional<Bounds>& b = name.segment)
    absl::StrAppend(&stem, b->first, "-", b->end, "-", b->first_line, "-", b->end_line, "-", b->oldest_ns, "-",
                    b->newest_ns, "-");
  for (uint64_t salt = 0;; ++salt) {
    std::string salted = absl::StrCat(stem, salt);
    if (hydfs::group_of(salted) == group) return salted;
  }
}

std::optional<DataName> parse_data_name(std::string_view name) {
  constexpr size_t kIdBytes = 36, kKindBytes = 8;
  if (!name.starts_with(kDataFolder) || name.size() < kDataFolder.size() + kIdBytes + kKindBytes) return std::nullopt;
  name.remove_prefix(kDataFolder.size());
  const std::optional<Uuid> stream = parse_uuid(name.substr(0, kIdBytes));
  const std::string_view kind = name.substr(kIdBytes, kKindBytes);
  const std::vector<uint64_t> n = parse_numbers(name.substr(kIdBytes + kKindBytes));
  if (!stream || n.empty() || n[0] == 0) return std::nullopt;
  if (kind == "/journal" && n.size() == 2) return DataName{*stream, n[0]};
  if (kind != "/segment" || n.size() != 8 || n[1] >= n[2] || n[3] >= n[4] || n[5] > n[6]) return std::nullopt;
  return DataName{*stream, n[0],
                  Bounds{n[1], n[2], n[3], n[4], static_cast<int64_t>(n[5]), static_cast<int64_t>(n[6])}};
}

Uuid journal_id(const Uuid& stream, uint64_t number) {
  return derived_uuid(absl::StrCat("stream journal ", uuid_text(stream), " ", number));
}

Status missing_stream(const std::string& name) {
  return make_error(
      ErrorId::kStreamMissing, "stream " + name + " does not exist",
      {{"name", name},
       {"next", "check the name with `rainstorm stream ls`, or run `rainstorm stream create " + name + "`"}});
}
}  // namespace rs::streams
