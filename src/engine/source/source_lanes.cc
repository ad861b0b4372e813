#include "engine/source/source_lanes.h"

#include <algorithm>

#include "base/check.h"
#include "engine/spill/budget.h"

namespace rs {
SourceLanes::SourceLanes(const Graph& graph, const TaskSpec& task, ChunkSink* sink, bool has_second_lane)
    : graph_(graph),
      task_(task),
      has_second_lane_(has_second_lane),
      lanes_{std::make_unique<Lane>(graph, task, sink)} {}

// The limit of memory may differ at each start, and must not change the answer.
bool SourceLanes::is_large(const Split& split) const {
  return split.end - split.begin >= std::min(graph_.policy.split_bytes, kFewestSplitBytes) / 2;
}

size_t SourceLanes::lane_of(const Split& split) const {
  return has_second_lane_ && is_large(split) ? split.number % 2 : 0;
}

SourcePipeline& SourceLanes::pipeline(size_t lane) {
  if (lanes_.at(lane) == nullptr) lanes_[lane] = std::make_unique<Lane>(graph_, task_, lanes_[0]->sink);
  return lanes_[lane]->pipeline;
}

void SourceLanes::run_both(io::Runner* runner, size_t first_lane, const std::function<void()>& first,
                           const std::function<void()>& second) {
  RS_CHECK(lanes_[1] != nullptr && first_lane < lanes_.size(), "both lanes have begun a split");
  Lane& other = *lanes_[1 - first_lane];
  other.is_on_other_thread = true;
  if (runner != nullptr) {
    runner->run_both(first, second);
  } else {
    first();
    second();
  }
  other.is_on_other_thread = false;
  for (auto& [out, chunk] : std::exchange(other.chunks, {})) other.made(out, std::move(chunk));
  for (; other.quarantined_lines > 0; --other.quarantined_lines) other.quarantined();
}

void SourceLanes::Lane::made(size_t out, Chunk chunk) {
  if (is_on_other_thread)
    chunks.emplace_back(out, std::move(chunk));
  else
    sink->made(out, std::move(chunk));
}

void SourceLanes::Lane::quarantined() {
  if (is_on_other_thread)
    ++quarantined_lines;
  else
    sink->quarantined();
}

void SourceLanes::end_epoch() {
  for (const std::unique_ptr<Lane>& lane : lanes_)
    if (lane != nullptr) lane->pipeline.end_epoch();
}

void SourceLanes::discard() {
  for (const std::unique_ptr<Lane>& lane : lanes_)
    if (lane != nullptr) lane->pipeline.discard();
}

void SourceLanes::reset(size_t input) {
  for (const std::unique_ptr<Lane>& lane : lanes_)
    if (lane != nullptr) lane->pipeline.reset(input);
}

uint64_t SourceLanes::held_bytes() const {
  return lanes_[0]->pipeline.held_bytes() + (lanes_[1] != nullptr ? lanes_[1]->pipeline.held_bytes() : 0);
}
}  // namespace rs
