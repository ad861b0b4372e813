// The interface between the engine and the connector that a job reads from. The engine deals splits, records them with
// their epoch and asks for them again after a crash (E1). The connector knows what a split is and where it stands.
// Threads: a Source belongs to its task's thread, and never waits for a network.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/graph.h"
#include "engine/log/task_log.h"
#include "engine/metrics.h"
#include "io/clock.h"
#include "io/file.h"

namespace rs {
constexpr size_t kReadBytes = 256u << 10;  // A block of this size stays in the L2 cache while the chain works on it.

Status line_too_long(const std::string& place, size_t most);
std::string_view first_lines(std::string_view text, uint64_t lines);  // All of `text` if it has no more lines.

// In a job with several inputs, the six high bits of Split::file name the input. Its low three bits come first, because
// released jobs, which have at most eight inputs, store only those.
constexpr uint32_t input_of_file(uint32_t file) { return file >> 29 | (file >> 26 & 7) << 3; }
constexpr uint32_t file_in_input(uint32_t file) { return file & ((1u << 26) - 1); }
constexpr uint32_t file_of_input(size_t input, uint32_t file) {
  return static_cast<uint32_t>((input & 7) << 29 | (input >> 3) << 26) | file;
}
// The source task that reads a file of an input with clocks, unless the source is sequential (T1).
constexpr size_t reader_of_file(uint32_t file, size_t readers) {
  return (file_in_input(file) + input_of_file(file)) % readers;
}

// A part of an input in which time advances by itself (T1): a file, a followed log, or one log of a shipper.
struct PartitionInfo {
  uint64_t id = 0;  // As SplitReading::partition_of() returns it.
  uint32_t input = 0;
  PartitionState state = PartitionState::kBehind;
  std::string_view name = {};  // For people. It is valid until the next call of poll(), discover() or partitions().
  // For kCaughtUp: the last moment, by Clock::now_ns(), at which it is known to have had no more input. Silence after
  // that moment counts neither towards idleness nor as time that has passed. The default means now.
  int64_t caught_up_ns = INT64_MAX;
  // For results (kResultsName): the watermark of the stage that wrote them, beyond which this one does not advance.
  std::optional<int64_t> ceiling = {};
  bool keeps_ceiling = false;  // The ceiling holds even while the partition is idle.
};

// What the pacer can take next.
struct Demand {
  uint64_t bytes = kSplitBytes;  // The largest split that a source which is not sequential may offer.
  uint64_t lines = UINT64_MAX;   // The most lines that a sequential source may offer; --rate lowers it.
  size_t reader = 0;             // The index of the source task that will read the split.
  // The last known watermark of a partition. A source offers the lowest partition that has input first, so that few
  // windows are open. It is null in a job without clocks, and returns kNoWatermark for an input without them.
  std::function<int64_t(uint32_t input, uint64_t partition)> watermark_of = nullptr;
  uint64_t number = 0;  // The next split has at least this number. With several inputs, those of one input have gaps.
  Epoch epoch = {};     // The open one, to which the split will belong.
};

struct Offer {
  enum class Kind {
    kSplit,
    kRetry,  // There is nothing now, and the source has to be polled again shortly.
    kWait,   // There is nothing now for this reader. The source wakes the task when there is.
    kEnd,    // There will never be more.
  };
  Kind kind = Kind::kRetry;
  uint32_t file = 0;  // The partition: a file, a log or a stream. Its meaning is the connector's, as are the offsets.
  uint64_t begin = 0, end = 0;
  // From a sequential source: the whole lines of the split, valid until the next call. A columnar source gives an empty
  // line for each row, and the split can then be read without waiting.
  std::string_view lines = {};
  bool last = false;        // No split follows.
  int64_t appended_ns = 0;  // From a sequential source: when the lines were stored, or 0 if that is not known.
  bool is_awaited = false;  // A client waits for these lines, so their epoch closes as soon as it can.
};

// The half of a source that finds the input and cuts it into splits. Only the pacer uses it, unless the source is
// partitioned.
class SplitEnumerator {
 public:
  virtual ~SplitEnumerator() = default;

