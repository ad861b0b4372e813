#include "node/jobs/job_log_files.h"

#include <gtest/gtest.h>

#include "io/sim/world.h"

namespace rs {
namespace {
struct JobLogFilesTest : testing::Test {
  io::SimWorld world{1};
  io::SimProcess process = world.boot();
};

TEST_F(JobLogFilesTest, AFullLogRotatesAndTheOldestGoes) {
  for (const char* text : {"first", "second", "third", "new"}) {
    world.disk.put("log/leader.log", text);
    rotate_if_full({"log/leader.log", 5, 2}, process.directory.get());
  }
  EXPECT_EQ(world.disk.contents("log/leader.log"), "new");
  EXPECT_EQ(world.disk.contents("log/leader.log.1"), "third");
  EXPECT_EQ(world.disk.contents("log/leader.log.2"), "second");
  EXPECT_FALSE(world.disk.exists("log/leader.log.3"));
}

TEST_F(JobLogFilesTest, OnlyOldLogsOfForgottenJobsAreRemoved) {
  for (const char* path : {"j1/a.log", "j1/a.log.1", "j2/a.log", "j3/notes"})
    world.disk.put(std::string("log/jobs/") + path, "text");
  const auto known = [](const std::string& job) { return job == "j2"; };
  const int64_t written_ns = process.directory->stat("log/jobs/j1/a.log")->mtime_ns;
  remove_old_job_logs("log", known, written_ns, process.directory.get());
  EXPECT_TRUE(world.disk.exists("log/jobs/j1/a.log.1"));
  remove_old_job_logs("log", known, INT64_MAX, process.directory.get());
  EXPECT_EQ(process.directory->list("log/jobs").value(), (std::vector<std::string>{"j2", "j3"}));
}
}  // namespace
}  // namespace rs
