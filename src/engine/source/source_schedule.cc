// When the pacer of a live job closes its next epoch: an empty one only if something is due, and one with little input
// only as soon as a result needs it (E22).
#include <algorithm>

#include "base/check.h"
#include "base/time.h"
#include "engine/source/source_task.h"

namespace rs {
namespace {
constexpr int64_t kLongestRestNs = 60 * kSecond;  // An idle pacer looks at its clocks at least this often.
// On a cluster, an epoch waits until it is expected to have kWorthwhileBytes, but no longer than this.
constexpr int64_t kTricklePauseNs = 150 * kMillisecond;
constexpr double kWorthwhileBytes = 4096;
// The longest pause while all results wait for the end of a window. It matters if event time outruns the clock.
constexpr int64_t kWindowPauseNs = 250 * kMillisecond;
}  // namespace

// The pacer looks ahead only as far as it has been idle, so that the gaps of a busy input cost little.
void SourceTask::tick(int64_t now_ns, io::Wake* wake) {
  RS_CHECK(pacer_.has_value(), "only the pacer opens epochs");
  if (pacer_->input_done() || closing_ || pacer_->plan(pacer_->open()) || !outbox_.may_open(pacer_->open())) return;
  const int64_t tick_ns = graph_.policy.tick_ns;
  const std::optional<int64_t> opened_ns = pacer_->last_opened_ns();
  const int64_t idle_ns = std::min(now_ns - opened_ns.value_or(0), kLongestRestNs);
  if (tick_ns == 0) {
    schedule_.rests_until_ns = now_ns + idle_ns;
    return;
  }
  if (!opened_ns) return pacer_->open_now(now_ns);
  const int64_t next_ns = std::max({*opened_ns, pacer_->paused_until_ns(), looked_ahead_ns_}) + tick_ns;
  if (now_ns < next_ns) return wake_by(wake, next_ns);
  looked_ahead_ns_ = now_ns;
  const int64_t rest_ns = world_.rests ? time_to_deadline(std::max(idle_ns, tick_ns)) : 0;
  if (rest_ns == 0) return pacer_->open_now(now_ns);
  // The source may be waiting for the later time, and has to hear of the earlier one.
  if (now_ns + rest_ns < std::exchange(schedule_.rests_until_ns, now_ns + rest_ns) - tick_ns)
    wake->kind = io::Wake::Kind::kAgain;
  wake_by(wake, now_ns + std::max(rest_ns, tick_ns));
}

int64_t SourceTask::time_to_deadline(int64_t horizon_ns) {
  RS_CHECK(world_.rests && horizon_ns > 0, "only the tasks of a job that rests state deadlines");
  const Deadline deadline = outbox_.deadline();
  const int64_t wall_micros = world_.clock->wall_ns() / 1000;
  if (deadline.epoch_micros <= wall_micros) return 0;
  const int64_t span_ns = std::min(deadline.epoch_micros - wall_micros, horizon_ns / 1000 + 1) * 1000;
  return time_.time_to_change(deadline.pause_micros, span_ns);
}

// Returns how long the next epoch may wait after this one, whose clocks are complete.
int64_t SourceTask::pause_after(const SourceRecord& record) {
  RS_CHECK(record.shares.size() == graph_.sources.size(), "the pacer's record has the splits of all sources");
  uint64_t bytes = 0;
  for (const SourceShare& share : record.shares)
    for (const Split& split : share.splits) bytes += split.end - split.begin;
  const bool knows_bytes = !traits_.partitioned || graph_.sources.size() == 1;
  if (bytes > 0) {
    constexpr double kKeptShare = 0.8;
    const int64_t since_ns = record.time_ns - std::exchange(recent_input_.last_ns, record.time_ns);
    recent_input_.bytes = recent_input_.bytes * kKeptShare + static_cast<double>(bytes);
    recent_input_.ns = recent_input_.ns * kKeptShare + static_cast<double>(std::min(since_ns, kTricklePauseNs));
  }
  if (bytes >= graph_.policy.live_epoch_bytes || (bytes == 0 && (knows_bytes || !reports_.has_input(record.epoch))))
    return 0;
  if (graph_.latency_ms > 0) return static_cast<int64_t>(graph_.latency_ms) * kMillisecond / 10 * 9;
  if (!world_.rests || !has_endless_input(graph_) || graph_.policy.rate > 0) return 0;
  int64_t least_ns = 0;
  if (world_.on_cluster && knows_bytes)
    least_ns =
        std::min(kTricklePauseNs, static_cast<int64_t>(kWorthwhileBytes * recent_input_.ns / recent_input_.bytes));
  if (!time_.has_clocks()) return least_ns;
  // Each pause takes at most half of the time to the next end, so the epochs become short as that end approaches.
  for (int64_t span_ns = kWindowPauseNs; span_ns > kMillisecond; span_ns /= 2)
    if (time_.are_window_ends_beyond(2 * span_ns / 1000)) return std::max(span_ns, least_ns);
  return least_ns;
}
}  // namespace rs
