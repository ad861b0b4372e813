#include "hydfs/payload_cache.h"

#include <gtest/gtest.h>
#include <malloc.h>

namespace rs::hydfs {
namespace {
struct PayloadCacheTest : testing::Test {
  static constexpr GroupId kGroup{7};
  static Position at(uint64_t index) { return {ViewNumber(1), LogIndex(index)}; }
  static Payload bytes(size_t size) { return std::make_shared<const std::string>(size, 'x'); }
};

TEST_F(PayloadCacheTest, TheNewestAreThere) {
  PayloadCache cache(10'000);
  for (uint64_t index = 1; index <= 10; ++index) cache.put(kGroup, at(index), bytes(2'000));
  EXPECT_EQ(cache.find(kGroup, at(6)), nullptr);
  EXPECT_EQ(*cache.find(kGroup, at(10)), std::string(2'000, 'x'));
  EXPECT_EQ(cache.find(kGroup, {ViewNumber(2), LogIndex(10)}), nullptr) << "another entry stood there";
  cache.put(kGroup, at(11), bytes(20'000));
  EXPECT_EQ(cache.find(kGroup, at(11)), nullptr) << "it is longer than all that is kept";
  EXPECT_NE(cache.find(kGroup, at(10)), nullptr);
}

TEST_F(PayloadCacheTest, HoldsFewTinyPayloads) {
  PayloadCache cache(size_t{32} << 20);
  for (uint64_t index = 1; index <= PayloadCache::kMostPayloads + 1; ++index) cache.put(kGroup, at(index), bytes(2));
  EXPECT_EQ(cache.find(kGroup, at(1)), nullptr);
  EXPECT_NE(cache.find(kGroup, at(2)), nullptr);
}

TEST_F(PayloadCacheTest, ShortPayloadsKeepTheBoundToo) {
  constexpr size_t kBound = 1 << 20;
  const size_t before = ::mallinfo2().uordblks;
  PayloadCache cache(kBound);
  for (uint64_t index = 1; index <= 100'000; ++index) cache.put(kGroup, at(index), bytes(2));
  EXPECT_LE(::mallinfo2().uordblks, before + kBound * 5 / 4);
  EXPECT_NE(cache.find(kGroup, at(100'000)), nullptr);
}
}  // namespace
}  // namespace rs::hydfs
