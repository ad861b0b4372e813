// What tasks write into their logs (docs/internals/formats/task-log.md). A record is a sequence of sections; an epoch's
// sections run from BEGIN to COMMIT, over several records when they are more than 1 MiB, and mean nothing
// without the COMMIT (E4).
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "engine/log/log.h"
#include "engine/source/split.h"
#include "engine/task/chunk.h"
#include "engine/task/inbox.h"
#include "engine/task/key_set.h"

namespace rs {
enum class Section : uint8_t {
  kBegin = 1,     // an epoch's sections follow; unfinished ones before it are void
  kState = 2,     // a payload that the state folds (aggregates)
  kOutput = 3,    // out-channel, chunk
  kBytes = 4,     // bytes of a file sink's epoch (E12a)
  kCommit = 5,    // EpochRecord
  kSource = 6,    // SourceRecord; stands alone
  kGroup = 7,     // snapshot: key group, payload
  kSnapshot = 8,  // SnapshotRecord: the groups since the last kSnapshotBegin count
  kSnapshotBegin = 9,
  kSynced = 10,          // SyncedRecord (E12a)
  kFinal = 11,           // FinalRecord (E12a)
  kFinished = 12,        // the output stands under its name
  kCounted = 13,         // CountedRecord; stands alone
  kPart = 14,            // of a body that is longer than a record: its number from 0, bytes
  kRest = 15,            // behind the parts: the section's kind, the rest of its body
  kTimedSource = 16,     // The clocks of a SourceRecord, then the body of kSource.
  kSeal = 17,            // SealRecord (E12c); stands alone.
  kRejected = 18,        // RejectedRecord (E21); stands alone.
  kFilteredSource = 19,  // The key filters of a SourceRecord, then the body of kTimedSource.
  kContinued = 20,       // The open snapshot begins with the state that the log holds before it (V10).
  kLink = 21,            // The log continues another one. Its store removes this record (embedded/linked_log.h).
};

// An operator in event time fires timers beyond its watermark during a pause, and earlier rows are then late (T5).
struct FiredTimers {
  int64_t until = kNoWatermark;  // The time of the last such timer.
  uint64_t late_rows = 0;
  bool operator==(const FiredTimers&) const = default;
};
template <class Fields>
void fields_of(FiredTimers& timers, Fields& f) {
  f(timers.until, timers.late_rows);
}

// How far time had advanced in a DURABLE task after an epoch (T4, T7). Only jobs with watermarks record it.
struct TimeRecord {
  TimeProgress progress;
  std::vector<int64_t> watermarks = {};    // What END carried, for each OutputSpec. Snapshots have none.
  std::string clocks = {};                 // Clocks::encode(), if an output has a clock.
  std::vector<InputStatus> statuses = {};  // Like `watermarks`. Those at the end that say nothing are left out.
  FiredTimers timers = {};
};
// The later of the two in each member.
TimeProgress furthest(const TimeProgress& a, const TimeProgress& b);

struct EpochRecord {
  Epoch epoch;
  bool final = false;
  int64_t time_ns = 0;
  std::vector<bool> finals;                     // of the in-channels
  std::vector<uint64_t> digests;                // of the in-channels, this epoch
  bool outputs_from_state = false;              // they are made again from the state, and not in the log
  uint64_t sections = 0;                        // between BEGIN and COMMIT
  uint64_t offset = 0, length = 0, digest = 0;  // file sink: where the epoch's bytes stand
  uint64_t tuples = 0;                          // file sink: written so far, this epoch included
  std::optional<TimeRecord> time = {};
  bool is_filling = false, lacks_input = false;  // See ClosedEpoch.
};

struct SourceShare {  // what one source task has of an epoch
  std::vector<Split> splits;
  bool final = false;
};
constexpr size_t kMinPositionBytes = 5;
struct SourceRecord {
  Epoch epoch;
  int64_t time_ns = 0;
  std::vector<SourceShare> shares;         // the pacer's: for each source; else its own alone
  std::string position = {};               // In the pacer's record: SplitEnumerator::position().
  std::string clocks = {};                 // The clocks of its partitions after this epoch (T6). Empty if it has none.
  std::vector<OutputFilter> filters = {};  // Those that this task has applied to its splits of the epoch.
};

struct CountedRecord {  // of this source task, in all its lives
  Epoch epoch;          // up to its end
  uint64_t tuples = 0, bytes = 0;
  struct Input {
    uint64_t generation = 0, tuples = 0;
  };
  std::vector<Input> inputs = {};  // In a job that isolates failures: one for each slot (input_slots.h).
};

struct SnapshotRecord {
  Epoch epoch;
  Incarnation incarnation;
  uint64_t groups = 0, hash = 0;
  InboxState inbox;
  std::optional<TimeRecord> time = {};
};
// The ids that the members of a circuit have in the next layout. Those that it removes are left out.
using MemberIds = std::map<TaskId, TaskId>;

struct SyncedRecord {
  uint64_t offset = 0;  // the output is durable up to here, which is the end of inbox.last
  uint64_t tuples = 0;
  InboxState inbox;
};
struct FinalRecord {
  std::string temporary;
  uint64_t inode = 0, length = 0, digest = 0;
};

// Assigns the logged bytes of a run of epochs to objects, before any of them is uploaded (E12c).
struct SealRecord {
  Epoch first, last;
  uint64_t sequence = 0;      // The number of the first object.
  uint64_t object_bytes = 0;  // An object ends with the chunk that brings it to this size.
  uint64_t digest = 0;        // Of the digests of these epochs.
};

// The rows of one epoch that a sink's server has rejected (E21). It replaces earlier records of that epoch.
struct RejectedRecord {
  struct Row {
    uint64_t chunk = 0;            // The digest of its chunk.
    uint64_t copy = 0;             // The number of earlier chunks of the epoch with the same digest.
    uint64_t begin = 0, size = 0;  // Its bytes in that chunk, with the line feed.
    std::string text = {};         // What the quarantine gets (engine/errors/quarantine_row.h).
  };
  Epoch epoch;
  std::vector<Row> rows = {};
};

// What a token sink writes beside the bytes of an epoch, which is inbox.last (E12).
struct TokenRecord {
  uint64_t tuples = 0;  // written so far, this epoch included
  InboxState inbox;
  // The first chunks of the next epoch that the output holds too, if that is too large for one append.
  struct Part {
    uint64_t chunks = 0, digest = 0;  // The sum of their digests.
  } part = {};
};
std::string encode_token(const TokenRecord& record);
StatusOr<TokenRecord> decode_token(std::string_view token);  // RS STATE_DAMAGED

// Writes sections; starts a new record when the present one has reached 1 MiB.
class SectionWriter {
 public:
  explicit SectionWriter(Log* log) : log_(log) {}
  void begin();
  void state(std::string_view payload);
  void output(size_t out, const Chunk& chunk);
  void bytes(std::string_view bytes);
  void commit(EpochRecord record);
  void source(const SourceRecord& record);
  void counted(const CountedRecord& record);
  void snapshot_begin();
  void group(KeyGroup group, std::string_view payload);
  void continued(const std::optional<MemberIds>& members);  // Only a circuit has them.
  void snapshot(SnapshotRecord record);
  void synced(const SyncedRecord& record);
  void final(const FinalRecord& record);
  void finished();
  void seal(const SealRecord& record);
  void rejected(const RejectedRecord& record);
  uint64_t end();                                            // appends what is open; position of the last record
  uint64_t first_position() const { return first_; }         // of the first record since construction; 0: none yet
  uint64_t written_bytes() const { return written_bytes_; }  // In the records that it has appended.
  // True if about `buffer_bytes` of its records are not durable yet. The caller then waits to be woken by the log.
  bool is_congested(uint64_t buffer_bytes) const;

