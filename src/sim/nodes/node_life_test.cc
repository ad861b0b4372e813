// Whole nodes in virtual time: members find each other, a file that one of them makes is read by another, jobs run.
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "sim/nodes/test_nodes.h"
#include "sim/reference.h"

namespace rs::sim {
namespace {
TEST_F(NodesTest, AFileOfOneNodeIsReadAtAnother) {
  ASSERT_TRUE(run([this] { return all_see_all(); }));
  ASSERT_TRUE(write(0, "greeting", "hello\n"));
  EXPECT_EQ(read(2, "greeting"), "hello\n");
}

TEST_F(NodesTest, AllNodesCanLeave) {
  ASSERT_TRUE(run([this] { return all_see_all() && all_know_jobs(); }));
  for (size_t node = 0; node < kNodes; ++node)
    cluster[node].order([](NodeCore& core) { EXPECT_TRUE(core.members().leave().ok()); });
  EXPECT_TRUE(run([this] {
    return on_all([](NodeCore& core) { return core.members().view()->presence == membership::Presence::kOut; });
  }));
}

const JobOrder kSubmitted{.kind = JobOrder::Kind::kSubmit, .request = {.text = "hydfs:in | grep a > hydfs:out"}};

TEST_F(NodesTest, AJobIsKnownWhereItWasSubmittedAsSoonAsItIs) {
  ASSERT_TRUE(begin_jobs());
  std::unique_ptr<JobOperation> submission;
  std::vector<std::unique_ptr<JobOperation>> questions(kNodes);
  std::string id;
  ASSERT_TRUE(eventually(1, [&](NodeCore& core) {
    if (submission == nullptr) submission = api(core).begin(kSubmitted);
    const auto submitted = submission->poll();
    if (!submitted) return false;
    EXPECT_TRUE(submitted->ok()) << submitted->status();
    if (submitted->ok()) id = (*submitted)->jobs.at(0).id;
    questions[1] = api(core).begin({.job = id});
    return true;
  }));
  for (const size_t node : {1, 0, 2}) {
    ASSERT_TRUE(eventually(node, [&](NodeCore& core) {
      if (questions[node] == nullptr) questions[node] = api(core).begin({.job = id});
      const auto answer = questions[node]->poll();
      if (!answer) return false;
      if (answer->ok()) return (*answer)->jobs.at(0).id == id;
      EXPECT_NE(node, 1u) << answer->status();
      questions[node].reset();  // it has not heard of it
      return false;
    }));
  }
  submission.reset();
  questions.clear();
}

TEST_F(NodesTest, ASubmissionDoesNotWaitForEverForTheMetaStore) {
  cluster.meta().down();
  std::unique_ptr<JobOperation> submission;
  ASSERT_TRUE(eventually(1, [&](NodeCore& core) {
    if (submission == nullptr) submission = JobApi(core.jobs()).begin(kSubmitted);
    const auto submitted = submission->poll();
    if (!submitted) return false;
    EXPECT_EQ(error_id(submitted->status()), ErrorId::kFsTimedOut);
    return true;
  }));
  submission.reset();
}

// The job runs, but the answer of the meta store is lost, and so is every later one.
TEST_F(NodesTest, ASubmissionWithoutAnOutcomeIsNotRefused) {
  ASSERT_TRUE(begin_jobs());
  std::unique_ptr<JobOperation> submission;
  cluster[1].order([&](NodeCore& core) { submission = JobApi(core.jobs()).begin(kSubmitted); });
  const auto is_recorded = [this] { return !cluster.meta().table().below(kJobKeys).empty(); };
  cluster.serve = [&](size_t serving, NodeCore&) {  // A submission advances when it is polled.
    if (serving == 1 && submission && !is_recorded()) submission->poll();
  };
  ASSERT_TRUE(run(is_recorded));
  cluster.serve = [](size_t, NodeCore&) {};
  const Uuid& node = cluster[1].core().files().files().host().options().node;
  cluster.meta().cut_off(derived_uuid(uuid_text(node) + " jobs"));
  ASSERT_TRUE(eventually(1, [&](NodeCore&) {
    const auto submitted = submission->poll();
    if (!submitted) return false;
    EXPECT_EQ(error_id(submitted->status()), ErrorId::kTimedOut) << submitted->status();
    return true;
  }));
  submission.reset();
}

// What was never sent to the store is answered otherwise than what may have happened there.
TEST_F(NodesTest, NorDoesOneThatWaitsForItsNumberBehindOthers) {
  ASSERT_TRUE(begin_jobs());
  cluster.meta().down();
  std::vector<std::unique_ptr<JobOperation>> submissions(3);
  EXPECT_TRUE(eventually(1, [&](NodeCore& core) {
    return std::all_of(submissions.begin(), submissions.end(), [&](std::unique_ptr<JobOperation>& submission) {
      if (submission == nullptr) submission = api(core).begin(kSubmitted);
      const auto submitted = submission->poll();
      EXPECT_FALSE(submitted && submitted->ok());
      return submitted.has_value();
    });
  }));
  submissions.clear();
}

TEST_F(NodesTest, WhoSubmitsMayLeaveAtAnyMoment) {
  ASSERT_TRUE(begin_jobs());
  bool submitted = false;
  for (int patience = 1; !submitted; ++patience) {  // milliseconds
    std::unique_ptr<JobOperation> submission;
    int waited = 0;
    ASSERT_TRUE(eventually(1, [&](NodeCore& core) {
      if (submission == nullptr) submission = api(core).begin(kSubmitted);
      submitted = submission->poll().has_value();
      if (!submitted && ++waited < patience) return false;
      submission.reset();
      return true;
    }));
  }
  pass(5 * kSecond);  // what was under way is told to nobody
  EXPECT_TRUE(eventually(1, [](NodeCore& core) { return !core.jobs().jobs().all().empty(); }));
}

// It may grow between the two looks at it.
TEST_F(NodesTest, AFileThatIsNamedTwiceIsReadTwiceAsItWas) {
  ASSERT_TRUE(begin_jobs("a\n"));
  for (int i = 1; i <= 8; ++i) {
    const std::string output = absl::StrCat("out", i);
    std::unique_ptr<FileUpload> growth;
    ASSERT_TRUE(eventually(0, [&](NodeCore& core) {
      if (growth == nullptr) growth = files::make_upload(core.file_deps(), {UploadOrder::Kind::kAppend, "in"});
      return growth->state().phase == UploadState::Phase::kWriting;
    }));
    const JobRequest request{.text = absl::StrCat("hydfs:in hydfs:in | grep a > hydfs:", output)};
    std::unique_ptr<JobOperation> submission;
    cluster[1].order(
        [&](NodeCore& core) { submission = api(core).begin({.kind = JobOrder::Kind::kSubmit, .request = request}); });
    pass(i * kMillisecond);
    cluster[0].order([&](NodeCore&) {
      growth->write(std::string("a\n"));
      growth->commit();
    });
    ASSERT_TRUE(eventually(1, [&](NodeCore&) { return submission->poll().has_value(); }));
    ASSERT_TRUE(eventually(0, [&](NodeCore&) { return growth->state().phase == UploadState::Phase::kDone; }));
    cluster[0].order([&](NodeCore&) { growth.reset(); });
    cluster[1].order([&](NodeCore&) { submission.reset(); });
    ASSERT_TRUE(eventually(2, [&](NodeCore& core) {
      const KnownJob* job = core.jobs().jobs().find(absl::StrCat("j", i));
      return job != nullptr && has_ended(job->record.state);
    }));
    const size_t lines = lines_of(read(2, output)).size();
    EXPECT_TRUE(lines == 2U * i || lines == 2U * (i + 1)) << lines << " lines of job " << i;
  }
}

TEST_F(NodesTest, AProcessThatNeverSpeaksIsReplaced) {
  class Silencer final : public TaskObserver {
   public:
    explicit Silencer(io::SimScheduler* scheduler) : scheduler_(*scheduler) {}
    void boots(const TaskLife& task, const SubmittedJob&) override { scheduler_.pause(task.process(), kNever); }

   private:
    io::SimScheduler& scheduler_;
  } silencer(&world.scheduler);
  cluster.tasks().observers = {&silencer};
  ASSERT_TRUE(begin_jobs());
  std::unique_ptr<JobOperation> submission;
  ASSERT_TRUE(eventually(1, [&](NodeCore& core) {
    if (submission == nullptr) submission = JobApi(core.jobs()).begin(kSubmitted);
    return submission->poll().has_value();
  }));
  submission.reset();
  EXPECT_TRUE(eventually(1, [](NodeCore& core) {
    const auto& jobs = core.jobs().jobs().all();
    return !jobs.empty() && jobs.begin()->second.record.minted > jobs.begin()->second.record.processes.size();
  }));
}

TEST_F(NodesTest, AJobRunsAsProcessesAndItsAnswerIsExact) {
  std::string input;
  for (int i = 0; i < 2'000; ++i) absl::StrAppend(&input, i % 7, " a", i % 5, i % 3 == 0 ? " b\n" : "\n");
  std::map<std::string, int> counts;
  for (const std::string& line : lines_of(input))
    for (const std::string& word : std::vector<std::string>(absl::StrSplit(line, ' ')))
      if (absl::StrContains(line, "b")) ++counts[word];
  std::vector<std::string> expected;
  for (const auto& [word, count] : counts) expected.push_back(absl::StrCat(word, "\t", count));

  ASSERT_TRUE(begin_jobs(input));
  std::unique_ptr<JobOperation> submission;
  ASSERT_TRUE(eventually(1, [&](NodeCore& core) {
    const JobRequest request{.text = "hydfs:in | grep b | words | count > hydfs:out"};
    if (submission == nullptr) submission = api(core).begin({.kind = JobOrder::Kind::kSubmit, .request = request});
    return submission->poll().has_value();
  }));
  submission.reset();
  ASSERT_TRUE(eventually(2, [](NodeCore& core) {
    const auto& jobs = core.jobs().jobs().all();
    return !jobs.empty() && jobs.begin()->second.record.state == JobState::kFinished;
  }));
  std::vector<std::string> lines = lines_of(read(2, "out"));
  std::sort(lines.begin(), lines.end());
  EXPECT_EQ(lines, expected);
}

TEST_F(NodesTest, AnOutputThatSomebodyMadeAnewStaysUntouched) {
  std::string input;
  for (int i = 0; i < 2'000; ++i) absl::StrAppend(&input, "a ", i, "\n");
  ASSERT_TRUE(begin_jobs(input));
  std::unique_ptr<JobOperation> submission;
  ASSERT_TRUE(eventually(1, [&](NodeCore& core) {
    const JobRequest request{.text = "hydfs:in | grep a > hydfs:out", .rate = 100};
    if (submission == nullptr) submission = api(core).begin({.kind = JobOrder::Kind::kSubmit, .request = request});
    return submission->poll().has_value();
  }));
  submission.reset();
  while (read(0, "out").empty() && !HasFailure()) pass(100 * kMillisecond);
  std::unique_ptr<FileOperation> removal;
  ASSERT_TRUE(eventually(0, [&](NodeCore& core) {
    if (removal == nullptr) removal = files::make_operation(core.file_deps(), {FileOrder::Kind::kRemove, "out"});
    return removal->next().kind == FileStep::Kind::kEnd;
  }));
  removal.reset();
  ASSERT_TRUE(write(0, "out", "mine\n"));
  EXPECT_TRUE(
      eventually(2, [](NodeCore& core) { return has_ended(core.jobs().jobs().all().begin()->second.record.state); }));
  const JobRecord& record = cluster[2].core().jobs().jobs().all().begin()->second.record;
  EXPECT_EQ(record.state, JobState::kFailed);
  EXPECT_NE(record.reason.find("out"), std::string::npos) << record.reason;
  EXPECT_EQ(read(0, "out"), "mine\n");
}
}  // namespace
}  // namespace rs::sim
