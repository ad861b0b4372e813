#include "plan/lowering/time_flow.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/rules.h"
#include "base/variants.h"
#include "operators/planning/passed_times.h"
#include "rows/value/times.h"

namespace rs {
namespace {
std::string span_text(int64_t micros) {
  char text[64];
  return {text, rows::print_duration(micros, text)};
}
}  // namespace

TimeFlow::TimeFlow(const SourceSpec& source, size_t files, const Rules& rules)
    : is_revised_(rules.has_partition_clocks), piped_(source.is_stdin()), ends_(!source.unbounded()) {
  const bool has_one_name = source.paths.size() == 1 && !source.paths[0].glob && !source.paths[0].text.ends_with('/');
  is_one_partition_ = piped_ || (source.connector().names_logs && (ends_ ? files <= 1 : has_one_name));
}

bool TimeFlow::needs_clock(bool ends, const Edge& rows, const std::optional<TimeUse>& use) {
  return use && use->is_event_time && !use->lag_micros && (!ends || (rows.ends && use->options.delay_micros));
}

void TimeFlow::pass_program() {
  in_source_ = after_program_ = prompt_ = is_one_partition_ = true;
  has_clock_ = false;
}

void TimeFlow::pass_task(bool prompt) {
  in_source_ = false;
  prompt_ &= prompt;
}

std::string TimeFlow::describe(const ClockSpec& clock) const {
  const std::string rule = absl::StrCat("delay ", span_text(clock.delay_micros),
                                        clock.idle_micros == 0 ? "" : ", idle after " + span_text(clock.idle_micros));
  if (!in_source_ && is_revised_) return "watermark of each partition, kept by a clock task, " + rule;
  if (!in_source_)
    return "watermark of each task of the previous stage, " + rule +
           "; which rows are late depends on the borders of epochs";
  return (after_program_ ? "watermark of the program's output, " : "watermark of each partition, ") + rule;
}

// A time that can be older than the watermark by any amount needs a clock, which at least reports its late rows.
std::optional<TimeUse> TimeFlow::usable(std::optional<TimeUse> use) const {
  if (use && use->lag_micros == kAmongTimes && !spread_.is_bounded()) use->lag_micros.reset();
  return use;
}

void TimeFlow::warn(const StageSpec& stage, const Edge& rows, const TimeUse& use, std::vector<std::string>* notes) {
  RS_CHECK(use.is_event_time, "only event time can be late");
  // SQL repeats the delay of a declared watermark at every stage.
  const bool has_new_delay = use.options.delay_micros && !delays_.contains(*use.options.delay_micros);
  const bool has_lag = usable(use).value().lag_micros.has_value();
  if (has_lag && !stage.is_join() && (has_new_delay || use.options.idle_micros))
    notes->push_back("delay= and idle= have no effect on `" + stage.text +
                     "`, because its watermark comes from an earlier stage");
  if (rows.ends) return;
  if (const std::string waiting = spread_.take_waiting_stage(); !waiting.empty())
    notes->push_back(absl::StrCat("`", waiting, "` keeps a row until more rows of its key come, and `", stage.text,
                                  "` waits for the oldest such row, so a key that falls silent stops its results; ",
                                  "to limit the wait, use a frame or a window that ends after a duration"));
  if (!spread_.is_bounded() && !has_lag)
    notes->push_back(absl::StrCat("the times in a session or a window of rows can be any distance apart, so `",
                                  stage.text, "` can find rows late; follow window_start in the stages before it, ",
                                  "or give it a delay= that covers the longest such window"));
}

std::string TimeFlow::enter_timed_stage(const Edge& rows, const std::optional<TimeUse>& wanted, OutputSpec* output) {
  const std::optional<TimeUse> use = usable(wanted);
  std::string note = use ? "follows the time at which rows are read" : "";
  output->ends_with_job = !prompt_;
  if (use && use->is_event_time && use->lag_micros.value_or(0) < 0) {
    output->awaits_open_windows = true;
    if (use->lag_micros == kAmongTimes && !broken(Variant::kOtherTimesIgnored))
      output->hold_back_micros = spread_.older_micros();
    note = "watermark of the previous stage, up to its earliest open window" +
           (output->hold_back_micros == 0 ? "" : " or kept row, less " + span_text(output->hold_back_micros)) +
           "; no row is late here";
  } else if (use && use->is_event_time && use->lag_micros) {
    RS_CHECK(!in_source_ && *use->lag_micros >= 0, "a lag comes from an earlier timed stage");
    output->hold_back_micros = *use->lag_micros;
    note = "watermark of the previous stage" + (*use->lag_micros == 0 ? "" : " less " + span_text(*use->lag_micros)) +
           "; no row is late here";
  } else if (use && needs_clock(ends_, rows, use)) {
    const int64_t idle_micros = !ends_ || piped_ ? kDefaultClock.idle_micros : 0;
    const int64_t delay_micros = use->options.delay_micros.value_or(kDefaultClock.delay_micros);
    output->clock = ClockSpec{.delay_micros = delay_micros + spread_.disorder_micros(),
                              .idle_micros = use->options.idle_micros.value_or(idle_micros),
                              .is_revised = is_revised_};
    has_clock_ = true;
    if (use->options.delay_micros) delays_.insert(delay_micros);
    note = describe(*output->clock);
  } else if (use && use->is_event_time) {
    output->ends_with_job |= has_clock_;  // That watermark is about another time.
    has_clock_ = false;
    note = rows.ends ? "no watermark without delay=: no row is late, and rows are kept until their input ends"
                     : "finite inputs hold the watermark back until they end, so none of their rows is late";
  }
  if (use && use->is_event_time) spread_.follow(*use);
  in_source_ = false;
  prompt_ = true;
  return note;
}

void TimeFlow::merge(const TimeFlow& other) {
  is_one_partition_ = false;
  in_source_ &= other.in_source_;
  piped_ |= other.piped_;
  ends_ &= other.ends_;
  prompt_ &= other.prompt_;
  has_clock_ |= other.has_clock_;
  spread_.unite(other.spread_);
  delays_.insert(other.delays_.begin(), other.delays_.end());
}

void TimeFlow::join(const TimeFlow& right) {
  TimeSpread both = spread_;
  both.join(right.spread_);
  merge(right);
  spread_ = std::move(both);
}
}  // namespace rs
