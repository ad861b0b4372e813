#include "control/leader.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"

namespace rs {
namespace {
using State = ProcessReport::State;

class LeaderTest : public testing::Test {
 protected:
  LeaderTest() {
    for (uint64_t i = 1; i <= 3; ++i) nodes_.push_back({{i, i}, absl::StrCat("n", i)});
    assign_processes(&record_, 2, {nodes_[0].node, nodes_[1].node}, {});
    show();
  }
  void show() {
    jobs_.take(io::MetaSnapshot{std::string(kJobKeys),
                                io::Revision(++revision_),
                                {{job_key("j1"), encode_record(record_), io::Revision(revision_)}}});
  }
  // What was written becomes the record.
  void happen(const LeaderOrders& orders) {
    ASSERT_EQ(orders.writes.size(), 1u);
    leader_.settled(orders.writes[0], Ok(), now_ns_);
    record_ = *decode_record(*orders.writes[0].transaction.writes[0].value);
    show();
  }
  void hear(size_t node, uint32_t process, State state, const std::string& failure = "", uint64_t tuples = 0) {
    ProcessReport report{.job = "j1", .process = ProcessId(process)};
    report.incarnation = record_.processes[process].incarnation;
    report.state = state;
    report.pid = 100 + process;
    report.endpoint = state == State::kStarting ? "" : absl::StrCat("unix:", process);
    report.log = "tasks/j1.log";
    report.stage = 1;
    report.number = process + 1;
    report.operation = "count";
    report.failure = failure;
    report.tasks = {{.task = TaskId(process), .tuples_in = tuples}};
    leader_.hear(nodes_[node].node, {{{"j1", io::Revision(revision_), 0}}, {report}}, now_ns_);
  }
  LeaderOrders step() { return leader_.step({now_ns_, 5, jobs_, nodes_}); }
  static std::vector<std::string> lines(const LeaderOrders& orders) {
    std::vector<std::string> all;
    for (const LeaderOrders::Event& event : orders.log)
      if (event.what != "tuples per second") all.push_back(log_line(LogLevel::kInfo, event.what, event.fields));
    return all;
  }

