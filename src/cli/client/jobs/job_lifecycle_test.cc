// Named submissions, retries, `resume`, `update`, `wait` and `jobs rm`, against the API of a fake node.
#include "cli/client/jobs/job_lifecycle.h"

#include <gtest/gtest.h>

#include "api/problem.h"
#include "base/check.h"
#include "cli/client/fields.h"
#include "cli/client/test_client.h"

namespace rs {
namespace {
constexpr int64_t kSomeTimeNs = 1'700'000'000'000'000'000;

class LifecycleTest : public ClientTest {
 protected:
  using Answer = StatusOr<io::HttpAnswer>;

  LifecycleTest() {
    console.working_directory = local_.path();
    backend.random = [this] { return ++random_; };
    jobs().output = "out";
    jobs().deduplicates = true;
  }
  FakeJobs& jobs() { return node().jobs; }
  std::string local(const std::string& name, const std::string& bytes) {
    io::ScratchFolder::write(local_ / name, bytes);
    return local_ / name;
  }
  JobInfo& add_ended(const std::string& state) {
    JobInfo& job = jobs().add({.text = "hydfs:a | ./op > hydfs:out", .name = "nightly"});
    job.state = state;
    job.ended_wall_ns = kSomeTimeNs;
    if (state != "FINISHED") job.resumable_until_wall_ns = kSomeTimeNs;
    return job;
  }
  JobRequest last_request(JobOrder::Kind kind) {
    const auto order = std::ranges::find(jobs().orders.rbegin(), jobs().orders.rend(), kind, &JobOrder::kind);
    RS_CHECK(order != jobs().orders.rend(), "the command sent such an order");
    return order->request;
  }
  bool said(const std::string& text) const { return err.find(text) != std::string::npos; }

  // `answer` replaces each POST to a job route. It can pass the request on to the node by calling its second argument.
  void intercept(const std::function<Answer(const Json& body, const std::function<Answer()>& pass)>& answer) {
    backend.call = [answer](const io::Endpoint& to, const io::HttpCall& call, const io::HttpReader& reader,
                            const std::function<bool()>& cancelled) {
      const auto pass = [&] { return io::http_call(to, call, reader, cancelled); };
      if (call.method != "POST" || !call.target.starts_with("/api/v1/jobs")) return pass();
      const Json body = read_json(call.body);
      RS_CHECK(body.is_object(), "requests about jobs are JSON objects");
      return answer(body, pass);
    };
  }
  static Answer refusal(ErrorId id) { return problem_answer(make_error(id, "unknown to this version")); }

