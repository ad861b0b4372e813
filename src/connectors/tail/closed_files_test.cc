#include "connectors/tail/closed_files.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "connectors/tail/test_tail.h"
#include "format/pack.h"

namespace rs {
namespace {
TEST_P(TailChange, AClosedFileWithANewTimeIsNotReadAgainButItsTwinIs) {
  const std::string twin =
      "one\nnew\n/d/app.log.1 repeats an earlier file of /d/app.log; reading it, because it may be a new rotation\n";
  for (const std::string way : {"packed", "late", "twin"}) {
    TailRig rig("one\n");
    rig.take();
    rig.disk.move(rig.log, "/d/app.log.3");
    rig.put(rig.log, "two\n");
    rig.take(10 * kSecond);
    rig.disk.append(rig.log, "three\n");
    rig.take();
    if (way == "packed") rig.put("/d/app.log.3.gz", gzipped("one\n"));
    if (way == "twin") rig.put("/d/app.log.1", "one\n");
    way == "late" ? rig.disk.append("/d/app.log.3", "late\n") : rig.remove("/d/app.log.3");
    rig.disk.move(rig.log, "/d/app.log.2");
    rig.put(rig.log, "new\n");
    EXPECT_EQ(after(rig), way == "late" ? "late\nnew\n" : way == "twin" ? twin : "new\n");
    EXPECT_EQ(after(rig), "") << way;
  }
}

// Rotates the log as logrotate does, or with rising numbers or dates. File i has `lines` lines that no other one has.
struct RotatingRig : TailRig {
  enum class Names { kFalling, kRising, kDated };
  RotatingRig(Names names_are, int lines_each) : TailRig(numbered(0, lines_each)), names(names_are), lines(lines_each) {
    take();
  }
  std::string text(int i) const { return numbered(i * lines, (i + 1) * lines); }
  std::string path(int i) const {
    if (names == Names::kDated) return absl::StrCat(log, "-", 20260101 + i);
    return absl::StrCat(log, ".", names == Names::kRising ? i + 1 : rotations - i);
  }
  void rotate() {
    ++rotations;
    for (int i = 0; names == Names::kFalling && i + 1 < rotations; ++i) {
      for (const char* extension : {"", ".gz"})
        if (process.directory->stat(path(i + 1) + extension).ok())
          disk.move(path(i + 1) + extension, path(i) + extension);
    }
    disk.move(log, path(rotations - 1));
    put(log, text(rotations));
  }
  void follow_rotations(int count) {
    for (int i = 0; i < count; ++i) {
      rotate();
      ASSERT_EQ(take(7 * kSecond), text(rotations));
    }
  }
  void touch(const std::string& file) {
    const uint64_t size = process.directory->stat(file)->size;
    age();
    disk.append(file, "x");
    disk.truncate(file, size);
  }

