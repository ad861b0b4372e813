// An aggregate task's epochs: the overlay is the list of payloads that came; closing folds them into the state.
#include "base/check.h"
#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"
#include "operators/aggregate/aggregate.h"
#include "operators/aggregate/by_key.h"

namespace rs {
namespace {
// The N lines of a top without keys stay in memory.
std::unique_ptr<AggregateState> make_bounded_state(const AggregateSpec& spec, const StatefulContext& context) {
  if (spec.fold == AggregateSpec::Fold::kTop) return make_aggregate_state(spec);
  const auto use = context.emit_changes ? spill::RunSet::Use::kLookups : spill::RunSet::Use::kScans;
  return std::make_unique<SpillingState>(aggregate::make_key_state(spec), context.scratch, use);
}

class AggregateOperator : public StatefulOperator {
 public:
  AggregateOperator(const AggregateSpec& spec, const StatefulContext& context)
      : state_(make_bounded_state(spec, context)), emit_changes_(context.emit_changes), chain_(context.chain) {}

  void chunk(size_t, Chunk chunk) override { overlay_.push_back(std::move(chunk)); }
  void discard() override { overlay_.clear(); }
  void seal() override {
    closing_ = std::move(overlay_);
    overlay_.clear();
    folded_ = 0;
  }

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    for (; folded_ < closing_.size(); ++folded_) {
      const Chunk& chunk = closing_[folded_];
      RS_CHECK(chunk.kind == PayloadKind::kEntries && chunk.epoch == closed.epoch, "entries, of the closing epoch");
      RS_RETURN_IF_ERROR(state_->fold(*chunk.payload));
    }
    Status status;
    auto emit = [&](std::string_view lines) {
      if (!status.ok() || lines.empty()) return;
      Run all{0, static_cast<uint32_t>(lines.size())};
      status = chain_->process(Batch{lines, {&all, 1}});
    };
    if (emit_changes_ ? closed.partial : !closed.final) return true;
    RS_ASSIGN_OR_RETURN(done, emit_changes_ ? state_->take_changed_step(emit) : state_->finals_step(emit));
    RS_RETURN_IF_ERROR(status);
    if (!done) wake->kind = io::Wake::Kind::kAgain;
    return done;
  }

  const std::vector<Chunk>& changes() const override { return closing_; }
  AggregateState* state() override { return state_.get(); }

 private:
  std::unique_ptr<AggregateState> state_;
  bool emit_changes_;
  Chain* chain_;
  std::vector<Chunk> overlay_, closing_;
  size_t folded_ = 0;  // So many chunks of closing_ are in the state.
};
}  // namespace

std::unique_ptr<StatefulOperator> make_aggregate_operator(const AggregateSpec& spec, const StatefulContext& context) {
  return std::make_unique<AggregateOperator>(spec, context);
}
}  // namespace rs
