#include "connectors/tail/tail.h"

#include <gtest/gtest.h>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/hash.h"
#include "connectors/tail/closed_files.h"
#include "connectors/tail/test_tail.h"
#include "format/pack.h"

namespace rs {
namespace {
INSTANTIATE_TEST_SUITE_P(Restart, TailChange, testing::Bool());

TEST(Tail, ARenamedFileIsReadToItsEndAndClosedWhenItIsQuiet) {
  TailRig rig("one\n");
  EXPECT_EQ(rig.take(), "one\n");
  rig.disk.move(rig.log, "/d/app.log.1");
  rig.put(rig.log, "");
  EXPECT_EQ(rig.take(100 * kSecond), "");
  rig.disk.append("/d/app.log.1", "late\nhalf");
  rig.disk.append(rig.log, "new\n");
  EXPECT_EQ(rig.take(kSecond / 2), "late\n");
  EXPECT_EQ(rig.take(), "half\nnew\n");
  rig.disk.append("/d/app.log.1", "later\n");
  EXPECT_EQ(rig.take(6 * kSecond), "later\n");
  EXPECT_EQ(rig.recorded()[0].files[0].number, 0u);
  rig.disk.append(rig.log, "more\n");
  EXPECT_EQ(rig.take(), "more\n");
  EXPECT_EQ(rig.recorded()[0].files[0].number, kClosedFile);
}

TEST(Tail, AWriterThatNeverReopensDoesNotHoldUpTheNextFile) {
  TailRig rig("one\n");
  rig.take();
  rig.disk.move(rig.log, "/d/app.log.1");
  rig.put(rig.log, "new\n");
  std::string all;
  for (int i = 0; i < 10; ++i) {
    rig.disk.append("/d/app.log.1", "old\n");
    all += rig.take(kSecond / 2);
  }
  EXPECT_EQ(all.size(), 44u) << all;
}

TEST(Tail, FilesThatAreDeletedWhileTheReaderIsBehindAreRead) {
  TailRig rig(numbered(0, 10));
  for (int i = 10; i < 40; i += 10) {
    rig.look();
    rig.put(rig.log, numbered(i, i + 10));
  }
  EXPECT_EQ(rig.take(), numbered(0, 40));
}

TEST_P(TailChange, RotatedFilesAreKnownByTheirNames) {
  TailRig rig(numbered(0, 9));
  rig.take();
  rig.put("/d/app.log.20261221", numbered(0, 9));  // Somebody's copy.
  rig.disk.move(rig.log, "/d/app.2.log");
  rig.put("/d/app.1.log", "between\n");
  rig.put("/d/app.log.1.lock", "no log\n");
  rig.put("/d/app-20261222.log.gz", gzipped("packed"));
  rig.put(rig.log, "now\n");
  EXPECT_EQ(after(rig), "between\npacked\nnow\n");
}

TEST_P(TailChange, LogsOfOthersAreLeftAloneAndUnreadableFilesAreNamed) {
  const std::string first(100, 'a');
  TailRig rig(first + "1\n");
  rig.take();
  rig.put("/d/app.8081.log", "of a second server\n");
  rig.put("/d/app.log.3.gz", gzipped("damaged").substr(0, 12));
  rig.put("/d/app.log.9.zst", zstd_streamed("of a week that takes 1 GiB to unpack\n", 30));
  rig.disk.move(rig.log, "/d/app.log.2");
  rig.put("/d/app.log.1", first + "2\n");
  rig.put("/d/app.log.1.gz", gzipped(first + "2\n").substr(0, 20));  // It is being compressed.
  rig.put(rig.log, "now\n");
  EXPECT_EQ(after(rig), first +
                            "2\nnow\nlines of /d/app.log are lost: they were rotated into /d/app.log.3.gz, "
                            "/d/app.log.9.zst, which cannot be read\n");
}

TEST_P(TailChange, CopiesAreFoundInFoldersNearby) {
  for (const std::string folder : {"/d", "/d/old", "/old"}) {
    TailRig rig(numbered(0, 9));
    rig.take();
    rig.put("/a/app.log", "another log\n");
    rig.put("/a/app.log.1", numbered(0, 9) + "of another log\n");
    rig.put(folder + "/app.log.2.gz", gzipped(numbered(0, 12)));
    rig.put(folder + "/app.log.1", numbered(12, 20));
    rig.rewrite(numbered(20, 22));
    EXPECT_EQ(after(rig), numbered(9, 22)) << folder;
  }
}

TEST(Tail, AShortFileThatWasCompressedWhileOpenIsReadOnce) {
  TailRig rig("first\n");
  EXPECT_EQ(rig.step(), "first\n");
  rig.remove(rig.log);
  rig.put("/d/app.log.1.gz", gzipped("first\n"));
  rig.put(rig.log, "");
  rig.look();
  rig.disk.move("/d/app.log.1.gz", "/d/app.log.2.gz");
  rig.put("/d/app.log.1.gz", gzipped("second\n"));
  rig.rewrite("");
  rig.look();
  rig.rewrite("third\n");
  EXPECT_EQ(rig.take(), "second\nthird\n");
}

TEST(Tail, ACompressedTwinOfAShortFileIsRead) {
  TailRig rig("tick\n");
  EXPECT_EQ(rig.step(), "tick\n");
  rig.remove(rig.log);
  rig.put("/d/app.log.1.gz", gzipped("tick\n"));
  rig.put("/d/app.log.2.gz", gzipped("tick\n"));
  rig.put(rig.log, "last\n");
  EXPECT_EQ(rig.take(), "tick\nlast\n");
}

TEST_P(TailChange, FilesThatBeginAlikeAreToldApartAndABackupIsNoRotation) {
  for (const std::string header : {"", "time,msg\n"}) {
    for (const bool backup : {false, true}) {
      TailRig rig(header);
      EXPECT_EQ(rig.take(), header);
      rig.rewrite(header + "3\n4\n");
      rig.put("/d/app.log.1", header + (backup ? "3\n" : "1\n2\n"));
      EXPECT_EQ(after(rig), backup ? "3\n4\n" : "1\n2\n" + header + "3\n4\n");
    }
  }
}

TEST_P(TailChange, ARotatedLogMayRepeatItsLines) {
  TailRig rig(numbered(0, 400));
  rig.take();
  rig.disk.move(rig.log, "/d/app.log.1");
  rig.put(rig.log, numbered(0, 400));
  EXPECT_EQ(after(rig), numbered(0, 400));
}

TEST_P(TailChange, ACopyThatLacksLinesWhichWereReadIsNotReadAgain) {
  for (const int size : {9, 400}) {
    TailRig rig(numbered(0, size));
    rig.put("/d/app.log.1", numbered(0, size));
    rig.age();
    rig.disk.append(rig.log, "between copy and truncation\n");
    rig.take();
    rig.rewrite("new\n");
    EXPECT_EQ(after(rig), "new\n");
    EXPECT_EQ(rig.replay(0), numbered(0, size) + "between copy and truncation\n");
  }
}

TEST(Tail, ACompressedFileMayHaveTheTimeFromBeforeItsLastLines) {
  TailRig rig(numbered(0, 30));
  rig.put("/elsewhere/x/packed", gzipped(numbered(0, 50)));
  rig.age();
  rig.disk.append(rig.log, numbered(30, 40));
  rig.take();
  rig.disk.move("/elsewhere/x/packed", "/d/app.log.1.gz");
  rig.put(rig.log, "new\n");
  rig.restart();
  EXPECT_EQ(rig.take(), numbered(40, 50) + "new\n");
}

// The job is one rotation behind.
TEST_P(TailChange, ARotationMayComeAtAnyMoment) {
  for (int from = 0; from < 120; ++from) {
    TailRig rig("");
    const auto move = [&](const char* a, const char* b) {
      return [=, &rig] { rig.disk.move(rig.log + a, rig.log + b); };
    };
    rig.disk.append(rig.log, numbered(0, 10));
    rig.step(numbered(0, 1).size());
    move("", ".2")();
    rig.put("/d/app.log.1", numbered(10, 20));
    rig.put(rig.log, numbered(20, 30));
    rig.busy.start(from,
                   {move(".2", ".3"), move(".1", ".2"), move("", ".1"), [&] { rig.put(rig.log, numbered(30, 40)); }});
    const std::string first = after(rig);
    ASSERT_EQ(first + rig.take(20 * kSecond), numbered(1, 40)) << "from call " << from;
  }
}

TEST(Tail, ACopyAndATruncationMayComeAtAnyMoment) {
  for (int from = 0; from < 120; ++from) {
    TailRig rig(from % 2 ? numbered(0, 2) : "");
    rig.rewrite(numbered(0, 10));
    const std::vector<std::function<void()>> steps = {[&] { rig.put("/d/app.log.1", numbered(0, 5)); },
                                                      [&] { rig.disk.append("/d/app.log.1", numbered(5, 10)); },
                                                      [&] { rig.rewrite(""); }, [&] { rig.rewrite(numbered(10, 30)); }};
    const std::function<void()> at_once = [&] { std::ranges::for_each(steps, [](const auto& act) { act(); }); };
    rig.busy.start(from / 4, from % 4 < 2 ? steps : std::vector{at_once});
    ASSERT_EQ(rig.take(10 * kSecond), numbered(0, 30)) << "case " << from;
  }
}

TEST(Tail, ALogMayBeRotatedWhileTheJobStarts) {
  TailRig rig("one\n");
  rig.graph.files = {{rig.log, rig.graph.files[0].at_start}};
  rig.disk.move(rig.log, "/d/app.log.1");
  EXPECT_TRUE(note_head(&rig.graph.files[0], &rig.busy).ok());
  rig.put(rig.log, "two\n");
  rig.restart();
  EXPECT_EQ(rig.take(), "one\ntwo\n");
}

TEST(Tail, AFileIsNotIdentifiedByAFragmentOfItsFirstLine) {
  TailRig rig("one\n");
  rig.disk.move(rig.log, "/d/app.log.3");
  rig.put(rig.log, "t");
  EXPECT_EQ(rig.take(), "one\n");
  rig.put("/d/app.log.2", "two\n");
  rig.rewrite("three\n");
  rig.disk.move(rig.log, "/d/app.log.1");
  rig.put(rig.log, "f");
  rig.restart();
  EXPECT_EQ(rig.take(), "two\nthree\n");
  rig.disk.append(rig.log, "our\n");
  EXPECT_EQ(rig.take(), "four\n");
}

TEST(Tail, ALossIsReportedOnlyIfLinesWereUnread) {
  TailRig rig("one\n");
  rig.take();
  rig.rewrite("two\nthree\n");
  rig.look();
  rig.age();
  EXPECT_EQ(rig.step(4) + rig.notes, "two\n");
  rig.rewrite("four\n");
  EXPECT_TRUE(rig.take().starts_with("four\nlines of /d/app.log are lost: at least 6 bytes"));
}

TEST(Tail, WhatIsLeftIsReadThoughTheFileBeforeItIsGone) {
  TailRig rig("one\n");
  rig.take();
  rig.put("/d/app.log.2", "two\n");
  rig.put("/d/app.log.1", "three\n");
  rig.put(rig.log, "four\n");
  rig.restart();
  EXPECT_TRUE(rig.take().starts_with("two\nthree\nfour\n/d/app.log was replaced while the job was stopped"));
}

TEST_P(TailChange, ALogThatLostItsEndStopsTheJob) {
  TailRig rig(numbered(0, 30));
  rig.take();
  rig.rewrite(numbered(0, 15) + "z");
  EXPECT_EQ(after(rig), "/d/app.log is now shorter than the part already read");
}

TEST_P(TailChange, ARestoredLogGoesOnWhereItWas) {
  for (const int size : {1, 9, 400}) {
    TailRig rig(numbered(0, size) + "ha");
    rig.take();
    rig.put(rig.log, numbered(0, size) + "half\n");
    if (size > 1) rig.put("/d/app.log.1", "older than the job, and restored too\n");
    EXPECT_EQ(after(rig), "half\n") << size;
    EXPECT_EQ(rig.take(70 * kSecond), "");
  }
}

TEST(Tail, ALogThatIsSlowlyWrittenBackGoesOnWhereItWas) {
  TailRig rig(numbered(0, 900));
  rig.take();
  rig.rewrite("");
  for (int i = 0; i < 900; i += 100) {
    EXPECT_EQ(rig.take(kSecond / 2), "");
    rig.disk.append(rig.log, numbered(i, i + 100));
  }
  rig.disk.append(rig.log, "new\n");
  EXPECT_EQ(rig.take(), "new\n");
}

TEST_P(TailChange, AnEditedLogGoesOnBehindTheLinesLastRead) {
  for (const std::string& edited : {numbered(5, 400), "title\n" + numbered(0, 400), numbered(0, 398),
                                    numbered(0, 396) + "redacted\n" + numbered(397, 400)}) {
    for (const bool in_place : {false, true}) {
      TailRig rig(numbered(0, 400));
      rig.take();
      in_place ? rig.rewrite(edited + "new\n") : rig.put(rig.log, edited + "new\n");
      EXPECT_EQ(after(rig), absl::StrCat("new\n/d/app.log was edited; resuming after the lines last read, at byte ",
                                         edited.size(), "\n"));
    }
  }
}

TEST(Tail, LinesThatRecurDoNotMakeANewLogAnEditedOne) {
  TailRig rig("monday\nping\npong\nping\npong\n");
  rig.take();
  rig.rewrite("tuesday\nping\npong\nping\npong\n");
  EXPECT_EQ(rig.take(), "tuesday\nping\npong\nping\npong\n");
}

TEST(Tail, ANewLogWithTheOldLinesFarApartIsNoEdit) {
  TailRig rig(numbered(0, 400));
  rig.take();
  std::string second = "title\n" + numbered(0, 392);
  for (int last = 392; last < 400; ++last) second += numbered(last, last + 1) + numbered(last * 100, last * 100 + 50);
  rig.rewrite(second);
  EXPECT_EQ(rig.take(), second);
}

TEST_P(TailChange, HolesAreSkippedAndSingleNulsStay) {
  const std::string hole(3 << 20, '\0'), binary("a\0b\n", 4);
  TailRig rig(hole + "one\n");
  EXPECT_EQ(rig.take(), "one\n");
  rig.put("/d/app.log.1.gz", gzipped(hole + "one\ntwo\n"));
  rig.rewrite(hole + std::string(8, '\0') + "three\ntorn" + hole + binary);
  EXPECT_EQ(after(rig), "two\nthree\ntorn\n" + binary);
}

TEST_P(TailChange, APreallocatedLogComesOnce) {
  TailRig rig(std::string(2 << 20, '\0'));
  const std::string text = numbered(0, 400);
  std::string all = rig.take();
  for (size_t at = 0; at < text.size(); at += 1001) {
    rig.disk.overwrite(rig.log, at, text.substr(at, 1001));
    all += after(rig);
  }
  rig.disk.move(rig.log, "/d/app.log.1");
  rig.put(rig.log, "new\n" + std::string(100, '\0'));
  EXPECT_EQ(all + after(rig), text + "new\n");
}

TEST_P(TailChange, LogsJoinAndRotatedFilesThatMatchComeOnce) {
  for (const char* name : {"/d/app.log.1", "/d/app-20261218.log", "/d/renamed.log"}) {
    TailRig rig("one\n");
    rig.follow_folder();
    rig.take();
    rig.put("/d/b.log", "one\n");
    EXPECT_EQ(after(rig), "one\n");
    rig.disk.append(rig.log, "two\n");
    rig.disk.move(rig.log, name);
    rig.put(rig.log, "three\n");
    EXPECT_EQ(after(rig), "two\nthree\n") << name;
    EXPECT_EQ(rig.take(70 * kSecond), "") << name;
    rig.disk.append(rig.log, "four\n");
    EXPECT_EQ(rig.take(), "four\n");
    EXPECT_EQ(after(rig), "") << name;
  }
}

TEST(Tail, RecordsHoldWhatChangedAndDeletedLogsAreForgotten) {
  TailRig rig("one\n");
  rig.follow_folder();
  for (int i = 0; i < 20; ++i) rig.put(absl::StrCat("/d/", i, ".log"), "x\n");
  rig.take();
  size_t marks = 0;
  for (int i = 0; i < 63; ++i) {
    rig.disk.append(rig.log, "y\n");
    EXPECT_EQ(rig.take(1), "y\n");
    marks += rig.recorded().size();
  }
  EXPECT_LE(marks, 2 * 63u);
  for (int i = 0; i < 20; ++i) rig.remove(absl::StrCat("/d/", i, ".log"));
  EXPECT_EQ(rig.take(70 * kSecond), "");
  rig.disk.append(rig.log, "z\n");
  rig.take();
  EXPECT_TRUE(rig.records.back().position.record->whole && rig.recorded().size() == 1);
}

TEST(Tail, ASplitIsReadAgainWhereverItsFileIs) {
  const std::string text = numbered(0, 9000);
  TailRig rig(text);
  rig.take();
  rig.put("/d/app-20261218.log.gz", gzipped(text));
  rig.remove(rig.log);
  rig.restart();
  EXPECT_TRUE(rig.replay(0) == text);
  rig.remove("/d/app-20261218.log.gz");
  rig.restart();
  EXPECT_EQ(rig.replay(0), "a file previously read as /d/app.log no longer exists");
  rig.put(rig.log, "");
  EXPECT_TRUE(rig.replay(0).starts_with("lines of /d/app.log are lost"));
}

TEST_P(TailChange, ALogThatWasReplacedByItsCopyIsRotated) {
  TailRig rig(numbered(0, 9000));
  rig.take();
  rig.put(rig.log, numbered(0, 9002));
  EXPECT_EQ(rig.take(), numbered(9000, 9002));
  rig.put("/d/app.log.20261221", numbered(0, 9002));  // Somebody's copy.
  rig.disk.move(rig.log, "/d/app.log.1");
  rig.put(rig.log, "new\n");
  EXPECT_EQ(after(rig), "new\n");
  EXPECT_TRUE(rig.replay(0) == numbered(0, 9000));
}

TEST(Tail, AMirroredLogMayGetItsFirstInodeBack) {
  TailRig rig(numbered(0, 9));
  rig.take();
  rig.disk.move(rig.log, "/d/spare");
  rig.put(rig.log, numbered(0, 12));
  EXPECT_EQ(rig.take(), numbered(9, 12));
  rig.disk.append("/d/spare", numbered(9, 15));
  rig.disk.move("/d/spare", rig.log);
  rig.restart();
  EXPECT_EQ(rig.take(), numbered(12, 15));
}

TEST_P(TailChange, ANewLogWithTheSameClosingLinesIsNoEdit) {
  for (const int closing : {4, 30}) {
    for (const int size : {2, 200}) {
      const std::string footer = numbered(900, 900 + closing), second = numbered(400, 400 + size) + footer;
      TailRig rig(numbered(0, 400) + footer);
      rig.take();
      rig.rewrite(second);
      EXPECT_TRUE(after(rig).starts_with(second + "/d/app.log contains the lines last read, but"))
          << closing << " " << size;
    }
  }
}

TEST_P(TailChange, ALogMayLoseItsFrontSeveralTimes) {
  TailRig rig(numbered(0, 400));
  rig.take();
  int end = 400;
  for (const int first : {280, 290, 350}) {
    rig.put(rig.log, numbered(first, ++end));
    EXPECT_TRUE(after(rig).starts_with(numbered(end - 1, end) + "/d/app.log was edited")) << first;
  }
}

TEST(Tail, AnEmptyLogIsFilledAndRotatedWhileTheJobIsStopped) {
  TailRig rig("");
  rig.take();
  rig.put("/d/app-2026-12-24.log", "one\n");
  rig.put("/d/app.8081.log", "of a second server\n");
  rig.put(rig.log, "two\n");
  rig.restart();
  EXPECT_EQ(rig.take(),
            "one\ntwo\n/d/app.8081.log is treated as a separate log, not as a rotated file of /d/app.log\n");
}

TEST_P(TailChange, NumbersBeforeTheExtensionMayRiseOrFall) {
  for (const auto& [first, second] :
       {std::pair<std::string, std::string>{".1", ".2"}, {"-1", "-2"}, {".2026-12-24.10", ".2026-12-25.0"}}) {
    TailRig rig("one\n");
    rig.take();
    rig.disk.move(rig.log, "/d/app" + first + ".log");
    rig.put("/d/app" + second + ".log", "two\n");
    rig.put(rig.log, "three\n");
    EXPECT_EQ(after(rig), "two\nthree\n") << first;
  }
}

TEST_P(TailChange, TheFirstLogOfAPatternIsRotatedUnseen) {
  TailRig rig("");
  rig.remove(rig.log);
  rig.graph.files.clear();
  rig.follow_folder();
  rig.restart();
  rig.take();
  rig.put("/d/app.log.1", "one\n");
  rig.put(rig.log, "two\n");
  EXPECT_TRUE(after(rig).starts_with(GetParam() ? "one\ntwo\n/d/app.log appeared while" : "one\ntwo\n"));
}

TEST_P(TailChange, AProgramStartsAgainWithItsUsualFirstLines) {
  for (const std::string& banner : {std::string(900, '=') + "\n", numbered(0, 5)}) {
    TailRig rig(banner + numbered(5, 40));
    rig.take();
    rig.rewrite(banner);
    EXPECT_TRUE(after(rig).starts_with(banner + "/d/app.log starts as before"));
    EXPECT_TRUE(rig.failure.ok());
  }
}

TEST_P(TailChange, ACopyNamedOldIsARotatedFileOrABackup) {
  TailRig rig(numbered(0, 10));
  rig.follow_folder();
  rig.take();
  for (const int at : {0, 20}) {
    rig.put("/d/app.log.old", numbered(at, at + 20));
    rig.rewrite(numbered(at + 20, at + 30));
    EXPECT_EQ(after(rig), numbered(at + 10, at + 30));
  }
  rig.put("/d/app.log.old", numbered(40, 50));
  rig.rewrite(numbered(41, 51));
  EXPECT_TRUE(after(rig).starts_with(numbered(50, 51) + "/d/app.log was edited"));
}

TEST(Tail, TheLimitOfOpenFilesIsNamed) {
  TailRig rig("one\n");
  rig.busy.open_error = absl::InternalError("open /d/app.log: Too many open files");
  rig.busy.open_error.SetPayload(io::kOpenFileLimitPayload, absl::Cord("1"));
  EXPECT_TRUE(rig.take().starts_with("following these logs exceeds the limit on open files"));
}

TEST(Tail, TheRecordOfAnEarlierVersionIsResumed) {
  TailRig rig("long gone\n");
  const auto former = [&](uint32_t number, const std::string& path, const std::string& text) {
    rig.put(path, text);
    const io::FileStat stat = rig.process.directory->stat(path).value();
    return TailMark{.number = number,
                    .inode = stat.inode,
                    .mtime_ns = stat.mtime_ns,
                    .head_bytes = 4,
                    .head_crc = crc32c(text.substr(0, 4))};
  };
  rig.records = {{{{7, 3, 0, 4}, {8, 4, 0, 4}},
                  {.former_marks = {former(3, "/d/app.log.2", "one\n"), former(4, "/d/app.log.1", "two\nthree\n")}}}};
  rig.put(rig.log, "four\n");
  rig.restart();
  EXPECT_EQ(rig.replay(0), "one\n");
  EXPECT_EQ(rig.take(), "three\nfour\n");
}

struct RecordsRig : TailRig {
  explicit RecordsRig(const std::string& content) : TailRig(content) {
    graph.source.multiline = "indent";
    restart();
  }
};

TEST(TailRecords, TheLastRecordWaitsForTheQuietTimeAlsoAfterARestart) {
  RecordsRig rig("first\nsecond\n at a\n");
  EXPECT_EQ(rig.take(kSecond / 2), "first\n");
  rig.restart();
  rig.disk.append(rig.log, " at b\n");
  EXPECT_EQ(rig.take(kSecond / 2), "");
  EXPECT_EQ(rig.take(), "second\n at a\n at b\n");
  rig.disk.append(rig.log, " late\n");
  rig.restart();
  EXPECT_EQ(rig.replay(1), "second\n at a\n at b\n");
  EXPECT_EQ(rig.take(), " late\n");
}

TEST(TailRecords, AnUnfinishedLineHoldsItsRecordBack) {
  RecordsRig rig("first\n at a\n at");
  EXPECT_EQ(rig.take(), "");
  rig.disk.append(rig.log, " b\n");
  EXPECT_EQ(rig.take(), "first\n at a\n at b\n");
}

TEST(TailRecords, TheLastRecordOfARotatedFileComesBeforeTheNextFile) {
  for (const bool copies : {false, true}) {
    const std::string old = numbered(0, 9) + "last\n at a\n";
    RecordsRig rig(old);
    EXPECT_EQ(rig.take(kSecond / 5), numbered(0, 9));
    if (copies) {
      rig.put(rig.log + ".1", old);
      rig.rewrite("new\n at b\nnewer\n");
    } else {
      rig.disk.move(rig.log, rig.log + ".1");
      rig.put(rig.log, "new\n at b\nnewer\n");
    }
    EXPECT_EQ(rig.take(), "last\n at a\nnew\n at b\nnewer\n") << copies;
  }
}
}  // namespace
}  // namespace rs
