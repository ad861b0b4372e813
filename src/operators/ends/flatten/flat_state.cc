#include "operators/ends/flatten/flat_state.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/task/chunk.h"
#include "operators/aggregate/faults.h"
#include "operators/ends/flatten/flatten.h"
#include "operators/order/sort/sorted_rows.h"

namespace rs::flatten {
void put_record_entry(std::string_view position, std::string_view record, std::string* payload) {
  RS_CHECK(!position.empty(), "the number 0 marks a path");
  put_varint(payload, position.size() + record.size());
  payload->append(position).append(record);
  put_varint(payload, position.size());
}

void put_path_entry(std::string_view position, bool has_value, std::string_view path, std::string* payload) {
  std::string key;
  put_string(&key, position);
  put_varint(&key, has_value ? 1 : 0);
  put_string(&key, path);
  put_string(payload, key);
  put_varint(payload, 0);
}

Status too_many_paths() {
  return make_error(
      ErrorId::kRowWidth,
      absl::StrCat("the records have more than ", kMaxFlatColumns, " different keys, which is the limit of csv:"),
      {{"next", "remove the object whose keys vary with `drop`, or `select` the columns"}});
}

FlatState::FlatState(Scratch* scratch) : records_(make_sorted_rows(scratch)) {}

Status FlatState::fold(std::string_view payload) {
  std::string records;
  for (ByteReader in(payload); !in.done();) {
    const std::string_view key = in.string();
    const uint64_t position_bytes = in.varint();
    if (!in.ok()) return aggregate::malformed_payload();
    if (position_bytes == 0) {
      RS_RETURN_IF_ERROR(fold_path(key));
      continue;
    }
    put_string(&records, key);
    put_varint(&records, position_bytes);
  }
  return records_->fold(records);
}

Status FlatState::fold_path(std::string_view key) {
  ByteReader in(key);
  const std::string_view position = in.string();
  const bool has_value = in.varint() != 0;
  const std::string_view path = in.string();
  if (!in.ok() || !in.done()) return aggregate::malformed_payload();
  Appearance& known = paths_.try_emplace(std::string(path), Appearance{std::string(position)}).first->second;
  if (position < known.position) known.position = position;
  known.has_value |= has_value;
  return paths_.size() > kMaxFlatColumns ? too_many_paths() : Ok();
}

std::vector<std::string> FlatState::columns(const std::vector<std::string>& first) const {
  std::set<std::string> all;
  std::vector<std::string> ordered;
  for (const std::string& path : first)
    if (all.insert(path).second) ordered.push_back(path);
  std::vector<std::pair<std::string_view, std::string_view>> later;
  for (const auto& [path, appearance] : paths_)
    if (all.insert(path).second) later.emplace_back(appearance.position, path);
  std::ranges::sort(later);
  for (const auto& [position, path] : later) ordered.emplace_back(path);
  std::erase_if(ordered, [&](const std::string& path) {
    const auto seen = paths_.find(path);
    const auto member = all.lower_bound(path + ".");
    return (seen == paths_.end() || !seen->second.has_value) && member != all.end() && member->starts_with(path + ".");
  });
  return ordered;
}

void FlatState::snapshot_paths(const Groups& sink) const {
  std::string payload;
  for (const auto& [path, appearance] : paths_) {
    put_path_entry(appearance.position, appearance.has_value, path, &payload);
    if (payload.size() >= kChunkBytes) sink(KeyGroup(0), std::exchange(payload, {}));
  }
  if (!payload.empty()) sink(KeyGroup(0), payload);
}

StatusOr<bool> FlatState::snapshot_step(const Groups& sink) {
  RS_ASSIGN_OR_RETURN(done, records_->snapshot_step(sink));
  if (done) snapshot_paths(sink);
  return done;
}

void FlatState::snapshot(const Groups& sink) const {
  records_->snapshot(sink);
  snapshot_paths(sink);
}
}  // namespace rs::flatten
