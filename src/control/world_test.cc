#include <gtest/gtest.h>

#include "base/broken.h"
#include "control/test_world.h"

namespace rs {
namespace {
// Jobs under all faults, then without new ones; but one may last for ever.
class Trouble {
 public:
  explicit Trouble(uint64_t seed) : world_(seed, 4 + seed % 2), random_(seed, "trouble") {}

  std::string run() {
    world_.run(2 * kSecond);
    for (int i = 1; i <= 3; ++i) world_.submit(some_node(), absl::StrCat("j", i), random_.between(1, 5));
    world_.run(kSecond);
    world_.lost = world_.late = 0.1;
    for (int i = 0; i < 25 && world_.breach.empty(); ++i) {
      disturb();
      world_.run(static_cast<int64_t>(random_.below(2000)) * kMillisecond);
    }
    if (random_.coin()) stop_one();
    make_peace();
    for (int i = 0; i < 300 && world_.breach.empty() && !over(); ++i) world_.run(kSecond);
    if (world_.breach.empty() && !over())
      return absl::StrCat("a job does not end", world_.describe(), "\nlasting trouble: ", lasting_);
    return world_.breach;
  }
  const std::map<std::string, uint64_t>& counts() const { return world_.counts; }

 private:
  size_t some_node() {
    size_t node = random_.below(world_.size());
    while (!world_[node].life) node = (node + 1) % world_.size();
    return node;
  }
  ControlWorld::Task* some_task() {
    auto& tasks = world_[some_node()].tasks;
    return tasks.empty() ? nullptr
                         : &std::next(tasks.begin(), static_cast<int64_t>(random_.below(tasks.size())))->second;
  }
  void disturb();
  void mend();
  void make_peace();
  void stop_one();
  bool over() const;

  ControlWorld world_;
  io::SimRandom random_;
  std::map<std::string, int> own_failures_;
  uint64_t lasting_ = 0;
};

void Trouble::disturb() {
  const size_t node = some_node(), other = some_node();
  ControlWorld::Task* task = some_task();
  const uint64_t what = random_.below(17);
  if (what < 5 && (task == nullptr || task->ends_ns != kNever)) return;
  switch (what) {
    case 0:
    case 1:
    case 2:
      ++world_.counts["killed"];
      return world_.end_task(task, 0, 9);
    case 3:
      if (++own_failures_[task->order.job] > 3) return;  // four fail a job
      ++world_.counts["failed"];
      return world_.end_task(task, 1, 0);
    case 4:
      ++world_.counts["hung"];
      task->hangs = true;
      return;
    case 5:
    case 6:
      ++world_.counts["crashed"];
      if (node != other) world_.crash(node);  // one stays
      return;
    case 7:
      ++world_.counts["cut off"];
      return world_.meta().cut_off(world_[node].uuid);
    case 8:
      ++world_.counts["split"];
      world_.second_half = {node, other};
      world_.split_ns = world_.now_ns();
      return;
    case 9:
      ++world_.counts["blocked"];
      world_.blocked.insert(std::minmax(node, other));
      return;
    case 10:
      ++world_.counts["suspected"];
      world_.suspicions.insert({node, other});
      return;
    case 11:
      ++world_.counts["compacted"];
      return world_.meta().compact();
    case 12:
    case 13:
    case 14:
      return world_.change(node, absl::StrCat("j", random_.between(1, 3)),
                           static_cast<uint32_t>(random_.between(2, 5)));
    default:
      return mend();
  }
}

void Trouble::mend() {
  for (size_t i = 0; i < world_.size(); ++i) {
    if (!world_[i].life) world_.boot(i);
    world_.meta().mend(world_[i].uuid);
  }
  world_.second_half.clear();
  world_.blocked.clear();
  world_.suspicions.clear();
}

// Ends all faults but one, which stays.
void Trouble::make_peace() {
  mend();
  world_.lost = world_.late = 0;
  size_t node = some_node();
  const uint64_t what = lasting_ = random_.below(6);
  if (what < 3) {  // the leader, if there is one
    for (size_t i = 0; i < world_.size(); ++i)
      if (world_[i].leader) node = i;
  }
  if (what % 3 == 0) world_.meta().cut_off(world_[node].uuid);
  if (what == 1) world_.crash(node);
  if (what == 2) world_.second_half = {node, (node + 1) % world_.size()};
  if (what == 3) {
    world_.crash(node);
    world_.boot(node);
  }
  world_.split_ns = world_.now_ns();
}

void Trouble::stop_one() { world_.stop(some_node(), "j2", random_.coin()); }

bool Trouble::over() const {
  const std::vector<JobRecord> records = world_.records();
  return records.size() == 3 && world_.running_tasks() == 0 &&
         std::all_of(records.begin(), records.end(), [](const JobRecord& record) { return has_ended(record.state); });
}

TEST(ControlWorld, WithoutFaultsNothingIsReplaced) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    ControlWorld world(seed, 5);
    world.run(2 * kSecond);
    for (const char* id : {"j1", "j2", "j3"}) world.submit(seed % 5, id, 4);
    world.run(20 * kSecond);
    ASSERT_EQ(world.breach, "");
    for (const JobRecord& record : world.records()) EXPECT_EQ(record.state, JobState::kFinished);
    EXPECT_EQ(world.counts["replaced"], 0u);
    EXPECT_EQ(world.counts["leaders"], 1u);
  }
}

TEST(ControlWorld, JobsEndWhateverHappens) {
  std::map<std::string, uint64_t> counts;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    Trouble trouble(seed);
    ASSERT_EQ(trouble.run(), "") << "seed " << seed;
    for (const auto& [what, count] : trouble.counts()) counts[what] += count;
  }
  for (const char* what : {"lost", "late", "refused", "given back", "replaced", "killed", "failed", "hung", "crashed",
                           "cut off", "split", "blocked", "suspected", "compacted", "changed"})
    EXPECT_GT(counts[what], 10u) << what << " happened too rarely to prove anything";
}

TEST(ControlWorld, TwoHalvesDoNotTakeTheKeyFromEachOther) {
  const auto leaders = [] {
    ControlWorld world(1, 4);
    world.run(2 * kSecond);
    world.second_half = {2, 3};
    world.split_ns = world.now_ns();
    world.run(30 * kSecond);
    return world.counts["leaders"];
  };
  EXPECT_EQ(leaders(), 1u);
  const ScopedVariant broken(Variant::kKeyByMembership);
  EXPECT_GT(leaders(), 10u);
}

// These tests would show it if a rule were broken.
TEST(ControlWorld, BrokenRulesAreCaught) {
  for (const Variant variant :
       {Variant::kAssignedNotRunning, Variant::kRecordByWatchAlone, Variant::kReportWithoutIncarnation,
        Variant::kLeaderWithoutStore, Variant::kDrainedByPacerAlone, Variant::kDeletedAfterFirst}) {
    const ScopedVariant broken(variant);
    std::string breach;
    for (uint64_t seed = 1; breach.empty() && seed <= 200; ++seed) breach = Trouble(seed).run();
    EXPECT_NE(breach, "") << "variant " << static_cast<int>(variant);
  }
}
}  // namespace
}  // namespace rs