  // Continues after the epochs that the pacer's log holds, oldest first. It is called first, and once.
  virtual Status restore(std::span<const LoggedSource> records) = 0;
  // Looks for new input. It is called at every step, also while the job takes nothing in. Returns the time at which it
  // wants to be called again, or kNever.
  virtual StatusOr<int64_t> discover();
  // Hands out the next split. A source with partitions that must stay with one task chooses by Demand::reader.
  virtual StatusOr<Offer> poll(const Demand& demand) = 0;
  // For a source that is not sequential: true if all input that it knows of has been handed out, so that epochs close
  // early (E1).
  virtual bool is_caught_up() const { return false; }
  // True if position() has advanced without a split, and an epoch should record that even if the job is idle.
  virtual bool has_moved() const { return false; }
  // True if the splits that it has handed out need further ones in the same epoch (R7). That epoch then stays open,
  // even while the job drains. A partitioned source cannot say so.
  virtual bool is_within_batch() const { return false; }
  // True while it is still telling its server what was acknowledged. The task does not finish until then.
  virtual bool is_acknowledging() const { return false; }
  // How many more splits there will be, counted up to `most`. Source tasks that get none can finish early (E18).
  virtual size_t splits_left(size_t most) const { return most; }

  // Lists all partitions that are known now, including those not opened yet. It is called on a sequential source with
  // clocks when an epoch closes. A partition that is no longer listed holds nothing back, and its clock is dropped.
  virtual void partitions(const std::function<void(const PartitionInfo&)>& /*each*/) {}
  // True if all splits of this input have been handed out, although other inputs may have more.
  virtual bool is_input_done(size_t /*input*/) const { return false; }

  // True once the splits so far hold all the input that this task found when it started, and a consistent state of it.
  // Views are shown from then on (V3). A finite input is filled only at its end.
  virtual bool is_filled() { return is_caught_up(); }
  // True if the splits so far hold a consistent state of this input, and it has no further rows at present (T9).
  virtual bool is_current(size_t input) { return is_input_done(input) || (is_filled() && is_caught_up()); }

  // The position after all splits so far, for the record of the epoch that closes. The engine does not look into it.
  // It is empty, or has at least kMinPositionBytes.
  virtual std::string position() { return ""; }
  // False if the position holds only the changes since the one before, which the log must then keep.
  virtual bool is_complete(std::string_view /*position*/) const { return true; }
  virtual void require_complete_position() {}  // The next position is complete.
  // The pacer's receivers hold this split and all before it, so the pacer never reads them again.
  virtual void acknowledge(const Split&) {}
  // For SourceTraits::resends: consumes some of the input that earlier starts have recorded. Returns kSplit after
  // progress, kRetry while nothing has arrived, and kEnd when all of it has been seen and compared.
  virtual StatusOr<Offer::Kind> skip_recorded() { return Offer::Kind::kEnd; }

  // Returns the config of a finite source of this connector, which has what remains of the rows before the present
  // position (V8). `oldest` is a config of this source. The result is empty until it is known, and the task is woken
  // then. REQUIRES: has_history() accepts the source, and it is sequential.
  virtual StatusOr<std::string> history_config(const std::string& /*oldest*/) {
    return absl::UnimplementedError("no history");
  }
};

// The line that ended a job, as far as the engine can tell.
struct Fault {
  std::optional<uint64_t> offset;  // Within the split's partition. None if no single line is at fault.
  uint64_t line = 0;               // Its number among the lines that this task has read.
};

// The half of a source that reads splits. Every source task uses it.
class SplitReading {
 public:
  enum class Purpose { kProcess, kCount };  // kCount: the lines are only counted, so their loss need not be reported.
  using Lines = std::function<Status(uint64_t offset, std::string_view lines)>;
  virtual ~SplitReading() = default;

  // True if read() can run without waiting. Otherwise the bytes are requested, and the task is woken when they arrive.
  // They are kept until the same range is released. The range may be several adjacent splits.
  virtual bool fetch(const Split&) { return true; }
  // Announces a later fetch(). A source that gains nothing by reading early may ignore it.
  virtual void prefetch(const Split& split) { fetch(split); }
  virtual void release(const Split&) {}
  // Passes the lines that start in the split to `lines`. The borders of the blocks depend on the split alone, so a
  // replay makes the same chunks (E3). A sequential source passes what it offered.
  virtual Status read(const Split& split, Purpose purpose, const Lines& lines) = 0;
  // False if the lines of an Offer only count the rows, so that a sequential source has to be read too.
  virtual bool offers_text(const Split&) { return true; }
  // During a call of `lines`: the rows for which the lines stand, or null if they are the text itself.
  virtual const TypedRows* typed_rows(const Split&) { return nullptr; }
  // An error if the split is a record that cannot be a tuple. Its one line then describes it, and is refused.
  virtual Status refusal(const Split&) { return Ok(); }
  // Runs before an epoch ends, and fails if the input of these splits has changed since it was read.
  virtual Status verify(std::span<const Split> /*splits*/) { return Ok(); }

