// The two ways in which rows reach their partitions in order. The spec must outlive what these functions make.
#pragma once
#include <memory>

#include "engine/task/stateful_operator.h"
#include "operators/over/spec.h"

namespace rs::over {
// For a spec that sorts(): one key after the other.
std::unique_ptr<AggregateState> make_sorting_state(const OverSpec& spec);
std::unique_ptr<StatefulOperator> make_sorting_operator(const OverSpec& spec, const StatefulContext& context);

// For the others: all keys at once.
std::unique_ptr<AggregateState> make_streaming_state(const OverSpec& spec);
std::unique_ptr<StatefulOperator> make_streaming_operator(const OverSpec& spec, const StatefulContext& context);

VerbPtr over_verb(OverSpec spec);
VerbDecoder over_decoder();
}  // namespace rs::over
