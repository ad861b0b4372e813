#include "engine/spill/state_store.h"

#include <gtest/gtest.h>

#include <array>
#include <map>
#include <random>
#include <string>
#include <tuple>

#include "base/broken.h"
#include "base/error.h"
#include "engine/spill/run_set.h"
#include "engine/spill/test_scratch.h"

namespace rs {
namespace {
struct Stored {
  std::string value;
  int64_t due = StateStore::kNeverDue;
  bool operator==(const Stored&) const = default;
};
using StoreModel = std::map<std::string, Stored>;

StoreModel scanned(StateStore& store) {
  StoreModel all;
  uint64_t last_hash = 0;
  const auto visit = [&](const StateStore::Entry& entry) {
    EXPECT_GE(entry.key.hash, std::exchange(last_hash, hash64(entry.key.bytes)));
    EXPECT_TRUE(all.emplace(entry.key.bytes, Stored{std::string(entry.value), entry.due}).second);
  };
  while (!store.scan_step(visit).value()) {
  }
  return all;
}

void expect_due_keys(int64_t time, StateStore& store, StoreModel* model) {
  std::vector<std::tuple<int64_t, uint64_t, std::string>> due;
  for (const auto& [key, stored] : *model)
    if (stored.due <= time) due.emplace_back(stored.due, hash64(key), key);
  std::ranges::sort(due);
  for (const auto& [at, hash, key] : due) {
    const std::optional<StateStore::Entry> entry = store.take_due(time);
    ASSERT_TRUE(entry.has_value());
    ASSERT_EQ(entry->key.bytes, key);
    ASSERT_EQ((Stored{std::string(entry->value), entry->due}), model->at(key));
    model->at(key).due = StateStore::kNeverDue;
    if (hash % 3 == 0) {
      store.erase(entry->key);
      model->erase(key);
    } else if (hash % 3 == 1) {
      store.put(entry->key, entry->value.substr(entry->value.size() / 2), time + 50);
      model->at(key) = {model->at(key).value.substr(model->at(key).value.size() / 2), time + 50};
    }
    ASSERT_TRUE(store.make_room().ok());
  }
  ASSERT_FALSE(store.take_due(time).has_value());
}

void apply_random_operation(std::mt19937_64& dice, int64_t now, StateStore& store, StoreModel* model) {
  const std::string key = std::string(dice() % 2 * 30, 'k') + std::to_string(dice() % 400);
  const std::string bytes(dice() % 200 == 0 ? 5000 : dice() % 20, static_cast<char>('a' + dice() % 26));
  const int64_t due = dice() % 4 == 0 ? StateStore::kNeverDue : now - 10 + static_cast<int64_t>(dice() % 300);
  const uint64_t choice = dice() % 10;
  if (choice < 4) {
    store.append({key}, bytes, due);
    Stored& stored = (*model)[key];
    stored = {stored.value + bytes, std::min(stored.due, due)};
  } else if (choice < 6) {
    store.put({key}, bytes, due);
    (*model)[key] = {bytes, due};
  } else if (choice < 7) {
    store.erase({key});
    model->erase(key);
  } else {
    const std::optional<StateStore::Entry> entry = store.get({key});
    ASSERT_EQ(entry.has_value(), model->contains(key)) << key;
    if (!entry) return;
    ASSERT_EQ((Stored{std::string(entry->value), entry->due}), model->at(key));
    if (choice < 9) return;
    std::string& value = model->at(key).value;
    const size_t kept = dice() % (value.size() + 1);
    value.replace(kept, value.size(), bytes);
    std::ranges::copy(bytes, store.edit({key}, value.size()).subspan(kept).begin());
  }
}

// The budgets let the original spill before its copies, between their steps, or never.
TEST(StateStore, CopiesKeepTheirEntriesWhileTheOriginalChanges) {
  for (uint64_t seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    TestScratch space(std::array<uint64_t, 3>{6'000, 45'000, 90'000}[seed % 3]);
    StateStore store(&space.scratch);
    StoreModel model;
    std::mt19937_64 dice(seed);
    const auto change = [&](uint64_t operations) {
      for (; operations > 0; --operations) apply_random_operation(dice, 0, store, &model);
      ASSERT_TRUE(store.make_room().ok());
    };
    std::array<StateStore, 2> copies = {StateStore(&space.scratch), StateStore(&space.scratch)};
    std::array<StoreModel, 2> expected, found;
    for (size_t i = 0; i < copies.size(); ++i) {
      change(dice() % 500);
      store.copy_to(&copies[i]);
      expected[i] = model;
    }
    for (std::array<bool, 2> is_done = {}; !is_done[0] || !is_done[1];) {
      const size_t i = dice() % 2;
      const auto take = [&](const StateStore::Entry& entry) {
        EXPECT_TRUE(found[i].emplace(entry.key.bytes, Stored{std::string(entry.value), entry.due}).second);
      };
      is_done[i] = is_done[i] || copies[i].scan_step(take).value();
      change(dice() % 300);
      if (dice() % 3 == 0) expect_due_keys(static_cast<int64_t>(dice() % 100), store, &model);
      if (dice() % 12 != 0) continue;
      store.clear();
      model.clear();
    }
    EXPECT_EQ(found, expected);
    EXPECT_EQ(scanned(store), model);
  }
}

TEST(StateStore, BehavesLikeAMapWhateverItsBudget) {
  for (const uint64_t budget : {uint64_t{6'000}, uint64_t{12'000}, uint64_t{50'000}, UINT64_MAX}) {
    SCOPED_TRACE(budget);
    TestScratch space(budget);
    StateStore stores[2] = {StateStore(&space.scratch), StateStore(&space.scratch)};
    StoreModel models[2];
    std::mt19937_64 dice(budget);
    for (int64_t now = -500; now < 500; ++now) {
      const size_t side = dice() % 2;
      for (int i = 0; i < 12; ++i)
        ASSERT_NO_FATAL_FAILURE(apply_random_operation(dice, now, stores[side], &models[side]));
      ASSERT_TRUE(stores[side].make_room().ok());
      if (dice() % 10 == 0) {
        ASSERT_NO_FATAL_FAILURE(expect_due_keys(now, stores[side], &models[side]));
      }
      if (dice() % 100 == 0) {
        ASSERT_EQ(scanned(stores[side]), models[side]);
      }
    }
    EXPECT_EQ(space.scratch.written_bytes() > 0, budget != UINT64_MAX);
    for (StateStore& store : stores) store.clear();
    EXPECT_EQ(space.scratch.spilled_bytes(), 0U);
    EXPECT_TRUE(scanned(stores[0]).empty());
    EXPECT_TRUE(space.world.disk.files().empty());
  }
}

TEST(StateStore, FiltersAndDueTimesStayWithinTheBudget) {
  constexpr uint64_t kBudget = 40'000;
  constexpr int kKeys = 60'000;  // A full filter alone would exceed the budget.
  TestScratch space(kBudget);
  StateStore store(&space.scratch);
  for (int i = 0; i < kKeys; ++i) {
    store.put({std::to_string(i)}, "v", kKeys - i);
    if (i % 50 != 0) continue;
    ASSERT_TRUE(store.make_room().ok());
    ASSERT_LE(store.bytes(), kBudget);
  }
  for (int i = 1; i <= 100; ++i) ASSERT_EQ(store.take_due(100).value().key.bytes, std::to_string(kKeys - i));
  EXPECT_FALSE(store.take_due(100).has_value());
}

TEST(StateStore, DiskSpaceFollowsTheLiveKeys) {
  TestScratch space(20'000);
  StateStore store(&space.scratch);
  const std::string value(100, 'v');
  constexpr int kLive = 500;
  for (int i = 0; i < 40 * kLive; ++i) {
    store.put({std::to_string(i)}, value, i + kLive);
    while (const std::optional<StateStore::Entry> entry = store.take_due(i)) store.erase(entry->key);
    ASSERT_TRUE(store.make_room().ok());
    ASSERT_LT(space.scratch.spilled_bytes(), 12 * kLive * value.size());
  }
  EXPECT_EQ(scanned(store).size(), size_t{kLive});
}

TEST(StateStore, ALargeTableKeepsGrowingValuesAndReturnsItsMemory) {
  constexpr int kKeys = 50'000;
  StateStore store(nullptr);
  const std::string more(40, 'x');
  for (int i = 0; i < kKeys; ++i) store.append({std::to_string(i)}, std::to_string(i));
  for (int i = 0; i < kKeys; i += 3) store.append({std::to_string(i)}, more);
  for (int i = 0; i < kKeys; ++i) {
    const std::string key = std::to_string(i);
    ASSERT_EQ(store.get({key}).value().value, i % 3 == 0 ? key + more : key);
    store.erase({key});
  }
  EXPECT_LT(store.bytes(), size_t{100} << 10);
}

TEST(StateStore, AWriteErrorIsSpillFailed) {
  TestScratch space(1);
  StateStore store(&space.scratch);
  space.world.disk.faults().write_error = 1;
  store.put({"key"}, "value");
  EXPECT_EQ(error_id(store.make_room()), ErrorId::kSpillFailed);
  space.world.disk.faults().write_error = 0;
  EXPECT_EQ(error_id(store.make_room()), ErrorId::kSpillFailed) << "the key is lost, so the error stays";
}

TEST(StateStore, AKeyThatIsTooLargeToLoadIsRefused) {
  TestScratch space(1, 1 << 20);
  StateStore store(&space.scratch);
  for (int i = 0; i < 2; ++i) {
    store.append({"hot"}, std::string(9 << 20, 'x'));
    ASSERT_TRUE(store.make_room().ok());
  }
  store.get({"hot"});
  EXPECT_EQ(error_id(store.make_room()), ErrorId::kMemory);
}

TEST(StateStore, TheBrokenVariantOmitsSpilledKeys) {
  TestScratch space(1);
  StateStore store(&space.scratch);
  store.put({"key"}, "value");
  ASSERT_TRUE(store.make_room().ok());
  EXPECT_EQ(scanned(store).size(), 1U);
  const ScopedVariant variant(Variant::kSnapshotOmitsSpilled);
  EXPECT_TRUE(scanned(store).empty());
}

TEST(RunSet, RunsStayFewAndKeysOfEqualRankStayApart) {
  TestScratch space(1 << 20);
  spill::RunSet runs(&space.scratch, spill::RunSet::Use::kLookups);
  const std::string part(700, 'p');  // The records of one rank span several blocks.
  for (int i = 0; i < 200; ++i) {
    const std::string own = "own " + std::to_string(1000 + i);
    const auto write = [&](spill::SortedRun& run) {
      run.add({.rank = 7, .key = own, .value = part});
      run.add({.rank = 7, .key = "shared", .value = "x"});
    };
    ASSERT_TRUE(runs.add(2, write).ok());
    ASSERT_LE(runs.runs().size(), 16U);
  }
  std::string value;
  int64_t due = 0;
  ASSERT_TRUE(runs.find(7, "shared", &value, &due).value());
  EXPECT_EQ(value, std::string(200, 'x'));
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(runs.find(7, "own " + std::to_string(1000 + i), &value, &due).value());
  EXPECT_FALSE(runs.find(7, "other", &value, &due).value());
}

// Returns how many records a lookup of this rank may have to read.
uint64_t records_near(uint64_t rank, const spill::RunSet& runs) {
  uint64_t records = 0;
  spill::RunReader reader;
  for (const auto& run : runs.runs()) {
    if (!run->may_contain(rank)) continue;
    reader.open_at(*run, rank);
    while (reader.next()) ++records;
  }
  return records;
}

TEST(RunSet, LookupsStayShortWhenTheIndexesExceedTheBudget) {
  constexpr uint64_t kBudget = 64'000;  // Whole indexes and filters would take about seven times as much.
  constexpr size_t kAdds = 500, kKeysPerAdd = 100;
  TestScratch space(kBudget);
  spill::RunSet runs(&space.scratch, spill::RunSet::Use::kLookups);
  const std::string key(200, 'k');
  std::vector<uint64_t> ranks;
  for (size_t add = 0; add < kAdds; ++add) {
    SCOPED_TRACE(add);
    for (size_t i = 0; i < kKeysPerAdd; ++i) ranks.push_back(hash64(std::to_string(ranks.size())));
    const std::span<uint64_t> added = std::span(ranks).last(kKeysPerAdd);
    std::ranges::sort(added);
    const auto write = [&](spill::SortedRun& run) {
      for (const uint64_t rank : added) run.add({.rank = rank, .key = key});
    };
    if (runs.index_bytes() > kBudget / 2) runs.shrink_indexes();
    ASSERT_TRUE(runs.add(kKeysPerAdd, write).ok());
    const uint64_t probe = ranks[added.front() % ranks.size()];
    ASSERT_LE(records_near(probe, runs), 1000U);
    ASSERT_LE(runs.index_bytes(), kBudget * 3 / 4);
  }
  std::string value;
  int64_t due = 0;
  for (const uint64_t rank : ranks) ASSERT_TRUE(runs.find(rank, key, &value, &due).value());
}

TEST(SortedRun, ARunOfLargeValuesKeepsItsIndexLonger) {
  TestScratch space(1 << 20);
  const auto gain_with = [&](size_t value_bytes) {
    spill::SortedRun run(&space.scratch, 20);
    const std::string value(value_bytes, 'v');
    for (uint64_t rank = 0; rank < 20; ++rank) run.add({.rank = rank, .value = value});
    EXPECT_TRUE(run.finish().ok());
    return run.halving_gain();
  };
  EXPECT_GT(gain_with(1000), 10 * gain_with(20'000));
}
}  // namespace
}  // namespace rs
