#include "streams/parts.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"

namespace rs::streams {
namespace {
constexpr uint64_t kPartOverheadBytes = 256;  // Bounds the number of empty parts too.
}

StatusOr<storage::Appended::Outcome> StagedParts::stage(const Key& key, uint32_t part, std::string text,
                                                        int64_t now_ns) {
  using Outcome = storage::Appended::Outcome;
  const auto found = appends_.find(key);
  const size_t staged = found == appends_.end() ? 0 : found->second.pieces.size();
  if (part < staged && *found->second.pieces[part] == text) return Outcome::kStaged;
  if (part != staged) {
    if (part < staged) drop(key);  // The client has begun the append again with other parts.
    return Outcome::kRestart;
  }
  if (staged > 0 && found->second.text_bytes + text.size() > storage::kMaxAppendBytes) {
    drop(key);
    return append_too_large();
  }
  // An older append takes the memory of newer ones. Otherwise all of them could wait for each other.
  while (bytes_ + text.size() + kPartOverheadBytes > max_bytes_)
    if (staged == 0 || !drop_newer_than(found->second.number))
      return make_error(ErrorId::kStreamBusy, "the stream's owner has no memory left for the parts of long appends");
  Staged& append = appends_[key];
  if (staged == 0) append.number = ++begun_;
  bytes_ += text.size() + kPartOverheadBytes;
  append.text_bytes += text.size();
  append.active_ns = now_ns;
  append.pieces.push_back(std::make_shared<const std::string>(std::move(text)));
  return Outcome::kStaged;
}

std::optional<Pieces> StagedParts::before(const Key& key, uint32_t last_part) const {
  if (last_part == 0) return Pieces();
  const auto found = appends_.find(key);
  if (found == appends_.end() || found->second.pieces.size() != last_part) return std::nullopt;
  return found->second.pieces;
}

void StagedParts::drop(const Key& key) {
  const auto found = appends_.find(key);
  if (found == appends_.end()) return;
  const uint64_t cost = found->second.text_bytes + found->second.pieces.size() * kPartOverheadBytes;
  RS_CHECK(bytes_ >= cost, "staged parts were counted");
  bytes_ -= cost;
  appends_.erase(found);
}

// Drops the newest append, unless that is the one with this number.
bool StagedParts::drop_newer_than(uint64_t number) {
  const auto newest = std::ranges::max_element(appends_, {}, [](const auto& append) { return append.second.number; });
  if (newest->second.number == number) return false;
  drop(Key(newest->first));
  return true;
}

void StagedParts::drop_idle(int64_t now_ns) {
  std::vector<Key> idle;
  for (const auto& [key, append] : appends_)
    if (now_ns - append.active_ns >= kIdleNs) idle.push_back(key);
  for (const Key& key : idle) drop(key);
}

Status append_too_large() {
  return make_error(ErrorId::kStreamAppendSize,
                    absl::StrCat("an append to a stream is limited to ", storage::kMaxAppendBytes >> 20, " MiB"));
}
}  // namespace rs::streams
