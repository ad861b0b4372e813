// A batch program: what it is given, what becomes of what it writes, and what its end means (E15).
#include "engine/program/program_work.h"

#include <gtest/gtest.h>

#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "io/sim/children.h"

namespace rs {
namespace {
class Collected : public Emitter {
 public:
  Status emit(const Batch& batch) override {
    for (const Run& run : batch.runs) text += batch.text.substr(run.begin, run.end - run.begin);
    longest = std::max(longest, batch.text.size());
    return Ok();
  }
  std::string text;
  size_t longest = 0;
};

class ProgramWorkTest : public testing::Test {
 protected:
  void program(std::vector<std::string> argv, std::vector<int> ok_exits = {0}) {
    spec_.program = ProgramSpec{.argv = std::move(argv), .ok_exits = std::move(ok_exits), .stage = "the stage"};
    work_ = make_program_work(spec_, &chain_, view_.get(), &clock_);
  }
  // A program that fails `failures` times, each time behind some output, then copies.
  void fails_first(uint64_t failures) {
    children_.add("flaky", [this, failures](const std::vector<std::string>&) {
      return [this, failures](const io::ProgramIo& io) {
        io.out->append(io.input);
        const bool fails = io.at_end && ++tries_ <= failures;
        if (fails) io.err->append("no luck\n");
        return fails ? io::ProgramStep{io::ProgramState::kEnded, 3} : io::ProgramStep{};
      };
    });
    program({"flaky"});
  }
  void give(uint64_t epoch, uint64_t split, const std::string& text) {
    work_->chunk(0, make_chunk(Epoch(epoch), {TaskId(0), split, 0}, PayloadKind::kLines, text,
                               static_cast<uint32_t>(std::count(text.begin(), text.end(), '\n'))));
  }
  // Until the epoch is done, the time going on as the work asks for it.
  Status run(uint64_t epoch, bool final = false) {
    work_->seal();
    for (int i = 0; i < 100'000; ++i) {
      io::Wake wake;
      const StatusOr<bool> done = work_->run({.epoch = Epoch(epoch), .final = final}, &wake);
      if (!done.ok() || *done) return done.status();
      if (wake.kind == io::Wake::Kind::kAt) clock_.spend(std::max<int64_t>(0, wake.at_ns - clock_.now_ns()));
    }
    return absl::DeadlineExceededError("the program does not end");
  }
  std::string ran(uint64_t epoch, bool final = false) {
    const Status status = run(epoch, final);
    EXPECT_TRUE(status.ok()) << status;
    return std::exchange(out_.text, "");
  }

