// Asks twice a second where a task's partitions end, and commits what the job has acknowledged to a consumer group, so
// that Kafka's tools show its lag. The job never reads those offsets, and no error here fails it.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "connectors/external/client_queue.h"
#include "connectors/kafka/cluster.h"
#include "engine/source/source.h"

namespace rs {
class KafkaLagMonitor {
 public:
  struct Ends {
    KafkaOffsets offsets;  // They include open transactions, whose rows are still to come.
    int64_t asked_ns = 0;  // No partition had further messages at this time.
  };
  // Without a `group`, nothing is committed.
  KafkaLagMonitor(const SourceContext& context, const Url& url, const ExternalAccess& access, std::string group,
                  Backoff::Waits waits);

  std::optional<Ends> take();
  int64_t next_ns() const { return checking_ ? kNever : next_ns_; }  // When check() should be called.
  void check(const KafkaOffsets& acknowledged, int64_t pause_ns = 0);
  // Commits the last offsets at once, and returns true when that is over. It tries again, for a few seconds, only while
  // the brokers answer but the group has no coordinator, as happens with a cluster's first group.
  bool finish(const KafkaOffsets& acknowledged);

 private:
  struct Checked {
    StatusOr<KafkaOffsets> ends;
    Status committed;
  };

  io::Clock& clock_;
  const std::function<void(const std::string&)> note_;
  const std::string group_;
  Backoff backoff_;
  ClientQueue<KafkaCluster> queue_;
  Pending<Checked> checking_;
  KafkaOffsets committed_;  // Or on their way.
  int64_t asked_ns_ = 0, next_ns_ = 0;
  std::optional<int64_t> finish_by_ns_;
  bool warned_ = false, lacks_coordinator_ = false;
};
}  // namespace rs
