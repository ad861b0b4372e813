// The verbs on weighted rows. Nobody types them: the planner chooses them where rows can change.
#include <algorithm>
#include <type_traits>

#include "base/bytes.h"
#include "base/error.h"
#include "engine/graph.h"
#include "operators/aggregate/stats/aggregate_table.h"
#include "operators/ends/gate/gate.h"
#include "operators/weighted/operators.h"
#include "operators/weighted/state.h"

namespace rs {
namespace weighted {
namespace {
const StatsSpec& inner_of(const WeightedStats& spec) { return spec.stats; }
const TopSpec& inner_of(const WeightedTop& spec) { return spec.top; }
const over::OverSpec& inner_of(const WeightedOver& spec) { return spec.over; }
const auto& inner_of(const auto& spec) { return spec.input; }

bool is_valid_spec(const WeightedStats& spec) {
  const auto can_delete = [](const Aggregation& each) {
    return each.is_valid() && aggregate_of(each.kind).method.for_weights != nullptr;
  };
  return std::ranges::all_of(spec.stats.aggregations, can_delete);
}
bool is_valid_spec(const WeightedOver& spec) { return over::is_valid(spec.over); }
bool is_valid_spec(const TemporalFilter& spec) {
  return !spec.input.messages && spec.truths.size() == (spec.turns.empty() ? 0 : spec.turns.size() + 1);
}
bool is_valid_spec(const auto&) { return true; }

// Exact quantiles of one slot share the rows of the first of them. Two slots may be computed alike, so the fingerprints
// of the slots do not tell this layout.
std::string owners_of_rows(const WeightedStats& spec) {
  const std::vector<Aggregation>& all = spec.stats.aggregations;
  const auto may_share = [](const Aggregation& each) { return each.is_exact_quantile() && !each.is_distinct; };
  std::string owners;
  for (const Aggregation& each : all) {
    const auto shares = [&](const Aggregation& other) { return may_share(other) && other.argument == each.argument; };
    if (may_share(each)) put_varint(&owners, static_cast<uint64_t>(std::ranges::find_if(all, shares) - all.begin()));
  }
  return owners;
}
std::string owners_of_rows(const auto&) { return ""; }

// The common base, by which a graph is known to have such verbs.
struct TakesWeights {
  virtual ~TakesWeights() = default;
};

template <class Spec>
class WeightedVerb final : public VerbOf<Spec>, public TakesWeights {
 public:
  using VerbOf<Spec>::VerbOf;
  using VerbOf<Spec>::options;

  OperatorTraits traits() const override {
    OperatorTraits traits = Spec::kTraits;
    if (!has_key()) traits.one_task = "a stage without a key";
    if constexpr (requires { options().expiry_micros; }) traits.has_timers = options().expiry_micros > 0;
    traits.has_timers |= std::is_same_v<Spec, TemporalFilter>;
    return traits;
  }
  RowInput row_input() const override { return messages() != nullptr ? RowInput() : VerbOf<Spec>::row_input(); }
  std::string computation() const override {
    if (messages() != nullptr || std::is_same_v<Spec, FinalRows>) return "";
    Spec spec = options();
    // Another time to live applies to the rows that come later.
    if constexpr (requires { spec.expiry_micros; }) spec.expiry_micros = std::min<int64_t>(spec.expiry_micros, 1);
    return this->without_slots(std::move(spec)) + owners_of_rows(options());
  }
  Status check() const override {
    if (!is_valid_spec(options())) return make_error(ErrorId::kStateDamaged, "a verb of the stored plan is malformed");
    return rows::check_program(inner_of(options()).program, used_slots(options()));
  }
  std::unique_ptr<Combiner> make_combiner() const override { return make_sender(options()); }
  std::unique_ptr<AggregateState> make_state() const override { return std::make_unique<WeightedState>(nullptr); }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    if constexpr (std::is_same_v<Spec, WeightedJoinInput>)
      return OperatorSpec::make_stateful(context);
    else
      return make_operator(options(), context);
  }