  io::SimClock clock_;
  io::Processes processes_;
  io::Trace trace_{&clock_};
  io::SimChildren children_{1, &clock_, &processes_, &trace_};
  std::unique_ptr<io::Children> view_ = children_.view(processes_.start());
  Collected out_;
  Chain chain_{TaskSpec(), &out_};
  TaskSpec spec_;
  std::unique_ptr<StatefulOperator> work_;
  uint64_t tries_ = 0;
};

TEST_F(ProgramWorkTest, EachEpochIsOneProcessAndTheNextOneIsStartedAlready) {
  children_.add("cat", io::standard_programs().at("count"));  // Under this name it is not checked.
  program({"cat"});
  give(1, 0, "a\nb\n");
  EXPECT_EQ(ran(1), "2\n");
  give(2, 1, "c\n");
  EXPECT_EQ(ran(2), "1\n") << "nothing is kept between epochs";
  EXPECT_EQ(children_.counts().started, 3u);
  give(3, 2, "d\n");
  EXPECT_EQ(ran(3, true), "1\n");
  EXPECT_EQ(children_.counts().started, 3u) << "behind the final epoch there is none";
}

TEST_F(ProgramWorkTest, TheFirstBatchIsCheckedAndThenTheFirstLongOne) {
  program({"upper"});
  uint64_t epoch = 0;
  const auto is_checked = [&](size_t lines) {
    const uint64_t before = children_.counts().ended;
    give(++epoch, 0, std::string(lines, '\n'));
    EXPECT_EQ(ran(epoch), std::string(lines, '\n')) << "the output of trials goes nowhere";
    return children_.counts().ended > before + 1;
  };
  EXPECT_TRUE(is_checked(1));
  EXPECT_FALSE(is_checked(99));
  EXPECT_TRUE(is_checked(100));
  EXPECT_FALSE(is_checked(1000));
}

TEST_F(ProgramWorkTest, AnEmptyEpochStartsNothing) {
  program({"exit", "9"});
  EXPECT_EQ(ran(1), "");
  EXPECT_EQ(ran(2, true), "");
  EXPECT_EQ(children_.counts().started, 0u);
}

TEST_F(ProgramWorkTest, TheInputIsInTheOrderOfTheSplits) {
  program({"cat"});
  give(1, 2, "third\n");
  give(1, 0, "first\n");
  give(1, 1, "second, piece 1\n");
  give(1, 1, "second, piece 2\n");
  EXPECT_EQ(ran(1), "first\nsecond, piece 1\nsecond, piece 2\nthird\n");
}

TEST_F(ProgramWorkTest, WhatIsDiscardedIsNotGiven) {
  program({"cat"});
  give(1, 0, "half of an epoch\n");
  work_->discard();
  give(1, 0, "whole\n");
  EXPECT_EQ(ran(1), "whole\n");
}

TEST_F(ProgramWorkTest, TheNextEpochWaitsInItsOwnOverlay) {
  program({"cat"});
  give(1, 0, "one\n");
  work_->seal();
  give(2, 1, "two\n");
  io::Wake wake;
  StatusOr<bool> done = false;
  for (int i = 0; i < 1000 && done.ok() && !*done; ++i) {
    done = work_->run({.epoch = Epoch(1)}, &wake);
    clock_.spend(1'000'000);
  }
  EXPECT_EQ(std::exchange(out_.text, ""), "one\n");
  EXPECT_EQ(ran(2), "two\n");
}

TEST_F(ProgramWorkTest, AnyBytesComeBackAndTheLastLineEnds) {
  const std::string bytes("\n\0\xff\r\n\x80\n", 7);
  program({"cat"});
  give(1, 0, bytes);
  EXPECT_EQ(ran(1), bytes);
  children_.add("open", [](const std::vector<std::string>&) {
    return [](const io::ProgramIo& io) {
      if (io.at_end) io.out->append("no line end");
      return io::ProgramStep{};
    };
  });
  program({"open"});
  give(2, 0, "x\n");
  EXPECT_EQ(ran(2, true), "no line end\n");
}

TEST_F(ProgramWorkTest, MuchOutputLeavesInBatchesThatEndWithALine) {
  std::string text;
  while (text.size() < 3 * kChunkBytes) text += std::string(1000, 'x') + "\n";
  text += std::string(2 * kChunkBytes, 'y') + "\nlast\n";
  program({"cat"});
  give(1, 0, text);
  EXPECT_TRUE(ran(1) == text);
  EXPECT_LE(out_.longest, 2 * kChunkBytes + 1001) << "one line too many at the most";
}

TEST_F(ProgramWorkTest, AFailedTryLeavesNothingAndTheNextOneWaitsLonger) {
  for (uint64_t failures = 1; failures <= 3; ++failures) {
    tries_ = 0;
    fails_first(failures);
    const int64_t before = clock_.now_ns();
    give(failures, 0, "a\nb\n");
    EXPECT_EQ(ran(failures), "a\nb\n") << "once, after " << failures;
    EXPECT_EQ(work_->counts().retries, failures);
    EXPECT_GE(clock_.now_ns() - before, 50'000'000 * ((1 << failures) - 1));
  }
}

TEST_F(ProgramWorkTest, TheFourthFailureStopsTheJob) {
  fails_first(4);
  give(7, 12, "a\n");
  const Status status = run(7);
  ASSERT_EQ(error_id(status), ErrorId::kProgramFailed);
  EXPECT_EQ(out_.text, "");
  const ErrorReport report = report_of(status);
  EXPECT_EQ(report.message, "stage \"the stage\" failed; stopping the job");
  const ErrorDetails details = {
      {"where", "epoch 7, split 12 onward"}, {"program", "flaky  exit 3"}, {"stderr", "no luck"}};
  ASSERT_EQ(report.details.size(), 4u);
  EXPECT_TRUE(std::equal(details.begin(), details.end(), report.details.begin()));
}

TEST_F(ProgramWorkTest, EachEpochHasFourTries) {
  fails_first(3);
  give(1, 0, "a\n");
  EXPECT_EQ(ran(1), "a\n");
  tries_ = 0;
  give(2, 1, "b\n");
  EXPECT_EQ(ran(2), "b\n");
  EXPECT_EQ(work_->counts().retries, 6u);
}

TEST_F(ProgramWorkTest, AProgramThatHangsIsKilledAtItsTimeout) {
  program({"hang", "0"});
  work_ = make_program_work(spec_, &chain_, view_.get(), &clock_, {.limits = {.timeout_ms = 100}});
  give(1, 0, "a\n");
  EXPECT_EQ(report_of(run(1)).details.at(1).second, "hang 0  killed: it took longer than --batch-timeout");
  EXPECT_EQ(work_->counts().retries, 3u);
}

TEST_F(ProgramWorkTest, WhichExitsAreGood) {
  struct Row {
    std::vector<std::string> argv;
    std::vector<int> ok_exits;
    const char* how;  // "": good
  };
  const Row rows[] = {
      {{"exit", "0"}, {0}, ""},
      {{"exit", "1"}, {0}, "exit 1  exit 1"},
      {{"exit", "1"}, {0, 1}, ""},
      {{"exit", "2"}, {0, 1}, "exit 2  exit 2"},
      {{"exit", "0"}, {1}, "exit 0  exit 0"},
      {{"crash", "0"}, {0}, "crash 0  signal 11"},
  };
  uint64_t epoch = 0;
  for (const Row& row : rows) {
    program(row.argv, row.ok_exits);
    give(++epoch, 0, "a\n");
    const Status status = run(epoch);
    EXPECT_EQ(status.ok() ? "" : report_of(status).details.at(1).second, row.how);
  }
}

TEST_F(ProgramWorkTest, AProgramThatReadsOnlyApartIsFineAndIsSaid) {
  children_.faults().pipe_bytes = 4;
  children_.add("cut", io::standard_programs().at("head"));  // Under this name it is not checked.
  program({"cut", "1"});
  give(1, 0, "a\nb\nc\nd\ne\nf\ng\nh\n");
  EXPECT_EQ(ran(1, true), "a\n");
  EXPECT_EQ(work_->counts().unread, 1u);
  EXPECT_EQ(work_->counts().retries, 0u);
}

TEST_F(ProgramWorkTest, AProgramThatIsNotThere) {
  struct Row {
    std::string meant, next;
  };
  for (const Row& row : {Row{"", "check the name and PATH; for a program in the current directory, write ./none"},
                         Row{"did you mean the verb grep?", "did you mean the verb grep?"}}) {
    program({"none", "-x"});
    spec_.program->meant = row.meant;
    give(1, 0, "a\n");
    const Status status = run(1);
    ASSERT_EQ(error_id(status), ErrorId::kProgramStart);
    const ErrorReport report = report_of(status);
    EXPECT_EQ(report.message, "stage \"the stage\" could not be started: none: no such program");
    EXPECT_EQ(report.details, (ErrorDetails{{"program", "none -x"}, {"next", row.next}}));
  }
}

TEST_F(ProgramWorkTest, OnlyTheEndOfALongComplaintIsShown) {
  children_.add("talks", [](const std::vector<std::string>&) {
    return [](const io::ProgramIo& io) {
      if (io.at_end) io.err->append("the begin\n" + std::string(1500, '.') + "the end\n\n");
      return io.at_end ? io::ProgramStep{io::ProgramState::kEnded, 1} : io::ProgramStep{};
    };
  });
  program({"talks"});
  give(1, 0, "a\n");
  const std::string shown = report_of(run(1)).details.at(2).second;
  EXPECT_LE(shown.size(), 1000u);
  EXPECT_TRUE(shown.ends_with("the end"));
}

// Its program fails on the line "bad", and on every line until back_ns_. It always accepts empty input.
class ProgramOutageTest : public ProgramWorkTest, JobEvents, ChunkSink {
 protected:
  void begin(RetryTime retry, bool quarantines, bool on_cluster = false) {
    children_.add("cut", [this](const std::vector<std::string>&) {  // Under this name it is not checked.
      return [this, seen = std::string()](const io::ProgramIo& io) mutable {
        seen += io.input;
        io.out->append(io.input);
        const bool fails = !seen.empty() && (clock_.now_ns() < back_ns_ || seen.find("bad") != std::string::npos);
        if (fails) io.err->append("Traceback\nno database\n");
        return fails ? io::ProgramStep{io::ProgramState::kEnded, 1} : io::ProgramStep{};
      };
    });
    program({"cut"});
    const OutagePolicy outage{.retry = retry, .on_cluster = on_cluster, .events = this};
    work_ = make_program_work(spec_, &chain_, view_.get(), &clock_,
                              {.quarantine = quarantines ? &router_ : nullptr, .outage = outage});
  }
  JobEvents* events() { return this; }
  void away_for(int64_t seconds) { back_ns_ = clock_.now_ns() + seconds * kSecond; }
  uint64_t quarantined_lines() {
    router_.flush_lines();
    return rows_;
  }
  std::vector<std::string> notes_;
  std::string cause_;

