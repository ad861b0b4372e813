#include "hydfs/log.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/variants.h"
#include "hydfs/remnant.h"

namespace rs::hydfs {
GroupLog::GroupLog(std::vector<EntryHead> heads, std::vector<LogIndex> holes)
    : heads_(std::move(heads)), holes_(std::move(holes)) {
  std::sort(holes_.begin(), holes_.end());
  for (const EntryHead& head : heads_) floor_ = std::max(floor_, floor_of(head));
  RS_CHECK(holes_.empty() || holes_.back() <= end(), "a hole is inside the log");
}

// No head stands for less than one entry, so there are at most as many behind it as indices. Near the end, where nearly
// all look, that is the place.
size_t GroupLog::place(LogIndex index) const {
  RS_CHECK(index.value > 0 && index <= end(), "an index of the log");
  const uint64_t behind = end().value - index.value;
  const size_t least = behind < heads_.size() ? heads_.size() - 1 - behind : 0;
  if (heads_[least].at.index >= index) return least;
  const auto found = std::lower_bound(heads_.begin() + static_cast<int64_t>(least), heads_.end(), index,
                                      [](const EntryHead& head, LogIndex at) { return head.at.index < at; });
  return static_cast<size_t>(found - heads_.begin());
}

uint64_t GroupLog::hash_at(LogIndex index) const {
  if (index.value == 0) return 0;
  const EntryHead& head = at(index);
  RS_CHECK(head.at.index == index, "inside of a remnant there are no hashes");
  return head.hash();
}

void GroupLog::put(const EntryHead& head) {
  const LogIndex first = head.first(), last = head.at.index;
  floor_ = std::max(floor_, floor_of(head));
  if (first == end().next()) return heads_.push_back(head);
  const size_t from = place(first);
  RS_CHECK(first_at(from) == first, "what is replaced begins where its successor does");
  size_t to = from;
  while (to < heads_.size() && heads_[to].at.index <= last) ++to;
  RS_CHECK(to == heads_.size() || first_at(to) > last || is_hole(heads_[to].at.index),
           "a hole alone is covered in part");
  std::erase_if(holes_, [&](LogIndex hole) { return hole >= first && hole <= last; });
  const auto begin = heads_.begin() + static_cast<int64_t>(from);
  if (from == to) {
    heads_.insert(begin, head);
  } else {
    *begin = head;
    heads_.erase(begin + 1, heads_.begin() + static_cast<int64_t>(to));
  }
}

LogIndex GroupLog::cut(LogIndex last_kept) {
  RS_CHECK(last_kept <= end(), "cut what is there");
  while (end() > last_kept) heads_.pop_back();
  std::erase_if(holes_, [&](LogIndex hole) { return hole > end(); });
  return end();
}

bool GroupLog::is_hole(LogIndex index) const {
  return !holes_.empty() && index <= end() && std::binary_search(holes_.begin(), holes_.end(), at(index).at.index);
}

LogIndex GroupLog::end_of_holes(LogIndex index) const {
  LogIndex last(index.value - 1);
  while (last < end() && is_hole(last.next())) last = at(last.next()).at.index;
  return last;
}

void GroupLog::found_bad(LogIndex index) {
  if (!is_hole(index)) holes_.insert(std::upper_bound(holes_.begin(), holes_.end(), index), at(index).at.index);
}

std::vector<Run> GroupLog::runs() const {
  std::vector<Run> runs;
  const auto stop = sound() ? heads_.end() : heads_.begin() + static_cast<int64_t>(place(holes_.front()));
  for (auto next = heads_.begin(); next != stop;) {  // runs are long: leap to the end of each by bisection
    const ViewNumber view = next->at.view;
    next = std::partition_point(next, stop, [&](const EntryHead& head) { return head.at.view <= view; });
    runs.push_back({view, std::prev(next)->at.index});
  }
  return runs;
}

std::vector<Uuid> GroupLog::deleted(LogIndex from, LogIndex to) const {
  std::vector<Uuid> files;
  for (LogIndex index = from.next(); index <= to; index = at(index).at.index.next()) add_deleted(at(index), &files);
  std::sort(files.begin(), files.end());
  return files;
}

std::vector<EntryHead> GroupLog::sweep(const std::vector<Uuid>& deleted, LogIndex commit,
                                       const std::vector<LogIndex>& dropped) {
  RS_CHECK(sound() && commit <= end(), "only what is known is swept");
  std::vector<EntryHead> swept;
  std::vector<size_t> fresh;  // places in swept
  for (EntryHead& head : heads_) {
    const bool remains = head.kind == EntryKind::kRemnant;
    const bool gone = remains || std::binary_search(deleted.begin(), deleted.end(), head.file) ||
                      std::binary_search(dropped.begin(), dropped.end(), head.at.index);
    if (!gone || head.at.index > commit) {
      swept.push_back(std::move(head));
      continue;
    }
    const EntryHead remnant = remnant_of(head, std::max(commit, floor_));  // all below it is committed too
    const bool joined = !swept.empty() && swept.back().kind == EntryKind::kRemnant && join(&swept.back(), remnant);
    if (!joined) swept.push_back(remnant);
    const bool is_new = joined || !remains;
    if (is_new && (fresh.empty() || fresh.back() != swept.size() - 1)) fresh.push_back(swept.size() - 1);
  }
  RS_CHECK(heads_.empty() || swept.back().at.index == heads_.back().at.index, "a log ends where it did");
  heads_ = std::move(swept);
  std::vector<EntryHead> made;
  for (const size_t place : fresh) made.push_back(heads_[place]);
  for (const EntryHead& remnant : made) floor_ = std::max(floor_, floor_of(remnant));
  return made;
}

LogIndex GroupLog::shown(LogIndex commit) const {
  const LogIndex most = std::min(commit, readable_end());
  return most < floor_ && !broken(Variant::kHydfsShownTooEarly) ? LogIndex() : most;
}

LogIndex agreed_with(const GroupLog& log, const std::vector<Run>& theirs) {
  const std::vector<Run> ours = log.runs();
  auto mine = ours.rbegin();
  for (auto run = theirs.rbegin(); run != theirs.rend(); ++run) {
    while (mine != ours.rend() && mine->view > run->view) ++mine;
    if (mine == ours.rend()) break;
    if (mine->view == run->view) return std::min(mine->last, run->last);  // one view is one order
  }
  return LogIndex();
}
}  // namespace rs::hydfs
