// The two halves of each verb on weighted rows. A spec must outlive what these functions make.
#pragma once
#include <memory>

#include "engine/aggregate.h"
#include "engine/task/stateful_operator.h"
#include "operators/weighted/specs.h"
#include "operators/weighted/temporal_filter.h"

namespace rs::weighted {
std::unique_ptr<Combiner> make_sender(const WeightedStats& spec);
std::unique_ptr<Combiner> make_sender(const WeightedTop& spec);
std::unique_ptr<Combiner> make_sender(const WeightedOver& spec);
std::unique_ptr<Combiner> make_sender(const WeightedJoinInput& spec);
std::unique_ptr<Combiner> make_sender(const UpsertsToWeights& spec);
std::unique_ptr<Combiner> make_sender(const WeightsToUpserts& spec);
std::unique_ptr<Combiner> make_sender(const FinalRows& spec);
std::unique_ptr<Combiner> make_sender(const KeptRows& spec);
std::unique_ptr<Combiner> make_sender(const TemporalFilter& spec);
// The key of each row is empty unless the sender `uses_keys`. A deletion has the weight -1. If the sender
// `uses_times`, its row is the time that the message states, as a typed value.
std::unique_ptr<Combiner> make_message_sender(const KeyedRows& input, bool uses_keys, bool uses_times = false,
                                              const std::string& key_types = "",
                                              const std::vector<std::string>& layout = {});

std::unique_ptr<StatefulOperator> make_operator(const WeightedStats& spec, const StatefulContext& context);
std::unique_ptr<StatefulOperator> make_operator(const WeightedTop& spec, const StatefulContext& context);
std::unique_ptr<StatefulOperator> make_operator(const WeightedOver& spec, const StatefulContext& context);
std::unique_ptr<StatefulOperator> make_operator(const JoinSpec& spec, const StatefulContext& context);
// The function above chooses among these for a join, or else makes one of weighted rows.
std::unique_ptr<StatefulOperator> make_temporal_join(const JoinSpec& spec, const StatefulContext& context);
std::unique_ptr<StatefulOperator> make_changing_asof_join(const JoinSpec& spec, const StatefulContext& context);
std::unique_ptr<StatefulOperator> make_span_join(const JoinSpec& spec, const StatefulContext& context);
std::unique_ptr<StatefulOperator> make_operator(const UpsertsToWeights& spec, const StatefulContext& context);
std::unique_ptr<StatefulOperator> make_operator(const WeightsToUpserts& spec, const StatefulContext& context);
std::unique_ptr<StatefulOperator> make_operator(const FinalRows& spec, const StatefulContext& context);
std::unique_ptr<StatefulOperator> make_operator(const KeptRows& spec, const StatefulContext& context);
std::unique_ptr<StatefulOperator> make_operator(const TemporalFilter& spec, const StatefulContext& context);

// What the later members of a circuit read. REQUIRES: the operator is a table, or a join of weighted rows.
class SharedTable;
class JoinInputs;
SharedTable& shared_table_of(StatefulOperator* table);
JoinInputs& inputs_of_join(StatefulOperator* join);
}  // namespace rs::weighted