  JobRecord record_{.id = "j1", .text = "a | count > b"};
  std::vector<ClusterNode> nodes_;
  KnownJobs jobs_;
  Leader leader_{io::Revision(1)};
  uint64_t revision_ = 1;
  int64_t now_ns_ = 100 * kSecond;
};

TEST_F(LeaderTest, ReplacesWhatExitedAndSaysWhy) {
  step();
  hear(1, 1, State::kExited, "it was killed");
  const LeaderOrders orders = step();
  ASSERT_EQ(orders.writes.size(), 1u);
  EXPECT_EQ(orders.writes[0].transaction.compares[0].modified, io::Revision(revision_));
  EXPECT_TRUE(orders.log.empty()) << "it has not happened yet";
  EXPECT_TRUE(step().writes.empty()) << "it is under way";
  happen(orders);
  EXPECT_EQ(record_.processes[1].incarnation, Incarnation(3));
  EXPECT_EQ(lines(step()), std::vector<std::string>{"info task is replaced job=j1 task=\"count (task 2 of stage 1)\" "
                                                    "was-on=n2 pid=101 reason=\"it was killed\" node=n3"});
}

TEST_F(LeaderTest, AProcessIsMeasuredByItsOwnClock) {
  ProcessReport report{.job = "j1", .process = ProcessId(1), .incarnation = record_.processes[1].incarnation};
  const auto hear = [&] { leader_.hear(nodes_[1].node, {{{"j1", io::Revision(revision_), 0}}, {report}}, now_ns_); };
  hear();  // its node says that it starts
  report.state = State::kRunning;
  for (int64_t second = 1; second <= 3; ++second) {
    now_ns_ += kSecond;
    report.at_ns = second * kSecond;  // the machine has just booted
    report.tasks = {{.tuples_in = static_cast<uint64_t>(second) * 500}};
    hear();
  }
  EXPECT_EQ(leader_.tuples_per_second(record_, ProcessId(1)), 500);
}

TEST_F(LeaderTest, AReportOfAFormerIncarnationIsVoid) {
  hear(1, 1, State::kExited, "it was killed");
  happen(step());
  const Incarnation now = std::exchange(record_.processes[1].incarnation, Incarnation(2));
  hear(1, 1, State::kExited, "it was killed");
  record_.processes[1].incarnation = now;
  EXPECT_TRUE(step().writes.empty());
}

TEST_F(LeaderTest, ADecisionThatLostIsMadeAnewFromTheNewerRecord) {
  hear(1, 1, State::kExited, "it was killed");
  const LeaderOrders lost = step();
  leader_.settled(lost.writes[0], absl::FailedPreconditionError("somebody was faster"), now_ns_);
  EXPECT_TRUE(step().writes.empty()) << "the newer record is on its way";
  record_.processes[0] = {.node = nodes_[2].node, .incarnation = Incarnation(3)};
  record_.minted = 3;
  show();
  const LeaderOrders again = step();
  EXPECT_TRUE(lines(again).empty()) << "this leader replaced nothing yet";
  happen(again);
  EXPECT_EQ(record_.processes[0].incarnation, Incarnation(3));
  EXPECT_EQ(record_.processes[1].incarnation, Incarnation(4));
}

TEST_F(LeaderTest, ARefusedDecisionIsTriedAgainAfterAWhile) {
  hear(1, 1, State::kExited, "it was killed");
  leader_.settled(step().writes[0], absl::UnavailableError("no meta store"), now_ns_);
  EXPECT_TRUE(step().writes.empty());
  now_ns_ += 2 * kSecond;
  EXPECT_EQ(step().writes.size(), 1u);
}

TEST_F(LeaderTest, ANodeThatMembershipDoesNotListIsLostAfterAWhile) {
  std::swap(nodes_[1], nodes_[2]);
  const ClusterNode gone = nodes_.back();
  nodes_.pop_back();
  EXPECT_TRUE(step().writes.empty()) << "it may be new";
  now_ns_ += 10 * kSecond;
  happen(step());
  EXPECT_NE(record_.processes[1].node, gone.node);
}

TEST_F(LeaderTest, ALostNodeIsReplacedAndASilentOneIsNot) {
  now_ns_ += 3600 * kSecond;
  EXPECT_TRUE(step().writes.empty());
  nodes_[0].state = ClusterNode::State::kSuspect;
  EXPECT_TRUE(step().writes.empty());
  nodes_[0].state = ClusterNode::State::kLost;
  happen(step());
  EXPECT_EQ(record_.processes[0].node, nodes_[2].node);
}

TEST_F(LeaderTest, EndsAJobWhoseProcessesHaveFinished) {
  step();
  hear(0, 0, State::kFinished);
  hear(1, 1, State::kFinished);
  happen(step());
  EXPECT_EQ(record_.state, JobState::kFinished);
  EXPECT_EQ(lines(step()), std::vector<std::string>{"info job has finished job=j1 text=\"a | count > b\""});
}

TEST_F(LeaderTest, LogsTheMarksOfAJobThatScales) {
  record_.scaling = {.policy = Scaling::Policy::kMarks, .low = 35, .high = 50, .ranges = {{1, 1, 9}, {2, 1, 4}}};
  show();
  EXPECT_EQ(lines(step()),
            std::vector<std::string>{"info job runs job=j1 text=\"a | count > b\" marks=35-50 stages=\"1 2\""});
}

TEST_F(LeaderTest, LogsWhereEachTaskRuns) {
  EXPECT_EQ(lines(step()), std::vector<std::string>{"info job runs job=j1 text=\"a | count > b\""});
  hear(0, 0, State::kRunning);
  EXPECT_EQ(lines(step()), std::vector<std::string>{"info task runs job=j1 task=\"count (task 1 of stage 1)\" node=n1 "
                                                    "pid=100 log=tasks/j1.log"});
  hear(0, 0, State::kRunning);
  EXPECT_TRUE(lines(step()).empty()) << "once";
}

TEST_F(LeaderTest, LogsTuplesPerSecondOnceASecond) {
  hear(0, 0, State::kRunning, "", 1000);
  step();
  now_ns_ += 2 * kSecond;
  hear(0, 0, State::kRunning, "", 1500);
  const LeaderOrders orders = step();
  ASSERT_EQ(orders.log.size(), 1u);
  EXPECT_EQ(log_line(LogLevel::kInfo, orders.log[0].what, orders.log[0].fields),
            "info tuples per second job=j1 tasks=1.1=250");
  now_ns_ += kSecond / 2;
  EXPECT_TRUE(step().log.empty());
}

TEST_F(LeaderTest, LogsTheSilenceOfAJobOnce) {
  size_t logged = 0;
  for (int second = 0; second < 10; ++second, now_ns_ += kSecond) {
    hear(0, 0, State::kRunning, "", 1000);
    for (const LeaderOrders::Event& event : step().log) logged += event.what == "tuples per second";
  }
  EXPECT_EQ(logged, 1u);
}

TEST_F(LeaderTest, JobsThatEndedBeforeItLedAreNoNews) {
  end_job(&record_, JobState::kFailed, "no luck", 1);
  show();
  EXPECT_TRUE(step().log.empty());
}

TEST_F(LeaderTest, EachNodeOfAJobHearsWhatItLacksUntilItReportsThatItHasIt) {
  const auto listeners = [&] {  // of updates with a record
    std::vector<Uuid> nodes;
    for (const auto& [node, update] : step().updates)
      if (!update.record.empty()) nodes.push_back(node);
    return nodes;
  };
  const Uuid first = nodes_[0].node, second = nodes_[1].node;
  EXPECT_EQ(listeners(), (std::vector<Uuid>{first, second}));
  EXPECT_EQ(listeners(), std::vector<Uuid>{}) << "they are on their way";
  now_ns_ += kSecond;
  hear(0, 0, State::kRunning);
  EXPECT_EQ(listeners(), (std::vector<Uuid>{first, second})) << "there is an endpoint";
  now_ns_ += 10 * kSecond;
  EXPECT_EQ(listeners(), (std::vector<Uuid>{first, second})) << "nobody reported: they were lost";
}

TEST_F(LeaderTest, WhoDoesNotReportIsToldWhoLeads) {
  const LeaderOrders orders = step();
  const auto third = std::find_if(orders.updates.begin(), orders.updates.end(),
                                  [&](const auto& update) { return update.first == nodes_[2].node; });
  ASSERT_NE(third, orders.updates.end());
  EXPECT_EQ(third->second, JobUpdate{.term = io::Revision(1)}) << "it runs nothing of the job";
}
}  // namespace
}  // namespace rs
