#include "connectors/postgres/source/partitions.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/check.h"
#include "base/error.h"

namespace rs::postgres {
bool has_file(const TableVersion& version, uint32_t oid) {
  const auto file = std::ranges::lower_bound(version.files, std::pair(oid, 0U));
  return file != version.files.end() && file->first == oid;
}

std::string unreported_change(const TableVersion& before, std::span<const int64_t> links, const TableState& now) {
  RS_CHECK(std::ranges::is_sorted(now.files, {}, &TableState::File::oid), "the files can be searched");
  for (const auto& [oid, node] : before.files) {
    const auto file = std::ranges::lower_bound(now.files, oid, {}, &TableState::File::oid);
    if (file == now.files.end() || file->oid != oid) return "has lost a partition";
    if (file->node != node) return "has a partition that was truncated or rewritten";
  }
  for (const TableState::File& file : now.files) {
    const bool is_new = !has_file(before, file.oid);
    // A table's first file has its OID. Rows of an earlier file may still be in the stream.
    if (is_new && file.node != file.oid) return "has a new partition that was truncated or rewritten";
    if (file.link == 0 || std::ranges::binary_search(links, file.link)) continue;
    if (!is_new) return "has a partition that was attached again";
    if (!file.is_empty) return "has a new partition that may have brought rows";
  }
  return "";
}

std::vector<int64_t> links_of(std::span<const TableVersion> versions, std::span<const TableState> states) {
  RS_CHECK(versions.size() == states.size(), "each table has a version");
  std::set<int64_t> links;
  for (size_t i = 0; i < states.size(); ++i)
    for (const TableState::File& file : states[i].files)
      if (file.link != 0 && has_file(versions[i], file.oid)) links.insert(file.link);
  return {links.begin(), links.end()};
}

Status check_not_nested(std::span<const SourceTable> tables, std::span<const TableState> states) {
  RS_CHECK(tables.size() == states.size(), "each table has a state");
  std::map<uint32_t, size_t> places;
  for (size_t i = 0; i < tables.size(); ++i) places.emplace(tables[i].oid, i);
  for (size_t i = 0; i < tables.size(); ++i) {
    for (const uint32_t ancestor : states[i].ancestors) {
      if (!places.contains(ancestor)) continue;
      const SourceTable& whole = tables[places.at(ancestor)];
      return make_error(
          ErrorId::kTableNotFollowed,
          tables[i].text() + " cannot be followed: it is a partition of " + whole.text() +
              ", which the job follows too",
          {{"next", "follow " + whole.text() + " in its place, and choose the partition's rows with `where`"}});
    }
  }
  return Ok();
}
}  // namespace rs::postgres
