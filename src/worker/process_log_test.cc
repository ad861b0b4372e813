#include "worker/process_log.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "io/file.h"
#include "io/real/real.h"

namespace rs {
namespace {
// The lines of a log, without their times.
class ProcessLogTest : public testing::Test {
 protected:
  ProcessLogTest() {
    graph_.tasks = {{.name = "grep.0"}};
    directory_->remove(path_).IgnoreError();
    EXPECT_TRUE(open_log({path_}, LogLevel::kInfo).ok());
  }
  ~ProcessLogTest() override {
    EXPECT_TRUE(open_log({}, LogLevel::kWarn).ok());
    EXPECT_TRUE(directory_->remove(path_).ok());
  }
  std::string lines() {
    const std::string text = io::read_whole(path_, 1 << 20, directory_.get()).value();
    std::string without_times;
    for (size_t at = 0; at < text.size();) {
      const size_t end = text.find('\n', at) + 1;
      without_times += text.substr(text.find(' ', at) + 1, end - text.find(' ', at) - 1);
      at = end;
    }
    return without_times;
  }
  void say(Body body) { log_.sent({ChannelId(0), 1, TaskId(0), Incarnation(1), std::move(body)}); }
  static Chunk chunk(uint64_t epoch, const std::string& lines, uint64_t tuples) {
    return make_chunk(Epoch(epoch), {}, PayloadKind::kLines, lines, tuples);
  }

  const std::string path_ =
      testing::TempDir() + absl::StrCat("process_log_test.", ::testing::UnitTest::GetInstance()->random_seed());
  const std::unique_ptr<io::Directory> directory_ = io::real_directory();
  Graph graph_;
  ProcessLog log_{graph_};
};

TEST_F(ProcessLogTest, ALifeThatGoesOn) {
  log_.started(TaskId(0), Epoch(7));
  say(Data{0, chunk(6, "six\n", 1)});
  say(End{Epoch(6), 1});
  say(End{.epoch = Epoch(7), .replay = true});
  say(Data{0, chunk(8, "a line\nanother one\n", 2)});
  say(Compared{Epoch(3)});
  log_.tick();
  TaskCounters counters;
  counters.tuples_in.set(5);
  counters.tuples_out.set(3);
  log_.ended(TaskId(0), counters, true);
  EXPECT_EQ(lines(),
            "info task resumes task=grep.0 behind_epoch=7\n"
            "info output task=grep.0 epoch=8 line=\"a line\"\n"
            "info output task=grep.0 epoch=8 line=\"another one\"\n"
            "info replayed task=grep.0 epochs=2 tuples=1\n"
            "info duplicates rejected task=grep.0 epochs=1\n"
            "info task has finished task=grep.0 tuples_in=5 tuples_out=3 rejected_duplicates=\"1 epochs\"\n");
}

TEST_F(ProcessLogTest, ManyOutputsAreASampleAndItSaysSo) {
  log_.started(TaskId(0), Epoch(0));
  std::string many;
  for (int i = 0; i < 1000; ++i) absl::StrAppend(&many, i, "\n");
  say(Data{0, chunk(1, many, 1000)});
  log_.ended(TaskId(0), TaskCounters(), false);
  const std::string text = lines();
  EXPECT_TRUE(text.starts_with("info task begins task=grep.0 behind_epoch=0\n"));
  EXPECT_NE(text.find("line=9\n"), std::string::npos);
  EXPECT_EQ(text.find("line=10\n"), std::string::npos);
  EXPECT_NE(text.find("a sample stands above task=grep.0 tuples=1000 shown=10\n"), std::string::npos);
  EXPECT_TRUE(text.ends_with("rejected_duplicates=none\n"));
}
}  // namespace
}  // namespace rs
