#include "streams/names.h"

#include <gtest/gtest.h>

#include <random>

#include "hydfs/name.h"

namespace rs::streams {
namespace {
TEST(StreamNames, ADataFileLiesInItsGroupAndSaysWhatItHolds) {
  std::mt19937_64 random(1);
  for (int round = 0; round < 200; ++round) {
    const uint64_t first = random() >> 2;
    DataName name{{random(), random()}, 1 + (random() >> 2)};
    if (round % 2 == 0) name.segment = Bounds{first, first + 9, first / 2, first / 2 + 1, 5, INT64_MAX};
    const hydfs::GroupId group(static_cast<uint16_t>(random() % hydfs::kGroups));
    const std::string text = data_name(name, group);
    ASSERT_TRUE(hydfs::check_name(text).ok()) << text;
    ASSERT_EQ(hydfs::group_of(text), group);
    ASSERT_EQ(parse_data_name(text), name) << text;
  }
}

TEST(StreamNames, OtherFilesAreNotMistakenForData) {
  for (const char* rest : {"", "journal", "journal-1", "journal-0-1", "journal-1-2x", "journal-1--2", "segment-1-2",
                           "segment-1-5-5-0-1-0-0-7", "journal-9223372036854775808-1"})
    EXPECT_EQ(parse_data_name(data_prefix({1, 2}) + rest), std::nullopt) << rest;
}
}  // namespace
}  // namespace rs::streams
