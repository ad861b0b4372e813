// Live jobs over whole simulated nodes: partitioned streams (S9), rescaled sources (L6) and jobs that rest (E22).
#include <gtest/gtest.h>

#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/broken.h"
#include "sim/nodes/test_nodes.h"
#include "storage/partitions.h"
#include "storage/pending_reply.h"

namespace rs::sim {
namespace {
class LiveJobsTest : public NodesTest {
 protected:
  using Lines = std::vector<std::string>;
  LiveJobsTest() { EXPECT_TRUE(begin_jobs()); }

  template <class Reply>
  Reply ask(const storage::Request& request) {
    storage::PendingReply pending;
    std::optional<StatusOr<storage::Reply>> reply;
    EXPECT_TRUE(eventually(0, [&](NodeCore& core) {
      reply = pending.take();
      if (reply && !storage::is_transient(reply->status())) return true;
      if (!pending.in_flight()) pending.send(&core.storage(), request);
      return false;
    }));
    EXPECT_TRUE(reply && reply->ok()) << (reply ? reply->status() : Ok());
    return reply && reply->ok() ? std::get<Reply>(**reply) : Reply();
  }
  void create(const std::string& name, uint32_t partitions) {
    ask<storage::Info>(storage::Create{.target = {.name = name, .id = derived_uuid(name)}, .partitions = partitions});
  }
  void append(const std::string& name, const std::string& producer, const std::string& text) {
    const Uuid upload = derived_uuid(absl::StrCat(++uploads_));
    ask<storage::Appended>(
        storage::Append{.target = {.name = name}, .upload = upload, .text = text, .label = producer});
  }
  std::vector<Lines> partitions(const std::string& name) {
    std::vector<Lines> all;
    for (const auto& [target, info] :
         storage::partitions_of({.name = name}, ask<storage::Info>(storage::Stat{{.name = name}}))) {
      std::string text;
      while (text.size() < info.range.end && !HasFailure())
        text += ask<storage::Bytes>(storage::Read{target, text.size(), storage::kMaxTextBytes}).text;
      all.push_back(absl::StrSplit(text, '\n', absl::SkipEmpty()));
    }
    return all;
  }
  JobInfo order(const JobOrder& order) {
    std::unique_ptr<JobOperation> operation;
    std::optional<StatusOr<JobAnswer>> answer;
    EXPECT_TRUE(eventually(0, [&](NodeCore& core) {
      if (operation == nullptr) operation = api(core).begin(order);
      answer = operation->poll();
      if (answer) operation.reset();
      return answer.has_value();
    }));
    EXPECT_TRUE(answer && answer->ok()) << (answer ? answer->status() : Ok());
    return answer && answer->ok() ? (*answer)->jobs.at(0) : JobInfo();
  }
  std::string submit(const std::string& text) {
    return order({.kind = JobOrder::Kind::kSubmit, .request = {.text = text}}).id;
  }

  // Twelve producers write their name and a running number, while `disturb` is called between two rounds.
  void produce(int rounds, const std::function<void(int)>& disturb) {
    for (int round = 0; round < rounds && !HasFailure(); ++round) {
      for (int producer = 0; producer < 12; ++producer)
        append("in", absl::StrCat("p", producer), absl::StrCat("p", producer, "\t", round, "\n"));
      disturb(round);
    }
    pass(20 * kSecond);
  }
  // True if each producer has all its numbers in one partition, once and in order.
  static bool is_in_order(const std::vector<Lines>& partitions, int rounds) {
    size_t producers = 0;
    for (const Lines& lines : partitions) {
      std::map<std::string, int> next;
      for (const std::string& line : lines)
        if (const std::string name = line.substr(0, line.find('\t')); line != absl::StrCat(name, "\t", next[name]++))
          return false;
      if (!std::ranges::all_of(next, [rounds](const auto& count) { return count.second == rounds; })) return false;
      producers += next.size();
    }
    return producers == 12;
  }
  void restart_node(int round) {
    if (round % 4 != 1) return;
    const size_t node = 1 + static_cast<size_t>(round / 4 % 2);
    cluster.crash(node);
    pass(kSecond);
    cluster.boot(node);
    pass(5 * kSecond);
  }
  bool distributes_exactly_once() {
    create("in", 4);
    create("out", 3);
    submit("stream:in | 2x identity | 1-3x identity > stream:out key=1");
    produce(24, [this](int round) {
      pass(round * kMillisecond);
      restart_node(round);
    });
    const std::vector<Lines> out = partitions("out");
    EXPECT_EQ(std::ranges::count(out, 0u, &Lines::size), 0) << "all partitions get keys";
    return is_in_order(partitions("in"), 24) && is_in_order(out, 24);
  }
  uint64_t quiet_messages() {
    pass(40 * kSecond);
    cluster.wire().take_traffic();
    pass(30 * kSecond);
    uint64_t messages = 0;
    for (const auto& [host, traffic] : cluster.wire().take_traffic()) messages += traffic.messages;
    return messages;
  }
  size_t results_after_pause(const std::string& job, const std::string& line, int64_t pause_ns) {
    create("in", 1);
    submit(job);
    pass(20 * kSecond);
    append("in", "p", line);
    pass(pause_ns);
    return partitions("out").at(0).size();
  }

