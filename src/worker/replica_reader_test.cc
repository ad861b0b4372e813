#include "worker/replica_reader.h"

#include <gtest/gtest.h>

#include "base/broken.h"
#include "base/hash.h"
#include "io/sim/world.h"

namespace rs {
namespace {
class ReplicaReaderTest : public testing::Test {
 protected:
  ReplicaReaderTest() {
    world_.disk.put("/segment", "..abcd..efghij");
    reader_.add(id_, {{10, 4, "/segment", 2, 4, hash64("abcd")}, {14, 4, "/segment", 8, 6, hash64("efghij")}});
  }
  std::optional<std::string> read(uint64_t offset, uint32_t length) {
    return reader_.read({{.id = id_}, offset, length});
  }

  io::SimWorld world_{1};
  io::SimProcess process_ = world_.boot();
  ReplicaReader reader_{process_.directory.get()};
  const Uuid id_ = derived_uuid("file");
};

TEST_F(ReplicaReaderTest, ReadsAnyRangeThatItsPlacesCover) {
  EXPECT_EQ(read(10, 4), "abcd");
  EXPECT_EQ(read(12, 5), "cdefg");
  EXPECT_EQ(read(9, 2), std::nullopt);
  EXPECT_EQ(read(16, 3), std::nullopt) << "the rest of that payload is not a part of the file";
}

TEST_F(ReplicaReaderTest, DamageOutsideTheRangeIsDetectedToo) {
  world_.disk.put("/segment", "..abcD..efghij");
  EXPECT_EQ(read(10, 2), std::nullopt);
  EXPECT_EQ(read(14, 2), std::nullopt) << "the node has to name the places again";
}

TEST_F(ReplicaReaderTest, AShortFileYieldsNothing) {
  world_.disk.put("/segment", "..ab");
  EXPECT_EQ(read(10, 2), std::nullopt);
}

TEST_F(ReplicaReaderTest, WithoutTheDigestDamageIsRead) {
  const ScopedVariant variant(Variant::kDirectReadUnverified);
  world_.disk.put("/segment", "..abcD..efghij");
  EXPECT_EQ(read(10, 4), "abcD");
}
}  // namespace
}  // namespace rs
