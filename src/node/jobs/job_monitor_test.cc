#include "node/jobs/job_monitor.h"

#include <gtest/gtest.h>

#include "base/time.h"
#include "io/sim/random.h"
#include "node/jobs/job_families.h"
#include "node/jobs/job_monitors.h"

namespace rs {
namespace {
constexpr int64_t kMonitorStartNs = 1'700'000'000 * kSecond;

// A source and a counting stage, whose reports the tests change.
class JobMonitorTest : public testing::Test {
 protected:
  JobMonitorTest() { lay_out(2); }

  void lay_out(uint32_t counters, const std::string& operation = "count") {
    record.processes.clear();
    reports.clear();
    for (uint32_t i = 0; i <= counters; ++i) {
      record.processes.push_back({.incarnation = Incarnation(++record.minted)});
      ProcessReport& report = reports.emplace_back();
      report.state = ProcessReport::State::kRunning;
      report.stage = std::min(i, 1u);
      report.number = std::max(i, 1u);
      report.operation = i == 0 ? "read" : operation;
      report.writes_output = i > 0;
      report.tasks = {{.state_bytes = i == 0 ? 0u : 1000u}};
      report.metrics = {.at_ns = now_ns, .stage_tasks = i == 0 ? 1 : counters};
      report.metrics->outputs = {{.stage = 1, .routing = i == 0 ? Routing::kHash : Routing::kOne}};
    }
  }
  void change_to(uint32_t counters, const std::string& operation = "count") {
    observe();
    record.next.reset();
    ++record.layout;
    lay_out(counters, operation);
    observe();
  }
  void restart(size_t process) {
    record.processes[process].incarnation = Incarnation(++record.minted);
    reports[process].metrics->work = {};
    reports[process].metrics->outputs[0].tuples = 0;
  }
  // Lets a second pass in which each task takes `tuples`.
  void work(uint64_t tuples) {
    now_ns += kSecond;
    for (ProcessReport& report : reports) {
      report.metrics->at_ns = now_ns;
      report.metrics->work.tuples_in += tuples;
      report.metrics->outputs[0].tuples += tuples;
    }
    observe();
  }
  void observe(size_t missing = SIZE_MAX) {
    std::vector<const ProcessReport*> all;
    for (const ProcessReport& report : reports) all.push_back(all.size() == missing ? nullptr : &report);
    monitor.observe(record, all, now_ns, kMonitorStartNs + now_ns);
  }
  const StageMetrics& stage(size_t number) const { return monitor.current().stages.at(number); }

