#include "engine/key_filter.h"

#include <gtest/gtest.h>

#include <string>

namespace rs {
namespace {
TEST(KeyFilter, PassesTheKeysOfEachTaskAndAllKeysOfATaskThatHasNotPublished) {
  constexpr size_t kTasks = 3, kHeld = 30'000, kAll = 300'000;
  const auto hash_of = [](size_t key) { return hash64(std::to_string(key)); };
  const auto task_of = [&](size_t key) { return owner_of(key_group(hash_of(key)), kTasks); };
  KeyFilter filter(kTasks);
  for (const uint32_t task : {0, 2}) {
    KeySet keys(kHeld / kTasks);
    for (size_t key = 0; key < kHeld; ++key)
      if (task_of(key) == task) keys.add(hash_of(key));
    filter.publish(task, std::move(keys));
  }
  size_t absent = 0, passed = 0;
  for (size_t key = 0; key < kAll; ++key) {
    if (key < kHeld || task_of(key) == 1) {
      ASSERT_TRUE(filter.passes(hash_of(key))) << key;
      continue;
    }
    ++absent;
    passed += filter.passes(hash_of(key));
  }
  EXPECT_LT(passed, absent / 100);
}

TEST(KeyFilter, PassesNothingForAnEmptyInput) {
  KeyFilter filter(1);
  filter.publish(0, KeySet(0));
  EXPECT_FALSE(filter.passes(hash64("key")));
}
}  // namespace
}  // namespace rs
