// From the lines of splits to chunks: for the same splits of an epoch always the same ones (E3), the first time and in
// a replay. Knows where in the input each refused line stands.
#pragma once
#include <memory>
#include <optional>

#include "engine/chunk_router.h"
#include "engine/selection.h"

namespace rs {
class SourcePipeline {
 public:
  SourcePipeline(const Graph& graph, const TaskSpec& task, ChunkSink* sink);
  void begin(Epoch epoch, Origin origin, std::string_view input);       // a split, and the name of its input
  Status lines(uint32_t file, uint64_t offset, std::string_view text);  // whole ones of it, and where they stand
  void end_split();
  void end_epoch();
  void discard();  // what is open
  uint64_t held_bytes() const { return router_.held_bytes(); }
  // Where the line stands that ended the job; none: it was no line's fault.
  std::optional<uint64_t> fault() const { return fault_; }

 private:
  struct Tracer {  // the same chain once more; what it makes is dropped
    Tracer(const Graph& graph, const TaskSpec& task);
    ChunkRouter router;
    Chain chain;
  };
  uint64_t preamble_bytes(uint32_t file, uint64_t offset, std::string_view text) const;
  Status refuse(std::string_view line, const Status& why);
  Status trace(const Batch& batch, const Status& untraced);
  uint64_t offset_of(std::string_view line) const;
  std::string place(uint64_t at) const;

  const Graph& graph_;
  const TaskSpec& task_;
  ChunkRouter router_;
  Chain chain_;
  std::unique_ptr<Tracer> tracer_;  // from the first time on that one is needed
  uint64_t splits_ = 0;             // of the epoch
  Selection short_lines_;

  // The block that is being worked on.
  std::string_view input_;  // The name of its file or stream.
  uint64_t offset_ = 0;
  std::string_view text_;
  bool refused_changed_ = false;    // a line that a stage had changed
  std::optional<uint64_t> traced_;  // where the line stands that goes through the chain by itself
  std::optional<uint64_t> fault_;
};
}  // namespace rs
