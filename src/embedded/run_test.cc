#include "embedded/run.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>

#include "base/error.h"
#include "format/pack.h"
#include "io/real/scratch_folder.h"

namespace rs {
namespace {
// Jobs in a folder of their own, as a person types them.
class RunTest : public testing::Test {
 protected:
  RunTest() { put("in", "the cat\na dog\nthe end\n"); }

  void put(const std::string& name, const std::string& content) { io::ScratchFolder::write(folder_ / name, content); }
  std::string get(const std::string& name) { return io::ScratchFolder::read(folder_ / name); }
  bool exists(const std::string& name) { return std::filesystem::exists(folder_ / name); }

  RunOptions options(const std::string& line, const std::string& state = "") {
    std::string placed = line;  // paths of a line are relative to the folder
    for (const char* scheme : {"file:", "dir:"}) {
      for (size_t at = 0; (at = placed.find(scheme, at)) != std::string::npos;) {
        at += std::string_view(scheme).size();
        placed.insert(at, folder_.path() + "/");
      }
    }
    RunOptions options{.job = parse_job(placed).value(), .line = line, .working_directory = folder_.path()};
    if (!state.empty()) options.state = folder_ / state;
    return options;
  }
  StatusOr<RunReport> run(const RunOptions& options) {
    notes_.clear();
    const auto keep = [this](const std::string& text) { notes_.push_back(text); };
    return run_job(options, {.note = keep, .warn = keep});
  }
  StatusOr<RunReport> run(const std::string& line, const std::string& state = "") { return run(options(line, state)); }
  std::optional<ErrorId> error(const RunOptions& options) { return error_id(run(options).status()); }

