// Aggregates by key: how the work before the shuffle (Combiner) and behind it (AggregateState) meet.
//
// A payload is a sequence of entries; it is at once what a chunk carries, what the task log keeps as the state
// change of an epoch, and what a snapshot of a key group holds (docs/internals/formats/payload.md). Folding is
// commutative and associative, so the order in which payloads arrive never matters. The state of an operator is the
// exception (framed/keyed_state.h).
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/watermark.h"
#include "engine/batch.h"

namespace rs {
class KeySet;
struct Origin;

// Pre-combines in the task before the shuffle. Its content is a function of the batches since the last flush, so
// who calls flush() at fixed input positions gets the same payloads at every replay (E3).
class Combiner {
 public:
  virtual ~Combiner() = default;
  // Announces the source of the next lines. Their order in the input is that of the epoch, the origin's split, task
  // and piece, and then the order in which they are added.
  virtual void begin(Epoch /*epoch*/, const Origin& /*origin*/) {}
  // Until the next call, it may drop the rows whose keys are not in this set, unless that is null.
  virtual void use_filter(const KeySet* /*keys*/) {}
  // Bad lines are passed to to.refuse(). Errors: a refusal that ends the job, or an overflow.
  virtual Status add(const Batch& in, Emitter& to) = 0;
  // Appends to (*payloads)[i] the entries whose key group belongs to receiver i; `owner` has kKeyGroups entries,
  // each < payloads->size(). Then forgets everything.
  virtual void flush(const std::vector<uint32_t>& owner, std::vector<std::string>* payloads) = 0;
  virtual size_t bytes() const = 0;  // memory held
  // False if holding its entries longer gains too little. A source then flushes it at the end of the split, so the
  // result depends only on the rows since the last flush.
  virtual bool combines() const { return true; }
  // The size of the first entry of a payload that flush() has written.
  virtual size_t entry_bytes(std::string_view payload) const;
};

// The committed state of one aggregate task.
class AggregateState {
 public:
  virtual ~AggregateState() = default;
  virtual Status fold(std::string_view payload) = 0;          // kDataLoss: malformed; kInvalidArgument: overflow
  using Lines = std::function<void(std::string_view lines)>;  // gets pieces of <= 256 KiB
  virtual void finals(const Lines& sink) = 0;                 // all
  virtual void track_changes(bool on) = 0;                    // for take_changed; off at first
  // Of the keys folded since the last call, each once.
  virtual void take_changed(const Lines& sink) = 0;
  using Groups = std::function<void(KeyGroup, std::string_view payload)>;
  virtual void snapshot(const Groups& sink) const = 0;
  virtual size_t keys() const = 0;
  virtual uint64_t missing_numbers() const { return 0; }  // Lines that were left out because they had none.
  virtual size_t bytes() const = 0;

  // The same three visits in steps, for a state that may be large or on disk. Tasks and operators use only these. Each
  // call passes on a few MiB at most, and returns true if that was the end. Until then the caller repeats the same call
  // and does not change the state. The defaults do everything in one step.
  virtual StatusOr<bool> finals_step(const Lines& sink);
  virtual StatusOr<bool> take_changed_step(const Lines& sink);
  virtual StatusOr<bool> snapshot_step(const Groups& sink);  // A key group may come in several payloads.

  // Moves the state to disk, and lets an empty state of the same operator refer to those files. That one can then write
  // a snapshot while this one goes on changing, and reports any error. Returns false if this kind of state cannot.
  virtual bool share_with(AggregateState* /*empty*/) { return false; }

  // Recovery and rescaling call this after the entries of a snapshot and after those of each logged epoch. It drops,
  // without output, whatever had been emitted or had expired by then (T4). The progress never decreases from call to
  // call. In a rescale, keys from the snapshot of another task may be ahead of it until the last call.
  virtual Status restore_progress(const TimeProgress& /*progress*/) { return Ok(); }

  // The size of the first entry of `payload`, or 0 if it is malformed. Every entry begins with its key (entries.h).
  virtual size_t entry_bytes(std::string_view payload) const;
  // The size of the leading entries that fit into `most` bytes, or of the first one if it is longer.
  size_t first_entries(std::string_view payload, size_t most) const;
};  // to restore: fold() the payloads of the snapshot into a fresh one
}  // namespace rs
