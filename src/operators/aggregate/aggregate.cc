#include "operators/aggregate/aggregate.h"

#include "operators/aggregate/by_key.h"
#include "operators/aggregate/top.h"

namespace rs {
std::unique_ptr<Combiner> make_combiner(const AggregateSpec& spec) {
  return spec.fold == AggregateSpec::Fold::kTop ? aggregate::make_top_combiner(spec)
                                                : aggregate::make_key_combiner(spec);
}

std::unique_ptr<AggregateState> make_aggregate_state(const AggregateSpec& spec) {
  if (spec.fold == AggregateSpec::Fold::kTop) return aggregate::make_top_state(spec);
  return aggregate::make_key_state(spec);
}
}  // namespace rs