 private:
  const MessageFormat* messages() const {
    if constexpr (requires { options().input.messages; })
      if (options().input.messages) return &*options().input.messages;
    return nullptr;
  }
  bool has_key() const {
    const bool has_messages = messages() != nullptr;
    const bool keys_lines = std::is_same_v<Spec, FinalRows> || std::is_same_v<Spec, KeptRows>;
    return keys_lines ? !has_messages : has_messages || !inner_of(options()).keys.empty();
  }
};
}  // namespace

bool WeightedStats::has_several_lists() const {
  return std::ranges::count_if(stats.aggregations, [](const Aggregation& each) {
           return !each.is_distinct &&
                  (each.kind == Aggregation::Kind::kList || each.kind == Aggregation::Kind::kJoinedText);
         }) > 1;
}

template <class Spec>
VerbPtr weighted_verb(Spec spec) {
  return make_verb<WeightedVerb<Spec>>(std::move(spec));
}
template VerbPtr weighted_verb(WeightedStats);
template VerbPtr weighted_verb(WeightedTop);
template VerbPtr weighted_verb(WeightedOver);
template VerbPtr weighted_verb(WeightedJoinInput);
template VerbPtr weighted_verb(UpsertsToWeights);
template VerbPtr weighted_verb(WeightsToUpserts);
template VerbPtr weighted_verb(FinalRows);
template VerbPtr weighted_verb(KeptRows);
template VerbPtr weighted_verb(TemporalFilter);

bool has_row_without_input(const Verb& verb) {
  const auto* const total = options_of<WeightedStats>(verb);
  const auto* const converter = options_of<UpsertsToWeights>(verb);
  return (total != nullptr && total->stats.keys.empty()) || (converter != nullptr && !converter->first_row.empty());
}

bool sorts_lists_separately(const TaskSpec& task) {
  const auto* const spec = task.fold ? options_of<WeightedStats>(*task.fold) : nullptr;
  return spec != nullptr && spec->has_several_lists() && !spec->pairs_lists;
}

bool follows_watermark(const OperatorSpec& verb) {
  const auto* const converter = options_of<UpsertsToWeights>(verb);
  return converter != nullptr && converter->window_end.has_value();
}

bool takes_weights(const TaskSpec& task) {
  const auto* const join = dynamic_cast<const JoinVerb*>(task.fold.get());
  return join != nullptr ? join->spec.has_weights : dynamic_cast<const TakesWeights*>(task.fold.get()) != nullptr;
}

bool enriches_from_table(const TaskSpec& task) {
  const auto* const join = dynamic_cast<const JoinVerb*>(task.fold.get());
  return join != nullptr && join->spec.as_of == AsOf::kNow;
}

bool has_weighted_verb(const Graph& graph) {
  const auto sends_weights = [](const OutputSpec& output) {
    return dynamic_cast<const TakesWeights*>(output.combine.get()) != nullptr;
  };
  return std::ranges::any_of(graph.tasks,
                             [&](const TaskSpec& task) { return std::ranges::any_of(task.outputs, sends_weights); });
}
}  // namespace weighted

OperatorDescriptor describe_weighted() {
  using namespace weighted;  // NOLINT(google-build-using-namespace)
  return {.decoders = {decoder_of<WeightedVerb<WeightedStats>>(), decoder_of<WeightedVerb<WeightedTop>>(),
                       decoder_of<WeightedVerb<WeightedOver>>(), decoder_of<WeightedVerb<WeightedJoinInput>>(),
                       decoder_of<WeightedVerb<UpsertsToWeights>>(), decoder_of<WeightedVerb<WeightsToUpserts>>(),
                       decoder_of<WeightedVerb<FinalRows>>(), decoder_of<WeightedVerb<TemporalFilter>>(),
                       decoder_of<WeightedVerb<KeptRows>>(), gate_decoder(), gate_input_decoder()}};
}
}  // namespace rs
