#include "hydfs/heads.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace rs::hydfs {
namespace {
EntryHead random_head(uint64_t index, std::mt19937_64* random) {
  const auto any = [&] { return (*random)() >> ((*random)() % 64); };
  return {.at = {ViewNumber(any()), LogIndex(index)},
          .previous = any(),
          .kind = static_cast<EntryKind>(any() % kEntryKinds),
          .file = {any(), any()},
          .writer = {any(), any()},
          .epoch = WriterEpoch(any()),
          .sequence = Sequence(any()),
          .part = static_cast<uint32_t>(any()),
          .length = static_cast<uint32_t>(any()),
          .note = static_cast<uint32_t>(any()),
          .digest = any(),
          .name = std::string(any() % 3 * 20, 'n')};
}

TEST(Heads, BehaveLikeASortedVector) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    std::mt19937_64 random(seed);
    Heads heads;
    std::vector<EntryHead> model;
    for (int step = 0; step < 150; ++step) {
      for (uint64_t left = 1 + random() % 30; left > 0; --left) {
        model.push_back(random_head(heads.end().value + 1 + random() % 5, &random));
        heads.push_back(model.back());
      }
      const LogIndex first(1 + random() % heads.end().value);
      const auto covering = std::ranges::find_if(model, [&](const EntryHead& head) { return head.at.index >= first; });
      ASSERT_EQ(heads.covering(first), *covering);
      ASSERT_EQ(heads.first(first), covering == model.begin() ? LogIndex(1) : std::prev(covering)->at.index.next());
      const bool cuts = random() % 20 == 0;
      const LogIndex last = cuts ? heads.end() : LogIndex(first.value + (random() % 8 == 0 ? random() % 300 : 0));
      const EntryHead head = random_head(last.value, &random);
      const auto after = std::ranges::find_if(model, [&](const EntryHead& each) { return each.at.index > last; });
      const auto place = model.erase(covering, after);
      if (!cuts) model.insert(place, head);
      heads.replace(first, last, cuts ? nullptr : &head);
      if (random() % 10 == 0) heads.take_from(first, [&](EntryHead each) { heads.push_back(std::move(each)); });
      ASSERT_TRUE(heads.all() == model) << "seed " << seed << ", step " << step;
    }
  }
}

TEST(Heads, OfOneWritersAppendsTakeFewBytesAndGiveThemBack) {
  constexpr uint64_t kAppends = 20'000;
  std::mt19937_64 random(1);
  Heads heads;
  EntryHead head{.kind = EntryKind::kAppend, .file = {random(), random()}, .writer = {random(), random()}};
  for (uint64_t index = 1; index <= kAppends; ++index) {
    head.at = {ViewNumber(1), LogIndex(index)};
    head.sequence = Sequence(index);
    head.previous = random();
    head.digest = random();
    head.length = static_cast<uint32_t>(random() % 1000);
    heads.push_back(head);
  }
  EXPECT_LT(heads.memory_bytes(), 32 * kAppends);
  heads.take_from(LogIndex(1), [&](EntryHead each) {
    if (each.at == head.at) heads.push_back(std::move(each));
  });
  EXPECT_LT(heads.memory_bytes(), 1000u);
}
}  // namespace
}  // namespace rs::hydfs
