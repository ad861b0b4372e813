// Jobs behind the API: what a client hands in arrives, and what it gets is what the node says.
#include <gtest/gtest.h>

#include "api/json.h"
#include "api/problem.h"
#include "api/test_node.h"

namespace rs {
namespace {
class JobsTest : public testing::Test {
 protected:
  io::HttpAnswer call(const std::string& method, const std::string& target, const std::string& body = "") {
    io::HttpCall asked{.method = method, .target = target, .body = body};
    if (!body.empty()) asked.headers = {{"Content-Type", "application/json"}};
    const auto answer = io::http_call(served.local, asked);
    EXPECT_TRUE(answer.ok()) << target << answer.status();
    return answer.value_or(io::HttpAnswer{});
  }
  ErrorId error(const io::HttpAnswer& answer) {
    EXPECT_GE(answer.status, 400) << answer.body;
    return error_id(problem_status(answer)).value_or(ErrorId::kInternal);
  }

  ServedNode served;
  FakeJobs& jobs = served.node.jobs;
};

TEST_F(JobsTest, TheHistoryOfMetricsHasColumnsOfEqualLength) {
  jobs.add({.text = "hydfs:a"});
  EXPECT_EQ(Json::parse(call("GET", "/api/v1/jobs/j1/metrics").body)["stages"], Json::array());
  jobs.metrics = {.history = {{.second = 7, .stages = {{0, 1}}},
                              {.second = 8, .load = {.watermark_micros = 1'500'000}, .stages = {{0, 1}, {1, 4}}}}};
  const Json history = Json::parse(call("GET", "/api/v1/jobs/j1/metrics?after=6").body)["history"];
  EXPECT_EQ(jobs.orders.back().after_second, 6);
  EXPECT_EQ(history["watermark"].dump(), "[null,1.5]");
  EXPECT_EQ(history["stages"][1]["tasks"].dump(), "[null,4]");
  EXPECT_EQ(call("GET", "/api/v1/jobs/j1/metrics?after=soon").status, 400);
  EXPECT_EQ(error(call("GET", "/api/v1/jobs/j2/metrics")), ErrorId::kNoJob);
}

TEST_F(JobsTest, ASubmissionArrivesWhole) {
  jobs.slow = 3;
  const io::HttpAnswer answer =
      call("POST", "/api/v1/jobs", R"({"text":"hydfs:a | ./t.py > hydfs:b","typed":"file:a | ./t.py","classic":true,
      "exactly_once":false,"emit_changes":true,"rate":2.5,"marks":[35,50],"dry_run":true,
      "programs":[{"argv0":"./t.py","file":".jobs/programs/ff","hash":"ff00000000000001"}]})");
  EXPECT_EQ(answer.status, 201) << answer.body;
  const Json job = Json::parse(answer.body);
  EXPECT_EQ(job["job"], "j1");
  EXPECT_EQ(job["delivery"], "at-least-once");
  const JobRequest& request = jobs.orders.at(0).request;
  EXPECT_EQ(request.text, "hydfs:a | ./t.py > hydfs:b");
  EXPECT_EQ(request.typed, "file:a | ./t.py");
  EXPECT_TRUE(request.classic && request.emit_changes && !request.exactly_once);
  EXPECT_EQ(request.rate, 2.5);
  EXPECT_EQ(request.marks, std::pair(uint64_t{35}, uint64_t{50}));
  EXPECT_TRUE(request.dry_run);
  ASSERT_EQ(request.programs.size(), 1u);
  EXPECT_EQ(request.programs[0].argv0 + " " + request.programs[0].file, "./t.py .jobs/programs/ff");
  EXPECT_EQ(request.programs[0].hash, 0xff00000000000001u);
  EXPECT_EQ(call("POST", "/api/v1/jobs", R"({"text":"hydfs:a"})").status, 201);
  EXPECT_TRUE(jobs.orders.at(1).request.exactly_once);
}

TEST_F(JobsTest, WhatCannotBeReadReachesNoNode) {
  for (const char* body :
       {"", "{}", R"({"text":""})", R"({"text":7})", R"({"text":"x","typed":7})", R"({"text":"x","rate":-1})",
        R"({"text":"x","rate":"1"})", R"({"text":"x","marks":[50,35]})", R"({"text":"x","marks":[0,0]})",
        R"({"text":"x","classic":"yes"})", R"({"text":"x","programs":{}})", R"({"text":"x","programs":[7]})",
        R"({"text":"x","programs":[{"argv0":"a","file":"b"}]})",
        R"({"text":"x","programs":[{"argv0":"a","file":"b","hash":"0x1"}]})",
        R"({"text":"x","programs":[{"argv0":"a","file":"b","hash":"12345678901234567"}]})", R"({"txt":"x"})"})
    EXPECT_EQ(error(call("POST", "/api/v1/jobs", body)), ErrorId::kApiRequest) << body;
  for (const char* body : {"{}", R"({"node":"n1"})", R"({"node":"n1","pid":1})", R"({"node":"n1","pid":-5})",
                           R"({"node":"n1","pid":4294967296})", R"({"pid":42})"})
    EXPECT_EQ(error(call("POST", "/api/v1/tasks/kill", body)), ErrorId::kApiRequest) << body;
  EXPECT_TRUE(jobs.orders.empty());
}

TEST_F(JobsTest, ANamedSubmissionReportsWhatItDid) {
  jobs.warnings = {"j7 is the same job"};
  const std::string body = R"({"text":"hydfs:a","name":"nightly","request_id":"0a-1","keep_state_ms":5000,
      "retry_for_ms":"forever","requirements":"numpy\n","env":{"TOKEN":"made-up-value"},
      "files":[{"path":"lib/a.py","file":".jobs/programs/ff","hash":"ff","executable":true}]})";
  const io::HttpAnswer first = call("POST", "/api/v1/jobs", body), second = call("POST", "/api/v1/jobs", body);
  EXPECT_EQ(first.status, 201) << first.body;
  EXPECT_EQ(Json::parse(first.body)["outcome"], "started");
  EXPECT_EQ(Json::parse(first.body)["warnings"][0], "j7 is the same job");
  EXPECT_EQ(first.body.find("made-up-value"), std::string::npos);
  EXPECT_EQ(second.status, 200) << second.body;
  EXPECT_EQ(Json::parse(second.body)["outcome"], "attached");
  const JobRequest request = jobs.orders.at(0).request;
  EXPECT_EQ(request.name + " " + request.request_id + " " + request.requirements, "nightly 0a-1 numpy\n");
  EXPECT_EQ(request.keep_state_ms, 5000u);
  EXPECT_EQ(request.retry_for_ms, kRetryWithoutLimit);
  EXPECT_EQ(request.env, (std::vector<std::pair<std::string, std::string>>{{"TOKEN", "made-up-value"}}));
  ASSERT_EQ(request.files.size(), 1u);
  EXPECT_TRUE(request.files[0].path == "lib/a.py" && request.files[0].hash == 0xff && request.files[0].executable);
  EXPECT_EQ(Json::parse(call("GET", "/api/v1/jobs/nightly").body)["name"], "nightly");
}

