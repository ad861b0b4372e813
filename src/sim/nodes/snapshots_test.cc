// Snapshots of live jobs on whole simulated nodes, which crash, pause and lose their links at seeded times (rule E23).
#include <gtest/gtest.h>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/broken.h"
#include "base/bytes.h"
#include "base/error.h"
#include "io/sim/random.h"
#include "lifecycle/test_parts.h"
#include "node/jobs/updated_plan.h"
#include "sim/nodes/test_nodes.h"
#include "storage/pending_reply.h"

namespace rs::sim {
namespace {
constexpr int kKeys = 7;

// Plays the part of the client, which talks to the first node. The other nodes suffer the faults.
class SnapshotRun final : public NodesTest, LogReader {
 public:
  using Kind = JobOrder::Kind;

  explicit SnapshotRun(uint64_t seed) : random_(seed, "snapshots") {
    EXPECT_TRUE(begin_jobs());
    // After these restarts the logs consist of many small files, and the client's node is seldom the leader.
    cluster.log_segment_bytes = 512;
    for (size_t node = kNodes; seed % 2 == 1 && node-- > 0;) {
      cluster.crash(node);
      pass(10 * kSecond);
      cluster.boot(node);
      pass(10 * kSecond);
    }
    call(storage::Create{.target = {.name = "in", .id = derived_uuid("in")}});
  }

  // Moves a job three times with --stop. Its one output must have each line once, although the input repeats them.
  bool moves_exactly_once() {
    std::string job = submit("stream:in | 2x dedup > hydfs:out");
    for (int move = 0; move < 3 && !HasFailure(); ++move) {
      produce(4);
      while (!order({.kind = Kind::kStopForSnapshot, .job = job}).ok() && !HasFailure()) produce(1);
      while (order({.job = job}).value().jobs.at(0).state != "CANCELED" && !HasFailure()) produce(1);
      job = submit(absl::StrCat("stream:in | ", 1 + random_.below(3), "x dedup > hydfs:out"), take_snapshot(job));
    }
    std::vector<std::string> lines = final_lines("out");
    std::ranges::sort(lines);
    return std::ranges::equal(lines, written_, {}, {}, &std::pair<const std::string, int>::first);
  }

  // Continues a job that runs on. The counts of the new job are right only if state and positions belong together.
  bool restores_a_consistent_state() {
    const std::string job = submit("stream:in | by 1 | 2x count > hydfs:old");
    produce(6);
    submit("stream:in | by 1 | 3x count > hydfs:out", take_snapshot(job));
    std::map<std::string, int> counts, wanted;
    for (const std::string& line : final_lines("out"))
      EXPECT_TRUE(absl::SimpleAtoi(line.substr(line.find('\t') + 1), &counts[line.substr(0, line.find('\t'))]));
    for (const auto& [line, times] : written_) wanted[line.substr(0, line.find('\t'))] += times;
    return counts == wanted;
  }

 private:
  void TestBody() override {}

  void call(const storage::Request& request) {
    storage::PendingReply pending;
    EXPECT_TRUE(eventually(0, [&](NodeCore& core) {
      if (const auto reply = pending.take(); reply && reply->ok()) return true;
      if (!pending.in_flight()) pending.send(&core.storage(), request);
      return false;
    }));
  }
  StatusOr<JobAnswer> order(const JobOrder& order) {
    std::unique_ptr<JobOperation> operation;
    std::optional<StatusOr<JobAnswer>> answer;
    EXPECT_TRUE(eventually(0, [&](NodeCore& core) {
      if (operation == nullptr) operation = api(core).begin(order);
      answer = operation->poll();
      if (answer) operation.reset();
      return answer.has_value();
    }));
    return answer.value_or(absl::DeadlineExceededError("no answer"));
  }
  std::string submit(const std::string& text, const std::string& snapshot = "") {
    JobOrder submission{.kind = Kind::kSubmit, .request = {.text = text}};
    submission.request.from_snapshot = snapshot;
    const StatusOr<JobAnswer> answer = order(submission);
    EXPECT_TRUE(answer.ok()) << answer.status();
    return answer.ok() ? answer->jobs.at(0).id : "";
  }

  // Starts a fault that ends by itself, unless the previous one is too recent.
  void disturb() {
    const int64_t now_ns = world.clock.now_ns();
    if (now_ns < calm_until_ns_ || random_.below(3) > 0) return;
    const size_t node = 1 + random_.below(2);
    const int64_t start_ns = now_ns + static_cast<int64_t>(random_.below(300)) * kMillisecond;
    const int64_t length_ns = static_cast<int64_t>(100 + random_.below(6000)) * kMillisecond;
    calm_until_ns_ = start_ns + length_ns + 3 * kSecond;
    const uint64_t kind = random_.below(3);
    world.scheduler.post(start_ns, [=, this] {
      if (kind == 0) cluster.crash(node);
      if (kind == 1) cluster.pause(node, length_ns, true);
      if (kind == 2) cluster.cut(1, 2);
    });
    world.scheduler.post(start_ns + length_ns, [=, this] { kind == 0 ? cluster.boot(node) : cluster.wire().heal(); });
  }
  // Each round appends a new line for every key, and repeats an earlier one.
  void produce(int rounds) {
    for (; rounds > 0 && !HasFailure(); --rounds, ++round_) {
      ASSERT_LT(round_, 1000u) << "the run makes no progress";
      disturb();
      std::string text;
      for (int line = 0; line < 2 * kKeys; ++line) {
        const std::string each = absl::StrCat("k", line / 2, "\t", line % 2 ? round_ : random_.below(round_ + 1));
        ++written_[each];
        absl::StrAppend(&text, each, "\n");
      }
      call(storage::Append{.target = {.name = "in"}, .upload = derived_uuid(absl::StrCat(round_)), .text = text});
      pass(static_cast<int64_t>(random_.below(400)) * kMillisecond);
    }
  }
  std::vector<std::string> final_lines(const std::string& name) {
    produce(4);
    pass(40 * kSecond);
    return absl::StrSplit(NodesTest::read(0, name), '\n', absl::SkipEmpty());
  }

