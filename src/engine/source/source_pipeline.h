// Turns the lines of splits into chunks. The same splits of an epoch always give the same chunks, also in a replay
// (E3). It knows where in the input each refused line or late row stands.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "engine/selection.h"
#include "engine/task/chunk_router.h"

namespace rs {
class SourcePipeline {
 public:
  SourcePipeline(const Graph& graph, const TaskSpec& task, ChunkSink* sink);
  // Starts a split of one of the job's inputs. `name` is that of its file or stream. Unless `backfill` is zero, the
  // split reaches only the outputs that take that one. REQUIRES: an epoch has at most one backfill of each input.
  void begin(Epoch epoch, Origin origin, std::string_view name, size_t input = 0, SetClocks clocks = {},
             uint32_t backfill = 0);
  // Processes whole lines of the split, which begin at `offset`. See Batch::typed.
  Status lines(uint32_t file, uint64_t offset, std::string_view text, const TypedRows* typed = nullptr);
  // Refuses a line that stands for a record which cannot be a tuple. Fails with `why` unless there is a quarantine.
  Status refuse_record(uint64_t offset, std::string_view line, const Status& why);
  // Until the split ends, `place_of` names the line at an offset, instead of the split's name and that offset.
  void name_lines(std::function<std::string(uint64_t)> place_of) { place_of_ = std::move(place_of); }
  bool carries_partitions() { return router().carries_partitions(); }  // For the input of the last begin().
  void set_partition(ChunkPartition partition) { router().set_partition(std::move(partition)); }
  void use_filters(std::span<const OutputFilter> filters) { router().use_filters(filters); }  // For that input too.
  void end_split();
  void end_epoch();
  void discard();            // what is open
  void reset(size_t input);  // After an error in that input, it makes its operators anew. Their taps end.
  uint64_t held_bytes() const;
  Chain* chain(size_t number);  // See Task::chain().
  // Where the line stands that ended the job; none: it was no line's fault.
  std::optional<uint64_t> fault() const { return fault_; }

 private:
  struct Path {
    Path(const Graph& graph, const TaskSpec& task, size_t input, ChunkSink* sink);
    ChunkRouter router;
    Chain chain;
  };
  struct Input {
    uint32_t backfill = 0;
    std::unique_ptr<const TaskSpec> task = {};  // During a backfill: the task without the other outputs.
    std::unique_ptr<Path> path = {};
    std::unique_ptr<Path> tracer = {};  // The same chain again, whose chunks are dropped. It is made when first needed.
    uint64_t splits = 0;                // In this epoch.
  };
  std::unique_ptr<Path> make_path(const Input& own, size_t input, ChunkSink* sink);
  void make_input(size_t input, uint32_t backfill, Input* own);
  bool has_refused_before(uint32_t fork) const;
  ChunkRouter& router() { return own_->path->router; }
  uint64_t preamble_bytes(uint32_t file, uint64_t offset, std::string_view text) const;
  Status refuse(std::string_view line, const Status& why, uint32_t fork = 0);
  void keep_failed_line(std::string_view line, uint32_t fork);
  Status trace(const Batch& batch, const Status& untraced, std::vector<std::optional<PartitionClock>> clocks);
  uint64_t offset_of(std::string_view line) const;
  InputPlace block_place();
  std::string place(uint64_t at) const;

  const Graph& graph_;
  const TaskSpec& task_;
  ChunkSink* const sink_;
  const bool sink_rejects_rows_;
  std::vector<Input>
      inputs_;  // Those for live rows come first. Each has a second one for backfills, without a path at first.
  Selection short_lines_;

  // The block that is being worked on.
  size_t input_ = 0;
  Input* own_ = nullptr;
  std::string name_;  // The name of its file or stream.
  std::function<std::string(uint64_t)> place_of_;
  std::string first_line_;  // What place_of_ calls the first line of the split.
  uint32_t file_ = 0;
  uint64_t offset_ = 0;
  std::string_view text_;
  const TypedRows* typed_ = nullptr;
  bool refused_changed_ = false;    // a line that a stage had changed
  std::optional<uint64_t> traced_;  // where the line stands that goes through the chain by itself
  std::optional<uint64_t> fault_;
};
}  // namespace rs
