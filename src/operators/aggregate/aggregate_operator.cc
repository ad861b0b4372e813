// An aggregate task's epochs: the overlay is the list of payloads that came; closing folds them into the state.
#include "base/check.h"
#include "engine/chunk_router.h"
#include "engine/stateful_operator.h"
#include "operators/aggregate/aggregate.h"

namespace rs {
namespace {
class AggregateOperator : public StatefulOperator {
 public:
  AggregateOperator(const AggregateSpec& spec, bool emit_changes, Chain* chain)
      : state_(make_aggregate_state(spec)), emit_changes_(emit_changes), chain_(chain) {}

  void chunk(size_t, Chunk chunk) override { overlay_.push_back(std::move(chunk)); }
  void discard() override { overlay_.clear(); }
  void seal() override {
    closing_ = std::move(overlay_);
    overlay_.clear();
  }

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake*) override {
    for (const Chunk& chunk : closing_) {
      RS_CHECK(chunk.kind == PayloadKind::kEntries && chunk.epoch == closed.epoch, "entries, of the closing epoch");
      RS_RETURN_IF_ERROR(state_->fold(*chunk.payload));
    }
    Status status;
    auto emit = [&](std::string_view lines) {
      if (!status.ok() || lines.empty()) return;
      Run all{0, static_cast<uint32_t>(lines.size())};
      status = chain_->process(Batch{lines, {&all, 1}});
    };
    if (emit_changes_) {
      state_->take_changed(emit);
    } else if (closed.final) {
      state_->finals(emit);
    }
    if (!status.ok()) return status;
    return true;
  }

  const std::vector<Chunk>& changes() const override { return closing_; }
  AggregateState* state() override { return state_.get(); }

 private:
  std::unique_ptr<AggregateState> state_;
  bool emit_changes_;
  Chain* chain_;
  std::vector<Chunk> overlay_, closing_;
};
}  // namespace

std::unique_ptr<StatefulOperator> make_aggregate_operator(const AggregateSpec& spec, bool emit_changes, Chain* chain) {
  return std::make_unique<AggregateOperator>(spec, emit_changes, chain);
}
}  // namespace rs
