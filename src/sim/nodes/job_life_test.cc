// Names, resumes, removals and retries, as the API of whole simulated nodes offers them.
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "base/broken.h"
#include "base/check.h"
#include "base/error.h"
#include "control/job_life.h"
#include "node/jobs/plan_amendment.h"
#include "node/jobs/plan_sweep.h"
#include "sim/nodes/test_nodes.h"

namespace rs::sim {
namespace {
class JobLifeCycleTest : public NodesTest {
 protected:
  using Kind = JobOrder::Kind;

  void SetUp() override {
    for (int i = 1'000; i < 1'500; ++i) absl::StrAppend(&input, i, "\n");
    // `consult` copies its input. It fails on all of it during an outage, and on the bad line at any time.
    world.children.add("consult", [this](const std::vector<std::string>&) -> io::Program {
      return [this, seen = std::string()](const io::ProgramIo& io) mutable -> io::ProgramStep {
        seen += io.input;
        if (!io.at_end) return {};
        const bool fails = outage || (!bad_line.empty() && seen.find(bad_line) != std::string::npos);
        *(fails ? io.err : io.out) += fails ? "no database\n" : seen;
        return {io::ProgramState::kEnded, fails ? 1 : 0};
      };
    });
    ASSERT_TRUE(begin_jobs(input));
    pass(2 * kSecond);
  }

  // Each order goes to another node, and all are under way at once.
  std::vector<StatusOr<JobAnswer>> ask_at_once(const std::vector<JobOrder>& orders) {
    RS_CHECK(orders.size() <= kNodes, "there is a node for each order");
    const size_t first = next_node++;
    std::vector<std::unique_ptr<JobOperation>> operations(orders.size());
    std::vector<std::optional<StatusOr<JobAnswer>>> answers(orders.size());
    const auto is_open = [](const auto& answer) { return !answer; };
    for (int ms = 0; ms < 60'000 && std::ranges::any_of(answers, is_open); ++ms, pass(kMillisecond)) {
      for (size_t i = 0; i < orders.size(); ++i) {
        if (answers[i]) continue;
        eventually((first + i) % kNodes, [&](NodeCore& core) {
          if (!operations[i]) operations[i] = api(core).begin(orders[i]);
          answers[i] = operations[i]->poll();
          if (answers[i]) operations[i].reset();
          return true;
        });
      }
    }
    std::vector<StatusOr<JobAnswer>> all;
    all.reserve(answers.size());
    for (const auto& answer : answers) all.push_back(answer.value_or(absl::DeadlineExceededError("no answer")));
    return all;
  }
  StatusOr<JobAnswer> ask(const JobOrder& order) { return ask_at_once({order}).front(); }
  JobAnswer done(const JobOrder& order) {
    const StatusOr<JobAnswer> answer = ask(order);
    EXPECT_TRUE(answer.ok()) << answer.status();
    return answer.value_or(JobAnswer{.jobs = {{}}});
  }
  std::optional<ErrorId> refusal(const JobOrder& order) { return error_id(ask(order).status()); }
  JobOrder submit() const { return {.kind = Kind::kSubmit, .request = request}; }
  JobInfo info(const std::string& job = "j1") { return done({.job = job}).jobs.at(0); }
  bool reaches(const std::string& state, const std::string& job = "j1") {
    for (int i = 0; i < 600 && !HasFailure() && info(job).state != state; ++i) pass(100 * kMillisecond);
    return info(job).state == state;
  }
  void start() {
    ASSERT_EQ(done(submit()).outcome, "started");
    for (int i = 0; i < 100 && !HasFailure() && info().tuples_out < 50; ++i) pass(100 * kMillisecond);
  }
  void start_and_stop() {
    start();
    ASSERT_GT(done({.kind = Kind::kStop, .job = "j1"}).jobs.at(0).resumable_until_wall_ns, 0);
    pass(2 * kSecond);
  }
  void expect_exact_end(const std::string& job = "j1") {
    EXPECT_TRUE(reaches("FINISHED", job)) << info(job).reason;
    EXPECT_EQ(read(0, "out"), input);
  }
  // The names of the files below `name`. With kRemove, that one file is deleted.
  std::vector<std::string> files_at(const std::string& name, FileOrder::Kind kind = FileOrder::Kind::kList) {
    std::unique_ptr<FileOperation> operation;
    std::vector<std::string> names;
    EXPECT_TRUE(eventually(0, [&](NodeCore& core) {
      if (!operation) operation = files::make_operation(core.file_deps(), {.kind = kind, .name = name});
      FileStep step = operation->next();
      for (; step.kind == FileStep::Kind::kFile; step = operation->next()) names.push_back(step.file.name);
      if (step.kind == FileStep::Kind::kEnd) operation.reset();
      return !operation;
    }));
    return names;
  }

