#include "connectors/kafka/lag_monitor.h"

#include <utility>

#include "base/check.h"

namespace rs {
namespace {
constexpr int64_t kLagCheckNs = 500 * kMillisecond;
constexpr int64_t kLastCommitNs = 5 * kSecond, kLastCommitPauseNs = 200 * kMillisecond;
}  // namespace

KafkaLagMonitor::KafkaLagMonitor(const SourceContext& context, const Url& url, const ExternalAccess& access,
                                 std::string group, Backoff::Waits waits)
    : clock_(*context.clock),
      note_(context.note),
      group_(std::move(group)),
      backoff_(context.clock, std::move(waits)),
      queue_(access.threads, "kafka-lag", std::make_unique<KafkaCluster>(url, access), context.woken) {}

void KafkaLagMonitor::check(const KafkaOffsets& acknowledged, int64_t pause_ns) {
  RS_CHECK(!checking_, "one check at a time");
  const bool commits = !group_.empty() && acknowledged != committed_;
  committed_ = acknowledged;
  asked_ns_ = clock_.now_ns();
  auto ask = [acknowledged, commits, group = group_](KafkaCluster& cluster) {
    std::vector<KafkaPartition> partitions;
    for (const auto& [partition, offset] : acknowledged) partitions.push_back(partition);
    if (partitions.empty()) return Checked{KafkaOffsets(), Ok()};
    Checked checked{cluster.ask(&KafkaAdmin::offsets, partitions, KafkaAdmin::kEnd), Ok()};
    if (commits && checked.ends.ok()) checked.committed = cluster.ask(&KafkaAdmin::commit_offsets, group, acknowledged);
    return checked;
  };
  checking_ = queue_.call(std::move(ask), pause_ns);
}

std::optional<KafkaLagMonitor::Ends> KafkaLagMonitor::take() {
  std::optional<Checked> checked = checking_.take();
  if (!checked) return std::nullopt;
  next_ns_ = asked_ns_ + kLagCheckNs;
  lacks_coordinator_ = is_outage(checked->committed);
  if (!checked->ends.ok() || lacks_coordinator_)
    committed_.clear();
  else if (!checked->committed.ok() && !std::exchange(warned_, true))
    note_("Kafka's tools cannot show this job's lag: " + report_of(checked->committed).message);
  if (!checked->ends.ok()) {
    next_ns_ = clock_.now_ns() + backoff_.failed(checked->ends.status());
    return std::nullopt;
  }
  backoff_.succeeded();
  return Ends{*std::move(checked->ends), asked_ns_};
}

bool KafkaLagMonitor::finish(const KafkaOffsets& acknowledged) {
  if (group_.empty()) return true;
  if (checking_ || acknowledged == committed_) return !checking_;
  if (!finish_by_ns_) {
    finish_by_ns_ = clock_.now_ns() + kLastCommitNs;
    check(acknowledged);
  } else if (lacks_coordinator_ && clock_.now_ns() < *finish_by_ns_) {
    check(acknowledged, kLastCommitPauseNs);
  }
  return !checking_;
}
}  // namespace rs
