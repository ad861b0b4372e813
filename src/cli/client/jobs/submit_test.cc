// `rainstorm submit` and the classic command, against the API of a node whose jobs and files are made up.
#include "cli/client/jobs/submit.h"

#include <gtest/gtest.h>

#include "base/hash.h"
#include "cli/client/test_client.h"

namespace rs {
namespace {
class SubmitTest : public ClientTest {
 protected:
  SubmitTest() {
    console.working_directory = local_.path();
    environment["PATH"] = "/nothing:" + local_ / "bin";
    std::filesystem::create_directory(local_ / "bin");
    jobs().on_submit = [this](JobInfo* job) {
      if (!files().files.count(job->output)) files().put(job->output, "");
      job->output_begin = files().files.at(job->output).bytes.size();
    };
    jobs().on_list = [this] {
      JobInfo& job = jobs().jobs.back();
      if (steps.empty()) return;
      steps.front()(&job);
      steps.pop_front();
    };
  }
  std::string local(const std::string& name, const std::string& bytes) {
    io::ScratchFolder::write(local_ / name, bytes);
    return local_ / name;
  }
  FakeJobs& jobs() { return node().jobs; }
  FakeFiles& files() { return node().files; }
  const JobRequest& request() { return jobs().orders.at(0).request; }

  // What happens to the job, one each time that somebody asks for it.
  std::function<void(JobInfo*)> commits(const std::string& bytes) {
    return [this, bytes](JobInfo* job) { files().files.at(job->output).bytes += bytes; };
  }
  static void finish(JobInfo* job) {
    job->state = "FINISHED";
    job->seconds = 2;
    job->tuples_in = 7;
    job->tuples_out = 3;
  }
  std::deque<std::function<void(JobInfo*)>> steps;
  io::ScratchFolder local_;
};

TEST_F(SubmitTest, TheOutputIsShownAsItIsCommitted) {
  steps = {commits("one\n"), commits(""), [this](JobInfo* job) {
             commits("two\n")(job);  // the last bytes come with the end
             finish(job);
           }};
  EXPECT_EQ((*this)({"submit", "hydfs:a | words | count"}), 0) << err;
  EXPECT_EQ(request().text, "hydfs:a | words | count");
  EXPECT_TRUE(request().exactly_once);
  EXPECT_EQ(out, "one\ntwo\n");
  EXPECT_EQ(err,
            "started j1 (exactly-once); output: hydfs:.jobs/j1/output\n"
            "j1 finished: 7 tuples in, 3 out, 2.00 s, 4 tuples/s; output: hydfs:.jobs/j1/output\n");
}

TEST_F(SubmitTest, AnOutputThatIsNamedIsNotShown) {
  jobs().output = "b";
  steps = {commits("one\n"), finish};
  EXPECT_EQ((*this)({"submit", "--rate", "10/s", "--emit=changes", "--at-least-once", "--json", "hydfs:a > hydfs:b"}),
            0)
      << err;
  EXPECT_EQ(request().rate, 10);
  EXPECT_TRUE(request().emit_changes && !request().exactly_once && !request().classic);
  EXPECT_TRUE(out.starts_with(R"({"job":"j1","state":"FINISHED",)")) << out;
  EXPECT_NE(out.find(R"("delivery":"at-least-once")"), std::string::npos);
  EXPECT_EQ(err, "");
}

TEST_F(SubmitTest, MarksGoAlong) {
  steps = {[&](JobInfo* job) { finish(job); }};
  EXPECT_EQ((*this)({"submit", "-q", "--autoscale=35-50", "--dry-run", "hydfs:a | 1-4x count > hydfs:b"}), 0) << err;
  EXPECT_EQ(request().marks, std::pair(uint64_t{35}, uint64_t{50}));
  EXPECT_TRUE(request().dry_run);
}

TEST_F(SubmitTest, WhatStoodInTheOutputBeforeIsNotShown) {
  files().put("counts", "old\n");
  jobs().output = "counts";
  steps = {finish};
  EXPECT_EQ((*this)({"submit", "hydfs:a | count > hydfs:counts"}), 0) << err;
  EXPECT_NE(err.find("started j1 (exactly-once); output: hydfs:counts (appending to the existing 4 bytes)\n"),
            std::string::npos)
      << err;
  jobs().orders.clear();
  steps = {commits("new\n"), finish};
  EXPECT_EQ((*this)({"shell", "-c", "RainStorm 1 2 grep x a counts true false 0"}), 0) << err;
  EXPECT_EQ(out, "new\n");
  EXPECT_NE(err.find("runs, exactly-once, into hydfs:counts, behind the 4 bytes that it has already\n"),
            std::string::npos)
      << err;
  EXPECT_TRUE(request().classic);
}

TEST_F(SubmitTest, LocalInputsGoToTheClusterFirst) {
  const std::string a = local("in-a.txt", "1\n"), b = local("in b.txt", "2\n");
  std::map<std::string, FakeFiles::Content> there;
  const auto look = [&](JobInfo* job) {
    there = files().files;
    finish(job);
  };
  steps = {look};
  EXPECT_EQ((*this)({"submit", "-q", "file:" + a + " | count > hydfs:c"}), 0) << err;
  EXPECT_EQ(request().text, "hydfs:.jobs/uploads/0000000000abcdef/in-a.txt | count > hydfs:c");
  EXPECT_EQ(request().typed, "file:" + a + " | count > hydfs:c");
  EXPECT_EQ(there.at(".jobs/uploads/0000000000abcdef/in-a.txt").bytes, "1\n");
  backend.random = [] { return uint64_t{7}; };
  steps = {look};
  EXPECT_EQ((*this)({"submit", "-q", "file:" + local_ / "in*.txt" + " | count"}), 0) << err;
  EXPECT_EQ(jobs().orders.back().kind, JobOrder::Kind::kList);
  EXPECT_EQ(jobs().jobs.back().text, "hydfs:.jobs/uploads/0000000000000007/ | count");
  EXPECT_EQ(there.at(".jobs/uploads/0000000000000007/000001-in_b.txt").bytes, "2\n");
  EXPECT_EQ(there.at(".jobs/uploads/0000000000000007/000002-in-a.txt").bytes, "1\n");
  backend.random = [] { return uint64_t{8}; };
  input = "3\n";
  steps = {look};
  EXPECT_EQ((*this)({"submit", "-q", "count"}), 0) << err;
  EXPECT_EQ(there.at(".jobs/uploads/0000000000000008/stdin").bytes, "3\n");
  std::filesystem::create_directory(local_ / "empty");
  backend.random = [] { return uint64_t{9}; };
  steps = {look};
  EXPECT_EQ((*this)({"submit", "-q", "dir:" + local_ / "empty" + " | count"}), 0) << err;
  EXPECT_EQ(there.at(".jobs/uploads/0000000000000009/null").bytes, "");
  EXPECT_EQ(out + err, "");
}

TEST_F(SubmitTest, WhoWaitsForStandardInputMayGiveUp) {
  input = "1\n";
  on_nap = [this] { ++interrupts; };
  EXPECT_EQ((*this)({"submit", "count"}), static_cast<int>(Exit::kInterrupted));
  EXPECT_TRUE(files().files.empty() && jobs().jobs.empty());
}

TEST_F(SubmitTest, WhatWasSentForAJobThatIsRefusedGoesAway) {
  const std::string a = local("a.txt", "1\n");
  jobs().failure = make_error(ErrorId::kBeyondLine, "it looks beyond a line");
  EXPECT_EQ((*this)({"submit", "file:" + a + " | count"}), static_cast<int>(Exit::kUsage));
  EXPECT_TRUE(files().files.empty());
  jobs().failure = Ok();
  files().broken = make_error(ErrorId::kFsNoSpace, "the disk of n2 is full");
  EXPECT_EQ((*this)({"submit", "file:" + a + " | count"}), 1);
  EXPECT_TRUE(files().files.empty() && jobs().jobs.empty());
}

TEST_F(SubmitTest, ProgramsOfThisMachineAreSentOnce) {
  local("tok.py", "#!/usr/bin/env python3\n");
  local("own", "#!/bin/sh\n");
  local("awk", "a file that PATH has too");
  local("bin/awk", "");
  steps = {finish};
  EXPECT_EQ((*this)({"submit", "-q", "hydfs:a | ./tok.py | own -x | awk 1 | ./tok.py | elsewhere"}), 0) << err;
  ASSERT_EQ(request().programs.size(), 2u);
  EXPECT_EQ(request().programs[0].argv0, "./tok.py");
  EXPECT_EQ(request().programs[1].argv0, "own");
  const std::string file = request().programs[0].file;
  char name[64];
  std::snprintf(name, sizeof name, ".jobs/programs/%016llx",
                static_cast<unsigned long long>(hash64("#!/usr/bin/env python3\n")));
  EXPECT_EQ(file, name);
  EXPECT_EQ(request().programs[0].hash, hash64("#!/usr/bin/env python3\n"));
  EXPECT_EQ(files().files.at(file).bytes, "#!/usr/bin/env python3\n");
  const uint64_t id = files().files.at(file).id;
  steps = {finish};
  EXPECT_EQ((*this)({"submit", "-q", "hydfs:a | ./tok.py"}), 0) << err;
  EXPECT_EQ(files().files.at(file).id, id);
  EXPECT_EQ((*this)({"submit", "hydfs:a | ./nothing"}), static_cast<int>(Exit::kNotFound));
  EXPECT_NE(err.find("could not read program ./nothing"), std::string::npos) << err;
}

TEST_F(SubmitTest, RefusesToWriteTheFilesOfStreams) {
  for (const char* line : {"hydfs:a > hydfs:.streams/b", "hydfs:a > hydfs:.stream-data/b"}) {
    EXPECT_EQ((*this)({"submit", line}), static_cast<int>(Exit::kUsage)) << line;
    EXPECT_NE(err.find("error[RS1300]"), std::string::npos) << err;
  }
  EXPECT_TRUE(jobs().orders.empty());
}

TEST_F(SubmitTest, AFailureIsTheExitCodeAndHasItsReason) {
  steps = {[this](JobInfo* job) {
    commits("so far\n")(job);
    job->state = "FAILED";
    job->reason = "./tok.py ended with exit code 1";
  }};
  EXPECT_EQ((*this)({"submit", "hydfs:a | ./tok.py | count"}), static_cast<int>(Exit::kNotFound)) << "it is not here";
  EXPECT_EQ((*this)({"submit", "hydfs:a | tok | count"}), static_cast<int>(Exit::kJobFailed));
  EXPECT_EQ(out, "so far\n");
  EXPECT_NE(err.find("error[RS3300]: j1 failed: ./tok.py ended with exit code 1\n   next     rainstorm logs j1\n"),
            std::string::npos)
      << err;
  steps = {[](JobInfo* job) { job->state = "CANCELED"; }};
  EXPECT_EQ((*this)({"submit", "hydfs:a | count"}), static_cast<int>(Exit::kJobFailed));
  EXPECT_NE(err.find("j2 was stopped"), std::string::npos) << err;
}

TEST_F(SubmitTest, AnInterruptLeavesTheJobRunning) {
  on_nap = [this] { ++interrupts; };
  EXPECT_EQ((*this)({"submit", "hydfs:a | count"}), static_cast<int>(Exit::kInterrupted));
  EXPECT_EQ(jobs().jobs[0].state, "RUNNING");
  EXPECT_NE(err.find("j1 keeps running: rainstorm jobs j1 shows its progress, rainstorm fs tail -f .jobs/j1/output"),
            std::string::npos)
      << err;
}

TEST_F(SubmitTest, DetachedItIsAnId) {
  EXPECT_EQ((*this)({"submit", "--detach", "hydfs:a | count > hydfs:b"}), 0) << err;
  EXPECT_EQ(out, "j1\n");
  EXPECT_EQ((*this)({"submit", "--detach", "-q", "--json", "hydfs:a | count > hydfs:b"}), 0) << err;
  EXPECT_TRUE(out.starts_with(R"({"job":"j2","state":"RUNNING",)")) << out;
  EXPECT_EQ(err, "");
}

TEST_F(SubmitTest, ANodeThatDiesIsReplacedByAnotherOne) {
  const auto second = add("n2");
  second->node.files.put(".jobs/j1/output", "one\ntwo\n");
  second->node.jobs.add({.text = "the same job"}).state = "FINISHED";
  steps = {commits("one\n"), commits("")};
  on_nap = [this] {
    if (steps.empty()) served.reset();
  };
  EXPECT_EQ((*this)({"submit", "hydfs:a | count"}), 0) << err;
  EXPECT_EQ(out, "one\ntwo\n");
}

TEST_F(SubmitTest, WhatAJobWaitsForIsTold) {
  int64_t now = 0;
  backend.now_ms = [&] { return now; };
  on_nap = [&] { now += 1'000; };
  const auto wait = [](JobInfo* job) {
    job->state = "WAITING";
    job->reason = "the meta store";
  };
  steps = {wait, wait, wait, wait, wait, wait, wait, wait, finish};
  EXPECT_EQ((*this)({"submit", "hydfs:a | count"}), 0) << err;
  EXPECT_NE(err.find("output\nnote: j1 is waiting for the meta store\nj1 finished"), std::string::npos) << err;
}

TEST_F(SubmitTest, WhatCannotRunOnACluster) {
  const std::pair<const char*, const char*> rows[] = {
      {"hydfs:a | count > file:b", "> hydfs:NAME"},
      {"tail:a | count", "feed it into a stream with rainstorm run"},
      {"hydfs:a | uniq -c", "rainstorm submit '...' | uniq -c"},
      {"hydfs:a | | count", "next"},
      {"file:/there/is/no/such/file | tac",
       "pipe the result into the program: rainstorm submit '...' | tac"},  // before it is sent
  };
  for (const auto& [line, said] : rows) {
    EXPECT_EQ((*this)({"submit", line}), static_cast<int>(Exit::kUsage)) << line;
    EXPECT_NE(err.find(said), std::string::npos) << err;
  }
  EXPECT_EQ((*this)({"submit", "grep", "x"}), static_cast<int>(Exit::kUsage));
  EXPECT_NE(err.find("put the whole job in single quotes"), std::string::npos) << err;
  EXPECT_EQ((*this)({"submit", "--state", "s", "hydfs:a"}), static_cast<int>(Exit::kUsage));
  EXPECT_NE(err.find("omit --state"), std::string::npos) << err;
  EXPECT_EQ((*this)({"submit", "--rate", "10", "hydfs:a"}), static_cast<int>(Exit::kUsage));
  for (const char* marks : {"35", "50-35", "0-0", "35-50x"})
    EXPECT_EQ((*this)({"submit", "--autoscale", marks, "hydfs:a"}), static_cast<int>(Exit::kUsage)) << marks;
  EXPECT_EQ((*this)({"submit", "--emit", "all", "hydfs:a"}), static_cast<int>(Exit::kUsage));
  EXPECT_TRUE(jobs().orders.empty());
}
}  // namespace
}  // namespace rs
