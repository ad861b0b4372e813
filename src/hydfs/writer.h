// A writer's session with one file (H8, H9, H17): appends in the order in which they were made, many of them under way
// at once, each answered once. A fail-over is time that passes (caller.h).
//
// An append may be of any length. One that fits into an entry is one; a longer one is staged while it is written, and
// its last entry makes all of it part of the file. Who has the bytes at hand says append(), and they wait here for
// room; what add() was given before is the beginning of that append, and is staged meanwhile. Who must not hold more
// than what is under way asks room(), and says write() and commit().
//
// No outcome is guessed. An append that was answered with a place is in the file, on all members of the view. One that
// was refused is not, but for kFsFenced and kFsUnknownOutcome: an answer was lost, and what came of it can't be asked
// any more; the newer writer knows, by what it finds (Opened). The first failure ends the session for good.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hydfs/caller.h"

namespace rs::hydfs {
Status missing(const std::string& name);                                          // kFileMissing
Status refusal(Verdict::Kind verdict, const std::string& name);                   // of what is not kNew or kRepeat
constexpr int64_t kAsLongAsItTakes = int64_t{10} * 365 * 86'400 * 1'000'000'000;  // ten years of patience

struct WriterOptions {
  std::string name;  // of the file: says its group
  Uuid file;
  Uuid writer;
  WriterEpoch epoch{1};                  // fences lower ones of this writer
  uint32_t owner = kOfClient;            // or kOfJob
  bool creates = false;                  // the file is not there: the one append of this session makes it
  bool ensures = false;                  // the file may not be there yet: open() makes an empty one with this id
  int64_t patience_ns = 15'000'000'000;  // for each entry
  bool waits_for_room = true;            // false: a full disk ends the session, kFsNoSpace
};

struct Opened {
  Sequence last;     // of this writer's appends in the file, of all its epochs: nobody but this session adds any
  std::string note;  // of that append
  LogIndex index;    // a reader that is shown this index is shown all that (H10)
};
struct Written {
  uint64_t offset = 0;   // in the file
  LogIndex index;        // of the entry that made it part of the file
  uint64_t appends = 0;  // of the file, including this one
};

class Writer {  // the caller's thread
 public:
  // `moved`: an entry was answered, so there may be room, or the session has ended. It may end this object; `done`s
  // may not.
  Writer(Caller* caller, WriterOptions options, std::function<void()> moved);
  ~Writer();  // of what is under way it is not known whether it happens
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  // First, and once; but for a session that creates.
  void open(std::function<void(const StatusOr<Opened>&)> done);

  // Instead of open(): goes on with an upload that another node began with the same options, behind its first `parts`
  // parts (H18). Both nodes make the same entries, so it does not matter whose arrive first.
  void resume(uint32_t parts);

  // The note is kept with an append, and is no part of the file (E12). `done` may be called at once.
  using Done = std::function<void(const StatusOr<Written>&)>;
  using Pieces = std::vector<std::shared_ptr<const std::string>>;
  void append(Pieces bytes, std::string note, Done done);
  void add(Pieces::value_type bytes);  // the next append() begins with them
  // What was added since the last append() won't be part of the file. Staged entries are dropped by a higher epoch of
  // this writer (H17), so whoever replaces it must come with a higher one still.
  void drop();

  size_t room() const;                            // that write() takes now
  void write(const Payload& bytes);               // of the append that is being made
  void commit(std::string_view note, Done done);  // ends it

  // For uploads (H18). Both do nothing unless parts were staged, and nobody waits for their answers.
  void give_up();  // Frees the parts, unless they were committed.
  void keep_alive();

  const Status& status() const { return status_; }     // final, if it is not Ok
  uint64_t safe_bytes() const { return safe_bytes_; }  // durable on the replicas, visible or not
  size_t under_way() const { return calls_.size(); }

 private:
  using Answered = std::function<void(const StatusOr<Reply>&)>;
  struct Whole {
    Pieces bytes;
    std::string note;
    Done done;  // null: more bytes may come
  };
  struct Entry {
    EntryHead head;
    Payload payload;
    Answered answered;
  };
  EntryHead head(EntryKind kind) const;
  void pump();
  void renew();
  size_t waiting_bytes() const { return whole_->size() + buffer_.size(); }
  void copy(std::string_view bytes);
  Payload take();                 // what was written and is not on its way
  void begin(Answered answered);  // the session
  void stage(size_t note);        // the buffer, whose last `note` bytes are one
  void submit(Entry entry);
  void send(Entry entry);

  static constexpr size_t kMostEntries = 16;  // under way
  static constexpr uint64_t kMostAhead = 48;  // appends, before the oldest is answered: H8 keeps the last 64
  Caller& caller_;
  const WriterOptions options_;
  const GroupId group_;
  const std::function<void()> moved_;
  enum class Session { kNone, kOpening, kOpen } session_ = Session::kNone;
  WriterEpoch epoch_;
  bool renews_ = false;  // opens again with the next epoch, when all that is under way was answered
  Sequence last_;        // given to an append
  std::deque<Whole> waiting_;
  size_t piece_ = 0, taken_ = 0;  // of the first that waits: whole pieces, and bytes of the next, that are written
  // Of the append that is being made, what is not on its way: bytes that came as one, or copies of several.
  Payload whole_;
  std::string buffer_;
  std::string digests_;  // of its parts
  uint32_t parts_ = 0;
  bool staged_ = false;               // something, for an append that has not happened
  std::vector<Entry> held_;           // until the session is open; few: there is no room meanwhile
  std::map<CallId, Sequence> calls_;  // of which append
  uint64_t safe_bytes_ = 0;
  Status status_;
};
}  // namespace rs::hydfs
