#include "node/jobs/job_files.h"

#include <gtest/gtest.h>

#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/time.h"
#include "hydfs/writer.h"
#include "plan/plan.h"
#include "sim/files/test_hydfs.h"
#include "worker/shipped_programs.h"

namespace rs::sim {
namespace {
void put(TestHydfs* fs, const std::string& name, const Uuid& file, const std::string& content) {
  std::optional<hydfs::Writer> writer;
  bool written = false;
  fs->order([&] {
    const hydfs::WriterOptions options{.name = name, .file = file, .writer = file, .creates = true};
    writer.emplace(&fs->caller(), options, [] {});
    writer->append({std::make_shared<const std::string>(content)}, "",
                   [&](const StatusOr<hydfs::Written>& done) { written = done.ok(); });
  });
  ASSERT_TRUE(fs->run([&] { return written; })) << name;
}

class JobFilesTest : public testing::Test {
 protected:
  JobFilesTest() {
    auto plan = plan_job(*parse_job("hydfs:a | 1x ./op > hydfs:b"), {{.files = {{.path = "a"}}}},
                         {.cores = 1, .cluster = OnCluster{"b"}});
    RS_CHECK(plan.ok(), "the job of the test can be planned");
    job_ = {.id = "j1", .text = "", .key = "secret", .graph = std::move(plan->segments[0]), .inputs = {Uuid{1, 1}}};
    job_.processes = std::move(plan->processes);
    job_.outputs = {{"b", Uuid{1, 2}, 0}};
    const ShippedFile op = stored("op", "#!/bin/sh\ncat\n");
    job_.programs = {{"./op", op.file, op.hash, op.id}};
    fs_.world.disk.put("/node/rainstorm", "");
  }

  ShippedFile stored(const std::string& path, const std::string& content) {
    ++last_id_;
    ShippedFile file{path, ".jobs/programs/" + std::to_string(last_id_), hash64(content), Uuid{2, last_id_}};
    put(&fs_, file.file, file.id, content);
    return file;
  }

  // Stores the job as the plan of a new layout, and waits for what the process of its program needs.
  JobFiles::Found find() {
    const JobRecord record{.id = "j1", .spec = Uuid{3, ++last_id_}, .text = "", .layout = ++layout_};
    put(&fs_, spec_name(record), record.spec, encode_job(job_));
    ProcessId process(0);
    while (!runs_program(job_, process)) ++process.value;
    JobFiles::Found found;
    for (int tries = 0; !found.job && found.trouble.ok(); ++tries) {
      RS_CHECK(tries < 1000, "the files are fetched in time");
      fs_.run_for(10 * kMillisecond);
      on_node([&] { found = files_.find(record, process); });
    }
    return found;
  }

  void on_node(const std::function<void()>& act) {
    bool done = false;
    fs_.order([&] {
      act();
      done = true;
    });
    const bool ran = fs_.run([&] { return done; });
    RS_CHECK(ran, "the loop of the node runs");
  }

  TestHydfs fs_{1};
  io::SimProcess node_ = fs_.world.boot();
  JobFiles files_{{*fs_.deps, *node_.directory, *node_.children, "/node", "/node/rainstorm"}};
  SubmittedJob job_;
  uint64_t last_id_ = 0;
  uint32_t layout_ = 0;
};

TEST_F(JobFilesTest, AJobOfAnEarlierReleaseGetsItsPrograms) {
  const JobFiles::Found found = find();
  ASSERT_TRUE(found.job) << found.trouble;
  EXPECT_EQ(fs_.world.disk.contents(program_path(found.directory, job_.programs[0])), "#!/bin/sh\ncat\n");
}

TEST_F(JobFilesTest, OnlyAPlanWithOtherFilesGetsAnotherDirectory) {
  for (int i = 0; i < 20; ++i) job_.environment.files.push_back(stored("lib/" + std::to_string(i), "old"));
  const std::string first = find().directory;
  for (const ShippedFile& file : job_.environment.files)
    EXPECT_EQ(fs_.world.disk.contents(first + "/files/" + file.path), "old");
  EXPECT_EQ(find().directory, first);
  job_.environment.files[0] = stored("lib/0", "new");
  EXPECT_EQ(fs_.world.disk.contents(find().directory + "/files/lib/0"), "new");
  EXPECT_EQ(fs_.world.disk.contents(first + "/files/lib/0"), "old") << "a task of the old plan may still run";
}

TEST_F(JobFilesTest, WhatACrashLeftIsNotUsedAndGoesWithTheJob) {
  fs_.world.disk.put("/node/work/j1.1/files/table", "ha");
  job_.environment.files = {stored("table", "half and the rest")};
  EXPECT_EQ(fs_.world.disk.contents(find().directory + "/files/table"), "half and the rest");
  on_node([&] { files_.step(KnownJobs(), JobChildren(node_.children.get(), "rainstorm")); });
  EXPECT_EQ(*node_.directory->list("/node/work"), std::vector<std::string>());
}

TEST_F(JobFilesTest, ALargeFileArrivesInPieces) {
  const std::string content = std::string(hydfs::kMaxPayloadBytes, 'a') + std::string(1000, 'b');
  job_.environment.files = {stored("model", content)};
  const JobFiles::Found found = find();
  ASSERT_TRUE(found.job) << found.trouble;
  EXPECT_TRUE(fs_.world.disk.contents(found.directory + "/files/model") == content);
}

TEST_F(JobFilesTest, AFileWithOtherContentIsRefused) {
  job_.environment.files = {stored("table", "a")};
  job_.environment.files[0].hash = hash64("b");
  EXPECT_EQ(error_id(find().trouble), ErrorId::kStateDamaged);
}
}  // namespace
}  // namespace rs::sim
