#include "plan/bind/pattern_files.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "io/sim/world.h"

namespace rs {
namespace {
using Argv = std::vector<std::string>;

class PatternFiles : public testing::Test {
 protected:
  Argv argv_of(const std::string& stage) {
    StatusOr<JobSpec> job = parse_job("file:a | " + stage);
    const Status status = job.ok() ? take_in_patterns(directory_.get(), &*job) : job.status();
    if (!status.ok()) return {std::string(report_of(status).message)};
    stands_in_ = job->stages[0].stands_in;
    reads_ = job->stages[0].reads;
    return job->stages[0].argv;
  }
  io::SimWorld world_{1};
  std::unique_ptr<io::Directory> directory_ = world_.disk.view(world_.processes.start());
  bool stands_in_ = false;
  std::string reads_;
};

TEST_F(PatternFiles, BecomeAPartOfTheJob) {
  world_.disk.put("p", "one\ntwo\n");
  world_.disk.put("empty-line", "\n");
  EXPECT_EQ(argv_of("grep -if p"), (Argv{"grep", "-i", "-e", "one\ntwo"}));
  EXPECT_FALSE(stands_in_);
  EXPECT_EQ(argv_of("grep -e x -f p -f p"), (Argv{"grep", "-e", "x", "-e", "one\ntwo", "-e", "one\ntwo"}));
  EXPECT_EQ(argv_of("grep -f empty-line"), (Argv{"grep", "-e", ""})) << "which every line matches";
}

TEST_F(PatternFiles, AreLeftToGrepWhereOnlyItReadsThem) {
  world_.disk.put("p", "one\n");
  world_.disk.put("none", "");
  for (const Argv& argv : {Argv{"grep", "-c", "-f", "p"}, Argv{"grep", "-f", "none"}, Argv{"grep", "-f", "-"}}) {
    std::string line;
    for (const std::string& word : argv) line += word + " ";
    EXPECT_EQ(argv_of(line), argv);
    EXPECT_TRUE(stands_in_);
  }
  std::string many;
  for (int i = 0; i < 1000; ++i) many += std::to_string(i) + "\n";
  world_.disk.put("many", many);
  EXPECT_EQ(argv_of("grep -f many"), (Argv{"grep", "-f", "many"})) << "grep is made for that";
  const std::string before = reads_;
  world_.disk.put("many", many + "x\n");
  argv_of("grep -f many");
  EXPECT_NE(reads_, before) << "another list makes another job";
  world_.disk.put("odd", "\\(a\\)\\1\n");
  argv_of("grep -f odd");
  EXPECT_TRUE(stands_in_) << "a pattern that RE2 lacks";
}

TEST_F(PatternFiles, ThatAreMissingOrBrokenAreErrors) {
  EXPECT_EQ(argv_of("grep -f nowhere"), Argv{"nowhere does not exist"});
  world_.disk.put("bad", "a[\n");
  EXPECT_NE(argv_of("grep -f bad")[0].find("invalid pattern `a[`"), std::string::npos);
}
}  // namespace
}  // namespace rs
