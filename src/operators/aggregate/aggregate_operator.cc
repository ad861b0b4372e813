// The operator of an aggregate on plain lines. When an epoch closes, it folds its payloads into the state.
#include "base/check.h"
#include "operators/aggregate/aggregate.h"
#include "operators/aggregate/by_key.h"
#include "operators/aggregate/stats/groups.h"

namespace rs {
namespace {
// The N lines of a top without keys stay in memory.
std::unique_ptr<AggregateState> make_bounded_state(const AggregateSpec& spec, const StatefulContext& context) {
  if (spec.fold == AggregateSpec::Fold::kTop) return make_aggregate_state(spec);
  const auto use = context.emit_changes ? spill::RunSet::Use::kLookups : spill::RunSet::Use::kScans;
  return std::make_unique<SpillingState>(aggregate::make_key_state(spec), context.scratch, use);
}

class AggregateOperator final : public stats::EpochOperator {
 public:
  AggregateOperator(const AggregateSpec& spec, const StatefulContext& context)
      : EpochOperator(context.chain), state_(make_bounded_state(spec, context)), emit_changes_(context.emit_changes) {}

  void seal() override {
    EpochOperator::seal();
    folded_ = 0;
  }

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    for (; folded_ < closing_.size(); ++folded_) {
      const Chunk& chunk = closing_[folded_];
      RS_CHECK(chunk.epoch == closed.epoch, "the chunk is of the closing epoch");
      RS_RETURN_IF_ERROR(state_->fold(*chunk.payload));
    }
    Status status;
    const AggregateState::Lines emit = emitter(&status);
    if (emit_changes_ ? closed.partial : !closed.final) return true;
    RS_ASSIGN_OR_RETURN(done, emit_changes_ ? state_->take_changed_step(emit) : state_->finals_step(emit));
    RS_RETURN_IF_ERROR(status);
    if (!done) wake->kind = io::Wake::Kind::kAgain;
    return done;
  }

  AggregateState* state() override { return state_.get(); }

 private:
  std::unique_ptr<AggregateState> state_;
  bool emit_changes_;
  size_t folded_ = 0;  // So many chunks of closing_ are in the state.
};
}  // namespace

std::unique_ptr<StatefulOperator> make_aggregate_operator(const AggregateSpec& spec, const StatefulContext& context) {
  return std::make_unique<AggregateOperator>(spec, context);
}
}  // namespace rs
