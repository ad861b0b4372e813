#include "hydfs/log.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/variants.h"
#include "hydfs/remnant.h"

namespace rs::hydfs {
GroupLog::GroupLog(std::vector<EntryHead> heads, std::vector<LogIndex> holes) : holes_(std::move(holes)) {
  std::sort(holes_.begin(), holes_.end());
  for (EntryHead& head : heads) {
    floor_ = std::max(floor_, floor_of(head));
    heads_.push_back(std::move(head));
  }
  RS_CHECK(holes_.empty() || holes_.back() <= end(), "a hole is inside the log");
}

Position GroupLog::position(LogIndex index) const {
  return index.value == 0 ? Position{} : Position{heads_.covering(index).at.view, index};
}

uint64_t GroupLog::hash_at(LogIndex index) const {
  if (index.value == 0) return 0;
  const EntryHead& head = heads_.covering(index);
  RS_CHECK(head.at.index == index, "inside of a remnant there are no hashes");
  return head.hash();
}

void GroupLog::put(const EntryHead& head) {
  const LogIndex first = head.first(), last = head.at.index;
  floor_ = std::max(floor_, floor_of(head));
  if (first == end().next()) return heads_.push_back(head);
  RS_CHECK(heads_.first(first) == first, "what is replaced begins where its successor does");
  RS_CHECK(last >= end() || heads_.first(last.next()) > last || is_hole(last.next()),
           "a hole alone is covered in part");
  std::erase_if(holes_, [&](LogIndex hole) { return hole >= first && hole <= last; });
  heads_.replace(first, last, &head);
}

LogIndex GroupLog::cut(LogIndex last_kept) {
  RS_CHECK(last_kept <= end(), "cut what is there");
  if (last_kept < end()) heads_.replace(last_kept.next(), end(), nullptr);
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
  const uint64_t stop = readable_end().value;
  for (uint64_t last = 1; last <= stop; ++last) {  // Runs are long, so the end of each is found by bisection.
    const ViewNumber view = position(LogIndex(last)).view;
    for (uint64_t beyond = stop + 1; last + 1 < beyond;) {
      const uint64_t middle = last + (beyond - last) / 2;
      (position(LogIndex(middle)).view <= view ? last : beyond) = middle;
    }
    runs.push_back({view, LogIndex(last)});
  }
  return runs;
}

std::vector<Uuid> GroupLog::deleted(LogIndex from, LogIndex to) const {
  std::vector<Uuid> files;
  for (LogIndex index = from.next(); index <= to;) {
    const EntryHead& head = heads_.covering(index);
    add_deleted(head, &files);
    index = head.at.index.next();
  }
  std::sort(files.begin(), files.end());
  return files;
}

std::vector<EntryHead> GroupLog::sweep(const std::vector<Uuid>& deleted, LogIndex commit,
                                       const std::vector<LogIndex>& dropped, LogIndex from) {
  RS_CHECK(sound() && commit <= end(), "only what is known is swept");
  RS_CHECK(from.value > 0, "indices begin at 1");
  const LogIndex old_end = end();
  std::vector<EntryHead> made;
  // The head before `from` is taken too, because it may be a remnant that the first new one joins.
  heads_.take_from(LogIndex(from.value - 1), [&](EntryHead head) {
    const bool remains = head.kind == EntryKind::kRemnant;
    const bool gone = remains || std::binary_search(deleted.begin(), deleted.end(), head.file) ||
                      std::binary_search(dropped.begin(), dropped.end(), head.at.index);
    if (!gone || head.at.index > commit) return heads_.push_back(std::move(head));
    const EntryHead remnant = remnant_of(head, std::max(commit, floor_));  // all below it is committed too
    const bool joined = end().value > 0 && heads_.back().kind == EntryKind::kRemnant && join(&heads_.back(), remnant);
    if (!joined) heads_.push_back(remnant);
    if (!joined && remains) return;
    if (made.empty() || made.back().first() != heads_.back().first()) made.emplace_back();
    made.back() = heads_.back();
  });
  RS_CHECK(end() == old_end, "a log ends where it did");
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
