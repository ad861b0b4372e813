// What a plan knows of an operator: its traits, and how tasks make instances of it. The engine owns this interface
// and names no verb; the folders of operators/ implement it.
#pragma once
#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "engine/aggregate.h"
#include "engine/batch.h"

namespace rs {
class Chain;
struct Graph;
struct TaskSpec;
class KeyFilter;
class Scratch;
class StatefulOperator;
namespace rows {
struct Program;
}

enum class KeyEffect {
  kKeeps,   // Each line keeps the key that it came with.
  kSets,    // Lines stay as they are and get new keys.
  kSplits,  // It makes new lines, each of which is its own key.
  kDrops,   // Its output has no keys.
};

struct OperatorTraits {
  bool stateful = false;  // It runs in DURABLE tasks after a shuffle. Otherwise it is a step of a chain.
  KeyEffect keys = KeyEffect::kKeeps;
  bool keeps_lines = false;        // It only selects lines, and edits none.
  bool planned_as_edit = false;    // Released plans set keys before it as if it edited lines, and replays rely on that.
  bool writes_rows = false;        // It ends a chain, and kCellBreak in its output becomes a line feed.
  bool needs_end = false;          // It has a result only at the end of the input.
  const char* one_task = nullptr;  // If it can only run as one task: what messages call it.
  bool one_task_by_default = false;  // It keeps the order of its input only as one task, but the user may ask for more.
  bool passes_rows = false;          // It is stateful, yet emits in every epoch, and no row replaces an earlier one.
  bool awaits_input = false;         // It uses ClosedEpoch::is_filling.
  // It is a temporal join (T9). Its right input has no watermark, and it uses ClosedEpoch::right_caught_up_micros.
  bool awaits_table = false;
  bool has_timers = false;  // It has work at certain times, so even an idle job must close epochs.
};

// When a stage emits what it makes of a row (T5, T7).
struct ResultTiming {
  enum class Kind {
    kAtOnce,     // In the row's epoch, and in the order of its partition.
    kEventTime,  // By the watermark. The other members describe only this kind.
    kOther,
  };
  using Rule = std::function<int64_t(int64_t)>;
  Kind kind = Kind::kOther;
  // Returns the watermark at which all results of the rows up to this time have been emitted.
  Rule completed_at = [](int64_t time) { return time + 1; };
  // Returns the earliest time in the results that follow this watermark. See also StatefulOperator::oldest_open_time().
  Rule oldest_after = [](int64_t watermark) { return watermark; };
  // Returns the end of the last window that this watermark closes, if the ends do not depend on the rows.
  Rule last_end = [](int64_t) { return kNoWatermark; };
  bool has_windows = false;           // Its results also have a time up to completed_at().
  bool keeps_old_times = false;       // Values in its results can be older than oldest_after() by any amount.
  bool waits_for_window_end = false;  // It emits nothing unless last_end() changes.
};

// Where an operator runs in a circuit. It may read the states of earlier members, which have applied each epoch before
// it does (R10).
struct CircuitPlace {
  const Graph& graph;
  TaskId id;
  std::function<StatefulOperator*(TaskId)> earlier_member;
};

// What a DURABLE task gives to its operator. The pointers outlive the operator.
struct StatefulContext {
  bool emit_changes = false;        // Emit after each epoch. Otherwise an aggregate emits only after the final one.
  Chain* chain = nullptr;           // It receives the results.
  size_t right_from = SIZE_MAX;     // The channels from this index on are the right input of a join.
  Scratch* scratch = nullptr;       // The memory budget and temporary files. Null: everything stays in memory.
  bool tracks_oldest_time = false;  // The task uses StatefulOperator::oldest_open_time().
  std::array<KeyFilter*, 2> key_filters =
      {};               // Of the left and the right input of a join, if the job has such filters.
  uint32_t number = 0;  // The task's place in its group.
  uint64_t job_id = 0;  // See Graph.
  // It is set if exactly the chain, the forks and the outputs of this task get the results. It is valid during the
  // call.
  const TaskSpec* task = nullptr;
  uint32_t unstored_sides = 0;            // See TaskSpec.
  const CircuitPlace* circuit = nullptr;  // It is null unless a circuit will run the operator.
  bool stops_alone = false;             // An error within the operator stops only it, and its results report that (I2).
  std::vector<uint32_t> in_views = {};  // See TaskSpec.
};

// How an operator or its combiner uses its lines. From this, a columnar source learns what it need not read.
struct RowInput {
  const rows::Program* program =
      nullptr;                         // If it is set, the lines go only to this program, which takes typed rows too.
  std::vector<uint32_t> results = {};  // The slots of the program that are used afterwards.
  bool reads_table = false;            // It is the reader of a source's table, and passes typed rows on unchanged.
  std::string_view directories = {};   // The schema of the columns that such a reader takes from the paths of files.
};

// Immutable, so all tasks and threads share one. Calling a factory of the wrong kind is a bug.
class OperatorSpec {
 public:
  virtual ~OperatorSpec() = default;
  virtual OperatorTraits traits() const = 0;
  virtual RowInput row_input() const { return {}; }

  // A stateless operator.
  virtual std::unique_ptr<Operator> make() const;
  // If it is the first one of a source: how many bytes at the start of this input file are not data.
  virtual uint64_t preamble_bytes(uint32_t /*file*/) const { return 0; }

  // A stateful operator. The combiner turns lines into entries in the sending tasks.
  virtual std::unique_ptr<Combiner> make_combiner() const;
  virtual std::unique_ptr<AggregateState> make_state() const;
  virtual std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const;
  virtual ResultTiming timing() const {  // The result may refer to this object.
    return {traits().passes_rows ? ResultTiming::Kind::kAtOnce : ResultTiming::Kind::kOther};
  }
};
using OperatorSpecPtr = std::shared_ptr<const OperatorSpec>;

// For tests and the simulator: a stateless operator that is no verb. A graph that has one cannot be stored.
OperatorSpecPtr custom_operator(std::function<std::unique_ptr<Operator>()> make);
}  // namespace rs
