// What a job leaves in HyDFS is removed when it has ended (node/jobs/job_cleanup.h), over four simulated nodes.
#include <gtest/gtest.h>

#include <algorithm>

#include "base/broken.h"
#include "base/time.h"
#include "node/jobs/job_cleanup.h"
#include "node/jobs/job_files.h"
#include "operators/aggregate/aggregate.h"
#include "sim/files/test_task_stores.h"

namespace rs::sim {
namespace {
struct NoStreams final : storage::Service {
  std::unique_ptr<storage::Call> call(storage::Request, Done) override {
    ADD_FAILURE() << "a job that writes a file sends no storage request";
    return nullptr;
  }
} no_streams;

class JobCleanupTest : public testing::Test {
 protected:
  JobCleanupTest() {
    SubmittedJob job{.id = "j7", .outputs = {output}};
    job.graph.tasks = {{.name = "source.0", .kind = TaskKind::kSource},
                       {.name = "count.0", .kind = TaskKind::kDurable}};
    job.graph.tasks.push_back(
        {.name = "sink.0", .kind = TaskKind::kSink, .sink = SinkSpecPhysical{SinkMode::kToken, "out"}});
    job.graph.channels = {{TaskId(0), TaskId(1)}, {TaskId(1), TaskId(2)}};
    job.graph.tasks[0].outputs = {{.channels = {ChannelId(0)}}};
    job.graph.tasks[1].in = {ChannelId(0)};
    job.graph.tasks[1].fold = aggregate_verb({});
    job.graph.tasks[1].outputs = {{.channels = {ChannelId(1)}}};
    job.graph.tasks[2].in = {ChannelId(1)};
    job.graph.sources = {TaskId(0)};
    job.graph.source.connector = "hydfs";
    for (const std::string name : {"in", ".jobs/uploads/7/in"}) {
      job.graph.files.push_back({.path = name});
      job.inputs.push_back(make(name, "line\n"));
    }
    job.processes = {{TaskId(0)}, {TaskId(1), TaskId(2)}};
    record = {.id = "j7", .spec = make(spec_name("j7"), encode_job(job)), .state = JobState::kFinished, .minted = 2};
    record.processes = {{{1, 1}, Incarnation(1)}, {{1, 2}, Incarnation(2)}};
    record.output = "out";
    record.ended_wall_ns = fs.world.clock.wall_ns();
  }

  Uuid make(const std::string& name, const std::string& bytes) {
    std::unique_ptr<FileUpload> upload;
    std::optional<Uuid> made;
    fs.order([&] { upload = files::make_upload(*fs.deps, {UploadOrder::Kind::kCreate, name}); });
    while (!made) {
      fs.order([&] {
        if (upload->state().phase == UploadState::Phase::kWriting) upload->write(bytes), upload->commit();
        if (upload->state().phase == UploadState::Phase::kDone) made = parse_uuid(upload->state().file.id);
        if (made) upload.reset();
      });
      fs.run_for(kMillisecond);
    }
    return *made;
  }

  // Each task writes, and its process stays: it is a zombie when the job has ended.
  void write() {
    for (uint32_t task = 0; task < 3; ++task) {
      logs.push_back(*stores.open(TaskId(task), record.processes[task > 0].incarnation, &contents[task], [] {}));
      ASSERT_TRUE(fs.run([&] { return logs.back()->status().ok(); }));
      logs.back()->append("a record");
      ASSERT_TRUE(fs.run([&] { return logs.back()->durable_end() == 1; }));
    }
  }

  std::vector<std::string> names() {  // of all files that the primary of some group shows
    std::vector<std::string> all;
    for (const size_t node : fs.cluster.living()) {
      hydfs::Host& host = fs.cluster.life(node).files().host();
      for (const hydfs::GroupId group : host.groups())
        if (host.replica(group)->leads())
          for (const hydfs::FileRow* file : host.replica(group)->table().files(host.replica(group)->commit()))
            all.push_back(file->name);
    }
    std::sort(all.begin(), all.end());
    return all;
  }

  // A sink appends once before the clean-up, and once after it.
  std::string output_with_zombie() {
    std::string token;
    const std::unique_ptr<Sink> sink = stores.open(TaskId(2), Incarnation(2), output.name, &token, [] {});
    EXPECT_TRUE(fs.run([&] { return sink->status().ok(); }));
    sink->append("1", {std::make_shared<const std::string>("of the job\n")});
    EXPECT_TRUE(fs.run([&] { return sink->committed() == 1; }));
    clean_for(5 * kSecond);
    sink->append("2", {std::make_shared<const std::string>("ghost\n")});
    EXPECT_TRUE(fs.run([&] { return sink->committed() == 2 || !sink->status().ok(); }));
    return fs.read(output.name).value();
  }

  // The job runs in its second layout, and all its processes have reported their state.
  void change_layout_and_load() {
    record.state = JobState::kRunning;
    record.layout = 2;
    record.loads_from = record.spec;
    for (uint32_t i = 0; i < 2; ++i)
      reports.hear({1, 1}, {.processes = {{.job = "j7", .process = ProcessId(i), .incarnation = Incarnation(i + 1)}}},
                   0);
  }