TEST_F(JobsTest, InvalidOptionsAreRefusedWithoutRepeatingSecrets) {
  for (const char* fields :
       {R"("env":["A=secret"])", R"("env":{"A=secret":""})", R"("env":{"A":["secret"]})", R"("env":{"1A":"secret"})",
        R"("env":{"A":"secret\u0000"})", R"("files":[{"path":"a"}])", R"("files":7)", R"("retry_for_ms":-1)",
        R"("retry_for_ms":"1m")", R"("retry_for_ms":999999999999999)", R"("keep_state_ms":999999999999999)",
        R"("request_id":"a/b")", R"("fresh":true)", R"("name":"a","overwrite":true)", R"("skip_missing":true)"}) {
    const io::HttpAnswer answer = call("POST", "/api/v1/jobs", std::string(R"({"text":"x",)") + fields + "}");
    EXPECT_EQ(error(answer), ErrorId::kApiRequest) << fields;
    EXPECT_EQ(answer.body.find("secret"), std::string::npos) << answer.body;
  }
  for (const std::string& name : std::vector<std::string>{"j12", "rm", "-a", "a/b", "a b", std::string(65, 'a')})
    EXPECT_EQ(error(call("POST", "/api/v1/jobs", R"({"text":"x","name":")" + name + "\"}")), ErrorId::kBadValue);
  EXPECT_EQ(error(call("POST", "/api/v1/jobs/j1/resume", R"({"text":"x"})")), ErrorId::kApiRequest);
  EXPECT_EQ(error(call("POST", "/api/v1/jobs/j1/update", R"({"text":"x","name":"a"})")), ErrorId::kApiRequest);
  EXPECT_EQ(error(call("POST", "/api/v1/jobs/j1/update", "{}")), ErrorId::kApiRequest);
  EXPECT_TRUE(jobs.orders.empty());
}

TEST_F(JobsTest, AJobIsResumedUpdatedAndRemoved) {
  jobs.add({.text = "hydfs:a", .name = "nightly"}).resumable_until_wall_ns = 1'700'000'000'000'000'000;
  EXPECT_EQ(Json::parse(call("GET", "/api/v1/jobs/j1").body)["resumable_until"], "2023-11-14T22:13:20.000Z");
  const Json resumed =
      Json::parse(call("POST", "/api/v1/jobs/nightly/resume", R"({"skip_missing":true,"retry_for_ms":0})").body);
  EXPECT_FALSE(resumed.contains("resumable_until"));
  EXPECT_TRUE(jobs.orders.back().request.skip_missing);
  EXPECT_EQ(jobs.orders.back().request.retry_for_ms, uint64_t{0});
  EXPECT_EQ(error(call("POST", "/api/v1/jobs/nightly/resume")), ErrorId::kNotResumable);
  jobs.changes = {"adds grep x"};
  const Json updated = Json::parse(call("POST", "/api/v1/jobs/j1/update", R"({"text":"hydfs:a | grep x"})").body);
  EXPECT_EQ(updated["changes"][0], "adds grep x");
  EXPECT_EQ(updated["changing"], true);
  EXPECT_EQ(error(call("DELETE", "/api/v1/jobs/j1")), ErrorId::kJobRunning);
  call("POST", "/api/v1/jobs/j1/stop");
  EXPECT_EQ(Json::parse(call("DELETE", "/api/v1/jobs/nightly").body)["job"], "j1");
  EXPECT_TRUE(jobs.jobs.empty());
}