  void list_logs() {
    while (!HasFailure()) {
      const StatusOr<JobAnswer> answer = order({.kind = Kind::kTaskLogs, .job = job_});
      if (answer.ok() && !answer->logs->is_loading) return void(listed_ = *answer->logs);
      produce(1);
    }
  }
  StatusOr<storage::Reply> stat(const std::string& name) {
    storage::PendingReply pending;
    std::optional<StatusOr<storage::Reply>> reply;
    EXPECT_TRUE(eventually(0, [&](NodeCore& core) {
      reply = pending.take();
      if (reply && !storage::is_transient(reply->status())) return true;
      if (!pending.in_flight()) pending.send(&core.storage(), storage::Stat{{storage::Target::Kind::kFile, name}});
      return false;
    }));
    return reply.value_or(absl::DeadlineExceededError("no answer"));
  }
  // The job advances between any two readings, as it does beside a real client.
  Status read(uint32_t task, uint64_t from, const Take& take) override {
    produce(1);
    list_logs();
    if (HasFailure()) return absl::AbortedError("the run has failed");
    const JobTaskLogs::Log& log = *std::ranges::find(listed_.logs, task, &JobTaskLogs::Log::task);
    if (from == 0) from = std::max(log.needed, log.files.at(0).first);
    if (from < log.files.at(0).first) return absl::OutOfRangeError("trimmed");
    for (const JobTaskLogs::File& file : log.files) {
      if (!stat(file.name).ok()) return &file == &log.files.back() ? Ok() : absl::OutOfRangeError("trimmed");
      const std::string bytes = NodesTest::read(0, file.name);
      uint64_t position = file.first;
      for (ByteReader in(bytes); !in.done(); ++position) {
        const std::string_view record = in.string();
        if (position < from) continue;
        if (const StatusOr<bool> goes_on = take(position, record); !goes_on.value_or(false)) return goes_on.status();
      }
    }
    return Ok();
  }
  Status wait() override { return Ok(); }

  // Copies the job's logs and uploads them again. Returns the name of the file that describes them.
  std::string take_snapshot(const std::string& job) {
    job_ = job;
    list_logs();
    const SubmittedJob plan = decode_job(NodesTest::read(0, listed_.plan)).value();
    JobSpec spec = stored_job(plan).value();
    fix_parallelism(nullptr, 1, &spec);
    RestoredJob copy{.identity = identity_of(spec, "/"), .graph = plan.graph};
    MemoryParts memory;
    copy.epoch = copy_task_logs(plan.graph, Epoch(listed_.begins_behind), this, &memory, &copy.logs).value();
    const std::string folder = absl::StrCat(std::string(kUploadFolder), job, "/");
    for (LogPart& part : copy.logs) {
      EXPECT_TRUE(write(0, folder + part.name, memory.parts.at(part.name)));
      part.name = folder + part.name;
      part.id = std::get<storage::Info>(stat(part.name).value()).id;
    }
    EXPECT_TRUE(write(0, folder + "snapshot", encode_restored_job(copy)));
    return folder + "snapshot";
  }

  io::SimRandom random_;
  std::map<std::string, int> written_;  // How often each line is in the input.
  uint64_t round_ = 0;
  int64_t calm_until_ns_ = 0;
  std::string job_;
  JobTaskLogs listed_;
};

// RS_SNAPSHOT_SEEDS makes a longer sweep.
uint64_t seeds() {
  uint64_t count = 0;
  const char* const given = std::getenv("RS_SNAPSHOT_SEEDS");
  return given != nullptr && absl::SimpleAtoi(given, &count) ? count : 4;
}

TEST(Snapshots, AJobThatIsMovedWritesEachRowOnce) {
  for (uint64_t seed = 0; seed < seeds() && !HasFailure(); ++seed)
    EXPECT_TRUE(SnapshotRun(seed).moves_exactly_once()) << "seed " << seed;
}

TEST(Snapshots, TheCopyOfARunningJobIsConsistent) {
  for (uint64_t seed = 0; seed < seeds() && !HasFailure(); ++seed)
    EXPECT_TRUE(SnapshotRun(seed).restores_a_consistent_state()) << "seed " << seed;
}

TEST(Snapshots, ACopyBeyondTheCommonEpochIsCaught) {
  const ScopedVariant variant(Variant::kSnapshotOvershoots);
  EXPECT_FALSE(SnapshotRun(0).restores_a_consistent_state());
}
}  // namespace
}  // namespace rs::sim
