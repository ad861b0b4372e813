#include "engine/task/key_filter.h"

#include <gtest/gtest.h>

#include <string>

#include "base/bytes.h"
#include "base/hash.h"

namespace rs::key_filter_test {
namespace {
uint64_t hash_of(int64_t key) { return hash64(std::to_string(key)); }

HeldKeys held(const std::vector<int64_t>& keys, bool are_integers = true) {
  HeldKeys result;
  for (const int64_t key : keys) result.hashes.push_back(hash_of(key));
  if (are_integers) result.integers = {keys};
  result.are_single_integers = are_integers;
  return result;
}

std::shared_ptr<const KeySet> through_log(const std::vector<HeldKeys>& tasks) {
  std::string bytes;
  KeySet(tasks).write(&bytes);
  for (size_t size = 0; size < std::min<size_t>(bytes.size(), 40); ++size) {
    ByteReader cut(std::string_view(bytes).substr(0, size));
    EXPECT_EQ(KeySet::read(&cut), nullptr) << size;
  }
  ByteReader in(bytes);
  return KeySet::read(&in);
}

TEST(KeySet, HasExactlyTheIntegersThatLieCloseTogether) {
  for (const int64_t first : {int64_t{-70}, INT64_MIN, INT64_MAX - 128}) {
    const auto keys = through_log({held({first, first + 63}), held({}), held({first + 64, first + 128})});
    ASSERT_FALSE(keys->has_hashes());
    for (int64_t step = 0; step <= 128; ++step)
      EXPECT_EQ(keys->bitmap(0)->has(first + step), step % 64 == 0 || step == 63) << step;
    for (const int64_t other : {int64_t{-71}, int64_t{59}, int64_t{1000}, INT64_MIN + 200, INT64_MAX - 129})
      EXPECT_FALSE(keys->bitmap(0)->has(other)) << other;
  }
  EXPECT_FALSE(through_log({held({})})->bitmap(0)->has(INT64_MAX));
}

TEST(KeySet, HasTheHashesOfOtherKeysAndFewMore) {
  constexpr int64_t kHeld = 30'000, kAll = 300'000;
  std::vector<int64_t> texts;
  for (int64_t key = 1; key < kHeld; ++key) texts.push_back(key);
  const auto keys = through_log({held({0}), held(texts, false)});
  ASSERT_TRUE(keys->has_hashes() && keys->bitmap(0) == nullptr);
  int64_t passed = 0;
  for (int64_t key = 0; key < kAll; ++key) {
    ASSERT_TRUE(key >= kHeld || keys->may_have_hash(hash_of(key))) << key;
    passed += keys->may_have_hash(hash_of(key)) ? 1 : 0;
  }
  EXPECT_LT(passed - kHeld, kAll / 100);
  EXPECT_EQ(through_log({held({INT64_MIN, INT64_MAX})})->bitmap(0), nullptr);
}

TEST(KeySet, HasABitmapForEachColumnWithOnlyIntegers) {
  const auto keys = through_log({{{7, 8}, {{1, 2}, {5, 6}, {9}}, false}, {{9}, {{3}, {5}}, false}});
  EXPECT_TRUE(keys->has_hashes() && keys->may_have_hash(9));
  EXPECT_TRUE(keys->bitmap(0)->has(3) && !keys->bitmap(0)->has(5));
  EXPECT_TRUE(keys->bitmap(1)->has(5) && !keys->bitmap(1)->has(3));
  EXPECT_EQ(keys->bitmap(2), nullptr);
}

TEST(KeyFilter, HasKeysOnlyWhenThoseOfAllTasksAreDurable) {
  KeyFilter filter(2, 0b01, [] {});
  filter.publish(0, held({1}));
  filter.note_durable(0, Epoch(3));
  filter.note_durable(1, Epoch(2));
  filter.publish(1, held({2}));
  EXPECT_EQ(filter.keys(), nullptr);
  filter.note_durable(1, Epoch(3));
  ASSERT_NE(filter.keys(), nullptr);
  EXPECT_TRUE(filter.keys()->bitmap(0)->has(1) && filter.keys()->bitmap(0)->has(2));
}

TEST(KeyFilter, IsAwaitedUntilAllTasksHaveAppliedTheEndEvenWithoutKeys) {
  int wakes = 0;
  KeyFilter filter(2, 0b011, [&wakes] { ++wakes; });
  filter.note_ended_inputs(0b101, Epoch(2));
  EXPECT_FALSE(filter.is_awaited(Epoch(3)));
  filter.note_ended_inputs(0b111, Epoch(3));
  filter.note_ended_inputs(0b111, Epoch(4));
  EXPECT_FALSE(filter.is_awaited(Epoch(3)));
  filter.note_durable(0, Epoch(3));
  filter.note_durable(1, Epoch(2));
  EXPECT_TRUE(filter.is_awaited(Epoch(4)));
  wakes = 0;
  filter.note_durable(1, Epoch(3));
  EXPECT_FALSE(filter.is_awaited(Epoch(4)));
  EXPECT_EQ(wakes, 1);
}
}  // namespace
}  // namespace rs::key_filter_test
