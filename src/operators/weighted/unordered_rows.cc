#include "operators/weighted/unordered_rows.h"

#include <algorithm>
#include <utility>

#include "operators/weighted/specs.h"
#include "operators/weighted/temporal_filter.h"

namespace rs::weighted {

bool is_distinct_rows(const OperatorSpec& verb) {
  const auto* const spec = options_of<DedupSpec>(verb);
  if (spec == nullptr) return false;
  const auto is_key = [spec](const rows::WrittenColumn& column) {
    return std::ranges::count(spec->keys, column.slot) > 0;
  };
  return !spec->keep_last && std::ranges::any_of(spec->program.steps, [&](const rows::Step& step) {
    const auto* const write = std::get_if<rows::Write>(&step);
    return write != nullptr && write->slot == spec->row && write->objects.empty() &&
           std::ranges::all_of(write->columns, is_key);
  });
}

bool keeps_rows_in_any_order(const OperatorSpec& verb) {
  if (const auto* const join = dynamic_cast<const JoinVerb*>(&verb))
    return join->spec.has_weights && !join->spec.is_timed() && join->spec.as_of == AsOf::kNo &&
           join->spec.expiry_micros == 0;
  if (const auto* const stats = options_of<WeightedStats>(verb)) return !stats->stats.follows_order();
  if (const auto* const top = options_of<WeightedTop>(verb)) return top->expiry_micros == 0;
  if (const auto* const over = options_of<WeightedOver>(verb)) return !over->over.ties_follow_input;
  return options_of<TemporalFilter>(verb) != nullptr;
}

OperatorSpecPtr combiner_with_program(const OperatorSpec& combiner, const rows::Program& program) {
  const auto with_program = [&program](auto spec) {
    spec.program = program;
    return spec;
  };
  const auto changed = [&with_program](auto spec, const auto part) {
    spec.*part = with_program(spec.*part);
    return weighted_verb(std::move(spec));
  };
  if (const auto* spec = options_of<WeightedStats>(combiner)) return changed(*spec, &WeightedStats::stats);
  if (const auto* spec = options_of<WeightedTop>(combiner)) return changed(*spec, &WeightedTop::top);
  if (const auto* spec = options_of<WeightedOver>(combiner)) return changed(*spec, &WeightedOver::over);
  if (const auto* spec = options_of<WeightedJoinInput>(combiner)) return changed(*spec, &WeightedJoinInput::input);
  if (const auto* spec = options_of<TemporalFilter>(combiner)) return changed(*spec, &TemporalFilter::input);
  if (const auto* spec = options_of<StatsSpec>(combiner)) return stats_verb(with_program(*spec));
  if (const auto* spec = options_of<DedupSpec>(combiner)) return dedup_verb(with_program(*spec));
  return nullptr;
}

}  // namespace rs::weighted
