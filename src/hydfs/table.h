// What a group's log says when it is read from the start: names, files, writer sessions (H8, H17). A function of the
// log and of nothing else.
//
// A reader is shown the state at some commit index, though the table of a primary is folded to the end of its log: so
// everything here knows the index of the entry that made it.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "hydfs/entry.h"

namespace rs::hydfs {
struct Extent {
  LogIndex index;    // of the entry whose payload it is
  LogIndex visible;  // of the entry that made it part of the file
  uint64_t offset = 0;
  uint32_t length = 0;
};

struct FileRow {
  Uuid id;
  std::string name;
  LogIndex created, deleted;  // 0: not
  LogIndex first;             // No earlier entry names the file.
  uint64_t size = 0;          // at the end of the log
  uint64_t appends = 0;
  std::vector<Extent> extents;  // by offset; empty ones are left out

  bool exists(LogIndex commit) const {
    return created.value > 0 && created <= commit && (deleted.value == 0 || deleted > commit);
  }
  uint64_t size_at(LogIndex commit) const;
};

// What is to be done with a proposal (H8).
struct Verdict {
  enum class Kind {
    kNew,            // append it
    kRepeat,         // it is in the log already: `offset`, when `wait` is committed
    kExists,         // the name is taken
    kMissing,        // no such file, or not any more
    kFenced,         // of a writer that a newer one replaced, or other bytes under a used sequence
    kUnknownWriter,  // never "new"
    kOldSequence,    // it was appended: so long ago that its offset is forgotten, or before its abort came
    kGap,            // not the next one: `last` was the last
  };
  Kind kind = Kind::kNew;
  LogIndex wait;  // the answer waits until this index is committed; 0 with kNew: for its own
  uint64_t offset = 0;
  Sequence last;         // of the writer
  LogIndex note;         // of an OPEN_WRITER: the entry that holds the note of that last append; 0: it has none
  uint64_t appends = 0;  // of the file, including this one
};

class Table {
 public:
  // Proposals are heads without a position and without a previous hash.
  Verdict admit(const EntryHead& proposal) const;
  void fold(const EntryHead& head);  // the next entry, or a remnant that covers it
  bool is_deleted(const Uuid& file, LogIndex commit = LogIndex(UINT64_MAX)) const;
  // The file was deleted, and nobody is shown it any more: all but its id may go.
  void bury(const Uuid& file);
  LogIndex folded() const { return folded_; }
  bool fence_in_memory(const EntryHead& open);  // for a broken variant alone

  const FileRow* find(const Uuid& file) const;
  const FileRow* find_name(std::string_view name, LogIndex commit) const;  // nullptr: none at that index
  std::vector<const FileRow*> files(LogIndex commit) const;                // by name
  // The files whose names begin with `prefix`, by name. Files with other names cost no time.
  std::vector<const FileRow*> files_below(std::string_view prefix, LogIndex commit) const;
  uint64_t next_offset(const Uuid& file) const;

  // The EXPIREs of clients' sessions whose last entry stands at `upto` or before: at most `most` of them. Each call
  // looks at a bounded number of sessions, from where *place says; *place is empty again behind the last one.
  struct SessionPlace {
    Uuid file, writer;
    bool operator==(const SessionPlace&) const = default;
  };
  std::vector<EntryHead> idle_sessions(LogIndex upto, size_t most, SessionPlace* place) const;
  size_t writer_count() const;

  // H18: the aborts of all uploads that have staged parts.
  std::vector<EntryHead> staging_uploads() const;
  // The digest that a COMMIT_STAGE of this writer and sequence must carry. A node that resumed the upload can't know
  // it.
  uint64_t commit_digest(const EntryHead& commit) const;
  // The entries of living files that the log up to `commit` has made obsolete, in ascending order: staged parts that an
  // EXPIRE dropped, and a job's appends without bytes that H8 no longer remembers. Each is returned once.
  std::vector<LogIndex> take_dropped(LogIndex commit);
  bool has_dropped(LogIndex commit) const { return !dropped_.empty() && dropped_.begin()->first <= commit; }
  bool is_of_job(const EntryHead& head) const;  // Its writer is a job's.

 private:
  struct Done {
    Sequence sequence;
    uint64_t digest = 0, offset = 0;
    LogIndex at;
    bool only_note = false;  // The append was one entry, and added no bytes to the file.
  };
  struct Part {
    LogIndex index;
    uint32_t length = 0;  // of the file's bytes in it
    uint64_t digest = 0;
    bool noted = false;
  };
  struct Writer {
    bool known = false;  // false: a job's that expired, or an aborted upload; a late OPEN_WRITER is not new
    bool of_job = false;
    WriterEpoch epoch;
    Sequence last;
    LogIndex opened, note;
    std::vector<Done> done;  // the newest kKept
    Sequence staging;        // the sequence of `parts`
    std::vector<Part> parts;

    LogIndex last_entry() const;
    uint64_t parts_digest() const;
  };
  // What is left of a client's session that opened with epoch 1, made one append without a note, and was silent since.
  // Each command makes such a session, and each stays for a day: so it takes 40 bytes, and not those of a Writer.
  struct OneAppend {
    uint64_t digest = 0, offset = 0;
    LogIndex at;
  };
  struct WriterKey {
    Uuid file, writer;
    auto operator<=>(const WriterKey&) const = default;
  };
  static constexpr size_t kKept = 64;  // H8

  Verdict admit_create(const EntryHead& proposal) const;
  Verdict admit_open(const EntryHead& proposal) const;
  Verdict admit_abort(const EntryHead& proposal) const;
  Verdict admit_sequenced(const EntryHead& proposal) const;
  Verdict admit_staged(const EntryHead& proposal, const Writer& writer) const;
  Verdict refuse(Verdict::Kind kind, Sequence last = {}) const { return {kind, folded_, 0, last}; }
  const FileRow* named(std::string_view name) const;
  // nullptr: unknown. *room holds the writer if the table keeps it as OneAppend.
  const Writer* writer(const EntryHead& head, Writer* room) const;
  Writer& change_writer(const EntryHead& head);  // made if it is unknown
  void pack(const EntryHead& head);              // as OneAppend, if its session is one
  void forget_writers(const Uuid& file);
  FileRow& row(const EntryHead& head);
  void expire(const EntryHead& head);
  void name_file(const EntryHead& head);
  void add(FileRow* file, const Extent& extent, LogIndex visible);
  void finish(const EntryHead& head, uint64_t offset, LogIndex note);
  void commit_stage(const EntryHead& head);

  LogIndex folded_;
  std::map<std::string, std::vector<Uuid>, std::less<>> names_;  // newest last; older ones were deleted
  std::map<Uuid, FileRow> files_;
  absl::btree_set<Uuid> buried_;               // an id is never used twice (H15)
  std::multimap<LogIndex, LogIndex> dropped_;  // By the index of the entry that made them obsolete.
  std::map<WriterKey, Writer> writers_;
  std::map<Uuid, absl::btree_map<Uuid, OneAppend>> one_appends_;  // by file and writer; none of them is in writers_
};
}  // namespace rs::hydfs
