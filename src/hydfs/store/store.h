// The disk of one node: the logs of all its groups in one journal, with one fdatasync for whatever came together
// (H4), and the superblock (H2). What it promises:
//   * what was asked for is done in the order it was asked for: a row that was set before an entry was appended is
//     durable before that entry is;
//   * Durable names everything up to a number, and nothing is durable before it says so;
//   * an error of the disk is final (H16): Failed, and nothing more is done. The process ends, and its next boot trusts
//     no page of that file;
//   * a full disk is none: nothing is written before the disk has promised the room. Until then the store waits, and
//     answers readers. Some room is always kept ahead, so that what takes little (rows, views, removals) goes on.
//
// Threads: step() runs on the store's own loop; all else belongs to one owner thread. `wake` comes from the store's.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/status.h"
#include "hydfs/entry.h"
#include "io/clock.h"
#include "io/disk_space.h"
#include "io/file.h"
#include "io/runner.h"

namespace rs::hydfs {
using WriteId = Id<struct WriteTag, uint64_t>;  // of what was asked for, one more for each, from 1
using ReadId = Id<struct ReadTag, uint64_t>;

struct RecoveredGroup {
  ReplicaRow row;
  std::vector<EntryHead> log;   // from index 1 on, without a gap (GroupLog); all of it durable now
  std::vector<LogIndex> holes;  // the last index of each: its record is bad on this disk, and was durable once (H7).
                                // The head is known from elsewhere on the disk, or is all zero but `at.index`; then it
                                // stands for all behind the head before it
};
struct Recovered {
  uint64_t store = 0;  // random, drawn when the store was made: who has another is another store (H2)
  std::map<GroupId, RecoveredGroup> groups;  // that have a row
  bool empty = true;          // no replica was there, or it can't be read as a whole: all need new UUIDs (H2)
  bool tail_was_cut = false;  // or more was lost than the holes account for: each row is in doubt, durably (H7)
};

struct Durable {
  WriteId upto;
};
// Where the bytes of a payload lie. They never change there, but the file may be deleted at any time.
struct DiskPlace {
  std::string path;
  uint64_t offset = 0;
};
struct ReadDone {
  ReadId id;
  StatusOr<Payload> payload;  // kDataLoss: the record is bad, and a hole from now on. kNotFound: cut, or a remnant
  std::optional<DiskPlace> place = {};  // It answers locate() instead, unless the payload is bad or gone.
};
struct Failed {  // H16
  Status why;
};
struct FoundBad {  // by scrubbing or cleaning: this record can't be read any more, and is a hole from now on
  GroupId group;
  LogIndex index;
};
using StoreEvent = std::variant<Durable, ReadDone, Failed, FoundBad>;

struct StoreDeps {
  io::Directory* directory = nullptr;
  io::Random* random = nullptr;
  io::Clock* clock = nullptr;
  io::Runner* runner = nullptr;  // wakes the store's loop; whoever opened the store starts it there
  std::string folder;            // exists, and is locked by this process
  std::function<void()> wake;    // there is something to take; any thread
  io::DiskGauge space;           // where the folder is
};

struct StoreOptions {
  uint64_t segment_bytes = uint64_t{64} << 20;
  size_t group_bytes = size_t{4} << 20;            // of one fdatasync, for which what comes meanwhile waits
  size_t queued_bytes = size_t{32} << 20;          // asked for and not durable: full() from there on
  uint64_t scrub_bytes_per_s = uint64_t{8} << 20;  // 0: no scrubbing
};

struct StoreSpace {
  uint64_t live_bytes = 0;        // of payloads that can be read
  uint64_t disk_bytes = 0;        // of all files
  uint64_t scrubbed_percent = 0;  // of the sealed segments, in the present round of scrubbing
  int64_t sync_ns = 0;            // none of the last four syncs took less
  int64_t synced_ns = 0;          // when the last one ended
  io::DiskSpace disk;             // where the store is; `free` without what is asked for and not written
};

class Store final : public io::Loop {
 public:
  // Reads what is there, rewrites and syncs what may not be durable, and cuts a torn tail, which puts all rows in
  // doubt, durably. kJournalFormat: of a version that this one does not read. Other
  // errors: the disk did not say what it holds; that is not "empty".
  static StatusOr<std::unique_ptr<Store>> open(const StoreDeps& deps, const StoreOptions& options, Recovered* found);
  ~Store() override;
  io::Wake step() override;

  // The next one of its group, or in the place of what its head covers; holes are mended from their front. The space of
  // what a remnant stands for comes back. `read_here`: readers ask this node, so the system may keep it in memory.
  WriteId append(GroupId group, Entry entry, bool read_here = true);
  WriteId cut(GroupId group, LogIndex last_kept);  // entries behind it are no more (H7)
  WriteId set_row(GroupId group,
                  const ReplicaRow& row);      // a row without UUID forgets the group, log and all
  ReadId read(GroupId group, LogIndex index);  // also of what is not durable yet
  ReadId locate(GroupId group, LogIndex index);
  std::vector<StoreEvent> take();  // in the order they happened

  bool full() const;  // too much is under way: ask for no more appends until it is durable
  StoreSpace space() const;
  void close();  // the loop ends when what was asked for is durable, or at once when the disk has no room for it

 private:
  class Impl;
  explicit Store(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};
}  // namespace rs::hydfs