  int64_t now_ns = kSecond;
  JobRecord record{.id = "j1", .endless = true};
  std::vector<ProcessReport> reports;
  JobMonitor monitor;
};

TEST_F(JobMonitorTest, SumsTheTasksOfAStageAndLeavesOutTheEdgeToItsOwnSink) {
  observe();
  reports[1].metrics->work = {.busy_ns = 800 * kMillisecond,
                              .blocked_ns = 700 * kMillisecond,
                              .commits = 2,
                              .commit_ns = 20 * kMillisecond,
                              .age_ns = 100 * kMillisecond};
  reports[0].lag_bytes = 77;
  work(100);
  EXPECT_EQ(stage(1).rate, 200);
  EXPECT_DOUBLE_EQ(stage(1).busy, 0.4);
  EXPECT_DOUBLE_EQ(stage(1).max_busy, 0.8);
  EXPECT_NEAR(stage(1).max_blocked, 0.2, 1e-9) << "time in which its sink works counts once";
  EXPECT_DOUBLE_EQ(stage(1).commit_seconds.value_or(0), 0.01);
  const JobMetrics& metrics = monitor.current();
  EXPECT_DOUBLE_EQ(metrics.load.latency_seconds.value_or(0), 0.05);
  EXPECT_EQ(std::tie(metrics.load.rate, metrics.load.lag_bytes, metrics.load.state_bytes), std::tuple(100, 77u, 2000u));
  ASSERT_EQ(metrics.edges.size(), 1u);
  const EdgeMetrics& edge = metrics.edges[0];
  EXPECT_EQ(std::tie(edge.from, edge.to, edge.routing, edge.rate), std::tuple(0u, 1u, "hash", 100));
}

TEST_F(JobMonitorTest, AStageThatCommitsNothingLagsByItsOldestEpoch) {
  observe();
  reports[2].metrics->pending_ns = 30 * kSecond;
  work(0);
  EXPECT_EQ(stage(1).lag_seconds, 30);
  EXPECT_FALSE(stage(1).commit_seconds);
}

TEST_F(JobMonitorTest, TheRatesOfSilentTasksFallToZero) {
  observe();
  work(100);
  now_ns += kSecond;
  observe();
  EXPECT_EQ(stage(0).rate, 100) << "one repeated report is normal";
  now_ns += 2 * kSecond;
  observe();
  EXPECT_EQ(stage(0).rate, 0);
  EXPECT_EQ(stage(0).tuples_in, 100u);
}

TEST_F(JobMonitorTest, TheLagKeepsItsValueWhileATaskIsReplaced) {
  reports[0].lag_bytes = 500;
  reports[0].time = {.watermark = 9, .late_rows = 3, .has_clocks = true};
  observe();
  restart(0);
  observe(0);
  EXPECT_EQ(monitor.current().load.lag_bytes, 500u);
  EXPECT_EQ(monitor.current().load.watermark_micros, 9);
  EXPECT_EQ(std::tuple(stage(0).waiting(), stage(0).restarts, stage(0).late_rows), std::tuple(1u, 1u, 3u));
}

TEST_F(JobMonitorTest, TotalsAreExactAcrossRandomRestartsAndRescales) {
  io::SimRandom random(31, "monitor");
  uint64_t read = 0, counted = 0, restarts = 0;
  for (int round = 0; round < 2000; ++round) {
    const uint64_t tuples = random.below(1000);
    work(tuples);
    read += tuples;
    counted += tuples * (reports.size() - 1);
    ASSERT_EQ(std::tie(stage(0).tuples_in, stage(1).tuples_in), std::tie(read, counted)) << round;
    ASSERT_EQ(monitor.current().edges.at(0).tuples, read);
    ASSERT_EQ(monitor.current().sum(&StageMetrics::restarts), restarts);
    if (random.coin()) observe(random.below(reports.size()));
    if (random.below(3) == 0) {
      change_to(1 + static_cast<uint32_t>(random.below(5)));
    } else if (random.coin()) {
      restart(random.below(reports.size()));
      ++restarts;
    }
  }
  EXPECT_EQ(monitor.metrics(0).history.size(), kHistorySeconds);
  EXPECT_EQ(monitor.current().rescales.size(), kMaxRescaleEvents);
}

TEST_F(JobMonitorTest, EachRescaleHasItsReason) {
  observe();
  monitor.note_decision({.stage = 1, .from = 2, .to = 4, .reason = "too busy"});
  record.next = {.spec = {1, 1}};
  observe();
  EXPECT_TRUE(monitor.current().rescales.empty()) << "it has not taken effect";
  change_to(4);
  record.next = {.spec = {2, 2}};
  change_to(1);
  record.next = {.spec = {3, 3}, .update = PlanChange()};
  change_to(4, "4x count");
  monitor.note_decision({.stage = 1, .from = 4, .to = 8, .reason = "would be better", .dry_run = true});
  std::vector<std::tuple<uint32_t, uint32_t, std::string>> events;
  for (const RescaleEvent& event : monitor.current().rescales) events.emplace_back(event.from, event.to, event.reason);
  EXPECT_EQ(events, (decltype(events){{2, 4, "too busy"},
                                      {4, 1, "requested with rainstorm rescale"},
                                      {1, 4, "the job was updated"},
                                      {4, 8, "would be better"}}));
}

TEST_F(JobMonitorTest, AnUpdateThatReplacesAStageStartsItsCountsAgain) {
  work(10);
  change_to(3, "sum 2");
  EXPECT_EQ(std::tie(stage(0).tuples_in, stage(1).tuples_in, stage(1).operation), std::tuple(10u, 0u, "sum 2"));
  EXPECT_TRUE(monitor.current().rescales.empty());
}

TEST_F(JobMonitorTest, TasksOfAnEarlierReleaseHaveAStateButNoCounts) {
  for (ProcessReport& report : reports) drop_metrics(&report);
  observe();
  EXPECT_EQ(std::tie(stage(1).tasks, stage(1).running, stage(1).tuples_in), std::tuple(2u, 2u, 0u));
}

TEST_F(JobMonitorTest, TheHistoryIsCutAtATimeAndStaysInOrderWhenTheClockIsSetBack) {
  for (int i = 0; i < 10; ++i) work(1);
  const int64_t last = (kMonitorStartNs + now_ns) / kSecond;
  EXPECT_EQ(monitor.metrics(last - 3).history.size(), 3u);
  monitor.observe(record, {nullptr, nullptr, nullptr}, now_ns, (last - 5) * kSecond);
  EXPECT_EQ(monitor.metrics(0).history.back().second, last - 5);
}

TEST(JobMonitorsTest, OnlyTheJobsThatEndedLastAreKept) {
  KnownJobs jobs;
  JobMonitors monitors;
  const Leader leader(io::Revision(1));
  uint64_t revision = 0;
  for (size_t i = 1; i <= kMaxEndedMonitors + 1; ++i) {
    for (const JobState state : {JobState::kRunning, JobState::kFinished}) {
      const JobRecord record{.id = "j" + std::to_string(i),
                             .state = state,
                             .minted = 1,
                             .processes = {{.node = {1, 1}, .incarnation = Incarnation(1)}}};
      ASSERT_TRUE(jobs.take(JobUpdate{io::Revision(1), encode_record(record), io::Revision(++revision), {""}}));
      monitors.step(jobs, leader, kSecond, kMonitorStartNs, true);
    }
  }
  EXPECT_EQ(monitors.find("j1"), nullptr);
  EXPECT_NE(monitors.find("j2"), nullptr);
}

TEST(JobFamiliesTest, TheSeriesOfEndedJobsAreBounded) {
  std::vector<JobInfo> jobs;
  for (size_t i = 1; i <= 4 * kMaxExportedFailures; ++i)
    jobs.push_back({.id = "j" + std::to_string(i), .state = i % 2 == 0 ? "FAILED" : "FINISHED", .ended_wall_ns = 1});
  MetricSheet sheet;
  measure_jobs(
      jobs, [](const std::string&) { return nullptr; }, &sheet);
  const std::string text = sheet.text();
  EXPECT_NE(text.find("rainstorm_jobs{state=\"failed\"} 200\n"), std::string::npos);
  EXPECT_NE(text.find(R"(rainstorm_job_state{job_id="j202",job_name="",state="failed"} 1)"), std::string::npos);
  EXPECT_EQ(text.find("\"j200\""), std::string::npos);
  EXPECT_EQ(text.find("\"j399\""), std::string::npos);
}
}  // namespace
}  // namespace rs