  io::ScratchFolder folder_;
  std::vector<std::string> notes_;
};

std::string sorted(const std::string& text) {
  std::istringstream in(text);
  std::vector<std::string> lines;
  for (std::string line; std::getline(in, line);) lines.push_back(line + "\n");
  std::sort(lines.begin(), lines.end());
  std::string all;
  for (const std::string& line : lines) all += line;
  return all;
}

constexpr char kReplace[] = "file:in | grep the | replace the THE > file:out";
constexpr char kCount[] = "file:in | words | count > file:out";
constexpr char kCounted[] = "a\t1\ncat\t1\ndog\t1\nend\t1\nthe\t2\n";

TEST_F(RunTest, FilterAndReplace) {
  for (const char* state : {"", "s"}) {
    const StatusOr<RunReport> report = run(kReplace, state);
    ASSERT_TRUE(report.ok()) << report.status();
    EXPECT_EQ(report->end, RunEnd::kFinished);
    EXPECT_EQ(report->tuples_in, 3u);
    EXPECT_EQ(report->tuples_out, 2u);
    EXPECT_EQ(report->bytes_in, 22u);
    EXPECT_EQ(get("out"), "THE cat\nTHE end\n");
    std::filesystem::remove(folder_ / "out");
  }
}

TEST_F(RunTest, WhatAStageRefusesIsKeptAsideWithItsPlace) {
  put("sales", "day,n\na,1\nb,x\na,2\n" + std::string(2 << 20, 'l') + "\nc,\"\n");
  for (const char* state : {"", "s"}) {
    RunOptions job = options("file:sales | by csv:1 | sum csv:2 > file:out", state);
    job.quarantine = folder_ / "refused";
    const StatusOr<RunReport> report = run(job);
    ASSERT_TRUE(report.ok()) << report.status();
    EXPECT_EQ(report->quarantined, 4u);
    EXPECT_EQ(report->tuples_out, 1u);
    EXPECT_EQ(get("out"), "a\t3\n");
    const std::string refused = get("refused"), in = std::filesystem::canonical(folder_ / "sales");
    EXPECT_TRUE(refused.starts_with(in + " byte 0\tRS1031 a tuple has no number where one is needed\tday,n\n" + in +
                                    " byte 10\tRS1031 a tuple has no number where one is needed\tb,x\n" + in +
                                    " byte 18\tRS3205 "))
        << refused.substr(0, 300);
    EXPECT_TRUE(refused.ends_with("\tc,\"\n"));
    EXPECT_GT(refused.size(), 2u << 20) << "with all bytes of the long line";
    EXPECT_EQ(error_id(run("file:sales | by csv:1 | sum csv:2 > file:out", state).status()),
              *state ? ErrorId::kJobChanged : ErrorId::kNotANumber);
    if (*state) continue;
    EXPECT_EQ(error(options("file:sales > file:refused", "t")), ErrorId::kOutputExists);
    std::filesystem::remove(folder_ / "out");
    std::filesystem::remove(folder_ / "refused");
  }
  RunOptions again = options("file:sales | by csv:1 | sum csv:2 > file:out", "s");
  again.quarantine = folder_ / "refused";
  EXPECT_EQ(run(again)->end, RunEnd::kAlreadyFinished);
  again.fresh = true;
  put("sales", "a,1\n");
  ASSERT_TRUE(run(again).ok()) << "both outputs are its own";
  EXPECT_EQ(get("refused"), "");
  again.quarantine = folder_ / "out";
  EXPECT_EQ(error(again), ErrorId::kBadSink);
  again.quarantine = folder_ / "sales";
  EXPECT_EQ(error(again), ErrorId::kOutputIsInput);
}

TEST_F(RunTest, LinesAreAsLongAsTheJobAllows) {
  const std::string text = "a\n" + std::string(5 << 20, 'y') + "\nb\n";
  put("long", text);
  for (const char* state : {"", "s"}) {
    RunOptions job = options("file:long | grep -v b | 3x cat > file:out", state);
    EXPECT_EQ(error(job), ErrorId::kLineTooLong);
    job.max_line_bytes = 8 << 20;
    job.fresh = *state != 0;
    ASSERT_TRUE(run(job).ok());
    EXPECT_TRUE(get("out") == text.substr(0, text.size() - 2));
    std::filesystem::remove(folder_ / "out");
  }
}

TEST_F(RunTest, CountsMoreKeysThanItsMemoryHolds) {
  std::string numbers;
  for (int i = 0; i < 60'000; ++i) numbers += std::to_string(i) + "\n";
  put("numbers", numbers);
  RunOptions small = options("file:numbers | count > file:out", "s");
  small.memory_bytes = 1 << 20;
  small.temp_folder = folder_.path();
  ASSERT_TRUE(run(small).ok());
  EXPECT_EQ(get("out").size(), numbers.size() + 2 * 60'000);
}

TEST_F(RunTest, SortsMoreThanItsMemoryHolds) {
  std::string numbers;
  for (int64_t i = 0; i < 300'000; ++i) numbers += std::to_string(i * 7919 % 300'007) + "\n";
  put("numbers", numbers);
  RunOptions small = options("file:numbers | sort > file:out");
  small.memory_bytes = 1 << 20;
  small.temp_folder = folder_ / "none";
  EXPECT_EQ(error(small), ErrorId::kBadValue);
  small.temp_folder = folder_.path();
  ASSERT_TRUE(run(small).ok());
  EXPECT_EQ(get("out"), sorted(numbers));
}

TEST_F(RunTest, CompressedInputIsReadAsItsText) {
  put("b.gz", gzipped("the cow\n") + gzipped("last the"));
  put("c", zstd_streamed("the owl\n"));
  for (const char* state : {"", "s"}) {
    const StatusOr<RunReport> report = run("file:in file:b.gz file:c | grep the > file:out", state);
    ASSERT_TRUE(report.ok()) << report.status();
    EXPECT_EQ(report->tuples_in, 6u);
    EXPECT_EQ(get("out"), "the cat\nthe end\nthe cow\nlast the\nthe owl\n");
    std::filesystem::remove(folder_ / "out");
  }
}

TEST_F(RunTest, DamagedInputCommitsNothing) {
  const std::string packed = gzipped("the cow\n");
  put("b.gz", packed.substr(0, packed.size() - 3));
  for (const char* state : {"", "s"}) {
    EXPECT_EQ(error(options("file:b.gz | words | count > file:out", state)), ErrorId::kInputDamaged);
    EXPECT_FALSE(exists("out"));
  }
  put("b.gz", packed);
  EXPECT_EQ(error(options("tail:" + folder_.path() + "/b.gz | words > file:out", "t")), ErrorId::kInputKind);
}

TEST_F(RunTest, TheProfileCountsEachGroupOfTasks) {
  const std::vector<TaskProfile> profile = run("file:in | grep the | sed s/t/T/ | words | count > file:out")->profile;
  std::vector<std::string> names;
  for (const TaskProfile& task : profile) names.push_back(task.name);
  EXPECT_EQ(names, (std::vector<std::string>{"source", "to sed", "sed", "from sed", "count", "sink"}));
  EXPECT_EQ(profile[0].stages, std::vector<std::string>{"grep the"});
  EXPECT_EQ(profile[0].tuples_in, 3u);
  EXPECT_EQ(profile[0].tuples_out, 2u);
  EXPECT_EQ(profile[2].tuples_in, 2u);
  EXPECT_EQ(profile[2].tuples_out, 2u);
  EXPECT_GT(profile[2].busy_s, 0) << "its CPU time";
  EXPECT_EQ(profile[3].stages, std::vector<std::string>{"words"});
  EXPECT_EQ(profile[5].tuples_out, 3u);
  EXPECT_GT(profile[0].busy_s, 0);
  EXPECT_GT(profile[0].idle_s, 0);
}

TEST_F(RunTest, WordsAndCount) {
  for (const char* state : {"", "s"}) {
    const StatusOr<RunReport> report = run(kCount, state);
    ASSERT_TRUE(report.ok()) << report.status();
    EXPECT_EQ(report->tuples_out, 5u);
    EXPECT_EQ(sorted(get("out")), kCounted);
    std::filesystem::remove(folder_ / "out");
  }
}

TEST_F(RunTest, OrderIsKeptOverManySplitsAndFiles) {
  std::string all;
  for (int file = 0; file < 3; ++file) {
    std::string text;
    for (int i = 0; text.size() < (file + 1) * 900'000u; ++i)
      text += std::to_string(file) + " line " + std::to_string(i) + "\n";
    put("part" + std::to_string(file), text);
    all += text;
  }
  ASSERT_TRUE(run("file:part* | identity > file:out").ok());
  EXPECT_TRUE(get("out") == all);
  ASSERT_TRUE(run("file:part* | 3x grep line | 2x replace x y > file:out2", "s").ok());
  EXPECT_TRUE(get("out2") == all);
}

TEST_F(RunTest, NothingInNothingOut) {
  put("in", "");
  for (const char* line : {kReplace, kCount, "file:in > file:out"}) {
    ASSERT_TRUE(run(line).ok());
    EXPECT_TRUE(exists("out")) << line;
    EXPECT_EQ(get("out"), "") << line;
  }
}

TEST_F(RunTest, AFinishedJobSaysSo) {
  for (const char* line : {kReplace, kCount}) {
    ASSERT_TRUE(run(line, "s").ok());
    const std::string out = get("out");
    const StatusOr<RunReport> again = run(line, "s");
    ASSERT_TRUE(again.ok()) << again.status();
    EXPECT_EQ(again->end, RunEnd::kAlreadyFinished);
    EXPECT_EQ(again->tuples_in, 3u);
    EXPECT_EQ(get("out"), out);
    std::filesystem::remove_all(folder_ / "s");
    std::filesystem::remove(folder_ / "out");
  }
}

TEST_F(RunTest, AChangedJobIsRefusedAndTheStateStays) {
  ASSERT_TRUE(run(kReplace, "s").ok());
  EXPECT_EQ(error(options("file:in | grep a | replace the THE > file:out", "s")), ErrorId::kJobChanged);
  EXPECT_EQ(error(options(kCount, "s")), ErrorId::kJobChanged);
  RunOptions changed = options(kReplace, "s");
  changed.no_chain = true;
  EXPECT_EQ(error(changed), ErrorId::kJobChanged) << "other tasks, other logs";
  changed = options(kReplace, "s");
  changed.emit_changes = true;
  EXPECT_EQ(error(changed), ErrorId::kJobChanged);
  EXPECT_EQ(get("out"), "THE cat\nTHE end\n");
  changed = options(kReplace, "s");
  changed.rate = 5;
  EXPECT_EQ(run(changed)->end, RunEnd::kAlreadyFinished) << "the rate may change";
}

TEST_F(RunTest, FreshDiscardsTheStateAndItsOutput) {
  ASSERT_TRUE(run(kReplace, "s").ok());
  put("in", "the sequel\n");
  RunOptions again = options(kReplace, "s");
  again.fresh = true;
  EXPECT_EQ(run(again)->end, RunEnd::kFinished);
  EXPECT_EQ(get("out"), "THE sequel\n");
  RunOptions another = options(kCount, "s");
  another.fresh = true;
  EXPECT_EQ(run(another)->end, RunEnd::kFinished);
  EXPECT_EQ(sorted(get("out")), "sequel\t1\nthe\t1\n");
}

TEST_F(RunTest, AForeignOutputIsKept) {
  put("out", "dear\n");
  EXPECT_EQ(error(options(kReplace, "s")), ErrorId::kOutputExists);
  RunOptions fresh = options(kReplace, "s");
  fresh.fresh = true;
  EXPECT_EQ(error(fresh), ErrorId::kOutputExists);
  EXPECT_EQ(get("out"), "dear\n");
  RunOptions overwrite = options(kReplace, "s");
  overwrite.overwrite = true;
  EXPECT_TRUE(run(overwrite).ok());
  EXPECT_EQ(get("out"), "THE cat\nTHE end\n");
  EXPECT_TRUE(run(kReplace).ok()) << "without a state it is replaced at the end";
}

TEST_F(RunTest, AnOutputThatCantBeIsRefusedBeforeAnythingIsMade) {
  std::filesystem::create_directory(folder_ / "folder");
  for (const char* state : {"", "s"}) {
    EXPECT_EQ(error(options("file:in > file:no/such/out", state)), ErrorId::kOutputPath);
    EXPECT_EQ(error(options("file:in > file:folder", state)), ErrorId::kBadSink);
    EXPECT_FALSE(run("file:in > file:in", state).ok()) << "an output equal to a source";
    EXPECT_EQ(error(options("file:missing > file:out", state)), ErrorId::kNoInput);
    EXPECT_FALSE(exists("out"));
    EXPECT_FALSE(exists("s/job"));
  }
  EXPECT_EQ(get("in"), "the cat\na dog\nthe end\n");
}

TEST_F(RunTest, AFailureLeavesTheOldOutput) {
  put("out", "old\n");
  put("in", "1\nno number\n");
  EXPECT_FALSE(run("file:in | sum 1 > file:out").ok());
  EXPECT_EQ(get("out"), "old\n");
  size_t files = 0;
  for (const auto& entry : std::filesystem::directory_iterator(folder_.path())) files += entry.exists();
  EXPECT_EQ(files, 2u) << "and no temporary file";
}

// A state whose first start failed goes on when the cause is gone.
TEST_F(RunTest, AStateGoesOn) {
  put("in", "a 1\nb x\n");
  const RunOptions sum = options("file:in | by 1 | sum 2 > file:out", "s");
  EXPECT_FALSE(run(sum).ok());
  EXPECT_FALSE(run(sum).ok()) << "the same line is still there";
  EXPECT_EQ(error(options(kCount, "s")), ErrorId::kJobChanged);
  put("in", "a 1\n");
  EXPECT_EQ(error(sum), ErrorId::kInputChanged) << "it became shorter";
  EXPECT_FALSE(exists("out"));
  put("in", "a 1\nb 2\nc 3\n");
  ASSERT_TRUE(run(sum).ok());
  EXPECT_EQ(sorted(get("out")), "a\t1\nb\t2\n") << "an input that grew is read to its first size";
  EXPECT_EQ(notes_.size(), 1u);
}

// Each start has other numbers of tasks, and fails at a later line, behind epochs that it has committed.
TEST_F(RunTest, AStateMovesToOtherNumbersOfTasks) {
  constexpr int kLines = 100'000;
  const std::vector<std::string> stages = {"by 1 | sum 2", "by 1 | 4x sum 2", "3x by 1 | 1x sum 2",
                                           "2x by 1 | 7x sum 2"};
  std::string text, expected;
  for (int i = 0; i < kLines; ++i) text += std::to_string(100 + i % 900) + " 1\n";
  for (int key = 100; key < 1000; ++key)
    expected += std::to_string(key) + "\t" + std::to_string(kLines / 900 + (key - 100 < kLines % 900 ? 1 : 0)) + "\n";
  put("in", text);
  const auto first = std::filesystem::last_write_time(folder_ / "in");
  for (size_t start = 1; start <= stages.size(); ++start) {
    std::string broken = text;
    if (start < stages.size()) broken[text.size() / 6 / stages.size() * start * 6 + 4] = 'x';
    put("in", broken);
    std::filesystem::last_write_time(folder_ / "in", first);  // it is the same file, but for that line
    RunOptions next = options("file:in | " + stages[start - 1] + " > file:out", "s");
    // A failing start has a second in which to commit, and is as far from reading the next start's bad line.
    next.rate = start < stages.size() ? kLines / 4 : 2 * kLines;
    const StatusOr<RunReport> report = run(next);
    EXPECT_EQ(error_id(report.status()), start < stages.size() ? std::optional(ErrorId::kNotANumber) : std::nullopt);
    EXPECT_EQ(std::count(notes_.begin(), notes_.end(), "the state has been rescaled to the new numbers of tasks"),
              start > 1);
    EXPECT_EQ(report.ok() ? report->tuples_in : kLines, uint64_t{kLines});
  }
  EXPECT_EQ(sorted(get("out")), expected);
  EXPECT_EQ(run("file:in | by 1 | sum 2 > file:out", "s")->end, RunEnd::kAlreadyFinished);
}

TEST_F(RunTest, AnInputThatHasGrownIsReadToItsFirstSize) {
  ASSERT_TRUE(run(kReplace, "s").ok());
  std::ofstream(folder_ / "in", std::ios::app) << "the rest\n";
  ASSERT_TRUE(run(kReplace, "s").ok());
  ASSERT_EQ(notes_.size(), 1u);
  EXPECT_NE(notes_[0].find("22 bytes"), std::string::npos) << notes_[0];
}

TEST_F(RunTest, APlanMakesNothing) {
  const StatusOr<Plan> plan = describe_plan(options(kCount, "s"));
  ASSERT_TRUE(plan.ok()) << plan.status();
  ASSERT_EQ(plan->stages.size(), 2u);
  EXPECT_EQ(plan->stages[1].text, "count");
  EXPECT_TRUE(plan->stages[1].shuffled && plan->stages[1].durable);
  EXPECT_NE(plan->delivery.find("exactly once"), std::string::npos);
  EXPECT_FALSE(exists("out"));
  EXPECT_FALSE(exists("s"));
}
}  // namespace
}  // namespace rs
