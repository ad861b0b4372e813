// The work of a clock task (T7). It passes its lines on, and the operators after it read their times.
#pragma once
#include <utility>
#include <vector>

#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"

namespace rs {
class ClockWork final : public StatefulOperator {
 public:
  explicit ClockWork(Chain* chain) : chain_(chain) {}
  void chunk(size_t, Chunk chunk) override { open_.push_back(std::move(chunk)); }
  void discard() override { open_.clear(); }
  void seal() override { closing_ = std::exchange(open_, {}); }
  StatusOr<bool> run(const ClosedEpoch&, io::Wake*) override {
    for (const Chunk& chunk : std::exchange(closing_, {})) RS_RETURN_IF_ERROR(chain_->process_chunk(chunk));
    return true;
  }
  const std::vector<Chunk>& changes() const override { return no_changes_; }

 private:
  Chain* const chain_;
  std::vector<Chunk> open_, closing_, no_changes_;
};
}  // namespace rs
