#include "connectors/capture/partitions.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/check.h"
#include "base/error.h"

namespace rs::postgres {
bool has_file(const TableFiles& files, uint32_t oid) {
  const auto file = std::ranges::lower_bound(files, std::pair(oid, 0U));
  return file != files.end() && file->first == oid;
}

std::string unreported_change(const TableFiles& before, std::span<const int64_t> links, const TableState& now) {
  RS_CHECK(std::ranges::is_sorted(now.files, {}, &TableState::File::oid), "the files can be searched");
  for (const auto& [oid, node] : before) {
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

std::vector<int64_t> links_of(const TableState& state) {
  std::set<int64_t> links;
  for (const TableState::File& file : state.files)
    if (file.link != 0) links.insert(file.link);
  return {links.begin(), links.end()};
}

bool is_matched(const SourceTable& input, const TableState& state, std::span<const TableState> all) {
  if (!input.matches(state.name)) return false;
  if (!input.capture.is_pattern) return true;
  const auto is_offered = [&input](const TableState& table) {
    return input.capture.publication.empty() || table.membership != 0;
  };
  const auto stands_for_it = [&](const TableState& other) {
    return std::ranges::count(state.ancestors, other.oid) > 0 && matches_pattern(input.name.name, other.name.name) &&
           is_offered(other);
  };
  return is_offered(state) && (state.ancestors.empty() || std::ranges::none_of(all, stands_for_it));
}

Status check_not_nested(std::span<const SourceInput> inputs, std::span<const TableState> states) {
  std::map<uint32_t, const TableState*> followed;
  for (const TableState& state : states)
    for (const SourceInput& input : inputs)
      if (!input.is_dropped && is_matched(input.table, state, states)) followed.emplace(state.oid, &state);
  for (const auto& [oid, state] : followed) {
    for (const uint32_t ancestor : state->ancestors) {
      if (!followed.contains(ancestor)) continue;
      const std::string whole = "table " + followed.at(ancestor)->name.text();
      return make_error(ErrorId::kTableNotFollowed,
                        "table " + state->name.text() + " cannot be followed: it is a partition of " + whole +
                            ", which the job follows too",
                        {{"next", "follow " + whole + " in its place, and choose the partition's rows with `where`"}});
    }
  }
  return Ok();
}
}  // namespace rs::postgres
