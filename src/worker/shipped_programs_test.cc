#include "worker/shipped_programs.h"

#include <gtest/gtest.h>

#include "base/check.h"
#include "control/shipment.h"

namespace rs {
namespace {
class ShippedProgramsTest : public testing::Test, public io::Children {
 protected:
  using Argv = std::vector<std::string>;

  StatusOr<std::unique_ptr<io::Child>> start(const io::ChildSpec& spec) override {
    started_ = spec;
    return absl::NotFoundError("no such file");
  }
  Argv started_as(Argv argv) {
    why_ = ShippedPrograms(job_, start_, this).start({.argv = std::move(argv), .env = {"LC_ALL=C"}}).status();
    RS_CHECK(!started_.argv.empty(), "the start has reached the guardian");
    return started_.argv;
  }

  SubmittedJob job_{.id = "j1", .text = "", .key = "key", .programs = {{"./op", "f", 0xab}, {"own", "f", 1}}};
  TaskStart start_{.programs = "/old", .name = "n2", .directory = "/w/j1.1"};
  io::ChildSpec started_;
  Status why_;
};

TEST_F(ShippedProgramsTest, AJobOfAnEarlierReleaseStaysInTheNodesDirectory) {
  EXPECT_EQ(started_as({"./op", "x"}), Argv({"/w/j1.1/00000000000000ab-op", "x"}));
  EXPECT_EQ(started_.working_directory, "");
  give_own_directory(&job_);
  start_.directory = "";  // An older node has started this process.
  EXPECT_EQ(started_as({"./op"}), Argv({"/old/00000000000000ab-op"}));
  EXPECT_EQ(started_.working_directory, "");
}

TEST_F(ShippedProgramsTest, OnlyPathsThatWouldNotWorkAreReplaced) {
  job_.environment.files = {{"/srv/x.awk", "f", 1}, {"../up", "f", 1}, {"p", "f", 1}};
  start_.environment = {"PATH=/venv/bin"};
  const std::string copy = "/w/j1.1/absolute/srv/x.awk";
  EXPECT_EQ(started_as({"own", "../up", "-f/srv/x.awk", "--file=/srv//x.awk", "/srv", "gone/../p"}),
            Argv({"./own", "../up", "-f" + copy, "--file=" + copy, "/srv", "/w/j1.1/files/_job/p"}));
  EXPECT_EQ(started_.working_directory, "/w/j1.1/files/_job");
  EXPECT_EQ(started_.env, Argv({"PATH=/venv/bin", "LC_ALL=C"}));
}

TEST_F(ShippedProgramsTest, AMissingInterpreterNamesTheNode) {
  give_own_directory(&job_);
  EXPECT_EQ(started_as({"/opt/venv/bin/python"}), Argv({"/opt/venv/bin/python"}));
  EXPECT_NE(std::string(why_.message()).find("on node n2; an interpreter is not copied"), std::string::npos) << why_;
}

TEST_F(ShippedProgramsTest, NoFileLiesOutsideTheDirectory) {
  job_.environment.files = {{"../../../../etc/x", "f", 1}, {"/etc/x", "f", 1}};
  const StatusOr<JobTree> tree = job_tree(job_, "/w/j1.1");
  ASSERT_EQ(tree->copies.size(), 4u);
  for (const auto& [path, file] : tree->copies) EXPECT_TRUE(path.starts_with("/w/j1.1/")) << path;
  job_.environment.files = {{"a/../../../x", "f", 1}};
  EXPECT_FALSE(job_tree(job_, "/w/j1.1").ok());
}
}  // namespace
}  // namespace rs
