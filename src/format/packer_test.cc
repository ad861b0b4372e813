#include "format/packer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace rs {
namespace {
TEST(Packer, TheNameChoosesTheCompression) {
  EXPECT_EQ(packing_of_name("a/out.csv.gz"), Packing::kGzip);
  EXPECT_EQ(packing_of_name("OUT.ZST"), Packing::kZstd);
  for (const char* plain : {"", "gz", "out.tgz", "out.gz.quarantine", "out.gz/part"})
    EXPECT_EQ(packing_of_name(plain), Packing::kNone) << plain;
}

TEST(Packer, MembersOfAnyPiecesGiveTheirTextBack) {
  std::mt19937 random(1);
  for (int round = 0; round < 40; ++round) {
    const Packing packing = round % 2 == 0 ? Packing::kGzip : Packing::kZstd;
    const std::unique_ptr<Packer> packer = make_packer(packing);
    std::string text, packed, found;
    for (size_t members = 1 + random() % 3; members > 0; --members) {
      for (size_t pieces = random() % 3; pieces > 0; --pieces) {
        std::string piece(random() % 4 == 0 ? (random() % 4) << 16 : random() % 300, 'x');
        if (random() % 2 == 0) std::ranges::generate(piece, [&] { return static_cast<char>(random()); });
        packer->add(piece, &packed);
        text += piece;
      }
      packer->finish(&packed);
    }
    const auto take = [&found](std::string_view piece) {
      found += piece;
      return true;
    };
    ASSERT_EQ(packing_of(packed), packing);
    ASSERT_TRUE(unpack(packing, packed, take).value()) << round;
    ASSERT_TRUE(found == text) << round;
    EXPECT_FALSE(unpack(packing, packed.substr(0, packed.size() - 1), take).value()) << "the last member is cut";
    EXPECT_EQ(unpack_beginning(packing, packed, 10), text.substr(0, 10));
    EXPECT_FALSE(unpack(packing, packed + "plain text\n", take).ok());
  }
}
}  // namespace
}  // namespace rs
