#include "operators/weighted/ordered_store.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <utility>

#include "engine/spill/test_scratch.h"

namespace rs::weighted {
namespace {
using CountedRows = std::map<std::pair<std::string, std::string>, int64_t>;

CountedRows scanned_rows(OrderedStore& store) {
  CountedRows all;
  const OrderedStore::Visit visit = [&all](std::string_view group, std::string_view row, int64_t count) {
    EXPECT_TRUE(all.emplace(std::pair(group, row), count).second);
  };
  for (bool is_done = false; !is_done;) is_done = store.scan_step(visit).value();
  return all;
}

void expect_neighbours(OrderedStore& store, const CountedRows& model, const std::string& group, std::string row) {
  const auto first = model.lower_bound({group, row});
  OrderedStore::Cursor cursor(&store);
  cursor.seek({group}, row);
  auto wanted = first;
  for (int step = 0; step < 40 && wanted != model.end() && wanted->first.first == group; ++step, ++wanted) {
    ASSERT_EQ(std::pair(std::string(cursor.row()), cursor.count()), std::pair(wanted->first.second, wanted->second));
    cursor.next();
  }
  EXPECT_EQ(cursor.is_valid(), wanted != model.end() && wanted->first.first == group);
  const bool has_earlier = first != model.begin() && std::prev(first)->first.first == group;
  ASSERT_EQ(store.step_back({group}, &row), has_earlier ? std::prev(first)->second : 0);
  EXPECT_TRUE(!has_earlier || row == std::prev(first)->first.second);
}

// Short rows fill the count of a page, long ones make deep trees, and the longest exceed the offsets of a page. The
// second half only deletes, so that every page is removed again.
TEST(OrderedStore, AgreesWithAMapInMemoryAndOnDisk) {
  constexpr std::pair<uint64_t, size_t> kBudgetsAndPaddings[] = {{UINT64_MAX, 150}, {UINT64_MAX, 0}, {60'000, 150}};
  for (const auto& [budget, padding] : kBudgetsAndPaddings) {
    TestScratch space(budget);
    OrderedStore store(&space.scratch);
    CountedRows model;
    std::mt19937_64 dice(budget);
    for (int round = 0; round < 6000 || !model.empty(); ++round) {
      std::pair key(std::string(dice() % 8 == 0 ? dice() % 4 : 0, 'g'), std::to_string(dice() % 3000));
      key.second.append(dice() % 300 == 0 ? dice() % 4 * 200 * padding + 30 * padding : dice() % 2 * padding, 'x');
      if (dice() % 500 == 0) key.second.clear();
      ASSERT_NO_FATAL_FAILURE(expect_neighbours(store, model, key.first, key.second));
      int64_t weight = dice() % 4 == 0 ? -1 : 2;
      if (round >= 6000 || (dice() % 4 == 0 && !model.empty())) {
        const auto found = model.lower_bound(key), old = found == model.end() ? model.begin() : found;
        key = old->first;
        weight = -old->second;
      }
      ASSERT_EQ(store.add({key.first}, key.second, weight), model[key] += weight);
      if (model[key] == 0) model.erase(key);
      ASSERT_TRUE(store.make_room().ok());
      ASSERT_TRUE(round % 1500 != 0 || scanned_rows(store) == model);
    }
    EXPECT_TRUE(scanned_rows(store).empty());
    EXPECT_EQ(space.scratch.written_bytes() > 0, budget != UINT64_MAX);
  }
}
}  // namespace
}  // namespace rs::weighted