  uint64_t uploads_ = 0;
};

TEST_F(LiveJobsTest, WritersAndKeysKeepTheirOrderThroughCrashes) { EXPECT_TRUE(distributes_exactly_once()); }

TEST_F(LiveJobsTest, WithoutTheTokensOfPartitionsLinesAreRepeated) {
  const ScopedVariant variant(Variant::kPartitionTokensIgnored);
  EXPECT_FALSE(distributes_exactly_once());
}

TEST_F(LiveJobsTest, SourceTasksGrowAndShrinkThroughCrashes) {
  create("in", 4);
  const std::string job = submit("stream:in | 1x identity > hydfs:out");
  produce(24, [&](int round) {
    constexpr uint32_t kTasks[] = {4, 2, 5, 1, 3, 2};
    if (round % 4 == 0) order({.kind = JobOrder::Kind::kRescale, .job = job, .sizes = {{0, kTasks[round / 4]}}});
    restart_node(round);
  });
  EXPECT_TRUE(is_in_order({absl::StrSplit(read(0, "out"), '\n', absl::SkipEmpty())}, 24));
  EXPECT_EQ(order({.job = job}).tasks, 3u);
}

TEST_F(LiveJobsTest, SeveralTasksReadPartitionsInEventTime) {
  create("in", 6);
  append("in", "p0",
         R"({"t": "2020-01-01T00:00:00Z"})"
         "\n");
  for (int producer = 1; producer < 12; ++producer)
    append("in", absl::StrCat("p", producer),
           R"({"t": "2020-01-01T00:00:00Z"})"
           "\n");
  const std::string job = submit("stream:in | parse json | window 10s on t delay=1s idle=10m | 1x count > stream:out");
  for (int second = 1; second < 45; ++second) {
    const std::string line = absl::StrCat(R"({"t": "2020-01-01T00:00:)", absl::Dec(second, absl::kZeroPad2), "Z\"}\n");
    for (int producer = 0; producer < 12; ++producer) append("in", absl::StrCat("p", producer), line);
    if (second < 12) restart_node(second);
  }
  pass(10 * kSecond);
  const Lines windows = partitions("out").at(0);
  ASSERT_EQ(windows.size(), 4u);
  for (const std::string& window : windows) EXPECT_TRUE(window.ends_with("\t120")) << window;
  EXPECT_EQ(order({.job = job}).tasks, 5u) << "three sources, the window and the late rows";
}

TEST_F(LiveJobsTest, AnIdleJobCommitsNothing) {
  create("in", 1);
  const uint64_t without_job = quiet_messages();
  submit("stream:in | window 1s | count > stream:out");
  append("in", "p", "a\n");
  EXPECT_LT(quiet_messages(), without_job + 30 * 16) << "only watches, reports and signs of life remain";
  EXPECT_EQ(partitions("out").at(0).size(), 1u);
}

constexpr char kTimedLine[] = R"({"t": "2020-01-01T00:00:00Z"})"
                              "\n";
constexpr char kEventWindow[] = "stream:in | parse json | window 10s on t delay=1s idle=5s | count > stream:out";
constexpr char kEpochWindow[] = "stream:in | window 10s | count > stream:out";

TEST_F(LiveJobsTest, ARestingJobClosesAWindowOnTime) {
  EXPECT_EQ(results_after_pause(kEpochWindow, "a\n", 11 * kSecond), 1u);
}

TEST_F(LiveJobsTest, WithoutEarlierDeadlinesItStaysOpen) {
  const ScopedVariant variant(Variant::kEarlierDeadlineUntold);
  EXPECT_EQ(results_after_pause(kEpochWindow, "a\n", 11 * kSecond), 0u);
}

TEST_F(LiveJobsTest, EventTimeAdvancesDuringARest) {
  EXPECT_EQ(results_after_pause(kEventWindow, kTimedLine, 18 * kSecond), 1u);
}

TEST_F(LiveJobsTest, WithoutALookAtTheClocksItStandsStill) {
  const ScopedVariant variant(Variant::kIdleClocksIgnored);
  EXPECT_EQ(results_after_pause(kEventWindow, kTimedLine, 18 * kSecond), 0u);
}
}  // namespace
}  // namespace rs::sim
