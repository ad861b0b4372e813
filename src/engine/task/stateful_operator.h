// The operator of a DURABLE task (E4). It works epoch by epoch; the task does all logging, recovery and sending.
//
// For each epoch the task calls chunk() for every chunk, seal() once all in-channels have ended the epoch, and run()
// until that returns true. It then commits changes() and the emitted lines in one append. Chunks of the next epoch may
// arrive at any time after seal(), so an operator keeps the open epoch apart from the closing one.
//
// An epoch that is too large for memory reaches a built-in operator in parts, in the order of sort_by_split(). Each
// part takes the calls above, and its changes() are logged. All parts but the last have ClosedEpoch::partial set.
// If the input carries partitions, each run of one partition reaches the operator as if it were an epoch of its own.
//
// Only run() may change the state. Whatever holds for the whole epoch, such as its time, reaches the operator in
// ClosedEpoch and is recorded in the same commit. An operator therefore never reads a clock to close a window or to
// expire a key. One object serves one task, on that task's thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "engine/aggregate.h"
#include "engine/symptoms.h"
#include "engine/task/chunk.h"
#include "engine/task/inbox.h"
#include "engine/time/deadline.h"
#include "io/runner.h"

namespace rs {
struct ProgramCounts {
  uint64_t retries = 0;  // Repetitions of epochs whose program failed (E15).
  uint64_t unread = 0;   // Epochs whose input the program did not read to its end.
};

class StatefulOperator {
 public:
  virtual ~StatefulOperator() = default;
  // Adds a chunk to the open epoch (E8). `in` is the index of its channel in TaskSpec::in, which tells the inputs of
  // an operator apart. Chunks of different channels arrive in no particular order.
  virtual void chunk(size_t in, Chunk chunk) = 0;
  virtual void discard() = 0;  // Drops the chunks of the open epoch; they will arrive again.
  virtual void seal() = 0;     // Makes the open epoch the closing one.
  // Applies the closing epoch and emits its results. Returns false if it must be called again at *wake. A large
  // result is emitted in steps of a few MiB, with Wake::kAgain.
  virtual StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) = 0;
  // Asked after run() has returned true. If the result is true, the task logs changes() and continues the epoch with a
  // part that has no chunks. An operator thereby changes more state in one epoch than fits in memory.
  virtual bool wants_another_part() const { return false; }
  // Called instead while no epoch is closing and more input may come. It may ask for the next call with *wake.
  virtual Status between_epochs(io::Wake* /*wake*/) { return Ok(); }
  // What run() did to the state, as payloads of entries. Recovery passes them to state()->fold() in this order, after
  // those of earlier epochs. They need not be the input, so an operator can log the deletion of a key as an entry.
  virtual const std::vector<Chunk>& changes() const = 0;
  // For an operator without state(): recovery passes it the changes() of the logged epochs instead, oldest first.
  virtual void recall(std::string_view /*change*/) {}
  // The state has been recovered, or the commit of the last epoch has become durable. A built-in operator may now show
  // its state outside the job (V1), because it has not begun another epoch.
  virtual Status note_durable() { return Ok(); }
  virtual AggregateState* state() { return nullptr; }  // Null if nothing is kept between epochs, as with a program.
  // True if run() on the final state, without input, emits an aggregate's results again, so that they need no logging.
  virtual bool finals_follow_from_state() const { return true; }
  virtual uint64_t held_bytes() const { return 0; }  // Without a state: the size of the closing epoch's output.
  virtual int64_t oldest_open_time() const { return kEndOfTime; }  // No open session starts before it.
  virtual bool is_complete() const { return false; }               // No further input could make it emit anything.
  // Asked between epochs, also after recovery. An operator that acts on the epoch's time or on the time of a pause must
  // say when it next does so, because an idle job may close no epoch before (E22). Watermarks need no deadline.
  virtual Deadline deadline(const TimeProgress& /*progress*/) { return {}; }
  // Describes an error of a changing row because of which a view or a sink has no result at present (R9), if any.
  virtual std::string row_error() const { return ""; }
  // The operator of the views and a gate have one of each for each place. Only the ids outlast an update.
  virtual std::vector<ResultSymptoms> results() const { return {}; }
  virtual std::vector<uint64_t> result_ids() const { return {0}; }
  virtual ProgramCounts counts() const { return {}; }

  // The remaining functions are called between epochs, once the last commit is durable.
  virtual StatefulOperator* inner() { return this; }  // It is another one if this operator only keeps its errors.
  // Returns the present state, which can be read once, in steps, while later epochs change the original (E9). It must
  // not outlive the operator. Null: this operator has no such copy that is quick to make.
  virtual std::unique_ptr<AggregateState> copy_state() { return nullptr; }
  // From now on it appends the weighted lines that it emits to *to, unless that is null (V9). The operator of the views
  // appends the entries of its log.
  virtual void record_results(std::string* /*to*/) {}
  // The thread of the operator ends. Returns true if one of the next layout can take its state (V10).
  virtual bool suspend() { return false; }
  // Takes the state of a suspended operator that has the same fingerprint and Scratch. That one can then only be
  // destroyed. REQUIRES: this operator has neither run nor folded anything.
  virtual void take_over(StatefulOperator* /*former*/) {}
};
}  // namespace rs
