// Random work on the simulated disk, with a model of what must be found. The faults: crash of the process at any
// operation, also inside recovery; power loss of any kind the platter knows; failed fdatasync; full disk; short reads;
// bits that flip at rest.
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>

#include "hydfs/store/model.h"

namespace rs::hydfs::store {
namespace {
constexpr uint16_t kSomeGroups = 3;

struct Totals {
  uint64_t starts = 0, crashed_boots = 0, power_losses = 0, sync_errors = 0, full = 0, cuts = 0, flips = 0, holes = 0;
  uint64_t entries = 0, remnants = 0, mended = 0, doubts_by_rot = 0;
};

class Chaos {
 public:
  Chaos(uint64_t seed, Totals* totals) : rig_(seed), random_(seed, "chaos"), totals_(*totals) {
    options_.segment_bytes = random_.between(600, 9000);
    options_.group_bytes = random_.between(200, 4000);
    rig_.world.disk.faults().write_back = random_.coin() ? 0.2 : 0.01;
    rig_.world.disk.faults().short_read = 0.1;
    rotting_ = random_.chance(0.3);
  }

  // What went wrong, or nothing.
  std::optional<std::string> run() {
    for (int life = 0; life < 8 && !wrong_ && !over_; ++life) {
      start();
      const uint64_t acts = random_.between(5, 80);
      for (uint64_t i = 0; i < acts && !wrong_ && rig_.usable(); ++i) act();
      if (!wrong_) stop();
    }
    rig_.halt();
    totals_.sync_errors += rig_.world.disk.counts().sync_errors;
    totals_.full += rig_.world.disk.counts().full;
    return wrong_;
  }

 private:
  void fail(const std::string& what) {
    if (!wrong_) wrong_ = what;
  }

  void start() {
    for (int tries = 0; !wrong_; ++tries) {
      // Of the process that boots next: often inside recovery, else somewhere in its life.
      const uint64_t within = random_.coin() ? 12 : 300;
      if (tries < 3 && !rotten_ && random_.coin())
        rig_.world.disk.crash_at_operation(rig_.process.id.next(), random_.between(1, within));
      const Status status = rig_.boot(options_);
      if (status.ok()) break;
      totals_.crashed_boots += absl::IsAborted(status);
      if (!absl::IsAborted(status) && !absl::IsInternal(status)) fail(status.ToString());
      lose_power_perhaps();
    }
    if (wrong_) return;
    ++totals_.starts;
    totals_.cuts += rig_.found.tail_was_cut;
    rotten_ ? check_rotten() : check_prefix();
    over_ = over_ || !rig_.usable();  // it died while it was looked at, so what it holds is not known
    rotten_ = false;
    acts_.clear();
    durable_ = 0;
  }

  // What is found is what was there behind one of the acts, and none before the last durable one.
  void check_prefix() {
    std::string wrong;
    Model model = base_;
    for (size_t done = 0; done <= acts_.size(); ++done) {
      if (done > 0) acts_[done - 1].apply(&model);
      if (done < durable_) continue;
      wrong = compare(&rig_, model, false);
      if (wrong.empty() || !rig_.usable()) return adopt(model);
    }
    fail(absl::StrCat(durable_, " of ", acts_.size(), " durable: ", wrong));
  }

  void check_rotten() {
    Model model = base_;
    for (const Act& act : acts_) act.apply(&model);
    const std::string wrong = compare(&rig_, model, true);
    if (!wrong.empty() && rig_.usable()) return fail("rotten: " + wrong);
    totals_.doubts_by_rot += rig_.found.tail_was_cut;
    adopt(model);
    mend();
  }

