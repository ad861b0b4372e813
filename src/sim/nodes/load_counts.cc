#include "sim/nodes/load_counts.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <deque>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/log.h"
#include "base/time.h"
#include "io/options/option_parser.h"
#include "node/jobs/job_api.h"
#include "sim/nodes/node_cluster.h"
#include "storage/pending_reply.h"

namespace rs::sim {
namespace {
constexpr int64_t kAppendIntervalNs = 500 * kMillisecond, kSetUpNs = 120 * kSecond;
constexpr int kLinesPerAppend = 50;

// Each node has a stream that a producer appends to at this node, and a job that counts its keys into another stream.
class LoadedCluster {
 public:
  LoadedCluster(size_t nodes, uint64_t seed) : world_(seed), users_(nodes) {
    for (size_t node = 0; node < nodes; ++node) cluster_.boot(cluster_.add());
    cluster_.serve = [this](size_t node, NodeCore& core) { serve(node, core); };
    const auto is_ready = [&](size_t node) {
      NodeCore& core = cluster_[node].core();
      return core.members().view()->members.size() == nodes && core.jobs().last_job().has_value();
    };
    await_all(is_ready);
    pass(kAnnounceNs);
    for (size_t node = 0; node < nodes; ++node) {
      users_[node].is_active = true;
      while (!users_[node].has_job) pass(10 * kMillisecond);
    }
  }
  ~LoadedCluster() { users_.clear(); }  // Their calls refer to the nodes.

  void pass(int64_t ns) {
    const int64_t end_ns = world_.clock.now_ns() + ns;
    for (int64_t tick_ns = world_.clock.now_ns(); tick_ns < end_ns;) {
      tick_ns = std::min(end_ns, tick_ns + kAppendIntervalNs / 10);
      world_.scheduler.post(tick_ns, [] {});
      while (world_.clock.now_ns() < tick_ns) world_.scheduler.step();
      for (size_t node = 0; node < users_.size(); ++node)
        if (users_[node].is_active && users_[node].next_ns <= tick_ns) cluster_[node].order([](NodeCore&) {});
    }
  }

  // Returns the counts per second of the busiest node, the mean node and the leader.
  std::string measure(uint64_t seconds) {
    RS_CHECK(seconds > 0, "the counts are divided by the time");
    cluster_.wire().take_traffic();
    cluster_.meta().take_operations();
    const uint64_t appends_before = appends_;
    pass(static_cast<int64_t>(seconds) * kSecond);
    std::map<io::HostId, io::HostTraffic> traffic = cluster_.wire().take_traffic();
    std::map<Uuid, uint64_t> operations = cluster_.meta().take_operations();
    std::vector<std::string> members = {
        absl::StrCat(R"("nodes": )", users_.size(), R"(, "appends": )", (appends_ - appends_before) / seconds)};
    for (size_t kind = 0; const char* name : {"bytes", "messages", "meta"}) {
      std::vector<double> counts;
      for (size_t node = 0; node < users_.size(); ++node) {
        const io::HostTraffic& host = traffic[cluster_.home(node).host];
        const std::array all = {host.bytes, host.messages,
                                operations[cluster_[node].uuid()] + operations[cluster_[node].jobs_client()]};
        counts.push_back(static_cast<double>(all.at(kind)) / static_cast<double>(seconds));
      }
      double sum = 0;
      for (const double count : counts) sum += count;
      members.push_back(absl::StrCat('"' + std::string(name), R"(": {"busiest": )", std::ranges::max(counts),
                                     R"(, "mean": )", sum / static_cast<double>(counts.size()), R"(, "leader": )",
                                     counts.at(cluster_.leader().value()), "}"));
      ++kind;
    }
    return "{" + absl::StrJoin(members, ", ") + "}";
  }

 private:
  struct User {
    bool is_active = false, has_stream = false, has_job = false;
    int64_t next_ns = 0;
    storage::PendingReply request;
    std::optional<JobApi> api;
    std::unique_ptr<JobOperation> submission;
  };

  void await_all(const std::function<bool(size_t)>& holds) {
    const int64_t end_ns = world_.clock.now_ns() + kSetUpNs;
    for (size_t node = 0; node < users_.size(); ++node) {
      while (!holds(node)) {
        RS_CHECK(world_.clock.now_ns() < end_ns, "a cluster without faults forms");
        pass(100 * kMillisecond);
      }
    }
  }

  void serve(size_t node, NodeCore& core) {
    User& user = users_[node];
    if (!user.is_active) return;
    const std::string stream = absl::StrCat("in", node);
    if (const auto reply = user.request.take()) {
      RS_CHECK(reply->ok(), "a cluster without faults serves every request");
      appends_ += std::exchange(user.has_stream, true) ? 1 : 0;
    }
    if (user.has_stream && !user.has_job)
      submit(absl::StrCat("stream:", stream, " | 2x identity | by 1 | 2x count > stream:out", node), core, &user);
    if (user.request.in_flight() || world_.clock.now_ns() < user.next_ns) return;
    user.next_ns = (world_.clock.now_ns() / kAppendIntervalNs + 1) * kAppendIntervalNs;
    if (!user.has_stream)
      return user.request.send(&core.storage(), storage::Create{{.name = stream, .id = derived_uuid(stream)}});
    storage::Append append{.target = {.name = stream}, .label = "producer"};
    for (int line = 0; line < kLinesPerAppend; ++line)
      absl::StrAppend(&append.text, "key", line, " ", std::string(90, 'x'), "\n");
    user.request.send(&core.storage(), std::move(append));
  }

  static void submit(const std::string& text, NodeCore& core, User* user) {
    if (!user->submission)
      user->submission =
          user->api.emplace(core.jobs()).begin({.kind = JobOrder::Kind::kSubmit, .request = {.text = text}});
    const std::optional<StatusOr<JobAnswer>> answer = user->submission->poll();
    RS_CHECK(!answer || answer->ok(), "a cluster without faults accepts the job");
    user->has_job = answer.has_value();
    if (answer) user->submission.reset();
  }

  io::SimWorld world_;
  NodeCluster cluster_{&world_};
  std::deque<User> users_;
  uint64_t appends_ = 0;
};
}  // namespace

int count_load(int argc, char** argv) {
  uint64_t nodes = 3, seconds = 10, seed = 1;
  const io::ToolOption table[] = {{"--nodes", &nodes, "the size of the cluster"},
                                  {"--seconds", &seconds, "how long to count, in virtual time"},
                                  {"--seed", &seed, "it decides the ids of the nodes, and so where data lies"}};
  constexpr const char* kDescription =
      "Counts the bytes, messages and meta-store operations of each node under a load that grows with the cluster.";
  if (const std::optional<int> code = io::parse_tool_options(kDescription, table, argc, argv)) return *code;
  if (nodes == 0 || seconds == 0) return 2;
  set_log_level(LogLevel::kOff);
  LoadedCluster cluster(nodes, seed);
  cluster.pass(5 * kSecond);
  std::printf("%s\n", cluster.measure(seconds).c_str());
  return 0;
}
}  // namespace rs::sim
