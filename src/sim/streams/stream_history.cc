#include "sim/streams/stream_history.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace rs::sim {
std::string stream_line(std::string_view author, uint64_t append, uint64_t line, size_t padding) {
  return absl::StrCat(std::string(author), " ", append, " ", line, " ", std::string(padding, '.'), "\n");
}

void StreamHistory::acknowledged(const storage::Appended& answer, const std::string& text, int64_t sent_ns) {
  RS_CHECK(!text.empty(), "simulated clients append something");
  if (answer.bytes != text.size() || std::cmp_not_equal(answer.lines, std::ranges::count(text, '\n')))
    return verdict_.breach(Invariant::kAppendOnce,
                           absl::StrCat("the answer at ", answer.offset, " is another append's"));
  appends_.try_emplace(answer.offset + answer.bytes, Acknowledged{answer.offset, sent_ns, clock_.wall_ns()});
  read(answer.offset, text);
}

void StreamHistory::read(uint64_t offset, std::string_view text) {
  if (known_.size() < offset + text.size()) known_.resize(offset + text.size());
  for (size_t i = 0; i < text.size(); ++i) {
    if (known_[offset + i] != '\0' && known_[offset + i] != text[i])
      return verdict_.breach(Invariant::kSeen, absl::StrCat("byte ", offset + i, " of the stream has two values"));
    known_[offset + i] = text[i];
  }
}

void StreamHistory::check_stat(const storage::Stat& request, const storage::Info& info, uint64_t end_before) {
  if (info.range.end < end_before)
    verdict_.breach(Invariant::kAppendStays,
                    absl::StrCat("the stream ends at ", info.range.end, " after ", end_before, " was acknowledged"));
  check_retention(info);
  if (!request.time_ns) return;
  const uint64_t offset = info.offset_at_time;
  const auto before = appends_.find(offset), after = appends_.upper_bound(offset);
  const bool skips =
      offset > info.range.first && before != appends_.end() && before->second.sent_ns >= *request.time_ns;
  const bool is_early = offset < info.range.end && after != appends_.end() && after->second.offset <= offset &&
                        after->second.answered_ns < *request.time_ns;
  if (skips || is_early || offset < info.range.first || offset > info.range.end)
    verdict_.breach(Invariant::kFilePrefix, absl::StrCat("offset ", offset, " is not the first one after its time"));
}

void StreamHistory::check_retention(const storage::Info& info) {
  const storage::Retention& keep = info.retention;
  const auto deleted = appends_.upper_bound(info.range.first);
  if (deleted == appends_.begin()) return;
  const bool too_old = keep.age_ns > 0 && clock_.wall_ns() - std::prev(deleted)->second.sent_ns >= keep.age_ns;
  const bool too_large = keep.bytes > 0 && info.range.end - info.range.first >= keep.bytes;
  if (!too_old && !too_large)
    verdict_.breach(Invariant::kAppendStays,
                    absl::StrCat("the bytes before ", info.range.first, " are gone within their retention"));
}

void StreamHistory::check_lines() {
  std::map<std::string, std::pair<uint64_t, uint64_t>> last;  // By author: append and line.
  std::istringstream lines(known_);
  for (std::string line; std::getline(lines, line);) {
    if (line.find('\0') != std::string::npos) continue;  // Retention deleted it before anybody read it.
    std::string author;
    std::pair<uint64_t, uint64_t> place;
    std::istringstream(line) >> author >> place.first >> place.second;
    const auto [entry, is_first] = last.try_emplace(author, place);
    if (!is_first && place <= entry->second)
      return verdict_.breach(Invariant::kAppendOnce, "this line is repeated or out of order: " + line);
    entry->second = place;
  }
}
}  // namespace rs::sim