  // The model goes on from what was found.
  void adopt(Model model) {
    base_ = std::move(model);
    for (auto& [id, group] : base_) {
      const RecoveredGroup& found = rig_.group(id);
      const GroupLog log = rig_.group_log(id);
      const size_t end = log.end().value;
      totals_.entries += end;
      totals_.holes += found.holes.size();
      group.row = found.row;
      if (rotten_) lost_[id].assign(group.log.begin() + static_cast<int64_t>(end), group.log.end());
      group.log.resize(end);
      for (LogIndex i(1); i <= log.end(); i = i.next()) {
        const bool remains = log.at(i).kind == EntryKind::kRemnant;
        totals_.remnants += remains;
        group.log[i.value - 1].first = remains ? log.first(i).value : 0;
        group.log[i.value - 1].last = remains ? log.at(i).at.index.value : 0;
      }
    }
  }

  void mend() {
    for (auto& [id, group] : base_) {
      const GroupLog log = rig_.group_log(id);
      for (uint64_t index = 1; index <= group.log.size(); ++index) {
        const bool hole = log.is_hole(LogIndex(index));
        if (!hole && !absl::IsDataLoss(rig_.read(id, index).status())) continue;
        ++totals_.mended;
        rig_.append(id, index, group.log[index - 1].payload, group.log[index - 1].view);
        group.log[index - 1].first = group.log[index - 1].last = 0;
      }
      for (const ModelEntry& entry : std::exchange(lost_[id], {})) {
        group.log.push_back(entry);
        group.log.back().first = group.log.back().last = 0;
        rig_.append(id, group.log.size(), entry.payload, entry.view);
      }
    }
    rig_.run();
    over_ = !rig_.usable();  // what is there now is no prefix of anything
  }

  void lose_power_perhaps() {
    if (random_.coin()) {
      rig_.crash();
      return;
    }
    ++totals_.power_losses;
    rig_.lose_power();
  }

  void stop() {
    rig_.world.disk.set_capacity(UINT64_MAX);
    if (rotting_ && rig_.usable() && random_.coin()) return rot();
    lose_power_perhaps();
  }

  void rot() {
    rig_.run();
    if (!rig_.usable()) return lose_power_perhaps();
    note_durable();
    if (random_.coin()) {
      rig_.store->close();
      rig_.run();
    }
    if (!rig_.usable()) return lose_power_perhaps();
    rig_.crash();
    const std::vector<std::string> files = rig_.files("hydfs-");
    const std::string& path = files[random_.below(files.size())];
    const uint64_t size = rig_.world.disk.contents(path).size();
    ++totals_.flips;
    rotten_ = true;
    rig_.world.disk.flip(path, random_.below(size), static_cast<uint32_t>(random_.below(8)));
  }

  void note_durable() {
    while (durable_ < acts_.size() && ids_[durable_] <= rig_.durable) ++durable_;
    ids_.resize(acts_.size());
  }

  Model now() const {
    Model model = base_;
    for (const Act& act : acts_) act.apply(&model);
    return model;
  }

  void ask(Act act) {
    const WriteId id = act.ask(&rig_);
    ids_.resize(acts_.size());
    ids_.push_back(id);
    acts_.push_back(std::move(act));
  }

