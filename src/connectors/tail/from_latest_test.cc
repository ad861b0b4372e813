#include <gtest/gtest.h>

#include "connectors/tail/missing_lines.h"
#include "connectors/tail/test_tail.h"

namespace rs {
namespace {
struct LatestRig : TailRig {
  explicit LatestRig(const std::string& content, const std::string& multiline = "") : TailRig(content) {
    graph.source.config = tail_config({{"from", "latest"}});
    graph.source.multiline = multiline;
    EXPECT_TRUE(note_end(&graph.files[0], &busy).ok());
    restart();
  }
};

TEST(TailFromLatest, AllLinesAfterTheFirstStartAreReadOnceThroughRestarts) {
  for (const int old : {0, 3, 50'000}) {
    LatestRig rig(numbered(0, old));
    EXPECT_EQ(rig.take(), "");
    rig.disk.append(rig.log, "first\n");
    rig.restart();  // No epoch has been recorded.
    EXPECT_EQ(rig.take(), "first\n");
    rig.disk.append(rig.log, "second\n");
    rig.restart();
    EXPECT_EQ(rig.take(), "second\n");
    EXPECT_EQ(rig.recorded().at(0).files.at(0).first_line(), numbered(0, old).size());
  }
}

TEST(TailFromLatest, AnUnfinishedLineIsReadWhole) {
  for (const std::string& half : {std::string("hal"), std::string(200'000, 'x')}) {
    for (const int old : {0, 50'000}) {
      LatestRig rig(numbered(0, old) + half);
      EXPECT_EQ(rig.take(), "");
      rig.disk.append(rig.log, "f\n");
      EXPECT_TRUE(rig.take() == half + "f\n") << old << " " << half.size();
    }
  }
}

TEST(TailFromLatest, ARotationBeforeTheFirstEpochLosesNothing) {
  for (const bool copies : {false, true}) {
    LatestRig rig(numbered(0, 9));
    rig.disk.append(rig.log, "before\n");
    if (copies) {
      rig.put(rig.log + ".1", numbered(0, 9) + "before\n");
      rig.rewrite("after\n");
    } else {
      rig.disk.move(rig.log, rig.log + ".1");
      rig.put(rig.log, "after\n");
    }
    rig.restart();
    EXPECT_EQ(rig.take(), "before\nafter\n") << copies;
  }
}

TEST(TailFromLatest, TheSuccessorOfAFileThatIsGoneIsReadFromItsBeginning) {
  LatestRig rig(numbered(0, 9));
  rig.remove(rig.log);
  rig.put(rig.log, "new\n");
  rig.restart();
  EXPECT_TRUE(rig.take().starts_with("new\n/d/app.log was replaced while the job was stopped"));
}

TEST(TailFromLatest, AnEditDoesNotBringBackOldLines) {
  LatestRig rig(numbered(0, 50'000));
  rig.disk.append(rig.log, "first\n");
  EXPECT_EQ(rig.take(), "first\n");
  rig.remove(rig.log);
  rig.put(rig.log, numbered(1, 50'000) + "first\nsecond\n");
  EXPECT_TRUE(rig.take().starts_with("second\n/d/app.log was edited"));
}

TEST(TailFromLatest, NulsAtEitherEndAreNotText) {
  const std::string hole(10'000, '\0');
  LatestRig sparse(hole + numbered(0, 9));
  sparse.disk.append(sparse.log, "new\n");
  EXPECT_EQ(sparse.take(), "new\n");
  EXPECT_EQ(LatestRig(numbered(0, 9) + hole).graph.files[0].at_start.size, numbered(0, 9).size());
}

TEST(TailFromLatest, ARecordIsSkippedOrReadAsAWhole) {
  LatestRig ended("old\n at a\n", "indent");
  ended.disk.append(ended.log, "new\n at b\n");
  EXPECT_EQ(ended.take(), "new\n at b\n");
  LatestRig unfinished("old\nhalf\n at a\n at", "indent");
  unfinished.disk.append(unfinished.log, " b\n");
  EXPECT_EQ(unfinished.take(), "half\n at a\n at b\n");
}

TEST(TailFromLatest, AReplayLacksOnlyLinesThatTheJobHasRead) {
  LatestRig rig(numbered(0, 9));
  rig.disk.append(rig.log, "new\n");
  EXPECT_EQ(rig.take(), "new\n");
  EXPECT_EQ(missing_log_lines(rig.graph, rig.records, &rig.busy).value(), "");
  rig.rewrite("other\n");
  EXPECT_TRUE(missing_log_lines(rig.graph, rig.records, &rig.busy).value().starts_with("4 bytes"));
}
}  // namespace
}  // namespace rs
