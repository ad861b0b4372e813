#include "engine/framed/keyed_state.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "base/check.h"
#include "engine/log/entries.h"
#include "engine/spill/test_scratch.h"
#include "io/sim/random.h"

namespace rs::framed {
namespace {
struct ModelItem {
  std::optional<std::string> value;
  std::optional<int64_t> timer_ms;
  int64_t used_ms = 0;
};
using Model = std::map<std::string, ModelItem>;

void change_both(int64_t now_ms, io::SimRandom* random, KeyedState* state, Model* model) {
  const std::string key(random->below(12), 'k');
  ModelItem& item = (*model)[key];
  item.used_ms = now_ms;
  const uint64_t kind = random->below(5);
  if (kind < 2) {
    item.value = kind == 0 ? std::nullopt : std::optional(std::string(random->below(300), '\xff'));
    state->set_value(key, item.value, now_ms);
  } else if (kind < 4) {
    item.timer_ms = kind == 2 ? std::nullopt : std::optional(static_cast<int64_t>(random->below(100)));
    state->set_timer(key, item.timer_ms, now_ms);
  } else {
    state->touch(key, now_ms);
  }
  if (!item.value && !item.timer_ms) model->erase(key);
}

void expect_equal(KeyedState* state, const Model& model, int64_t time_ms) {
  std::vector<Timer> timers;
  std::vector<std::string> unused;
  for (const auto& [key, item] : model) {
    EXPECT_EQ(state->value(key), item.value);
    if (item.timer_ms && *item.timer_ms <= time_ms) timers.push_back({key, *item.timer_ms});
    if (!item.timer_ms && item.used_ms <= time_ms) unused.push_back(key);
  }
  std::ranges::stable_sort(timers, {}, &Timer::time_ms);
  EXPECT_GE(state->keys(), model.size());  // A key on disk is counted once for each run that has it.
  EXPECT_TRUE(state->has_spilled() || state->keys() == model.size());
  EXPECT_EQ(state->timers_until(time_ms), timers);
  EXPECT_TRUE(std::ranges::is_permutation(state->unused_since(time_ms), unused));
}

void restore(const KeyedState& from, KeyedState* to) {
  from.snapshot([&](KeyGroup group, std::string_view payload) {
    EXPECT_TRUE(to->fold(payload).ok());
    for (; !payload.empty(); payload.remove_prefix(from.first_entries(payload, 1)))
      RS_CHECK(key_group(hash64(aggregate::entry_key(payload))) == group, "a rescale finds each entry by its key");
  });
}

TEST(KeyedStateTest, TheStateItsLogAndItsSnapshotAgreeWithAModel) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    SCOPED_TRACE(seed);
    io::SimRandom random(seed, "state");
    TestScratch space(seed % 2 == 0 ? 2000 : UINT64_MAX);
    KeyedState state(&space.scratch), replayed(&space.scratch), restored;
    Model model;
    for (int64_t now_ms = 1; now_ms <= 100; ++now_ms) {
      for (uint64_t n = random.below(4); n > 0; --n) change_both(now_ms, &random, &state, &model);
      ASSERT_TRUE(replayed.fold(state.take_changes()).ok());
      if (now_ms > 50) expect_equal(&state, model, static_cast<int64_t>(random.below(100)));
    }
    EXPECT_EQ(state.has_spilled(), seed % 2 == 0);
    restore(state, &restored);
    for (KeyedState* copy : {&replayed, &restored}) expect_equal(copy, model, 95);
  }
}

TEST(KeyedStateTest, TheHistoryIsKeptButIsNotAKey) {
  KeyedState state, replayed, restored;
  state.set_history("a witness\n");
  ASSERT_TRUE(replayed.fold(state.take_changes()).ok());
  restore(state, &restored);
  EXPECT_EQ(replayed.history(), "a witness\n");
  EXPECT_EQ(restored.history(), "a witness\n");
  EXPECT_EQ(restored.keys(), 0u);
}

TEST(KeyedStateTest, AnEntryThatIsCutShortIsDataLoss) {
  KeyedState state;
  state.set_timer("key", 300, 200);
  state.take_changes();
  state.set_value("key", "value", 200);
  const std::string entry = state.take_changes();
  EXPECT_EQ(state.entry_bytes(entry + entry), entry.size());
  for (size_t size = 1; size < entry.size(); ++size) {
    EXPECT_EQ(state.entry_bytes(entry.substr(0, size)), 0u);
    EXPECT_TRUE(absl::IsDataLoss(KeyedState().fold(entry.substr(0, size))));
  }
}
}  // namespace
}  // namespace rs::framed
