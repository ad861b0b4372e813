// The pipelines of a source task. A live source has two, called lanes, so that two threads can process its splits
// (E25). The lane of a split follows from the split alone, so a replay combines the same rows.
#pragma once
#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "engine/source/source_pipeline.h"
#include "io/runner.h"

namespace rs {
class SourceLanes {
 public:
  SourceLanes(const Graph& graph, const TaskSpec& task, ChunkSink* sink, bool has_second_lane);

  bool has_second_lane() const { return has_second_lane_; }
  bool is_large(const Split& split) const;  // It is worth the switch to another thread.
  size_t lane_of(const Split& split) const;
  SourcePipeline& pipeline(size_t lane);

  // Runs work on each lane, on two threads if there is a runner. The sink gets the chunks of the first piece of work,
  // and then those of the second, on the caller's thread.
  void run_both(io::Runner* runner, size_t first_lane, const std::function<void()>& first,
                const std::function<void()>& second);

  void end_epoch();
  void discard();
  void reset(size_t input);  // See SourcePipeline.
  uint64_t held_bytes() const;

 private:
  struct Lane final : ChunkSink {
    Lane(const Graph& graph, const TaskSpec& task, ChunkSink* to) : sink(to), pipeline(graph, task, this) {}
    void made(size_t out, Chunk chunk) override;
    void quarantined() override;

    ChunkSink* const sink;
    SourcePipeline pipeline;
    bool is_on_other_thread = false;  // It then collects the following for the sink.
    std::vector<std::pair<size_t, Chunk>> chunks;
    size_t quarantined_lines = 0;
  };

  const Graph& graph_;
  const TaskSpec& task_;
  const bool has_second_lane_;
  std::array<std::unique_ptr<Lane>, 2> lanes_;  // The second is made when it is first needed.
};
}  // namespace rs
