#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "operators/second_version.h"
#include "operators/window/row_windows.h"
#include "operators/window/timed_combiner.h"
#include "operators/window/timed_spec.h"
#include "operators/window/timed_state.h"
#include "operators/window/window_timing.h"

namespace rs {
namespace {
bool is_valid_inner(const StatsSpec& spec) {
  return (!spec.keys.empty() || !spec.aggregations.empty()) &&
         std::ranges::all_of(spec.aggregations, &Aggregation::is_valid);
}
bool is_valid_inner(const TopSpec& spec) { return spec.limit > 0; }
bool is_valid_inner(const DedupSpec& spec) { return !spec.keys.empty(); }

bool has_valid_fill(const TimedSpec& spec) {
  const WindowFill& fill = spec.timing.fill;
  if (!fill.is_on()) return fill.windows == 0;
  const auto* stats = std::get_if<StatsSpec>(&spec.inner);
  return spec.timing.kind == Timing::Kind::kFixed && stats != nullptr && !stats->aggregations.empty() &&
         fill.windows > 0 && fill.windows <= WindowFill::kMostWindows;
}

bool has_valid_timing(const TimedSpec& spec) {
  const Timing& timing = spec.timing;
  if (!has_valid_fill(spec)) return false;
  if (!timing.windows.is_valid() || timing.span_micros > rows::kMaxWindowMicros) return false;
  if (timing.kind == Timing::Kind::kFixed) return true;
  if (timing.kind == Timing::Kind::kRows)
    return timing.row_count > 0 && timing.row_count <= Timing::kMostRows &&
           std::holds_alternative<StatsSpec>(spec.inner) && spec.order.size() == (spec.time ? 3 : 0);
  if (timing.kind == Timing::Kind::kInherited) return spec.time.has_value();
  return timing.span_micros > 0 &&
         (timing.kind == Timing::Kind::kSessions || (!spec.time && !std::holds_alternative<TopSpec>(spec.inner)));
}

bool needs_second_version(const TimedSpec& spec) {
  const auto* stats = std::get_if<StatsSpec>(&spec.inner);
  if (stats != nullptr && stats->follows_order()) return true;
  return spec.timing.windows.needs_second_version() || spec.emits_early || spec.timing.fill.is_on() ||
         spec.timing.kind == Timing::Kind::kRows;
}

class TimedVerb final : public VerbOf<TimedSpec> {
 public:
  using VerbOf::VerbOf;
  StoredForm form() const override { return form_in_version(TimedSpec::kForm, needs_second_version(options())); }
  OperatorTraits traits() const override {
    const auto* dedup = std::get_if<DedupSpec>(&options().inner);
    OperatorTraits traits = TimedSpec::kTraits;
    traits.passes_rows = !expires() || (dedup != nullptr && !dedup->keep_last);
    traits.one_task_by_default = !expires() || dedup != nullptr;
    if (options().keys().empty())
      traits.one_task = std::holds_alternative<TopSpec>(options().inner) ? "top" : "a total";
    // Filling ends with the last window in which any key has rows, which only one task can know.
    if (options().timing.fill.is_on()) traits.one_task = "an aggregate with fill=";
    return traits;
  }

  ResultTiming timing() const override {
    const Timing& own = options().timing;
    if (!own.adds_bounds()) return VerbOf::timing();
    if (!options().time) return {};
    if (counts_rows()) return {.kind = ResultTiming::Kind::kEventTime, .keeps_old_times = true};
    if (own.kind == Timing::Kind::kSessions)
      return {.kind = ResultTiming::Kind::kEventTime,
              .completed_at = [&own](int64_t time) { return time + own.span_micros; },
              .has_windows = true};
    ResultTiming fixed = window_timing(own.windows);
    if (own.fill.is_on()) fixed.completed_at = [](int64_t) { return kEndOfTime; };
    fixed.keeps_old_times = own.fill.kind == WindowFill::Kind::kPrevious;
    fixed.waits_for_window_end = !options().emits_early;
    return fixed;
  }

