// The local journal: the logs of all tasks of a job in one sequence of segments, with one fdatasync for whatever the
// tasks have appended meanwhile (E4, E9, E11). docs/internals/formats/journal.md says what is on disk, recover.h what
// is believed of it.
//
// Threads: step() runs on the journal's own loop; logs belong to their tasks; open() and close() may be called from
// any thread. The journal must outlive the logs and the records that it gave out.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "embedded/journal/queue.h"
#include "embedded/journal/recover.h"
#include "embedded/journal/segment_writer.h"
#include "engine/log/log.h"
#include "io/clock.h"
#include "io/file.h"
#include "io/runner.h"

namespace rs {
struct JournalDeps {
  io::Directory* directory = nullptr;
  io::Random* random = nullptr;
  io::Runner* runner = nullptr;  // wakes the loop; whoever made the journal starts it there
  std::string folder;            // exists, and is locked by this process
};

struct JournalOptions {
  uint64_t segment_bytes = 16u << 20;
  size_t group_bytes =
      1u << 20;                // one fdatasync takes about as long for 1 MiB as for 4 KiB, and 30 times as long for 8
  uint64_t keep_segments = 4;  // older ones are freed: small rests are carried on, tasks asked for a snapshot
  uint64_t carry_bytes = 1u << 20;  // what counts as a small rest
  uint64_t load_bytes = 2u << 20;   // open() leaves a larger log on disk, if its caller allows that.
};

struct JournalCounts {
  uint64_t groups = 0;  // written and synced
  uint64_t segments = 0, removed = 0, carried = 0;
  uint64_t rewritten = 0;     // groups of an unsynced tail, at the start
  bool tail_was_cut = false;  // at the start
};

class Journal final : public io::Loop, public LogStore {
 public:
  // Reads what is there, makes it durable, and begins a new segment behind it. kDataLoss: it is damaged where it was
  // durable once. kFailedPrecondition: of a format that this version does not read.
  static StatusOr<std::unique_ptr<Journal>> recover(const JournalDeps& deps, const JournalOptions& options = {});

  io::Wake step() override;
  StatusOr<std::unique_ptr<Log>> open(TaskId task, Incarnation writer, LogContents* contents,
                                      std::function<void()> woken) override;
  void close();   // the loop is done when what was appended is durable
  Status sync();  // Returns when what was appended is durable.
  journal::TaskRow row_of(TaskId task) { return queue_.row_of(task); }  // It counts only the durable records.
  // Returns the first record of a log, or nothing if that has none or a longer one.
  StatusOr<std::string> first_record(TaskId task, size_t most_bytes);
  // Returns the first of kIncarnationBlock incarnations that are higher than all earlier ones of this state.
  static constexpr uint64_t kIncarnationBlock = 1U << 12;
  StatusOr<Incarnation> take_incarnations();
  Status status() const { return queue_.status(); }
  JournalCounts counts();
  std::vector<TaskId> tasks() const { return queue_.tasks(); }  // that have records
  uint64_t start_number() const { return start_number_; }       // rises with each start: what incarnations are made of

 private:
  class StoredRecord;
  Journal(const JournalDeps& deps, const JournalOptions& options, uint64_t state);
  Status begin(journal::Recovered recovered);
  StatusOr<bool> advance();  // whether there is more to do
  Status write_waiting();
  Status commit_waiting(journal::Batch first, bool has_more);
  StatusOr<journal::Place> commit(std::string group);
  Status make_room(uint64_t group_bytes);
  Status carry();
  StatusOr<std::vector<LogRecord>> read(const journal::TaskIndex& index, bool may_stay_on_disk);

  const JournalDeps deps_;
  const JournalOptions options_;
  journal::CommitQueue queue_;

  // Of whoever holds the writer's turn.
  journal::SegmentWriter writer_;
  uint64_t first_ = 0;  // oldest segment on disk
  uint64_t start_number_ = 0;
  uint64_t incarnations_ = 0;  // Those that have been taken with that number.
  bool marked_ = true;         // a mark behind the last commit is written
  JournalCounts counts_;
};
}  // namespace rs