  const Names names;
  const int lines;
  int rotations = 0;
};

TEST_P(TailChange, AnOldFileThatIsTouchedCopiedOrCompressedIsNotReadAgain) {
  using Names = RotatingRig::Names;
  for (const Names names : {Names::kFalling, Names::kRising, Names::kDated}) {
    for (const int lines : {1, 9, 400}) {
      RotatingRig rig(names, lines);
      rig.follow_rotations(12);
      rig.touch(rig.path(1));
      rig.put(rig.path(2), rig.text(2));
      rig.put(rig.path(3) + ".gz", gzipped(rig.text(3)));
      rig.remove(rig.path(3));
      rig.rotate();
      rig.rotate();
      EXPECT_EQ(after(rig), rig.text(13) + rig.text(14)) << static_cast<int>(names) << " " << lines;
      rig.follow_rotations(1);
    }
  }
}

TEST(Tail, TheWholeDirectoryMayBeCopiedAfterAnUnseenRotation) {
  RotatingRig rig(RotatingRig::Names::kFalling, 400);
  rig.follow_rotations(8);
  rig.rotate();
  rig.rotate();
  rig.put(rig.log, rig.text(10));
  for (int i = 9; i >= 0; --i) rig.put(rig.path(i), rig.text(i));
  rig.restart();
  EXPECT_EQ(rig.take(), rig.text(9) + rig.text(10));
}

// The files that were rotated while the job was stopped are then older than the one that it read last.
TEST_P(TailChange, TouchingTheLastKnownFileHidesNoLaterOne) {
  using Names = RotatingRig::Names;
  for (const Names names : {Names::kFalling, Names::kRising, Names::kDated}) {
    for (const int seen : {0, 3}) {
      RotatingRig rig(names, 9);
      rig.follow_rotations(seen);
      for (int i = 0; i < 3; ++i) rig.rotate();
      rig.touch(rig.path(seen));
      EXPECT_EQ(after(rig), rig.text(seen + 1) + rig.text(seen + 2) + rig.text(seen + 3))
          << static_cast<int>(names) << " " << seen;
      rig.follow_rotations(1);
    }
  }
}

TEST(Tail, ADirectoryWithRisingNumbersMayBeCopiedWithoutLoss) {
  RotatingRig rig(RotatingRig::Names::kRising, 9);
  rig.rotate();
  rig.rotate();
  rig.put(rig.log, rig.text(2));
  for (const int i : {1, 0}) rig.put(rig.path(i), rig.text(i));
  rig.restart();
  EXPECT_EQ(rig.take(), rig.text(1) + rig.text(2));
}

TEST_P(TailChange, ACopyUnderAnotherKindOfNameIsSkippedWithAWarning) {
  RotatingRig rig(RotatingRig::Names::kFalling, 9);
  rig.follow_rotations(7);
  rig.put("/d/app.log.20261221", rig.text(0));
  rig.rotate();
  EXPECT_EQ(after(rig), rig.text(8) + "/d/app.log.20261221 repeats an earlier file of /d/app.log; skipping it\n");
}

TEST_P(TailChange, ANewFileWithTheHeaderOfOldOnesIsRead) {
  for (const auto names : {RotatingRig::Names::kFalling, RotatingRig::Names::kRising}) {
    RotatingRig rig(names, 400);
    rig.follow_rotations(3);
    rig.rotate();
    rig.rotate();
    rig.put(rig.path(4), rig.text(0).substr(0, 5000) + "\nnew\n");
    EXPECT_EQ(after(rig), rig.text(0).substr(0, 5000) + "\nnew\n" + rig.text(5));
  }
}

TEST_P(TailChange, AFileFromBeforeTheJobIsNotReadWhenItIsTouched) {
  for (const int lines : {1, 400}) {
    TailRig rig("");
    rig.put("/d/app.log.5", numbered(0, lines));
    rig.put(rig.log, "one\n");
    EXPECT_TRUE(note_head(&rig.graph.files[0], &rig.busy).ok());
    rig.restart();
    EXPECT_EQ(rig.take(), "one\n");
    rig.age();
    rig.disk.overwrite("/d/app.log.5", 0, "l");
    rig.disk.move(rig.log, "/d/app.log.1");
    rig.put(rig.log, "two\n");
    EXPECT_EQ(after(rig), "two\n") << lines;
  }
}

TEST(Tail, FingerprintsAreBoundedAndSeldomRecorded) {
  RotatingRig rig(RotatingRig::Names::kRising, 1);
  rig.follow_rotations(kMostClosedFiles + 3);
  size_t marks = 0;
  for (int i = 0; i < 200; ++i) {
    rig.disk.append(rig.log, "y\n");
    EXPECT_EQ(rig.take(1), "y\n");
    EXPECT_LE(rig.recorded()[0].files.size(), kMostClosedFiles + 1);
    marks += rig.recorded()[0].files.size();
  }
  EXPECT_LE(marks, 200 * 8u);
  ASSERT_FALSE(rig.records.back().position.record->whole);
  rig.touch(rig.path(0));
  rig.touch(rig.path(9));
  rig.rotate();
  rig.restart();
  EXPECT_EQ(rig.take(),
            rig.text(0) + rig.text(rig.rotations) +
                "/d/app.log.1 may be older than the 256 files of /d/app.log that the job remembers; reading "
                "it may repeat lines\n");
}

TEST(Tail, ACopyThatAPatternMatchesIsSkippedOrAnnounced) {
  RotatingRig rig(RotatingRig::Names::kFalling, 9);
  rig.follow_folder();
  rig.follow_rotations(1);
  rig.put("/d/app-20261218.log", rig.text(0));
  EXPECT_EQ(rig.take(), "");
  rig.put("/d/saved", rig.text(0));
  EXPECT_EQ(rig.take(),
            rig.text(0) +
                "/d/saved starts with the same lines as a file of /d/app.log; reading it as a separate log, "
                "which repeats them\n");
}
}  // namespace
}  // namespace rs
