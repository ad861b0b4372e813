#include "engine/program/whole_input_work.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "engine/selection.h"
#include "io/sim/children.h"

namespace rs {
namespace {
class WholeInputTest : public testing::Test, public Emitter {
 protected:
  // The program copies its input, and then writes "end" or fails.
  WholeInputTest() {
    children_.add("whole", [this](const std::vector<std::string>&) {
      return [this](const io::ProgramIo& io) {
        io.out->append(io.input);
        if (!io.at_end) return io::ProgramStep{};
        io.out->append("end\n");
        return io::ProgramStep{io::ProgramState::kEnded, exit_code_};
      };
    });
    spec_.program = ProgramSpec{.argv = {"whole"}, .stage = "whole", .whole_input = true};
    restart();
  }
  Status emit(const Batch& batch) override {
    for (const rs::Run& run : batch.runs) output_ += text_of(batch, run);
    return Ok();
  }
  void restart() { work_ = make_whole_input_work(spec_, &chain_, {.clock = &clock_, .children = view_.get()}, {}); }
  void give(uint64_t epoch, uint64_t split, const std::string& text) {
    RS_CHECK(text.ends_with('\n'), "a chunk has whole lines");
    work_->chunk(0, make_chunk(Epoch(epoch), {TaskId(0), split, 0}, PayloadKind::kLines, text, 1));
  }
  Status close(uint64_t epoch, bool final) {
    work_->seal();
    for (;;) {
      io::Wake wake;
      const StatusOr<bool> done = work_->run({.epoch = Epoch(epoch), .final = final}, &wake);
      if (!done.ok() || *done) return done.status();
      if (wake.kind == io::Wake::Kind::kAt) clock_.spend(std::max<int64_t>(0, wake.at_ns - clock_.now_ns()));
    }
  }

  io::SimClock clock_;
  io::Processes processes_;
  io::Trace trace_{&clock_};
  io::SimChildren children_{1, &clock_, &processes_, &trace_};
  std::unique_ptr<io::Children> view_ = children_.view(processes_.start());
  TaskSpec spec_;
  Chain chain_{spec_, this};
  std::unique_ptr<StatefulOperator> work_;
  std::string output_;
  int exit_code_ = 0;
};

TEST_F(WholeInputTest, ASnapshotAndLaterChangesRestoreTheOrderOfTheInput) {
  give(1, 1, "b\n");
  give(1, 0, "c\n");
  ASSERT_TRUE(close(1, false).ok());
  std::vector<std::string> log;
  work_->state()->snapshot([&](KeyGroup, std::string_view payload) { log.emplace_back(payload); });
  give(2, 2, "discarded\n");
  work_->discard();
  give(2, 2, "a\n");
  ASSERT_TRUE(close(2, false).ok());
  for (const Chunk& change : work_->changes()) log.push_back(*change.payload);
  EXPECT_EQ(output_, "");
  EXPECT_EQ(work_->state()->bytes(), 6u);

  restart();
  for (const std::string& payload : log) ASSERT_TRUE(work_->state()->fold(payload).ok());
  give(3, 3, "d\n");
  ASSERT_TRUE(close(3, true).ok());
  EXPECT_EQ(output_, "c\nb\na\nd\nend\n");
  EXPECT_TRUE(work_->changes().empty());
}

TEST_F(WholeInputTest, TheProgramRunsWithoutInputAndItsFailureFailsTheEpoch) {
  ASSERT_TRUE(close(1, true).ok());
  EXPECT_EQ(output_, "end\n");
  restart();
  exit_code_ = 2;
  EXPECT_EQ(error_id(close(1, true)), ErrorId::kProgramFailed);
}
}  // namespace
}  // namespace rs