  io::ScratchFolder local_;
  uint64_t random_ = 0;
};

TEST_F(LifecycleTest, ANamedSubmissionSaysWhatItDidAndUploadsOnce) {
  const Words submit = {"submit", "--detach", "--name", "nightly", "file:" + local("in", "1\n") + " > hydfs:out"};
  EXPECT_EQ((*this)(submit), 0) << err;
  EXPECT_TRUE(said("started j1 (nightly, exactly-once)")) << err;
  EXPECT_EQ((*this)(submit), 0) << err;
  EXPECT_TRUE(said("attached to j1 (nightly)")) << err;
  EXPECT_EQ(last_request(JobOrder::Kind::kSubmit).text, submit.back());
  jobs().jobs[0].resumable_until_wall_ns = kSomeTimeNs;
  EXPECT_EQ((*this)(submit), 0) << err;
  EXPECT_TRUE(said("resumed j1 (nightly)")) << err;
  jobs().jobs[0].state = "FINISHED";
  EXPECT_EQ((*this)(submit), 0) << err;
  EXPECT_TRUE(said("has already finished; use --fresh --overwrite")) << err;
  EXPECT_EQ(out, "j1\n");
  EXPECT_EQ(node().files.files.size(), 1u);
}

TEST_F(LifecycleTest, TheLoserOfARaceForANameRemovesItsUpload) {
  intercept([this](const Json&, const auto& pass) {
    jobs().add({.text = "the same job", .name = "nightly"});
    return pass();
  });
  EXPECT_EQ((*this)({"submit", "--detach", "--name=nightly", "file:" + local("in", "1\n") + " > hydfs:out"}), 0) << err;
  EXPECT_TRUE(said("attached to j1")) << err;
  EXPECT_TRUE(node().files.files.empty());
}

TEST_F(LifecycleTest, ASubmissionWhoseResponseIsLostStartsOneJob) {
  int attempts = 0;
  intercept([&](const Json&, const auto& pass) {
    const Answer answer = pass();
    return ++attempts < 3 ? Answer(absl::UnavailableError("connection reset")) : answer;
  });
  EXPECT_EQ((*this)({"submit", "--detach", "file:" + local("in", "1\n") + " > hydfs:out"}), 0) << err;
  EXPECT_EQ(attempts, 3);
  EXPECT_EQ(jobs().jobs.size(), 1u);
  EXPECT_EQ(node().files.files.size(), 1u);
  EXPECT_EQ((*this)({"submit", "--detach", "hydfs:a > hydfs:out"}), 0) << err;
  EXPECT_EQ(out, "j2\n") << "another command has another request id";
}

TEST_F(LifecycleTest, AnOlderNodeGetsAPlainSubmissionButNoNewOption) {
  intercept([](const Json& body, const auto& pass) {
    return body.contains("request_id") ? refusal(ErrorId::kApiRequest) : pass();
  });
  EXPECT_EQ((*this)({"submit", "--detach", "--rate=5/s", "hydfs:a > hydfs:out"}), 0) << err;
  EXPECT_EQ(last_request(JobOrder::Kind::kSubmit).rate, 5);
  for (const char* option : {"--name=a", "--retry-for=1m", "--keep-state=1d"}) {
    EXPECT_EQ((*this)({"submit", "--detach", option, "hydfs:a > hydfs:out"}), static_cast<int>(Exit::kUsage));
    EXPECT_TRUE(said("older version")) << err;
  }
  EXPECT_EQ(jobs().jobs.size(), 1u);
}

TEST_F(LifecycleTest, AnOlderNodeIsNamedAsTheReasonForARefusal) {
  backend.call = [](const io::Endpoint&, const io::HttpCall& call, const io::HttpReader&,
                    const std::function<bool()>&) {
    return call.method == "GET" ? Answer(io::HttpAnswer{200, {}, R"({"job":"j1","state":"FAILED"})"})
                                : refusal(ErrorId::kApiPath);
  };
  for (const Words& words : std::vector<Words>{{"resume", "j1"}, {"update", "j1", "hydfs:a"}, {"jobs", "rm", "j1"}}) {
    EXPECT_EQ((*this)(words), static_cast<int>(Exit::kUsage)) << words[0];
    EXPECT_TRUE(said("older version")) << err;
  }
}

TEST_F(LifecycleTest, ARetryNeverDropsItsIdForAnOlderNode) {
  int attempts = 0;
  intercept([&](const Json& body, const auto&) {
    EXPECT_TRUE(body.contains("request_id"));
    return ++attempts == 1 ? Answer(absl::UnavailableError("connection reset")) : refusal(ErrorId::kApiRequest);
  });
  EXPECT_EQ((*this)({"submit", "file:" + local("in", "1\n") + " > hydfs:out"}), static_cast<int>(Exit::kUnreachable));
  EXPECT_TRUE(said("it is not known whether the job started")) << err;
  EXPECT_EQ(node().files.files.size(), 1u) << "the job may be reading its input";
}

TEST_F(LifecycleTest, AJobFileGivesTheNameAndOptionsThatWereNotTyped) {
  const std::string path = local("job.yaml",
                                 "apiVersion: rainstorm/v1\nname: errors\nsource: {hydfs: a}\nstages:\n"
                                 "  - run: [grep, x]\nsink: {hydfs: out}\n"
                                 "options: {rate: 5/s, retry-for: 2m, memory: 1GiB}\n");
  EXPECT_EQ((*this)({"submit", "--detach", "--rate=7/s", "--keep-state=2d", path}), 0) << err;
  const JobRequest request = last_request(JobOrder::Kind::kSubmit);
  EXPECT_EQ(request.name + ": " + request.text, "errors: hydfs:a | grep x > hydfs:out");
  EXPECT_EQ(request.rate, 7);
  EXPECT_EQ(request.retry_for_ms, uint64_t{120'000});
  EXPECT_EQ(request.keep_state_ms, 172'800'000u);
  EXPECT_EQ(request.memory_bytes, uint64_t{1} << 30);
}

TEST_F(LifecycleTest, InvalidOptionsReachNoNode) {
  for (const Words& words : std::vector<Words>{{"submit", "--name=", "hydfs:a"},
                                               {"submit", "--name=j7", "hydfs:a"},
                                               {"submit", "--fresh", "hydfs:a"},
                                               {"submit", "--name=a", "--overwrite", "hydfs:a"},
                                               {"submit", "--retry-for=10", "hydfs:a"},
                                               {"submit", "--keep-state=forever", "hydfs:a"},
                                               {"resume"},
                                               {"resume", "j1", "--on-error=fail"},
                                               {"update", "j1"},
                                               {"update", "j1", "grep", "x"},
                                               {"wait", ""},
                                               {"wait", "j1", "--timeout=5"},
                                               {"jobs", "rm"}})
    EXPECT_EQ((*this)(words), static_cast<int>(Exit::kUsage)) << testing::PrintToString(words) << err;
  EXPECT_TRUE(jobs().orders.empty());
}

TEST_F(LifecycleTest, ResumeSendsOnlyWhatWasGiven) {
  add_ended("FAILED");
  local("op", "#!/bin/sh\n");
  environment["TOKEN"] = "made-up-value";
  EXPECT_EQ((*this)({"resume", "nightly", "--file", "op", "--env", "TOKEN", "--skip-missing", "--retry-for=forever"}),
            0)
      << err;
  EXPECT_EQ(out, "resumed j1 (nightly) where it stopped; output: hydfs:out\n");
  EXPECT_FALSE(said("made-up-value"));
  const JobRequest request = last_request(JobOrder::Kind::kResume);
  EXPECT_TRUE(request.skip_missing && !request.quarantine && request.text.empty());
  EXPECT_EQ(request.retry_for_ms, kRetryWithoutLimit);
  EXPECT_FALSE(request.programs.empty() && request.files.empty());
  EXPECT_EQ(request.env.at(0).second, "made-up-value");
  EXPECT_EQ((*this)({"resume", "j1"}), static_cast<int>(Exit::kConflict));
}

TEST_F(LifecycleTest, UpdateReturnsWhenItHasTakenEffect) {
  jobs().add({.text = "file:big.log > hydfs:out"});
  const Words update = {"update", "j1", "--rate=none", "file:big.log | grep x > hydfs:out"};
  EXPECT_EQ((*this)(update), 0) << err;
  EXPECT_EQ(out, "j1 is unchanged\n");
  EXPECT_LT(last_request(JobOrder::Kind::kUpdate).rate, 0);
  jobs().changes = {"add stage `grep x`"};
  int polls = 0;
  jobs().on_list = [&] { jobs().jobs[0].changing &= ++polls < 4; };
  EXPECT_EQ((*this)(update), 0) << err;
  EXPECT_EQ(out, "add stage `grep x`\nupdated j1\n");
  EXPECT_EQ(polls, 4);
  EXPECT_TRUE(node().files.files.empty()) << "neither the input nor a ledger is uploaded";
  jobs().on_list = [&] { jobs().jobs[0].state = jobs().jobs[0].changing ? "FINISHED" : "RUNNING"; };
  EXPECT_EQ((*this)(update), static_cast<int>(Exit::kConflict));
  EXPECT_TRUE(said("finished before the update took effect")) << err;
}

TEST_F(LifecycleTest, WaitExitsWithTheOutcome) {
  JobInfo& job = add_ended("FAILED");
  job.reason = "the stage failed\nprogram: ./op  exit 1";
  EXPECT_EQ((*this)({"wait", "nightly"}), static_cast<int>(Exit::kJobFailed));
  EXPECT_TRUE(said("rainstorm resume nightly --file op ")) << err;
  job.state = "FINISHED";
  job.resumable_until_wall_ns = 0;
  EXPECT_EQ((*this)({"wait", "nightly", "--timeout=0s"}), 0) << err;
  EXPECT_TRUE(out.starts_with("j1 (nightly) finished")) << out;
  node().files.put(".jobs/j1/quarantine", "a row\n");
  EXPECT_EQ((*this)({"wait", "j1"}), static_cast<int>(Exit::kQuarantined));
  job.partial = true;
  EXPECT_EQ((*this)({"wait", "j1"}), static_cast<int>(Exit::kPartial));
  EXPECT_NE(out.find("the result is partial"), std::string::npos) << out;
  EXPECT_EQ((*this)({"wait", "j1", "--json"}), static_cast<int>(Exit::kPartial));
  EXPECT_TRUE(flag_in(read_json(out), "partial")) << out;
  EXPECT_EQ((*this)({"submit", "--detach", "--name=nightly", "hydfs:a > hydfs:out"}), static_cast<int>(Exit::kPartial));
  job.state = "RUNNING";
  EXPECT_EQ((*this)({"wait", "j1", "--timeout=20ms"}), static_cast<int>(Exit::kTimedOut));
  EXPECT_EQ((*this)({"wait", "j2"}), static_cast<int>(Exit::kNotFound));
}

TEST_F(LifecycleTest, WaitOutlivesEvenTheNodeThatWasNamed) {
  jobs().add({.text = "hydfs:a"});
  const auto second = add("n2");
  second->node.jobs.add({.text = "hydfs:a"}).state = "FINISHED";
  on_nap = [this] { served.reset(); };
  EXPECT_EQ((*this)({"wait", "j1", "--node", "n1"}), 0) << err;
}

TEST_F(LifecycleTest, JobsShowsNamesAndDeadlinesAndRemovesEndedJobs) {
  add_ended("CANCELED");
  jobs().add({.text = "hydfs:b"});
  EXPECT_EQ((*this)({"jobs", "ls"}), 0) << err;
  EXPECT_NE(out.find("TUPLES/S  NAME     RESUMABLE UNTIL       TEXT\n"), std::string::npos) << out;
  EXPECT_NE(out.find("nightly  2023-11-14 22:13 UTC  hydfs:a"), std::string::npos) << out;
  node().grep_pieces = {{GrepPiece::Kind::kEnd, "", "", 1, "", 0}};
  EXPECT_EQ((*this)({"logs", "nightly"}), 0) << err;
  EXPECT_EQ(node().grepped.files, "jobs/j1/*.log*");
  EXPECT_EQ((*this)({"jobs", "rm", "nightly", "j2"}), static_cast<int>(Exit::kConflict));
  EXPECT_EQ(out, "removed j1 (nightly); its output remains in hydfs:out\n");
  EXPECT_EQ(jobs().jobs.size(), 1u);
}
}  // namespace
}  // namespace rs
