// Stands in for the services of a node in `run --ui`. The API of a run has no route that reaches them.
#pragma once
#include "api/node_service.h"

namespace rs {
class NoCluster final : MemberService, ProtocolService, LogService, StatusService {
 public:
  NodeService services() { return {*this, *this, *this, *this}; }

 private:
  static Status absent() { return absl::UnimplementedError("this job does not run on a cluster"); }

  NodeInfo self() override { return {}; }
  std::vector<NodeInfo> nodes() override { return {}; }
  std::vector<Suspicion> suspicions(bool) override { return {}; }
  uint64_t last_event() override { return 0; }
  std::vector<MemberEvent> events_after(uint64_t) override { return {}; }
  Status join(const std::vector<std::string>&) override { return absent(); }
  Status leave() override { return absent(); }
  MemberProtocol protocol() override { return {}; }
  Status set_protocol(const MemberProtocol&) override { return absent(); }
  double drop() override { return 0; }
  Status set_drop(double, bool) override { return absent(); }
  StatusOr<std::unique_ptr<GrepStream>> grep(const GrepRequest&) override { return absent(); }
  StatusOr<std::unique_ptr<LogStream>> logs(const LogRequest&) override { return absent(); }
  NodeStatus status() override { return {}; }
  std::vector<ConfigValue> config() override { return {}; }
  void measure(MetricSheet*) override {}
};
}  // namespace rs
