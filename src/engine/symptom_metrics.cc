#include "engine/symptom_metrics.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/time.h"

namespace rs {
namespace {
constexpr int64_t kLimitMemoryNs = 2 * kSecond;
constexpr int64_t kRetryMemoryNs = 10 * kSecond;  // It is longer than any pause between two tries.

// The reader may have looked at the clock before the task did.
uint64_t ms_since(int64_t then_ns, int64_t now_ns) {
  return static_cast<uint64_t>(std::max<int64_t>(0, now_ns - then_ns) / kMillisecond);
}
}  // namespace

void SymptomGauge::set_intake(const Intake& intake, int64_t now_ns) {
  RS_CHECK(intake.limit != IntakeLimit::kRate || intake.rate_limit > 0, "only a job with a rate waits for it");
  const std::lock_guard lock(mutex_);
  if (!intake_ || intake_->splits != intake.splits) input_ns_ = now_ns;
  if (intake_ && intake_->limit == IntakeLimit::kInput) starved_ns_ = now_ns;
  if (intake_ && intake_->limit == IntakeLimit::kRate) throttled_ns_ = now_ns;
  intake_ = intake;
}

void SymptomGauge::set_watermarks(int64_t lowest, int64_t highest, int64_t now_ns) {
  const std::lock_guard lock(mutex_);
  if (!watermark_ns_ || lowest != lowest_) watermark_ns_ = now_ns;
  lowest_ = lowest;
  highest_ = highest;
}

void SymptomGauge::set_top_key(std::string key, uint32_t percent) {
  RS_CHECK(percent <= 100, "a key has at most all rows of a sample");
  const std::lock_guard lock(mutex_);
  top_key_ = std::move(key);
  top_key_percent_ = percent;
}

void SymptomGauge::set_row_error(std::string text) {
  const std::lock_guard lock(mutex_);
  row_error_ = std::move(text);
}

void SymptomGauge::set_results(std::vector<ResultSymptoms> results) {
  const std::lock_guard lock(mutex_);
  results_ = std::move(results);
}

void SymptomGauge::set_backlog(BacklogSymptoms backlog, int64_t oldest_ns) {
  const std::lock_guard lock(mutex_);
  backlog_ = std::move(backlog);
  oldest_row_ns_ = oldest_ns;
}

void SymptomGauge::set_inputs(const std::vector<Input>& inputs) {
  const std::lock_guard lock(mutex_);
  inputs_ = inputs;
}

uint32_t SymptomGauge::sample_busy_percent(uint64_t busy_ns, int64_t now_ns) const {
  constexpr int64_t kShortestSampleNs = 900 * kMillisecond;
  const std::lock_guard lock(mutex_);
  const int64_t span_ns = now_ns - busy_sample_.at_ns.value_or(now_ns);
  if (busy_sample_.at_ns && span_ns < kShortestSampleNs) return busy_sample_.percent;
  const uint64_t percent = span_ns > 0 ? (busy_ns - busy_sample_.busy_ns) * 100 / static_cast<uint64_t>(span_ns) : 0;
  busy_sample_ = {busy_ns, now_ns, static_cast<uint32_t>(std::min<uint64_t>(percent, 100))};
  return busy_sample_.percent;
}

void SymptomGauge::note_retry(int64_t now_ns) {
  const std::lock_guard lock(mutex_);
  retried_ns_ = now_ns;
}

TaskSymptoms SymptomGauge::get(int64_t now_ns) const {
  const std::lock_guard lock(mutex_);
  TaskSymptoms symptoms{.watermark_age_ms = ms_since(watermark_ns_.value_or(now_ns), now_ns),
                        .highest_watermark = highest_,
                        .top_key = top_key_,
                        .top_key_percent = top_key_percent_,
                        .retried = retried_ns_ && now_ns - *retried_ns_ < kRetryMemoryNs,
                        .row_error = row_error_,
                        .results = results_,
                        .backlog = backlog_};
  if (backlog_ && backlog_->rows > 0) symptoms.backlog->age_ms = ms_since(oldest_row_ns_, now_ns);
  for (const Input& input : inputs_)
    symptoms.inputs.push_back({input.stop, input.outage, input.is_filled,
                               ms_since(input.behind_since_ns.value_or(now_ns), now_ns),
                               ms_since(input.rows_ns, now_ns), input.lag_bytes});
  if (!intake_) return symptoms;
  const auto met = [&](IntakeLimit limit, const std::optional<int64_t>& ended_ns) {
    return intake_->limit == limit || (ended_ns && now_ns - *ended_ns < kLimitMemoryNs);
  };
  if (met(IntakeLimit::kInput, starved_ns_)) symptoms.limit = IntakeLimit::kInput;
  // The rate wins, because a source that fetches a backlog over the network also has no input for a moment.
  if (met(IntakeLimit::kRate, throttled_ns_)) symptoms.limit = IntakeLimit::kRate;
  symptoms.is_pacer = true;
  symptoms.quiet_ms = ms_since(input_ns_, now_ns);
  symptoms.delay_ms = ms_since(intake_->oldest_epoch_ns.value_or(now_ns), now_ns);
  symptoms.rate_limit = intake_->rate_limit;
  return symptoms;
}
}  // namespace rs
