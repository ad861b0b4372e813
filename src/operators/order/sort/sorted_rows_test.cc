#include "operators/order/sort/sorted_rows.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "base/bytes.h"
#include "engine/spill/test_scratch.h"

namespace rs {
namespace {
std::string lines_in_order(AggregateState& state) {
  std::string lines;
  while (!state.finals_step([&](std::string_view piece) { lines += piece; }).value()) {
  }
  return lines;
}

// The keys have long common prefixes, zero bytes and many repetitions. A snapshot is taken halfway.
TEST(SortedRows, AgreesWithStdSortWhateverItsBudget) {
  for (uint64_t seed = 0; seed < 9; ++seed) {
    std::mt19937_64 dice(seed);
    TestScratch disk(seed % 3 == 0 ? UINT64_MAX : seed % 3 == 1 ? 1 : 100'000);
    const auto state = make_sorted_rows(&disk.scratch), restored = make_sorted_rows(nullptr);
    const auto restore = [&](KeyGroup, std::string_view payload) { EXPECT_TRUE(restored->fold(payload).ok()); };
    const size_t order_bytes = seed / 3 * 70;
    std::vector<std::string> keys;
    for (int epoch = 0; epoch < 80; ++epoch) {
      std::string payload;
      for (int row = 0; row < 100; ++row) {
        std::string& key = keys.emplace_back(order_bytes, 'k');
        for (size_t count = dice() % 12; count > 0; --count) key += "\0a\xff"[dice() % 3];
        put_string(&payload, key);
        put_varint(&payload, order_bytes);
      }
      ASSERT_TRUE(state->fold(payload).ok());
      for (bool done = epoch != 40; !done;) done = state->snapshot_step(restore).value();
      if (epoch > 40) restore(KeyGroup(0), payload);
    }
    std::ranges::sort(keys);
    std::string expected;
    for (const std::string& key : keys) expected.append(key, order_bytes).push_back('\n');
    EXPECT_EQ(disk.scratch.written_bytes() > 0, seed % 3 != 0);
    EXPECT_LE(disk.scratch.held_bytes(), disk.scratch.state_bytes());
    EXPECT_TRUE(lines_in_order(*state) == expected) << "seed " << seed;
    EXPECT_TRUE(lines_in_order(*restored) == expected) << "seed " << seed;
  }
}

TEST(SortedRows, RefusesMalformedEntries) {
  for (const char* payload : {"\5xy", "\2xy", "\2xy\3"})
    EXPECT_TRUE(absl::IsDataLoss(make_sorted_rows(nullptr)->fold(payload)));
}
}  // namespace
}  // namespace rs
