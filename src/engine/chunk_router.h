// The end of a chain: turns what operators emit into chunks, and routes them to out-channels.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engine/aggregate.h"
#include "engine/batch.h"
#include "engine/chunk.h"
#include "engine/graph.h"
#include "engine/quarantine_row.h"
#include "engine/selection.h"

namespace rs {
class ChunkSink {
 public:
  virtual ~ChunkSink() = default;
  virtual void made(size_t out, Chunk chunk) = 0;  // out: index into the task's out-channels, in the order of outputs
  virtual void quarantined() {}                    // A line other than a late row is on its way to the quarantine.
};

class ChunkRouter : public Emitter {
 public:
  // In a source it serves the outputs of one input, and the one for refused lines.
  ChunkRouter(const TaskSpec& task, ChunkSink* sink, size_t max_line_bytes = kDefaultLineLimitBytes, size_t input = 0);
  // Operators and combiners see this clock from now on. It may be null, and must otherwise stay valid while they run.
  void set_clock(PartitionClock* clock) { clock_ = clock; }
  PartitionClock* clock() override { return clock_; }
  // From now on every refusal but that of a late row fails the job (Graph::quarantines_only_late_rows).
  void keep_only_late_rows() { keeps_only_late_rows_ = true; }
  // Who knows where lines stand in the input hears of refused ones, and has them kept. Else the place is the task.
  using Refuse = std::function<Status(std::string_view line, const Status& why)>;
  void set_refuse(Refuse refuse) { refuse_ = std::move(refuse); }
  bool keeps(const Status& why) const;  // a line that is refused for this; else it ends the job
  void keep(std::string_view line, const Status& why, uint64_t at, std::string_view place);  // `at` is sorted by
  void keep(const QuarantineRow& row, uint64_t at);
  bool has_quarantine() const { return refused_group_ != nullptr; }
  bool is_quarantine(size_t out) const { return has_quarantine() && refused_group_->first_out == out; }
  // What is emitted next is made of `text`, which stands at `place`.
  void set_place(std::optional<InputPlace> place, std::string_view text);
  // What follows is of this epoch and origin; pieces are numbered from there.
  void begin(Epoch epoch, Origin origin);
  Status emit(const Batch& batch) override;
  Status refuse(std::string_view line, const Status& why) override;
  void flush_lines();           // closes the open payloads: at the end of each split or input chunk
  void flush_combined();        // at fixed input positions only (E3)
  void discard();               // drops what is open, in combiners too
  uint64_t held_bytes() const;  // of combiners
  bool combines() const;        // False if a combiner only collects entries.

 private:
  struct Builder {  // one open payload
    std::string payload;
    uint64_t tuples = 0;
    uint32_t pieces = 0;
    std::optional<InputPlace> place;
  };
  struct Group {  // one OutputSpec
    OutputSpec spec;
    size_t first_out = 0;
    std::unique_ptr<Combiner> combiner;
    std::vector<Builder> builders;  // kHash: one for each channel; else one
    std::vector<uint32_t> owner;    // kHash: key group -> channel
  };
  StatusOr<bool> refuse_long(const Batch& batch);
  Status pass(const Batch& batch);
  void flush_refused();
  void track_place(Builder& builder, std::string_view lines) const;
  void append_lines(Group& group, Builder& builder, std::string_view lines);
  void append_keyed(Group& group, const Batch& batch);
  void close(Group& group, size_t builder, PayloadKind kind);
  void entries(Group& group, size_t channel, const std::string& payload);

  std::vector<Group> groups_;
  Group* refused_group_ = nullptr;  // none: a refused line ends the job
  std::vector<std::pair<uint64_t, std::string>> refused_;
  Refuse refuse_;
  PartitionClock* clock_ = nullptr;
  bool keeps_only_late_rows_ = false;
  const std::string task_;
  const size_t max_made_bytes_;
  const bool writes_rows_;  // See OperatorTraits::writes_rows.
  Selection selection_;
  ChunkSink* sink_;
  Epoch epoch_;
  Origin origin_;
  std::optional<InputPlace> place_;
  std::string_view placed_text_;
};

// Operators one behind the other, the last one emitting into `end`.
class Chain {
 public:
  Chain(const TaskSpec& task, Emitter* end) : Chain(task.chain, end) {}
  Chain(std::span<const OperatorSpecPtr> operators, Emitter* end);
  Status process(const Batch& batch);
  Status process_chunk(const Chunk& chunk);  // kLines or kKeyed

  size_t size() const { return links_.size(); }
  // Shows the observer each batch that enters the operator at `position`, or that leaves the last one if that is
  // size(). It replaces the previous one there, and null removes it. A chain without observers does no work for them.
  // REQUIRES: the chain is not processing a batch.
  using Observer = std::function<void(const Batch&)>;
  void observe(size_t position, Observer observer);

 private:
  struct Probe : Emitter {
    Status emit(const Batch& batch) override;
    Status refuse(std::string_view line, const Status& why) override { return next->refuse(line, why); }
    PartitionClock* clock() override { return next->clock(); }
    Observer observer;
    Emitter* next = nullptr;
  };
  class Link : public Emitter {
   public:
    Link(std::unique_ptr<Operator> op, Emitter* next) : op_(std::move(op)), next_(next) {}
    Status emit(const Batch& batch) override { return batch.runs.empty() ? Ok() : op_->process(batch, *next_); }
    Status refuse(std::string_view line, const Status& why) override { return next_->refuse(line, why); }
    PartitionClock* clock() override { return next_->clock(); }
    Emitter*& next() { return next_; }

   private:
    std::unique_ptr<Operator> op_;
    Emitter* next_;
  };
  std::vector<std::unique_ptr<Link>> links_;  // The last operator comes first.
  std::map<size_t, Probe> probes_;            // By position.
  Emitter* first_;
};
}  // namespace rs