  Status check() const override {
    const TimedSpec& spec = options();
    if (!has_valid_timing(spec) || spec.order.size() > 3 || (spec.emits_early && why_not_early(spec) != nullptr) ||
        !std::visit([](const auto& inner) { return is_valid_inner(inner); }, spec.inner))
      return make_error(ErrorId::kStateDamaged, "the plan of `window` or `expire` is invalid");
    return rows::check_program(spec.program(), used_slots(spec));
  }

  std::string computation() const override {
    TimedSpec spec = options();
    if (expires()) spec.timing.span_micros = 1;  // A new span applies to later rows.
    return without_slots(std::move(spec));
  }
  const char* why_not_continued(const Verb& next) const override {
    const TimedSpec &before = options(), &after = *options_of<TimedSpec>(next);
    Timing timing = before.timing;
    // The rules of a time zone may have been updated. Windows are numbered by wall time, so their state stays valid.
    timing.windows.zone = after.timing.windows.zone;
    if (timing != after.timing || !before.time != !after.time || before.inner.index() != after.inner.index())
      return "has state, so its windows cannot change";
    if (before.emits_early == after.emits_early) return nullptr;
    return "cannot switch between closed windows and the early results of --emit changes";
  }
  StatusOr<VerbPtr> with_early_results() const override {
    if (const char* const why = why_not_early(options())) return absl::UnimplementedError(why);
    TimedSpec early = options();
    early.emits_early = true;
    return timed_verb(std::move(early));
  }

  std::unique_ptr<Combiner> make_combiner() const override {
    return counts_rows() ? window::make_row_window_combiner(options()) : window::make_timed_combiner(options());
  }
  std::unique_ptr<AggregateState> make_state() const override {
    if (counts_rows()) return window::make_row_window_state(options());
    return expires() ? window::make_expiring_state(options(), nullptr) : window::make_window_state(options(), nullptr);
  }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    RS_CHECK(context.chain != nullptr, "the results go somewhere");
    if (counts_rows()) return window::make_row_window_operator(options(), context);
    return expires() ? window::make_expiring_operator(options(), context)
                     : window::make_window_operator(options(), context);
  }

 private:
  bool counts_rows() const { return options().timing.kind == Timing::Kind::kRows; }
  bool expires() const { return options().timing.kind == Timing::Kind::kExpiry; }
};
}  // namespace

const rows::Program& TimedSpec::program() const {
  return std::visit([](const auto& spec) -> const rows::Program& { return spec.program; }, inner);
}

const std::vector<rows::Slot>& TimedSpec::keys() const {
  return std::visit([](const auto& spec) -> const std::vector<rows::Slot>& { return spec.keys; }, inner);
}

void TimedSpec::list_slots(SlotList& f) const {
  std::visit(f, inner);
  f(time, order);
}

VerbFacts TimedSpec::facts() const {
  const bool expires = timing.kind == Timing::Kind::kExpiry;
  return {.holds_rows = !std::holds_alternative<StatsSpec>(inner),
          .expiry_micros = expires ? timing.span_micros : 0,
          .unrepeatable = time || expires ? nullptr : kInProcessingTime,
          .emits_early = emits_early,
          .aggregates = std::get_if<StatsSpec>(&inner),
          .ranking = std::get_if<TopSpec>(&inner),
          .timing = &timing};
}

const char* why_not_early(const TimedSpec& spec) {
  constexpr int64_t kMostEarlyWindows = 100;  // Each epoch stores and emits a key once for each of its windows.
  const auto* stats = std::get_if<StatsSpec>(&spec.inner);
  if (spec.timing.kind != Timing::Kind::kFixed) return "the end of such a window is not known earlier";
  if (stats == nullptr || stats->aggregations.empty()) return "only the values of aggregates can be updated";
  const rows::FixedWindows& windows = spec.timing.windows;
  return (windows.size - 1) / windows.step < kMostEarlyWindows ? nullptr : "each row is in more than 100 of them";
}

VerbPtr timed_verb(TimedSpec spec) { return make_verb<TimedVerb>(std::move(spec)); }
VerbDecoder timed_decoder() { return decoder_of<TimedVerb>(); }
}  // namespace rs
