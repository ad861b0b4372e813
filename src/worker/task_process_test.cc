#include <gtest/gtest.h>

#include "io/sim/random.h"
#include "worker/test_cluster.h"

namespace rs {
namespace {
std::vector<TestInput> some_words(uint64_t seed, size_t bytes) {
  io::SimRandom random(seed, "words");
  std::vector<TestInput> inputs = {{"a", ""}, {"b", ""}};
  for (TestInput& input : inputs) {
    while (input.content.size() < bytes) {
      absl::StrAppend(&input.content, random.coin() ? "keep" : "drop", " word", random.below(200), "\n");
    }
  }
  return inputs;
}

template <class Line>
void each_kept_line(const std::vector<TestInput>& inputs, const Line& line) {
  for (const TestInput& input : inputs) {
    for (size_t at = 0; at < input.content.size();) {
      const size_t end = input.content.find('\n', at) + 1;
      if (input.content.compare(at, 4, "keep") == 0) line(input.content.substr(at, end - at));
      at = end;
    }
  }
}

std::string kept(const std::vector<TestInput>& inputs) {
  std::string lines;
  each_kept_line(inputs, [&](const std::string& line) { lines += line; });
  return lines;
}

std::string counted(const std::vector<TestInput>& inputs) {  // by the second word
  std::map<std::string, int> counts;
  each_kept_line(inputs, [&](const std::string& line) { ++counts[line.substr(5, line.size() - 6)]; });
  std::string lines;
  for (const auto& [word, count] : counts) absl::StrAppend(&lines, word, "\t", count, "\n");
  return lines;
}

constexpr std::string_view kFilter = "hydfs:a hydfs:b | 3x grep keep > hydfs:out";
constexpr std::string_view kCount = "hydfs:a hydfs:b | 2x grep keep | 2x count 2 > hydfs:out";

TEST(TaskProcess, AFilterKeepsTheOrder) {
  const std::vector<TestInput> inputs = some_words(1, 3'000'000);
  TestCluster cluster(1, test_job(kFilter, inputs), inputs);
  ASSERT_TRUE(cluster.finishes(60 * kSecond));
  EXPECT_TRUE(cluster.output == kept(inputs));
}

TEST(TaskProcess, ACountIsExact) {
  const std::vector<TestInput> inputs = some_words(2, 3'000'000);
  TestCluster cluster(2, test_job(kCount, inputs), inputs);
  ASSERT_TRUE(cluster.finishes(60 * kSecond));
  EXPECT_EQ(cluster.sorted_output(), counted(inputs));
}

// The same in many small epochs, so that there is always one that is open.
SubmittedJob in_small_epochs(std::string_view line, const std::vector<TestInput>& inputs) {
  SubmittedJob job = test_job(line, inputs);
  job.graph.policy.split_bytes = 8 << 10;
  job.graph.policy.first_epoch_bytes = 8 << 10;
  job.graph.policy.epoch_bytes = 16 << 10;
  return job;
}

std::string difference(std::string_view line, const TestCluster& cluster, const std::vector<TestInput>& inputs) {
  const bool keeps_order = line == kFilter;
  const std::string wanted = keeps_order ? kept(inputs) : counted(inputs);
  const std::string got = keeps_order ? cluster.output : cluster.sorted_output();
  return got == wanted ? "" : absl::StrCat(got.size(), " bytes, and not ", wanted.size(), ": ", got.substr(0, 200));
}

TEST(TaskProcess, ProcessesThatDieAreReplaced) {
  uint64_t deaths = 0, duplicates = 0;
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    for (const std::string_view line : {kFilter, kCount}) {
      const std::vector<TestInput> inputs = some_words(seed, 150'000);
      TestCluster cluster(seed, in_small_epochs(line, inputs), inputs);
      io::SimRandom random(seed, "deaths");
      for (;; ++deaths) {
        cluster.run_for(static_cast<int64_t>(random.below(8 * kMillisecond)));
        if (cluster.record.state != JobState::kRunning || cluster.record.minted > 20) break;
        const auto process = static_cast<uint32_t>(random.below(cluster.record.processes.size()));
        if (random.coin()) cluster.kill(process);
        cluster.start(process);  // beside the old one, if that lives
      }
      ASSERT_TRUE(cluster.finishes(60 * kSecond)) << seed << " " << line;
      EXPECT_EQ(difference(line, cluster, inputs), "") << seed << " " << line;
      EXPECT_TRUE(cluster.failures.empty()) << cluster.failures[0].failure;
      for (const auto& [process, report] : cluster.reports) {
        for (const TaskFacts& facts : report.tasks) duplicates += facts.duplicates_rejected;
      }
    }
  }
  EXPECT_GT(deaths, 30u);
  EXPECT_GT(duplicates, 0u);
}

TEST(TaskProcess, ConnectionsMayBreak) {
  uint64_t breaks = 0;
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    for (const std::string_view line : {kFilter, kCount}) {
      const std::vector<TestInput> inputs = some_words(seed, 150'000);
      TestCluster cluster(seed, in_small_epochs(line, inputs), inputs);
      cluster.breaks_between_tasks(0.02);
      ASSERT_TRUE(cluster.finishes(60 * kSecond)) << seed << " " << line;
      EXPECT_EQ(difference(line, cluster, inputs), "") << seed << " " << line;
      EXPECT_TRUE(cluster.failures.empty()) << cluster.failures[0].failure;
      breaks += cluster.wire.counts().breaks;
    }
  }
  EXPECT_GT(breaks, 50u);
}

constexpr std::string_view kProgram = "hydfs:a | ./tool > hydfs:out";

SubmittedJob with_program(const std::vector<TestInput>& inputs) {
  SubmittedJob job = test_job(kProgram, inputs);
  job.programs = {{"./tool", ".jobs/j1/tool", 0xabc}};
  return job;
}

TEST(TaskProcess, AShippedProgramIsStartedByItsCopy) {
  const std::vector<TestInput> inputs = {{"a", "one\ntwo\n"}};
  TestCluster cluster(1, with_program(inputs), inputs);
  cluster.world.children.add("/programs/0000000000000abc-tool", io::standard_programs().at("upper"));
  ASSERT_TRUE(cluster.finishes(60 * kSecond));
  EXPECT_EQ(cluster.output, "ONE\nTWO\n");
}

TEST(TaskProcess, AFailureIsToldAndEndsIt) {
  const std::vector<TestInput> inputs = {{"a", "one\ntwo\n"}};
  TestCluster cluster(1, with_program(inputs), inputs);
  cluster.world.children.add("/programs/0000000000000abc-tool", [](const std::vector<std::string>&) {
    return [](const io::ProgramIo& io) {
      *io.err += "no such table\n";
      return io::ProgramStep{io::ProgramState::kEnded, 7, 0};
    };
  });
  cluster.run_for(10 * kSecond);
  ASSERT_EQ(cluster.failures.size(), 1u);
  const ProcessReport& failure = cluster.failures[0];
  EXPECT_EQ(failure.state, ProcessReport::State::kExited);
  EXPECT_TRUE(failure.own_failure);
  EXPECT_EQ(failure.operation, "./tool");
  EXPECT_NE(failure.failure.find("stage \"./tool\" failed"), std::string::npos) << failure.failure;
  EXPECT_NE(failure.failure.find("program: ./tool  exit 7\nstderr: no such table"), std::string::npos)
      << failure.failure;
  EXPECT_TRUE(cluster.has_ended(failure.incarnation.value));
  EXPECT_FALSE(cluster.status(failure.incarnation.value).ok());
}

TEST(TaskProcess, ReportsSayWhatItDoesAndHowFarItIs) {
  const std::vector<TestInput> inputs = some_words(1, 100'000);
  TestCluster cluster(1, test_job(kCount, inputs), inputs);
  ASSERT_TRUE(cluster.finishes(60 * kSecond));
  ASSERT_EQ(cluster.reports.size(), 5u);
  const ProcessReport &source = cluster.reports[1], &count = cluster.reports[2];
  EXPECT_EQ(source.stage, 0u);
  EXPECT_EQ(source.number, 2u);
  EXPECT_EQ(source.operation, "2x grep keep");
  EXPECT_EQ(count.stage, 1u);
  EXPECT_EQ(count.number, 1u);
  EXPECT_EQ(count.operation, "2x count 2");
  EXPECT_EQ(cluster.reports[4].operation, "> out");
  EXPECT_EQ(count.epoch, source.epoch);
  EXPECT_EQ(source.tasks[0].bytes_in + cluster.reports[0].tasks[0].bytes_in,
            inputs[0].content.size() + inputs[1].content.size());
  EXPECT_GT(count.tasks[0].state_keys, 0u);
}

TEST(TaskProcess, WhoWaitsForFilesSaysSo) {
  const std::vector<TestInput> inputs = some_words(1, 1'000'000);
  TestCluster cluster(1, in_small_epochs(kFilter, inputs), inputs);
  const auto waits = [&cluster] {
    return std::any_of(cluster.reports.begin(), cluster.reports.end(),
                       [](const auto& report) { return report.second.waits_for_files; });
  };
  cluster.run_for(30 * kMillisecond);
  cluster.answer_files(false);
  cluster.run_for(2 * kSecond);
  EXPECT_FALSE(waits()) << "a slow disk is no news";
  cluster.run_for(4 * kSecond);
  EXPECT_TRUE(waits());
  cluster.answer_files(true);
  ASSERT_TRUE(cluster.finishes(60 * kSecond));
  EXPECT_FALSE(waits());
  EXPECT_TRUE(cluster.output == kept(inputs));
}

TEST(TaskProcess, ADrainedJobHasWrittenWhatItTookIn) {
  const std::vector<TestInput> inputs = some_words(1, 1'000'000);
  TestCluster cluster(1, in_small_epochs(kFilter, inputs), inputs);
  cluster.run_for(30 * kMillisecond);
  cluster.record.state = JobState::kDraining;
  cluster.spread();
  ASSERT_TRUE(cluster.finishes(60 * kSecond));
  const std::string all = kept(inputs);
  EXPECT_GT(cluster.output.size(), 0u);
  EXPECT_LT(cluster.output.size(), all.size());
  EXPECT_TRUE(all.starts_with(cluster.output));
}

// What was taken in is all of its input: a count has nothing but final values to write.
TEST(TaskProcess, ADrainedCountWritesWhatItCounted) {
  std::vector<TestInput> inputs = some_words(1, 1'000'000);
  TestCluster cluster(1, in_small_epochs(kCount, inputs), inputs);
  cluster.run_for(30 * kMillisecond);
  cluster.record.state = JobState::kDraining;
  cluster.spread();
  ASSERT_TRUE(cluster.finishes(60 * kSecond));
  uint64_t taken = 0;
  for (const uint32_t source : {0u, 1u}) taken += cluster.reports[source].tasks[0].bytes_in;
  ASSERT_GT(taken, 0u);
  ASSERT_LT(taken, inputs[0].content.size());
  inputs[0].content.resize(inputs[0].content.find('\n', taken - 1) + 1);  // its last line was taken in whole
  inputs.pop_back();
  EXPECT_EQ(cluster.sorted_output(), counted(inputs));
}

// Waits for the next layout; false: the job has ended before.
bool changes(TestCluster* cluster, uint32_t stage, uint32_t tasks) {
  const uint32_t before = cluster->record.layout;
  cluster->change(stage, tasks);
  while (cluster->record.layout == before && !has_ended(cluster->record.state)) cluster->run_for(kMillisecond);
  return cluster->record.layout > before;
}

TEST(TaskProcess, ACountIsExactThoughItsTasksBecomeMoreAndFewer) {
  const std::vector<TestInput> inputs = some_words(1, 2'000'000);
  TestCluster cluster(1, in_small_epochs(kCount, inputs), inputs);
  for (const uint32_t tasks : {4, 1, 3}) {
    cluster.run_for(20 * kMillisecond);
    ASSERT_TRUE(changes(&cluster, 1, tasks)) << tasks;
  }
  EXPECT_GT(cluster.record.begins_behind, Epoch(3));
  ASSERT_TRUE(cluster.finishes(60 * kSecond));
  EXPECT_EQ(cluster.sorted_output(), counted(inputs));
  EXPECT_TRUE(cluster.failures.empty());
}

TEST(TaskProcess, ADrainForGoodTakesThePlaceOfAChange) {
  const std::vector<TestInput> inputs = some_words(1, 1'000'000);
  TestCluster cluster(1, in_small_epochs(kCount, inputs), inputs);
  cluster.run_for(30 * kMillisecond);
  cluster.change(1, 3);
  cluster.run_for(kMillisecond / 2);
  EXPECT_TRUE(stop_job(&cluster.record, true, 1));
  cluster.spread();
  ASSERT_TRUE(cluster.finishes(60 * kSecond));
  EXPECT_EQ(cluster.record.layout, 1u);
  EXPECT_GT(cluster.output.size(), 0u) << "what it counted so far";
  EXPECT_NE(cluster.sorted_output(), counted(inputs));
}

TEST(TaskProcess, ACountIsExactThoughTasksDieWhileTheirNumberChanges) {
  uint32_t layouts = 0;
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    const std::vector<TestInput> inputs = some_words(seed, 300'000);
    TestCluster cluster(seed, in_small_epochs(kCount, inputs), inputs);
    io::SimRandom random(seed, "changes");
    while (cluster.record.state == JobState::kRunning && cluster.record.minted < 60) {
      cluster.run_for(static_cast<int64_t>(random.below(5 * kMillisecond)));
      if (cluster.record.state != JobState::kRunning) break;
      if (random.coin()) {
        cluster.change(1, static_cast<uint32_t>(random.between(1, 5)));
        continue;
      }
      const auto process = static_cast<uint32_t>(random.below(cluster.record.processes.size()));
      if (random.coin()) cluster.kill(process);
      cluster.start(process);  // beside the old one, if that lives
    }
    ASSERT_TRUE(cluster.finishes(60 * kSecond)) << seed;
    EXPECT_EQ(difference(kCount, cluster, inputs), "") << seed;
    EXPECT_TRUE(cluster.failures.empty()) << seed << ": " << cluster.failures[0].failure;
    layouts += cluster.record.layout;
  }
  EXPECT_GT(layouts, 60u) << "too few changes to prove anything";
}

TEST(TaskProcess, OneThatIsReplacedBeforeItStartsEndsAtOnce) {
  const std::vector<TestInput> inputs = some_words(1, 100'000);
  TestCluster cluster(1, test_job(kFilter, inputs), inputs);
  const Incarnation late(++cluster.record.minted);
  cluster.start(0);
  cluster.launch(0, late);
  ASSERT_TRUE(cluster.finishes(60 * kSecond));
  EXPECT_TRUE(cluster.status(late.value).ok());
  EXPECT_EQ(difference(kFilter, cluster, inputs), "");
}

TEST(TaskProcess, DoesNotStartWithARecordOlderThanItself) {
  const std::vector<TestInput> inputs = some_words(1, 100);
  const SubmittedJob job = test_job(kFilter, inputs);
  const TestCluster cluster(1, job, inputs);
  const TaskStart start{.job = encode_job(job),
                        .record = encode_record(cluster.record),
                        .incarnation = Incarnation(cluster.record.minted + 1)};
  EXPECT_FALSE(TaskProcess::make(start, {}).ok());
}

TEST(TaskProcess, ItEndsQuietlyWhenItIsNotWantedAnyMore) {
  const std::vector<TestInput> inputs = some_words(1, 1'000'000);
  const auto ends_well = [&](const std::function<void(TestCluster&)>& act) {
    TestCluster cluster(1, in_small_epochs(kFilter, inputs), inputs);
    cluster.run_for(30 * kMillisecond);
    act(cluster);
    cluster.run_for(15 * kSecond);
    EXPECT_TRUE(cluster.failures.empty());
    return cluster.has_ended(1) && cluster.status(1).ok();
  };
  EXPECT_TRUE(ends_well([](TestCluster& cluster) { cluster.start(0); })) << "replaced";
  EXPECT_TRUE(ends_well([](TestCluster& cluster) { cluster.say(0, StopTask{}); }));
  EXPECT_TRUE(ends_well([](TestCluster& cluster) { cluster.lose_node(); }));
  EXPECT_TRUE(ends_well([](TestCluster& cluster) {
    cluster.record.state = JobState::kCanceled;
    cluster.spread();
  }));
}
}  // namespace
}  // namespace rs