 private:
  void section(Section kind, std::string_view body);
  void put(Section kind, std::string_view body, std::string_view head = {});  // The head precedes the body.
  Log* log_;
  std::string record_;
  uint64_t sections_ = 0, groups_ = 0, hash_ = 0, last_ = 0, first_ = 0, written_bytes_ = 0;
};

struct LoggedEpoch {  // between BEGIN and COMMIT
  EpochRecord record;
  uint64_t position = 0;  // of the record that holds its BEGIN
  std::vector<StoredPtr> states;
  std::vector<std::pair<size_t, Chunk>> outputs;  // Their payloads may be on disk.
  std::vector<StoredPtr> bytes;
};
struct LoggedSource {
  SourceRecord record;
  uint64_t position = 0;
};
struct LoggedRejected {
  RejectedRecord record;
  uint64_t position = 0;  // Of the first record of its epoch.
};
struct LoggedSnapshot {
  SnapshotRecord record;
  uint64_t position = 0;          // of its first record
  std::vector<StoredPtr> groups;  // One is empty if it was that of a member that an update has removed.
};

// All that a log says, in order; of snapshots and sync marks the last.
struct TaskHistory {
  std::vector<LoggedEpoch> epochs;
  std::vector<LoggedSource> sources;
  std::optional<CountedRecord> counted;
  std::optional<LoggedSnapshot> snapshot;
  std::optional<SyncedRecord> synced;
  std::optional<FinalRecord> final;
  std::optional<SealRecord> seal;
  std::map<Epoch, LoggedRejected> rejected;
  bool finished = false;
};
// The time after the last epoch of a DURABLE task. Null if it has recorded none.
const TimeRecord* last_time(const TaskHistory& history);

// Reads a log in steps. The payloads of records that the store has left on disk stay there.
class HistoryReader {
 public:
  explicit HistoryReader(LogContents contents);
  ~HistoryReader();
  StatusOr<bool> step();  // Reads a few MiB, and returns true at the end. Error: kStateDamaged.
  TaskHistory take();

 private:
  class Sections;
  LogContents contents_;
  size_t next_ = 0;
  const std::unique_ptr<Sections> sections_;
};
StatusOr<TaskHistory> read_history(LogContents contents);  // All steps at once.
}  // namespace rs