  // Stores a plan that no record names, like an update that is abandoned halfway. Returns the name of its file.
  std::string store_stray_plan(const std::string& job, uint32_t layout = 2) {
    const Uuid id = derived_uuid(absl::StrCat("stray plan ", ++stray_plans));
    std::string name = spec_name(job, layout, id);
    std::optional<hydfs::Writer> writer;
    std::optional<Status> stored;
    EXPECT_TRUE(eventually(0, [&](NodeCore& core) {
      if (!writer) {
        hydfs::WriterOptions options{.name = name, .file = id, .creates = true};
        options.writer = derived_uuid(name);
        writer.emplace(&core.file_deps().fs.caller(), options, [] {});
        writer->append({std::make_shared<const std::string>("plan")}, "",
                       [&](const StatusOr<hydfs::Written>& written) { stored = written.status(); });
        core.file_deps().news();
      }
      if (stored) writer.reset();
      return stored.has_value();
    }));
    EXPECT_EQ(stored, Ok());
    return name;
  }
  void pass_a_sweep() {
    pass(kPlanSweepIntervalNs);
    pass(5 * kSecond);
  }

  JobRequest request{.text = "hydfs:in | 1x consult > hydfs:out", .rate = 100};
  std::string input, bad_line;
  bool outage = false;
  size_t next_node = 0, stray_plans = 0;
};

TEST_F(JobLifeCycleTest, ANamedSubmissionAttachesResumesAndReports) {
  request.name = "nightly";
  start();
  request.text = "hydfs:in   |1x 'consult' > hydfs:out";
  EXPECT_EQ(done(submit()).outcome, "attached");
  EXPECT_EQ(done({.kind = Kind::kStop, .job = "nightly"}).jobs.at(0).name, "nightly");
  EXPECT_EQ(done(submit()).outcome, "resumed");
  expect_exact_end("nightly");
  EXPECT_EQ(done(submit()).outcome, "finished");
  EXPECT_EQ(info().tuples_out, 500U);
  EXPECT_EQ(info().restarts, 0U);
  EXPECT_EQ(done({}).jobs.size(), 1U);
  request.text = "hydfs:in | grep 1 > hydfs:out";
  EXPECT_EQ(refusal(submit()), ErrorId::kNameTaken);
}

constexpr int64_t kHourNs = 3600 * kSecond;

TEST_F(JobLifeCycleTest, OnlyOldProgramsThatNoJobUsesAreDeleted) {
  const int64_t today = upload_day(world.clock.wall_ns());
  const auto upload = [this](const std::string& name) {
    EXPECT_TRUE(write(0, std::string(kProgramFolder) + name, "data"));
    return std::string(kProgramFolder) + name;
  };
  const std::string used = upload(absl::StrCat("a.", today - 5)), unused = upload(absl::StrCat("b.", today - 5));
  const std::string recent = upload(absl::StrCat("c.", today)), undated = upload("d");
  const auto left_after = [this](int64_t hours) {
    pass_a_sweep();
    world.clock.jump_wall(hours * kHourNs);
    pass_a_sweep();
    std::vector<std::string> names = files_at(std::string(kProgramFolder));
    std::ranges::sort(names);
    return names;
  };
  request.files = {{"data.txt", used, hash64("data")}};
  request.keep_state_ms = 1000 * kHourNs / kMillisecond;
  start_and_stop();
  pass_a_sweep();
  EXPECT_EQ(left_after(0), std::vector({used, unused, recent, undated}));
  EXPECT_EQ(left_after(2), std::vector({used, recent, undated}));
  EXPECT_EQ(left_after(7 * 24), std::vector({used, recent}));
  done({.kind = Kind::kRemove, .job = "j1"});
  EXPECT_EQ(left_after(2), std::vector<std::string>());
}

TEST_F(JobLifeCycleTest, AnEnvironmentIsDeletedADayAfterItsLastUse) {
  const std::unique_ptr<io::Directory> disk = world.boot().directory;
  std::string cache;
  world.children.add("python3", [&](const std::vector<std::string>& argv) -> io::Program {
    cache = argv.at(argv.size() - 2);
    for (const char* name : {"/used", "/unused/bin"}) EXPECT_TRUE(disk->make(cache + name).ok());
    return [&](const io::ProgramIo& io) -> io::ProgramStep {
      *io.out += "VIRTUAL_ENV=" + cache + "/used\n";
      return {io::ProgramState::kEnded, 0};
    };
  });
  const auto left_after = [&](int64_t hours) {
    pass_a_sweep();
    world.clock.jump_wall(hours * kHourNs);
    pass_a_sweep();
    return disk->list(cache).value().size();
  };
  request.requirements = "numpy\n";
  request.rate = 1;
  start();
  EXPECT_EQ(left_after(23), 2U);
  EXPECT_EQ(left_after(2), 1U);
  EXPECT_TRUE(disk->stat(cache + "/used").ok());
  done({.kind = Kind::kStop, .job = "j1"});
  EXPECT_EQ(left_after(25), 0U);
}

TEST_F(JobLifeCycleTest, ALatePlanIsDeletedOnceItsJobIsFinal) {
  start_and_stop();
  const std::string plan = store_stray_plan("j1");
  const std::string submitted = store_stray_plan("j9", 1);
  store_stray_plan("j8");
  pass_a_sweep();
  EXPECT_EQ(files_at(plan).size(), 1U) << "an update of a resumable job may still name it";
  EXPECT_EQ(files_at(submitted).size(), 1U) << "a submission writes its record after its plan";
  EXPECT_TRUE(files_at(".jobs/j8/").empty()) << "this job has no record any more";

  done({.kind = Kind::kResume, .job = "j1"});
  expect_exact_end();
  pass(2 * kSecond);
  ASSERT_TRUE(files_at(".jobs/j1/").empty());
  store_stray_plan("j1");
  pass_a_sweep();
  EXPECT_TRUE(files_at(".jobs/j1/").empty());
}

TEST_F(JobLifeCycleTest, ThreeNodesStartOneJobForOneName) {
  request.name = "nightly";
  std::vector<std::string> outcomes;
  for (const auto& answer : ask_at_once({submit(), submit(), submit()})) outcomes.push_back(answer.value().outcome);
  std::ranges::sort(outcomes);
  EXPECT_EQ(outcomes, (std::vector<std::string>{"attached", "attached", "started"}));
  expect_exact_end("nightly");
  pass(2 * kSecond);
  EXPECT_EQ(files_at(".jobs/"), std::vector<std::string>()) << "the losers leave no plan behind";
}

TEST_F(JobLifeCycleTest, ARepeatedRequestGetsTheJobThatItStarted) {
  request.request_id = "abc";
  const auto answers = ask_at_once({submit(), submit(), submit()});
  const std::string id = answers[0].value().jobs.at(0).id;
  for (const auto& answer : answers) EXPECT_EQ(answer.value().jobs.at(0).id, id);
  expect_exact_end(id);
  EXPECT_EQ(done(submit()).jobs.at(0).id, id);
}

TEST_F(JobLifeCycleTest, AnUnnamedTwinStartsWithAWarning) {
  EXPECT_TRUE(done(submit()).warnings.empty());
  const JobAnswer twin = done(submit());
  EXPECT_EQ(twin.jobs.at(0).id, "j2");
  EXPECT_EQ(twin.warnings.size(), 1U);
}

TEST_F(JobLifeCycleTest, AFreshStartReplacesResultsOnlyWhenTold) {
  request.name = "nightly";
  start();
  request.fresh = true;
  EXPECT_EQ(refusal(submit()), ErrorId::kJobRunning);
  done({.kind = Kind::kStop, .job = "nightly"});
  EXPECT_EQ(refusal(submit()), ErrorId::kOutputExists);
  EXPECT_GT(info().resumable_until_wall_ns, 0) << "a refusal changes nothing";
  request.overwrite = true;
  EXPECT_EQ(done(submit()).outcome, "started");
  EXPECT_EQ(refusal({.kind = Kind::kResume, .job = "j1"}), ErrorId::kNotResumable);
  expect_exact_end("nightly");
}

TEST_F(JobLifeCycleTest, AFreshStartReplacesPartFilesAndNothingElse) {
  ASSERT_TRUE(write(0, "out/part-00007", "old\n") && write(0, "out/notes", "mine\n"));
  request = {.text = "hydfs:in | 1x identity > hydfs:out/", .fresh = true};
  EXPECT_EQ(refusal(submit()), ErrorId::kOutputExists);
  request.overwrite = true;
  EXPECT_TRUE(reaches("FINISHED", done(submit()).jobs.at(0).id));
  EXPECT_EQ(files_at("out/"), (std::vector<std::string>{"out/notes", "out/part-00001"}));
}

TEST_F(JobLifeCycleTest, AFreshStartNeverDeletesItsInputOrAnotherJobsOutput) {
  start();
  request.fresh = request.overwrite = true;
  EXPECT_EQ(refusal(submit()), ErrorId::kOutputBusy);
  request.text = "hydfs:in | grep 1 > hydfs:in";
  EXPECT_EQ(refusal(submit()), ErrorId::kOutputIsInput);
  expect_exact_end();
}

TEST_F(JobLifeCycleTest, AFailedJobResumesWhereItWasHoweverOftenItIsAsked) {
  bad_line = "1200\n";
  start();
  ASSERT_TRUE(reaches("FAILED"));
  pass(2 * kSecond);
  bad_line.clear();
  const JobOrder resume{.kind = Kind::kResume, .request = {.batch_timeout_ms = 9'000}, .job = "j1"};
  for (const auto& answer : ask_at_once({resume, resume})) EXPECT_TRUE(answer.ok()) << answer.status();
  EXPECT_NE(info().state, "FAILED");
  expect_exact_end();
  EXPECT_EQ(refusal(resume), ErrorId::kNotResumable);
  pass(2 * kSecond);
  EXPECT_EQ(files_at(".jobs/"), std::vector<std::string>());
}

TEST_F(JobLifeCycleTest, AQuarantineGetsAWaitingJobPastABadLine) {
  bad_line = "1200\n";
  request.retry_for_ms = kRetryWithoutLimit;
  start();
  ASSERT_TRUE(reaches("WAITING"));
  EXPECT_EQ(done({.kind = Kind::kResume, .request = {.quarantine = true}, .job = "j1"}).outcome, "resumed");
  input.erase(input.find(bad_line), bad_line.size());
  expect_exact_end();
}

TEST_F(JobLifeCycleTest, TheVariantThatClosesTheSinksOfAStoppedJobBreaksTheResume) {
  const ScopedVariant broken(Variant::kStopForgetsTokens);
  start_and_stop();
  done({.kind = Kind::kResume, .job = "j1"});
  EXPECT_FALSE(reaches("FINISHED") && read(0, "out") == input);
}

TEST_F(JobLifeCycleTest, AJobIsNotResumedOntoAReplacedOutput) {
  start_and_stop();
  files_at("out", FileOrder::Kind::kRemove);
  ASSERT_TRUE(write(0, "out", ""));
  EXPECT_EQ(refusal({.kind = Kind::kResume, .job = "j1"}), ErrorId::kNotResumable);
}

TEST_F(JobLifeCycleTest, StateIsKeptForTheStatedTime) {
  request.keep_state_ms = 10'000;
  start_and_stop();
  EXPECT_FALSE(files_at(".jobs/j1/log/").empty());
  pass(12 * kSecond);
  EXPECT_EQ(files_at(".jobs/"), std::vector<std::string>());
  EXPECT_EQ(info().resumable_until_wall_ns, 0);
  EXPECT_EQ(refusal({.kind = Kind::kResume, .job = "j1"}), ErrorId::kNotResumable);
}

TEST_F(JobLifeCycleTest, TheVariantThatDeletesFirstLeavesAResumableJobWithoutState) {
  const ScopedVariant broken(Variant::kCleanedWhileResumable);
  request.keep_state_ms = 1'000;
  start_and_stop();
  pass(2 * kSecond);
  EXPECT_EQ(files_at(".jobs/"), std::vector<std::string>());
  EXPECT_GT(info().resumable_until_wall_ns, 0);
}

TEST_F(JobLifeCycleTest, ARemovedJobLeavesOnlyItsOutput) {
  request.name = "nightly";
  request.request_id = "abc";
  start();
  EXPECT_EQ(refusal({.kind = Kind::kRemove, .job = "nightly"}), ErrorId::kJobRunning);
  done({.kind = Kind::kStop, .job = "nightly"});
  EXPECT_EQ(done({.kind = Kind::kRemove, .job = "nightly"}).jobs.at(0).name, "nightly");
  EXPECT_EQ(files_at(""), (std::vector<std::string>{"in", "out"}));
  EXPECT_EQ(refusal({.job = "j1"}), ErrorId::kNoJob);
  pass(kSecond);  // The key of the request is deleted after the answer.
  EXPECT_EQ(cluster.meta().table().below(kJobKeys).size(), 1U) << "only " << kSyncKey;
}

TEST_F(JobLifeCycleTest, ADrainedJobIsPartialAndFinal) {
  start();
  done({.kind = Kind::kStop, .job = "j1", .drain = true});
  ASSERT_TRUE(reaches("FINISHED"));
  for (size_t node = 0; node < kNodes; ++node) EXPECT_TRUE(info().partial);
  EXPECT_EQ(refusal({.kind = Kind::kResume, .job = "j1"}), ErrorId::kNotResumable);
}

TEST_F(JobLifeCycleTest, AJobWaitsOutAnOutageAndAChangeOfLeader) {
  request.retry_for_ms = 60'000;
  start();
  outage = true;
  pass(15 * kSecond);
  for (const auto& [lease, ttl_ms] : std::map(cluster.meta().table().leases())) cluster.meta().end_lease(lease);
  pass(15 * kSecond);
  const JobInfo waiting = info();
  EXPECT_EQ(waiting.state, "WAITING");
  EXPECT_NE(waiting.reason.find("no database"), std::string::npos) << waiting.reason;
  EXPECT_LT(waiting.restarts, 15U) << "it backs off";
  outage = false;
  pass(8 * kSecond);
  EXPECT_NE(info().state, "WAITING");
  expect_exact_end();
}

TEST_F(JobLifeCycleTest, AJobFailsWhenTheOutageOutlastsItsRetries) {
  request.retry_for_ms = 20'000;
  start();
  outage = true;
  pass(19 * kSecond);
  EXPECT_EQ(info().state, "WAITING");
  pass(9 * kSecond);
  EXPECT_EQ(info().state, "FAILED");
  outage = false;
  done({.kind = Kind::kResume, .job = "j1"});
  expect_exact_end();
}
}  // namespace
}  // namespace rs::sim
