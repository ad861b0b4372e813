#include "connectors/file/input_digest.h"

#include <gtest/gtest.h>

#include "base/time.h"
#include "connectors/file/split_reader.h"
#include "io/sim/world.h"

namespace rs {
namespace {
// Whether a state that began with `before` takes `after` in a new inode.
bool resumes_with(const std::string& before, const std::string& after, uint64_t budget, bool same_time) {
  io::SimWorld world(1);
  io::SimProcess process = world.boot();
  io::Directory* const directory = process.directory.get();
  world.disk.put("/in", before);
  std::vector<InputFile> files = {{"/in", directory->stat("/in").value()}};
  EXPECT_TRUE(digest_inputs(&files, directory, budget).ok());
  world.clock.spend(kSecond);
  world.disk.put("/in", after);
  if (same_time) files[0].at_start.mtime_ns = directory->stat("/in")->mtime_ns;
  recognize_inputs(&files, directory);
  return SplitReader(&files, directory).unchanged(0).ok();
}

TEST(InputDigest, AnIdenticalFileIsTheSameFile) {
  const std::string text(200'001, 'x');
  EXPECT_TRUE(resumes_with(text, text, kDigestedBytes, false));
  EXPECT_TRUE(resumes_with(text, text + "grown", kDigestedBytes, false));
  for (const size_t at : {0, 5000, 200'000})
    EXPECT_FALSE(resumes_with(text, std::string(text).replace(at, 1, "y"), kDigestedBytes, true)) << at;
}

TEST(InputDigest, SamplesSufficeOnlyWithTheSameTime) {
  const std::string text(200'001, 'x');
  EXPECT_TRUE(resumes_with(text, text, 0, true));
  EXPECT_FALSE(resumes_with(text, text, 0, false));
  EXPECT_FALSE(resumes_with(text, text.substr(1) + "y", 0, true));
}
}  // namespace
}  // namespace rs