  Act random_act() {
    Act act;
    act.group = static_cast<uint16_t>(random_.below(kSomeGroups));
    const Model model = now();
    const auto found = model.find(act.group);
    ++replicas_;
    act.row = row_of(replicas_, replicas_);
    act.kind = Act::Kind::kRow;
    if (found == model.end()) return act;
    const uint64_t size = found->second.log.size();
    const uint64_t draw = random_.below(20);
    act.row.replica = found->second.row.replica;
    if (draw == 0) return act;
    if (draw == 1 && random_.coin()) {
      act.kind = Act::Kind::kForget;
      act.row = ReplicaRow{};
    } else if (draw == 2 && size > 0) {
      act.kind = Act::Kind::kCut;
      act.index = random_.chance(0.1) ? 0 : random_.between(size / 2, size - 1);
      if (act.index > 0 && found->second.end(act.index) > act.index) act.index = found->second.begin(act.index) - 1;
    } else if (draw <= 6 && size > 0) {
      act.kind = Act::Kind::kSweep;
      act.first = random_.between(1, size);
      act.index = found->second.end(random_.between(act.first, std::min(size, act.first + 9)));
      act.first = found->second.begin(act.first);
      act.entry = found->second.log[act.index - 1];
    } else {
      act.kind = Act::Kind::kAppend;
      act.index = size + 1;
      act.entry.view = ++replicas_;
      act.entry.payload.assign(random_.below(random_.chance(0.03) ? 40'000 : 400),
                               static_cast<char>('a' + random_.below(26)));
    }
    return act;
  }

  void act() {
    switch (random_.below(12)) {
      case 0:
        if (random_.chance(0.1)) rig_.world.disk.fail_next_sync(random_.pick_file(rig_));
        return;
      case 1:
        if (random_.chance(0.1)) rig_.world.disk.set_capacity(rig_.world.disk.used_bytes() + random_.below(3000));
        return;
      case 2:
        rig_.run();
        return note_durable();
      case 3:
        rig_.step();
        return note_durable();
      default:
        ask(random_act());
    }
  }

  struct Chance : io::SimRandom {
    using io::SimRandom::SimRandom;
    std::string pick_file(const Rig& rig) {
      const std::vector<std::string> files = coin() ? rig.segments() : rig.files("hydfs-s");
      return files[below(3) == 0 ? below(files.size()) : files.size() - 1];
    }
  };

  Rig rig_;
  Chance random_;
  Totals& totals_;
  StoreOptions options_;
  bool rotting_ = false, rotten_ = false, over_ = false;
  Model base_;
  std::vector<Act> acts_;
  std::vector<WriteId> ids_;
  size_t durable_ = 0;  // of acts_
  std::map<uint16_t, std::vector<ModelEntry>> lost_;
  uint64_t replicas_ = 0;
  std::optional<std::string> wrong_;
};

TEST(StoreChaos, WhatIsDurableIsFoundAndNothingElseIsMadeUp) {
  Totals totals;
  for (uint64_t seed = 1; seed <= 3000; ++seed) {
    const auto wrong = Chaos(seed, &totals).run();
    ASSERT_FALSE(wrong) << "seed " << seed << ": " << *wrong;
  }
  EXPECT_GT(totals.starts, 10'000u);
  EXPECT_GT(totals.crashed_boots, 1000u);
  EXPECT_GT(totals.power_losses, 1000u);
  EXPECT_GT(totals.sync_errors, 100u);
  EXPECT_GT(totals.full, 100u);
  EXPECT_GT(totals.cuts, 100u);
  EXPECT_GT(totals.flips, 1000u);
  EXPECT_GT(totals.holes, 100u);
  EXPECT_GT(totals.mended, 100u);
  EXPECT_GT(totals.doubts_by_rot, 100u);
  EXPECT_GT(totals.entries, 10'000u);
  EXPECT_GT(totals.remnants, 1000u);
}

// The test above bites: with a rule broken, few seeds are needed to see it.
class StoreVariant : public testing::TestWithParam<Variant> {};

TEST_P(StoreVariant, IsCaught) {
  const ScopedVariant variant(GetParam());
  Totals totals;
  std::optional<std::string> caught;
  for (uint64_t seed = 1; seed <= 1000 && !caught; ++seed) caught = Chaos(seed, &totals).run();
  ASSERT_TRUE(caught);
  RecordProperty("caught", *caught);
}

INSTANTIATE_TEST_SUITE_P(All, StoreVariant,
                         testing::Values(Variant::kHydfsUnsyncedTail, Variant::kHydfsBadIsEnd,
                                         Variant::kHydfsCutNotInDoubt, Variant::kHydfsFsyncTrusted,
                                         Variant::kHydfsAckBeforeSync));
}  // namespace
}  // namespace rs::hydfs::store
