// The log of a group in memory: heads by index, without a gap; a remnant is the head of all that it stands for. A hole
// is what can't be read on this disk (H7): an entry or a remnant, or several of them whose heads are unknown.
#pragma once
#include <cstdint>
#include <vector>

#include "hydfs/entry.h"
#include "hydfs/heads.h"

namespace rs::hydfs {
// A stretch of entries that one view ordered: what two replicas compare to find how far they agree.
struct Run {
  ViewNumber view;
  LogIndex last;
  bool operator==(const Run&) const = default;
};

class GroupLog {
 public:
  GroupLog() = default;
  GroupLog(std::vector<EntryHead> heads, std::vector<LogIndex> holes);  // holes by their last index

  LogIndex end() const { return heads_.end(); }
  Position last() const { return position(end()); }
  // What stands there; view 0 for index 0.
  Position position(LogIndex index) const;
  EntryHead at(LogIndex index) const { return heads_.covering(index); }  // of the entry, or what stands for it
  LogIndex first(LogIndex index) const { return heads_.first(index); }   // that the same head stands for
  uint64_t hash_at(LogIndex index) const;                                // of an entry, or the last of a remnant

  // The next entry or remnant, or one in the place of what it covers. Only holes can be covered in part, from their
  // front.
  void put(const EntryHead& head);
  // Returns the new end: a remnant whose last entries are cut goes as a whole.
  LogIndex cut(LogIndex last_kept);

  bool sound() const { return holes_.empty(); }
  LogIndex first_hole() const { return holes_.empty() ? LogIndex() : first(holes_.front()); }
  bool is_hole(LogIndex index) const;
  LogIndex end_of_holes(LogIndex index) const;  // that begin there
  void found_bad(LogIndex index);
  LogIndex readable_end() const { return sound() ? end() : LogIndex(first_hole().value - 1); }

  // By view, oldest first, up to the first hole. Few: one for each view that ordered something.
  std::vector<Run> runs() const;

  // The files whose deletion stands behind `from`, up to `to`; sorted.
  std::vector<Uuid> deleted(LogIndex from, LogIndex to) const;
  // Remnants take the place of all entries of these files up to the commit index. Those that are new.
  // `dropped`: single entries that go as well, in ascending order. `from`: nothing before this index goes.
  std::vector<EntryHead> sweep(const std::vector<Uuid>& deleted, LogIndex commit,
                               const std::vector<LogIndex>& dropped = {}, LogIndex from = LogIndex(1));
  // H10: what a reader is shown when so much is known to be committed.
  LogIndex shown(LogIndex commit) const;
  std::vector<EntryHead> heads() const { return heads_.all(); }  // A copy, for tests and the model check.

 private:
  Heads heads_;
  std::vector<LogIndex> holes_;  // the last index of each, ascending
  LogIndex floor_;               // of the remnants
};

// The last index up to which a log with these runs and `log` hold the same entries (H6: equal positions).
LogIndex agreed_with(const GroupLog& log, const std::vector<Run>& theirs);
}  // namespace rs::hydfs
