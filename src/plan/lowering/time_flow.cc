#include "plan/lowering/time_flow.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "rows/value/times.h"

namespace rs {
namespace {
constexpr int64_t kDefaultDelayMicros = 5'000'000, kDefaultIdleMicros = 60'000'000;

std::string span_text(int64_t micros) {
  char text[64];
  return {text, rows::print_duration(micros, text)};
}
}  // namespace

bool TimeFlow::needs_clock(bool ends, const Edge& rows, const std::optional<TimeUse>& use) {
  return use && use->is_event_time && !use->lag_micros && (!ends || (rows.ends && use->options.delay_micros));
}

void TimeFlow::pass_program() {
  in_source_ = after_program_ = prompt_ = true;
  has_clock_ = false;
}

void TimeFlow::pass_task(bool prompt) {
  in_source_ = false;
  prompt_ &= prompt;
}

std::string TimeFlow::describe(const ClockSpec& clock) const {
  const std::string rule = absl::StrCat("delay ", span_text(clock.delay_micros),
                                        clock.idle_micros == 0 ? "" : ", idle after " + span_text(clock.idle_micros));
  if (!in_source_)
    return "watermark of each task of the previous stage, " + rule +
           "; which rows are late depends on the borders of epochs";
  return (after_program_ ? "watermark of the program's output, " : "watermark of each partition, ") + rule;
}

std::string TimeFlow::enter_timed_stage(const Edge& rows, const std::optional<TimeUse>& use, OutputSpec* output) {
  std::string note = use ? "follows the time at which rows are read" : "";
  output->ends_with_job = !prompt_;
  if (use && use->is_event_time && use->lag_micros) {
    RS_CHECK(!in_source_ && *use->lag_micros >= 0, "a lag comes from an earlier timed stage");
    output->hold_back_micros = *use->lag_micros;
    note = "watermark of the previous stage" + (*use->lag_micros == 0 ? "" : " less " + span_text(*use->lag_micros)) +
           "; no row is late here";
  } else if (use && needs_clock(ends_, rows, use)) {
    const int64_t idle_micros = !ends_ || piped_ ? kDefaultIdleMicros : 0;
    output->clock = ClockSpec{.delay_micros = use->options.delay_micros.value_or(kDefaultDelayMicros),
                              .idle_micros = use->options.idle_micros.value_or(idle_micros)};
    has_clock_ = true;
    note = describe(*output->clock);
  } else if (use && use->is_event_time) {
    output->ends_with_job |= has_clock_;  // That watermark is about another time.
    has_clock_ = false;
    note = rows.ends ? "no watermark without delay=: no row is late, and rows are kept until their input ends"
                     : "finite inputs hold the watermark back until they end, so none of their rows is late";
  }
  in_source_ = false;
  prompt_ = true;
  return note;
}

void TimeFlow::merge(const TimeFlow& other) {
  in_source_ &= other.in_source_;
  piped_ |= other.piped_;
  ends_ &= other.ends_;
  prompt_ &= other.prompt_;
  has_clock_ |= other.has_clock_;
}
}  // namespace rs
