#include "engine/task/spool.h"

#include <gtest/gtest.h>

#include <string>

#include "base/error.h"
#include "engine/spill/scratch.h"
#include "io/sim/world.h"

namespace rs {
namespace {
TEST(Spool, WithoutTemporarySpaceItFailsOnlyIfTheUserHasSetTheLimit) {
  for (const bool is_default : {false, true}) {
    io::SimWorld world(1);
    const io::SimProcess process = world.boot();
    Scratch scratch(
        {.directory = process.directory.get(), .path = "missing", .buffer_bytes = 1, .is_default = is_default});
    Spool spool(&scratch);
    const Chunk kept = spool.keep(make_chunk(Epoch(1), {}, PayloadKind::kLines, "line\n", 1));
    ASSERT_NE(kept.payload, nullptr);
    EXPECT_EQ(*kept.payload, "line\n");
    if (is_default)
      EXPECT_TRUE(spool.status().ok());
    else
      EXPECT_EQ(error_id(spool.status()), ErrorId::kSpillFailed);
  }
}
}  // namespace
}  // namespace rs
