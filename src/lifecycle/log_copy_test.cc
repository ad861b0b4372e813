#include "lifecycle/log_copy.h"

#include <gtest/gtest.h>

#include "base/broken.h"
#include "base/bytes.h"
#include "engine/log/task_log.h"
#include "io/sim/random.h"
#include "lifecycle/test_parts.h"

namespace rs {
namespace {
// The logs of three tasks, which grow and are trimmed between any two readings. Record N of each holds epoch N.
class GrowingLogs final : public LogReader, Log {
 public:
  explicit GrowingLogs(uint64_t seed) : random_(seed, "logs") {}

  Status read(uint32_t task, uint64_t from, const Take& take) override {
    grow();
    if (from == 0) from = first_.at(task);
    if (from < first_.at(task)) return absl::OutOfRangeError("trimmed");
    for (uint64_t epoch = from; epoch <= last_.at(task); ++epoch) {
      SectionWriter writer(this);
      writer.source({.epoch = Epoch(epoch), .shares = {{}}});
      writer.end();
      RS_ASSIGN_OR_RETURN(goes_on, take(epoch, record_));
      if (!goes_on) break;
    }
    return Ok();
  }
  Status wait() override { return grow(), Ok(); }

 private:
  void grow() {
    const uint64_t task = random_.below(3);
    last_.at(task) += random_.below(4);
    if (random_.below(8) == 0) first_.at(task) = last_.at(task);
  }
  uint64_t append(std::string record) override { return record_ = std::move(record), 1; }
  uint64_t durable_end() override { return 1; }
  Status status() override { return Ok(); }
  void trim(uint64_t) override {}
  uint64_t live_bytes() override { return 0; }
  bool wants_snapshot() override { return false; }

  io::SimRandom random_;
  std::array<uint64_t, 3> first_ = {1, 1, 1}, last_ = {1, 1, 1};
  std::string record_;
};

bool copies_end_together(uint64_t seed) {
  MemoryParts writer;
  Graph graph;
  graph.tasks.resize(3);
  for (TaskSpec& task : graph.tasks) task.kind = TaskKind::kSource;
  GrowingLogs logs(seed);
  std::vector<LogPart> parts;
  const StatusOr<Epoch> epoch = copy_task_logs(graph, Epoch(), &logs, &writer, &parts);
  std::array<LogProgress, 3> copies;
  for (const LogPart& part : parts)
    for (ByteReader in(writer.parts.at(part.name)); !in.done();)
      EXPECT_TRUE(copies.at(part.task).add(in.string()).ok());
  return epoch.ok() && std::ranges::all_of(copies, [&](const LogProgress& copy) { return copy.last() == *epoch; });
}

TEST(LogCopy, AllCopiesEndWithTheSameEpoch) {
  for (uint64_t seed = 0; seed < 100; ++seed) EXPECT_TRUE(copies_end_together(seed)) << seed;
}

TEST(LogCopy, ACopyBeyondTheEpochIsCaught) {
  const ScopedVariant variant(Variant::kSnapshotOvershoots);
  bool is_caught = false;
  for (uint64_t seed = 0; seed < 100 && !is_caught; ++seed) is_caught = !copies_end_together(seed);
  EXPECT_TRUE(is_caught);
}
}  // namespace
}  // namespace rs