  // The partition to which all lines of the split belong. It is the same in every task and after every restart, and for
  // a followed log also after rotation. For the files of a finite input it must be Split::file, with the input's bits.
  virtual uint64_t partition_of(const Split& split) { return split.file; }
  virtual std::string_view partition_name(const Split& split) { return name(split.file); }  // As in PartitionInfo.

  virtual const std::string& name(uint32_t file) = 0;  // Of a partition, for messages.
  // The same. It differs from name() only during a backfill, whose files have numbers of their own.
  virtual const std::string& name_of(const Split& split) { return name(split.file); }
  virtual std::string place(const Split& split, const Fault& fault);
  // True if byte offsets mean nothing to users, so that place() also names the lines in a quarantine. It is then called
  // during read(), and must leave the lines of that call intact.
  virtual bool names_lines(const Split&) { return false; }
  // Unless it is zero, only the outputs with this backfill get the lines.
  virtual uint32_t backfill_of(const Split&) { return 0; }
};

struct SourceTraits {
  bool sequential = false;  // The pacer reads all input itself, in order. Otherwise it deals splits without reading.
  bool remote = false;      // Its bytes come over a network, so adjacent splits are fetched together.
  bool resends = false;     // After a restart the input arrives again from its start, and can't be read at an offset.
  // Every source task, not only the pacer, uses the enumerator to read its own partitions (E20). Implies `sequential`.
  bool partitioned = false;
};

// What a source with several inputs offers in a job that isolates failures, so that one input can stop alone (I3). A
// set of inputs has a bit for each.
class SeparateInputs {
 public:
  struct State {
    uint64_t lines_left = UINT64_MAX;  // The task sets it. At zero the input is paused, and its connector is not asked.
    bool has_failed = false;           // Its connector has returned an error. The task resets it.
    std::string outage = {};           // See SourceContext::waits.
    bool is_filled = false;            // See SplitEnumerator::is_filled(), which sets it.
    uint64_t lag_bytes = 0;
  };
  virtual ~SeparateInputs() = default;
  virtual State& state_of(size_t input) = 0;
  virtual uint64_t companions_of(size_t input) const = 0;  // Those that share its transactions, including itself.
  // Opens these inputs again after the records, as a restart would. REQUIRES: they include their companions.
  virtual Status reopen(uint64_t inputs, std::span<const LoggedSource> records) = 0;
};

class Source : public SplitEnumerator, public SplitReading {
 public:
  virtual SourceTraits traits() const = 0;
  virtual SeparateInputs* separate_inputs() { return nullptr; }
  // It is equal for the inputs of a job that get their transactions through one connection.
  virtual const void* connection() const { return this; }
};

// When the pacer next needs its input, by Clock::now_ns(). A source that asks a server may ask less often accordingly.
struct Schedule {
  int64_t next_epoch_ns = 0;   // Unless there is a backlog, no epoch closes before this time.
  int64_t rests_until_ns = 0;  // Without new input, no epoch opens before this time. It may move to an earlier one.
};

// What a source is opened with. Everything outlives the source.
struct SourceContext {
  const Graph& graph;
  TaskId task = {};
  Incarnation incarnation = {};
  io::Clock* clock = nullptr;
  io::Directory* directory = nullptr;
  io::File* stream = nullptr;             // Standard input, or the output of the program before this part of the job.
  TaskCounters* counters = nullptr;       // For lag_bytes and expiring_bytes.
  std::function<void()> woken = nullptr;  // Wakes the task. Any thread may call it.
  std::function<void(const std::string&)> note = nullptr;        // Tells the user; the job continues.
  std::function<void(std::string_view lines)> resent = nullptr;  // Counts the lines that skip_recorded() consumes.
  bool sequential = false;  // The source must be sequential, because another input of the job is.
  std::function<void(const std::string& cause)> waits = nullptr;  // See JobEvents::task_waits_for_server.
  // Only in a job with several inputs: its whole graph, the number of this input, and a place in which the inputs can
  // keep objects that they share, under names of their choice.
  const Graph* job = nullptr;
  size_t input = 0;
  std::map<std::string, std::shared_ptr<void>>* shared = nullptr;
  const Schedule* schedule = nullptr;  // Null unless the job rests (TaskWorld::rests).
};
}  // namespace rs
