// What people ask of jobs, over whole simulated nodes: to stop, to rescale, and to write into a folder.
#include <gtest/gtest.h>

#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "sim/nodes/test_nodes.h"

namespace rs::sim {
namespace {
class JobApiTest : public NodesTest {
 protected:
  JobInfo done(const JobOrder& order) {
    std::unique_ptr<JobOperation> operation;
    JobInfo info;
    EXPECT_TRUE(eventually(1, [&](NodeCore& core) {
      if (operation == nullptr) operation = api(core).begin(order);
      const auto answer = operation->poll();
      if (!answer) return false;
      EXPECT_TRUE(answer->ok()) << answer->status();
      if (answer->ok()) info = (*answer)->jobs.at(0);
      operation.reset();
      return true;
    }));
    return info;
  }
  // A job that has begun to write, 100 lines a second.
  std::string begin() {
    std::string lines;
    for (int i = 0; i < 10'000; ++i) absl::StrAppend(&lines, "line ", i, "\n");
    EXPECT_TRUE(begin_jobs(lines));
    const JobRequest request{.text = "hydfs:in | grep line > hydfs:out", .rate = 100};
    const std::string id = done({.kind = JobOrder::Kind::kSubmit, .request = request}).id;
    while (done({.job = id}).tuples_out < 150 && !HasFailure()) pass(100 * kMillisecond);
    return id;
  }
  // A stage without keys that is submitted as one task, and goes to 16 and back. Returns its input.
  std::string grow_and_shrink(const std::string& output) {
    std::string lines;
    for (int i = 1'000; i < 2'000; ++i) absl::StrAppend(&lines, i, "\n");
    EXPECT_TRUE(begin_jobs(lines));
    const JobRequest request{.text = "hydfs:in | 2x identity | 1x identity > hydfs:" + output, .rate = 200};
    const std::string id = done({.kind = JobOrder::Kind::kSubmit, .request = request}).id;
    for (const uint32_t tasks : {16u, 1u}) {
      pass(2 * kSecond);
      done({.kind = JobOrder::Kind::kRescale, .job = id, .sizes = {{2, tasks}}});
    }
    EXPECT_TRUE(eventually(1, [&](NodeCore& core) {
      const JobRecord& record = core.jobs().jobs().find(id)->record;
      return record.state == JobState::kFinished && record.layout == 3;
    }));
    return lines;
  }
  uint64_t lines_out() {
    const std::string output = read(0, "out");
    return static_cast<uint64_t>(std::count(output.begin(), output.end(), '\n'));
  }
};

TEST_F(JobApiTest, StoppedAtOnceItKeepsItsCounters) {
  const std::string id = begin();
  const JobInfo stopped = done({.kind = JobOrder::Kind::kStop, .job = id});
  EXPECT_EQ(stopped.state, "CANCELED");
  EXPECT_GE(stopped.tuples_in, 150u);
  EXPECT_GE(stopped.tuples_out, 150u);
  pass(5 * kSecond);
  const uint64_t lines = lines_out();
  EXPECT_GE(lines, stopped.tuples_out);
  EXPECT_LT(lines, 1'000u);
  pass(5 * kSecond);
  EXPECT_EQ(lines_out(), lines) << "it does not go on";
  EXPECT_EQ(done({.job = id}).tuples_out, stopped.tuples_out);
}

TEST_F(JobApiTest, DrainedItHasWrittenAllThatItTookIn) {
  const std::string id = begin();
  EXPECT_EQ(done({.kind = JobOrder::Kind::kStop, .job = id, .drain = true}).state, "DRAINING");
  ASSERT_TRUE(
      eventually(1, [&](NodeCore& core) { return core.jobs().jobs().find(id)->record.state == JobState::kFinished; }));
  pass(kSecond);  // The leader may hear of the change after this node.
  const JobInfo drained = done({.job = id});
  EXPECT_EQ(drained.state, "FINISHED");
  EXPECT_EQ(drained.tuples_in, drained.tuples_out);
  EXPECT_EQ(lines_out(), drained.tuples_out);
  EXPECT_LT(drained.tuples_out, 10'000u);
}

TEST_F(JobApiTest, AFileKeepsItsOrderWhileOneTaskBecomesSixteen) {
  const std::string input = grow_and_shrink("out");
  EXPECT_EQ(read(0, "out"), input);
}

TEST_F(JobApiTest, EachAddedTaskGetsAPartFileOfItsOwn) {
  const std::string input = grow_and_shrink("out/");
  std::vector<std::string> all;
  for (int part = 1; part <= 16; ++part) {
    const std::string content = read(0, absl::StrCat("out/part-", absl::Dec(part, absl::kZeroPad5)));
    const std::vector<std::string> lines = absl::StrSplit(content, '\n', absl::SkipEmpty());
    EXPECT_TRUE(!lines.empty() && std::is_sorted(lines.begin(), lines.end())) << part;
    all.insert(all.end(), lines.begin(), lines.end());
  }
  std::sort(all.begin(), all.end());
  EXPECT_EQ(absl::StrJoin(all, "\n") + "\n", input);
}

TEST_F(JobApiTest, AFolderGetsAFileFromEachTask) {
  std::string lines;
  for (int i = 0; i < 1'000; ++i) absl::StrAppend(&lines, i % 100, "\n");
  ASSERT_TRUE(begin_jobs(lines));
  const JobRequest request{.text = "hydfs:in | 2x count > hydfs:counts/"};
  const std::string id = done({.kind = JobOrder::Kind::kSubmit, .request = request}).id;
  ASSERT_TRUE(eventually(1, [&](NodeCore& core) {
    const KnownJob* job = core.jobs().jobs().find(id);
    return job != nullptr && job->record.state == JobState::kFinished;
  }));
  EXPECT_EQ(done({.job = id}).output, "counts/");
  const std::string first = read(0, "counts/part-00001"), second = read(2, "counts/part-00002");
  EXPECT_FALSE(first.empty() || second.empty());
  std::set<std::string> keys;
  const std::vector<std::string> counts = absl::StrSplit(first + second, '\n', absl::SkipEmpty());
  for (const std::string& line : counts) {
    EXPECT_TRUE(line.ends_with("\t10")) << line;
    EXPECT_TRUE(keys.insert(line).second) << line;
  }
  EXPECT_EQ(keys.size(), 100u);
}
}  // namespace
}  // namespace rs::sim