 private:
  void task_finished(TaskId) override {}
  void task_drained(TaskId) override {}
  void task_failed(TaskId, Status) override { RS_CHECK(false, "an operator returns its errors"); }
  void task_noted(TaskId, const std::string& text) override { notes_.push_back(text); }
  void task_waits(TaskId, const std::string& cause) override { cause_ = cause; }
  void made(size_t out, Chunk chunk) override {
    RS_CHECK(out == 0, "the router has only the quarantine");
    rows_ += chunk.tuples;
  }

  const TaskSpec refusing_{.outputs = {{.channels = {ChannelId(0)}, .refused = true}}};
  ChunkRouter router_{refusing_, this};
  int64_t back_ns_ = 0;
  uint64_t rows_ = 0;
};

TEST_F(ProgramOutageTest, AnEarlierJobIsWarnedOfAProgramThatDropsRepeatedLines) {
  children_.add("once", [](const std::vector<std::string>&) {
    return [input = std::string()](const io::ProgramIo& io) mutable {
      input += io.input;
      if (io.at_end) io.out->append(input == "a\nb\na\nb\n" ? "a\nb\n" : input);
      return io::ProgramStep{};
    };
  });
  program({"once"});
  for (const bool refuses : {true, false}) {
    work_ = make_program_work(
        spec_, &chain_, view_.get(), &clock_,
        {.tries_repeated_lines = true, .refuses_repeated_lines = refuses, .outage = {.events = events()}});
    out_.text.clear();
    give(1, 0, "a\nb\n");
    EXPECT_EQ(run(1).ok(), !refuses);
    EXPECT_EQ(notes_.size(), refuses ? 0U : 1U);
  }
  EXPECT_EQ(out_.text, "a\nb\n");
}

TEST_F(ProgramOutageTest, AnOutageIsWaitedOutAndReported) {
  begin({.for_ms = 60'000}, false);
  away_for(20);
  give(1, 0, "a\n");
  EXPECT_EQ(ran(1), "a\n");
  EXPECT_EQ(notes_, (std::vector<std::string>{"waiting: cut  exit 1 (no database); retrying for up to 60 s",
                                              "the program works again"}));
  EXPECT_EQ(cause_, "");
  EXPECT_LT(work_->counts().retries, 15U) << "the pauses grow";
}

TEST_F(ProgramOutageTest, EachOutageGetsTheWholeRetryTimeAndNoMore) {
  begin({.for_ms = 10'000}, false);
  for (uint64_t epoch = 1; epoch <= 2; ++epoch) {
    away_for(10);
    give(epoch, 0, "a\n");
    EXPECT_EQ(ran(epoch), "a\n");
  }
  away_for(11);
  give(3, 0, "a\n");
  EXPECT_EQ(error_id(run(3)), ErrorId::kProgramFailed);
}

TEST_F(ProgramOutageTest, AnEndlessJobRetriesWithoutLimit) {
  begin({.endless = true}, true);
  give(1, 0, "a\n");
  EXPECT_EQ(ran(1), "a\n");
  away_for(600);
  give(2, 0, "b\nbad\nc\n");
  EXPECT_EQ(ran(2), "b\nc\n");
  EXPECT_EQ(quarantined_lines(), 1U);
}

TEST_F(ProgramOutageTest, OnAClusterTheTaskFailsAndQuarantinesNothing) {
  begin({.endless = true}, true, true);
  give(1, 0, "a\n");
  EXPECT_EQ(ran(1), "a\n");
  away_for(600);
  give(2, 0, "b\n");
  EXPECT_EQ(error_id(run(2)), ErrorId::kProgramFailed);
  EXPECT_EQ(quarantined_lines(), 0U);
}

TEST_F(ProgramOutageTest, TheFirstFewLinesWaitForTheRetryTimeBeforeTheyAreBlamed) {
  begin({.for_ms = 60'000}, true, true);
  away_for(50);
  give(1, 0, "a\nb\n");
  EXPECT_EQ(ran(1), "a\nb\n");
  begin({.for_ms = 60'000}, true, true);
  const int64_t before_ns = clock_.now_ns();
  give(1, 0, "bad\n");
  EXPECT_EQ(ran(1), "");
  EXPECT_GE(clock_.now_ns() - before_ns, 60 * kSecond);
  EXPECT_EQ(quarantined_lines(), 1U);
}

TEST_F(ProgramOutageTest, TheWitnessSurvivesEmptyEpochsAndARestart) {
  begin({}, false);
  give(1, 0, "a\n");
  EXPECT_EQ(ran(1), "a\n");
  EXPECT_EQ(ran(2), "");
  const std::string logged = *work_->changes().at(0).payload;
  begin({.for_ms = 60'000}, true);
  work_->recall(logged);
  give(3, 0, "bad\n");
  EXPECT_EQ(ran(3), "");
  EXPECT_EQ(quarantined_lines(), 1U);
  EXPECT_TRUE(notes_.empty()) << "nothing was waited for";
}
}  // namespace
}  // namespace rs