  // One leader's work for so long. `between` may change the record.
  void clean_for(
      int64_t ns, const std::function<void()>& between = [] {}) {
    KnownJobs jobs;
    FileLife& node = fs.cluster.life(leader);
    const files::Deps deps{node.files(), fs.world.clock, fs.random, fs.deps->view, fs.deps->news};
    const ExternalAccess no_systems;
    const JobCleanup::Deps of_cleanup{deps, no_streams, no_systems, [] {}};
    std::unique_ptr<JobCleanup> cleanup;
    node.command(
        [&](auto&) { cleanup = std::make_unique<JobCleanup>(of_cleanup, [this](const auto&) { ++commits; }); });
    const int64_t end_ns = fs.world.clock.now_ns() + ns;
    while (fs.world.clock.now_ns() < end_ns) {
      between();
      if (jobs.find(record.id) == nullptr || jobs.find(record.id)->record != record)
        jobs.take(JobUpdate{.record = encode_record(record),
                            .revision = io::Revision(++revision),
                            .endpoints = std::vector<std::string>(record.processes.size())});
      node.command([&](auto&) { cleanup->step(jobs, reports); });
      fs.run_for(std::min(end_ns - fs.world.clock.now_ns(), 10 * kMillisecond));
    }
    bool over = false;
    node.command([&](auto&) {
      cleanup.reset();
      over = true;
    });
    ASSERT_TRUE(fs.run([&] { return over; }));
  }

  TestHydfs fs{5};
  const JobOutput output{.name = "out", .file = make("out", "")};
  TestTaskStores stores{&fs, output};
  JobRecord record;
  Leader reports{io::Revision(1)};
  LogContents contents[3];
  std::vector<std::unique_ptr<Log>> logs;
  uint64_t revision = 0;
  size_t leader = fs.client;  // its node
  int commits = 0;
};

const std::vector<std::string> kThatStays = {"in", "out"};

TEST_F(JobCleanupTest, OnlyTheOutputStaysAndNoZombieWritesAgain) {
  write();
  ASSERT_EQ(names().size(), 10U) << "output, spec, two inputs, and two files for each log";
  clean_for(5 * kSecond);
  EXPECT_EQ(names(), kThatStays);
  logs[0]->append("ghost");
  EXPECT_TRUE(fs.run([this] { return !logs[0]->status().ok(); }));
  EXPECT_EQ(names(), kThatStays);
  EXPECT_EQ(commits, 0) << "people can ask for the job for a week";
}

TEST_F(JobCleanupTest, NoZombieWritesToTheOutputThatStays) { EXPECT_EQ(output_with_zombie(), "of the job\n"); }

TEST_F(JobCleanupTest, TheVariantWithoutAFenceLetsAZombieWrite) {
  const ScopedVariant broken(Variant::kCleanedWithoutFence);
  EXPECT_EQ(output_with_zombie(), "of the job\nghost\n");
}

TEST_F(JobCleanupTest, TheEndOfAChangeIsWrittenAgainIfTheMetaStoreLosesIt) {
  change_layout_and_load();
  clean_for(5 * kSecond);
  EXPECT_GT(commits, 1);
}

TEST_F(JobCleanupTest, ALeaderThatMissedTheEndOfAChangeWaitsForTheTasksOfTheNext) {
  change_layout_and_load();
  clean_for(5 * kSecond, [this] {
    if (commits == 0 || record.layout == 3) return;
    record.layout = 3;
    record.begins_behind = Epoch(9);
  });
  EXPECT_EQ(commits, 1);
}

// Their node stands still while they begin their logs, and goes on when nothing of the job is left.
class JobCleanupOfBeginners : public JobCleanupTest, public testing::WithParamInterface<int64_t> {};
TEST_P(JobCleanupOfBeginners, MakeNothingAnew) {
  for (uint32_t task = 0; task < 2; ++task)
    logs.push_back(*stores.open(TaskId(task), Incarnation(task + 1), &contents[task], [] {}));
  fs.run_for(GetParam() * kMillisecond);
  fs.cluster.pause(fs.client, 20 * kSecond);
  fs.cluster.rumour(fs.client, 20 * kSecond);
  leader = fs.client + 1;
  clean_for(15 * kSecond);
  EXPECT_EQ(names(), kThatStays);
  fs.run_for(10 * kSecond);
  EXPECT_EQ(names(), kThatStays);
}
INSTANTIATE_TEST_SUITE_P(Milliseconds, JobCleanupOfBeginners, testing::Range<int64_t>(0, 20));

TEST_F(JobCleanupTest, TheNextLeaderFinishesWhatWasBegun) {
  write();
  size_t interrupted = 0;
  for (int i = 0; i < 200 && names().size() > 2; ++i) {  // each gets a little further
    clean_for((i + 1) * kMillisecond);
    const size_t left = names().size();
    interrupted += left > 2 && left < 10;
  }
  EXPECT_GT(interrupted, 0U) << "some leader stopped in the middle";
  EXPECT_EQ(names(), kThatStays);
}

TEST_F(JobCleanupTest, ARecordGoesAfterAWeek) {
  record.ended_wall_ns -= 8 * 24 * 3600 * kSecond;
  clean_for(5 * kSecond);
  EXPECT_EQ(commits, 1);
  EXPECT_EQ(names(), kThatStays);
}
}  // namespace
}  // namespace rs::sim