TEST_F(JobsTest, ARequestCanListThousandsOfFiles) {
  Json body = {{"text", "hydfs:a"}};
  for (int i = 0; i < 5000; ++i)
    body["files"].push_back({{"path", "lib/" + std::to_string(i)}, {"file", ".jobs/programs/ff"}, {"hash", "ff"}});
  EXPECT_EQ(call("POST", "/api/v1/jobs", body.dump()).status, 201);
  EXPECT_EQ(jobs.orders.at(0).request.files.size(), 5000u);
}

TEST_F(JobsTest, JobsAreListedShownAndStopped) {
  jobs.add({.text = "hydfs:a"});
  JobInfo& second = jobs.add({.text = "hydfs:b"});
  second.state = "WAITING";
  second.reason = "a node with room";
  const Json all = Json::parse(call("GET", "/api/v1/jobs").body)["jobs"];
  ASSERT_EQ(all.size(), 2u);
  EXPECT_EQ(all[0]["text"], "hydfs:a");
  EXPECT_FALSE(all[0].contains("reason") || all[0].contains("ended"));
  EXPECT_EQ(all[1]["reason"], "a node with room");
  EXPECT_EQ(Json::parse(call("GET", "/api/v1/jobs/j2").body), all[1]);
  EXPECT_EQ(Json::parse(call("POST", "/api/v1/jobs/j2/stop", R"({"drain":true})").body)["state"], "DRAINING");
  const Json stopped = Json::parse(call("POST", "/api/v1/jobs/j2/stop").body);
  EXPECT_EQ(stopped["state"], "CANCELED");
  EXPECT_EQ(stopped["ended"], "2023-11-14T22:13:22.000Z");
  EXPECT_EQ(error(call("POST", "/api/v1/jobs/j2/stop")), ErrorId::kJobEnded);
  for (const char* target : {"/api/v1/jobs/j3", "/api/v1/tasks?job=j3"})
    EXPECT_EQ(error(call("GET", target)), ErrorId::kNoJob) << target;
}

TEST_F(JobsTest, AStageGetsAnotherNumberOfTasks) {
  jobs.add({.text = "hydfs:a"});
  const std::string target = "/api/v1/jobs/j1/rescale";
  EXPECT_EQ(Json::parse(call("POST", target, R"({"sizes":[{"stage":1,"tasks":4},{"stage":2,"tasks":1}]})").body)["job"],
            "j1");
  EXPECT_EQ(jobs.orders.back().sizes, (std::vector<std::pair<uint32_t, uint32_t>>{{1, 4}, {2, 1}}));
  for (const char* body : {"{}", R"({"sizes":[]})", R"({"sizes":[1]})", R"({"sizes":[{"stage":1}]})",
                           R"({"sizes":[{"stage":1,"tasks":-1}]})", R"({"sizes":[{"stage":"1","tasks":4}]})"})
    EXPECT_EQ(error(call("POST", target, body)), ErrorId::kApiRequest) << body;
}

TEST_F(JobsTest, TasksAreListedAndKilled) {
  jobs.add({.text = "hydfs:a"});
  jobs.add({.text = "hydfs:b"});
  EXPECT_EQ(Json::parse(call("GET", "/api/v1/tasks").body)["tasks"].size(), 2u);
  EXPECT_EQ(call("GET", "/api/v1/tasks?job=j2").body,
            R"({"tasks":[{"job":"j2","stage":1,"task":1,"node":"n1","pid":4711,"operator":"grep -i science",)"
            R"("log":"jobs/j2/1.1.log","state":"running","incarnation":1,"rate":99.5,"rate_out":0.0,)"
            R"("busy":0.0,"blocked":0.0,"state_keys":0,"state_bytes":0,"address":""}]})"
            "\n");
  const Json killed = Json::parse(call("POST", "/api/v1/tasks/kill", R"({"node":"n1","pid":4711})").body);
  EXPECT_EQ(killed["tasks"][0]["job"], "j1");
  EXPECT_EQ(error(call("POST", "/api/v1/tasks/kill", R"({"node":"n2","pid":4711})")), ErrorId::kNoTask);
}

TEST(Jobs, ANodeThatRunsNoneSaysSo) {
  FakeNode node;
  NodeService service = node.service();
  service.jobs = nullptr;
  HandClock clock;
  UploadSessions uploads(clock);
  io::HttpRequest http{.method = "GET", .target = "/"};
  for (const Route& route : api_routes()) {
    if (route.method != "GET" || !(route.path.starts_with("/api/v1/jobs") || route.path == "/api/v1/tasks")) continue;
    const auto reply = route.handle({http, {}, uploads, {"j1"}}, service);
    EXPECT_EQ(error_id(reply.status()), ErrorId::kNotYet) << route.path;
  }
}
}  // namespace
}  // namespace rs
