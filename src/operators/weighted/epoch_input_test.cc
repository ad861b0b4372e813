#include "operators/weighted/epoch_input.h"

#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <vector>

#include "base/bytes.h"
#include "base/hash.h"

namespace rs::weighted {
namespace {
using Changes = std::vector<std::tuple<std::string, std::string, int64_t>>;

// The rows repeat, and share their first eight bytes, so that equal ranks and sums of weights occur.
std::vector<Chunk> chunks_of(uint64_t keys) {
  std::vector<Chunk> chunks;
  for (int chunk = 0; chunk < 20; ++chunk) {
    std::string payload;
    for (int entry = 0; entry < 100; ++entry) {
      const uint64_t draw = hash64(std::to_string(chunk * 100 + entry));
      const char zigzag_weight = draw % 3 == 0 ? 1 : 2;
      put_string(&payload, std::to_string(draw / 3 % keys));
      put_string(&payload, zigzag_weight + ("the row " + std::to_string(draw / 1000 % 90)));
    }
    chunks.push_back(make_chunk(Epoch(1), Origin(), PayloadKind::kEntries, std::move(payload), 0));
  }
  return chunks;
}

Changes changes_of(EpochInput::Order order, uint64_t keys, size_t step_items, size_t* steps) {
  EpochInput input(order, nullptr, step_items);
  EXPECT_TRUE(input.add(chunks_of(keys), true).ok());
  for (*steps = 0; input.needs_step(); ++*steps) EXPECT_TRUE(input.step().ok());
  Changes changes;
  for (; !input.empty(); input.pop())
    changes.emplace_back(input.front().group.bytes, input.front().row, input.front().weight);
  return changes;
}

TEST(EpochInput, SmallStepsGiveTheSameChangesInTheSameOrder) {
  using enum EpochInput::Order;
  for (const EpochInput::Order order : {kAny, kRows, kArrival, kRightFirst}) {
    for (const uint64_t keys : {1, 7, 1000}) {
      size_t steps = 0;
      const Changes whole = changes_of(order, keys, 10'000, &steps);
      EXPECT_EQ(steps, 0U);
      EXPECT_GT(whole.size(), 50U);
      for (const size_t step_items : {1, 3, 150}) {
        EXPECT_EQ(changes_of(order, keys, step_items, &steps), whole) << keys << " keys, " << step_items;
        EXPECT_GE(steps, 9U);
      }
    }
  }
}
}  // namespace
}  // namespace rs::weighted
