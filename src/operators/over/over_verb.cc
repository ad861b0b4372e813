// The verb, and its senders, which turn each row into one entry.
#include <string>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "engine/time/row_queue.h"
#include "operators/aggregate/stats/group_key.h"
#include "operators/join/row_sender.h"
#include "operators/over/operators.h"
#include "operators/over/record.h"
#include "operators/second_version.h"
#include "rows/value/convert.h"

namespace rs::over {
namespace {
class OverSender final : public joins::RowSender {
 public:
  explicit OverSender(const OverSpec& spec)
      : RowSender(spec.program), spec_(spec), keys_(spec.keys, false), writer_(spec) {}

  void begin(Epoch epoch, const Origin& origin) override { writer_.begin(epoch, origin); }

 private:
  void encode(const rows::RowBatch& batch, std::string_view input) override {
    staged_.resize(batch.rows.size());
    if (!spec_.keys.empty()) keys_.build(batch.slots, batch.rows, input, batch.arena, staged_.data());
    for (size_t i = 0; i < batch.rows.size(); ++i) {
      body_.clear();
      if (spec_.mode == OverSpec::Mode::kEventTime) put_time(batch, batch.rows[i]);
      writer_.put(batch, batch.rows[i], &body_);
      send(spec_.keys.empty() ? "" : staged_[i].key.bytes(), body_);
    }
  }

  // An amount or an id would be read as a Unix time in 1970, and most rows would then be dropped as late.
  void put_time(const rows::RowBatch& batch, uint32_t row) {
    constexpr int64_t kEarliestUnixMicros = 100'000'000'000'000;  // In 1973.
    const TimeSlots& slots = spec_.time.value();
    const int64_t time = batch.slots[slots.time][row].integer;
    put_timed_row_body({.time = time}, &body_);
    if (time >= kEarliestUnixMicros || !slots.unconfirmed) return;
    const rows::Value& value = batch.slots[*slots.unconfirmed][row];
    if (!rows::as_number(value)) return;
    fail(make_error(ErrorId::kNeedsRetractions,
                    "on live input a window function must be ordered by a time, and " +
                        std::string(rows::to_text(value, batch.arena)) + " does not look like one",
                    {{"next", "order by a time, or read finite input; if these are seconds, add delay=5s"}}));
  }

  const OverSpec& spec_;
  stats::KeyBuilder keys_;
  std::vector<aggregate::StagedKey> staged_;
  RecordWriter writer_;
  std::string body_;
};

class OverVerb final : public VerbOf<OverSpec> {
 public:
  using VerbOf::VerbOf;
  StoredForm form() const override { return form_in_version(OverSpec::kForm, options().held_time.has_value()); }
  OperatorTraits traits() const override {
    OperatorTraits traits = OverSpec::kTraits;
    traits.needs_end = options().mode == OverSpec::Mode::kSorted;
    traits.passes_rows = !traits.needs_end;
    traits.one_task_by_default = !traits.needs_end || options().keys.empty();
    return traits;
  }
  Status check() const override {
    if (!is_valid(options()))
      return make_error(ErrorId::kStateDamaged, "a window function of the stored plan is malformed");
    return rows::check_program(options().program, used_slots(options()));
  }
  std::string describe_state() const override { return over::describe_state(options()); }
  const char* why_not_continued(const Verb& next) const override {
    const OverSpec &before = options(), &after = *options_of<OverSpec>(next);
    const bool is_same = before.mode == after.mode && before.calls == after.calls && before.range == after.range &&
                         before.inputs.size() == after.inputs.size() && before.trailing_cells == after.trailing_cells &&
                         before.ties_follow_input == after.ties_follow_input;
    return is_same ? nullptr : "has state, so the order and the arguments of its window functions cannot change";
  }

  ResultTiming timing() const override {
    using Kind = ResultTiming::Kind;
    const OverSpec& spec = options();
    if (spec.sorts()) return {spec.time ? Kind::kEventTime : Kind::kOther};
    const std::optional<int64_t> wait = wait_micros(spec);
    if (!spec.time) return {wait ? Kind::kAtOnce : Kind::kOther};
    return {.kind = Kind::kEventTime,
            .completed_at = [micros = wait.value_or(0)](int64_t time) { return time + micros + 1; },
            .oldest_after = [micros = wait.value_or(0)](int64_t watermark) { return held_back(watermark, micros); },
            .keeps_old_times = !wait};
  }

  std::unique_ptr<Combiner> make_combiner() const override { return std::make_unique<OverSender>(options()); }
  std::unique_ptr<AggregateState> make_state() const override {
    return options().sorts() ? make_sorting_state(options()) : make_streaming_state(options());
  }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    return options().sorts() ? make_sorting_operator(options(), context) : make_streaming_operator(options(), context);
  }
};
}  // namespace

VerbPtr over_verb(OverSpec spec) {
  RS_CHECK(is_valid(spec), "the planner has checked the calls");
  return make_verb<OverVerb>(std::move(spec));
}
VerbDecoder over_decoder() { return decoder_of<OverVerb>(); }
}  // namespace rs::over
