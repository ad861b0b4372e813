// `rainstorm top`: facts and keys in, lines out; and the command against a node whose jobs are made up.
#include "cli/client/jobs/top.h"

#include <gtest/gtest.h>

#include <deque>

#include "cli/client/jobs/top_view.h"
#include "cli/client/screen.h"
#include "cli/client/test_client.h"

namespace rs {
namespace {
TopStage stage_of(uint64_t number, std::string operation, std::vector<TopLoad> loads) {
  TopStage stage{.number = number, .operation = std::move(operation)};
  for (const TopLoad& load : loads) stage.tasks.push_back({stage.tasks.size() + 1, "n1", "running", 100, load});
  if (!loads.empty()) stage.load = loads[0];
  return stage;
}

TopJob job_of(std::string id, double in) {
  TopJob job{.id = std::move(id), .text = "hydfs:a | count", .state = "RUNNING", .load = {.in = in}};
  job.stages = {stage_of(0, "hydfs:a", {{}}), stage_of(1, "2-4x count", {{.in = 1}, {.in = 2}})};
  return job;
}

// The texts without the blanks behind them.
std::vector<std::string> texts(TopView* view, io::ScreenSize size) {
  std::vector<std::string> all;
  for (const ScreenLine& line : view->lines(size)) {
    EXPECT_EQ(columns_of_text(line.text), static_cast<size_t>(size.columns));
    all.push_back(line.text.substr(0, line.text.find_last_not_of(' ') + 1));
  }
  EXPECT_EQ(all.size(), static_cast<size_t>(size.rows));
  return all;
}

// The names of the rows; the chosen one stands in brackets.
std::string names(TopView* view, int rows = 24) {
  std::string all;
  const std::vector<ScreenLine> lines = view->lines({rows, 80});
  for (size_t i = 2; i + 2 < lines.size(); ++i) {
    const size_t begin = lines[i].text.find_first_not_of(" -+*");
    if (begin == std::string::npos) continue;
    const std::string name = lines[i].text.substr(begin, lines[i].text.find("  ", begin) - begin);
    const bool chosen = lines[i].style == ScreenLine::Style::kChosen;
    all += (all.empty() ? "" : ", ") + (chosen ? "[" + name + "]" : name);
  }
  return all;
}

TEST(TopView, FillsAScreenOfEightyColumns) {
  TopView view;
  TopJob job = job_of("j1", 20'000);
  job.lag_bytes = 9'310'000;
  job.restarts = 3;
  job.load.busy = 0.25;
  job.load.blocked = 0.5;
  job.stages[1].bottleneck = true;
  job.bottleneck = "Stage 1 (count) limits the job: it is busy 100 % of the time.";
  job.stages[1].load = {.in = 189'000, .busy = 1, .state_bytes = 35'100'000};
  job.stages[1].tasks[0].load.busy = 1;
  view.see({job});
  EXPECT_EQ(texts(&view, {8, 80}), (std::vector<std::string>{
                                       "rainstorm top: 1 job, 3 tasks, 20.0 k tuples/s in, sorted by age",
                                       "   JOB, STAGE, TASK     IN/S  OUT/S BUSY BLOCKED IDLE     LAG   STATE RESTARTS",
                                       " - j1 hydfs:a | count 20.0 k      0  25%     50%  25% 9.31 MB     0 B        3",
                                       "   + 0 hydfs:a             0      0   0%      0% 100%             0 B",
                                       "*  + 1 2x count        189 k      0 100%      0%   0%         35.1 MB",
                                       "",
                                       "* j1: Stage 1 (count) limits the job: it is busy 100 % of the time.",
                                       "arrows: move, open, close   s: sort   a: ended jobs   q: quit",
                                   }));
}

TEST(TopView, ShowsTheEventTimeOfTheChosenJob) {
  TopView view;
  view.see(top_jobs(read_json(R"({"jobs": [{"job": "j1", "state": "RUNNING", "watermark": "2026-01-31T12:00:05.000Z",
      "late_rows": 1200, "ahead_rows": 2, "held_by": {"partition": "web1:a\u001b.log", "state": "disconnected"}}]})"),
                    Json::object()));
  const std::vector<std::string> lines = texts(&view, {8, 80});
  ASSERT_EQ(lines.size(), 8u);
  EXPECT_EQ(lines[4], "j1: watermark 2026-01-31 12:00:05, 1,200 late, 2 dated ahead");
  EXPECT_EQ(lines[5], "j1: time is held by web1:a .log (its shipper is disconnected)");
}

TEST(TopView, ArrowsMoveOpenAndClose) {
  TopView view;
  view.see({job_of("j1", 1), job_of("j2", 2)});
  const auto press = [&view](std::vector<TopKey> keys) {
    for (const TopKey key : keys) view.press(key);
    return names(&view);
  };
  const std::string job = " hydfs:a | count";
  EXPECT_EQ(press({}), "[j1" + job + "], 0 hydfs:a, 1 2x count, j2" + job + ", 0 hydfs:a, 1 2x count");
  EXPECT_EQ(press({TopKey::kDown, TopKey::kDown, TopKey::kRight, TopKey::kDown}),
            "j1" + job + ", 0 hydfs:a, 1 2x count, [1 n1 pid 100], 2 n1 pid 100, j2" + job + ", 0 hydfs:a, 1 2x count");
  EXPECT_EQ(press({TopKey::kLeft, TopKey::kLeft}),
            "j1" + job + ", 0 hydfs:a, [1 2x count], j2" + job + ", 0 hydfs:a, 1 2x count");
  EXPECT_EQ(press({TopKey::kLeft, TopKey::kLeft}), "[j1" + job + "], j2" + job + ", 0 hydfs:a, 1 2x count");
  EXPECT_EQ(press({TopKey::kLeft, TopKey::kUp, TopKey::kEnd, TopKey::kDown}),
            "j1" + job + ", j2" + job + ", 0 hydfs:a, [1 2x count]");
  view.see({job_of("j1", 1)});
  EXPECT_EQ(press({}), "[j1" + job + "]") << "what was chosen is gone";
  view.see({});
  EXPECT_EQ(press({TopKey::kDown, TopKey::kRight, TopKey::kPageDown, TopKey::kLeft}), "");
}

TEST(TopView, SortsJobsAndTasksButNotStages) {
  TopView view;
  view.see({job_of("j1", 1), job_of("j2", 2)});
  for (const TopKey key : {TopKey::kSort, TopKey::kHome, TopKey::kEnd, TopKey::kRight}) view.press(key);
  const std::string job = " hydfs:a | count";
  EXPECT_EQ(names(&view),
            "j2" + job + ", 0 hydfs:a, 1 2x count, j1" + job + ", 0 hydfs:a, [1 2x count], 2 n1 pid 100, 1 n1 pid 100");
  EXPECT_NE(view.lines({24, 80})[0].text.find("sorted by IN/S"), std::string::npos);
  view.press(TopKey::kSortBack);
  EXPECT_TRUE(names(&view).starts_with("j1"));
}

TEST(TopView, ASmallScreenFollowsWhatIsChosen) {
  TopView view;
  std::vector<TopJob> jobs;
  for (int i = 1; i <= 9; ++i) jobs.push_back({.id = "j" + std::to_string(i), .text = "a", .state = "RUNNING"});
  view.see(jobs);
  EXPECT_EQ(names(&view, 7), "[j1 a], j2 a, j3 a");
  for (int i = 0; i < 4; ++i) view.press(TopKey::kDown);
  EXPECT_EQ(names(&view, 7), "j3 a, j4 a, [j5 a]");
  view.press(TopKey::kPageUp);
  EXPECT_EQ(names(&view, 7), "[j2 a], j3 a, j4 a");
  view.press(TopKey::kEnd);
  EXPECT_EQ(names(&view, 7), "j7 a, j8 a, [j9 a]");
  EXPECT_EQ(names(&view, 9), "j5 a, j6 a, j7 a, j8 a, [j9 a]") << "a larger screen is filled";
  for (int rows = 1; rows < 7; ++rows)
    for (const int columns : {1, 20, 57, 300}) texts(&view, {rows, columns});
}

TEST(TopView, SaysWhatAJobWaitsForAndShowsEndedOnesIfAsked) {
  TopView view;
  view.see({{.id = "j1", .text = "a", .state = "FINISHED", .ended = true},
            {.id = "j2", .text = "b\x1b[2J\nc", .state = "WAITING", .reason = "node n3 to start a task"}});
  EXPECT_EQ(names(&view), "[j2 WAITING b [2J c]");
  EXPECT_EQ(texts(&view, {24, 80})[22], "j2 is waiting for node n3 to start a task");
  view.tell("could not refresh: n1 cannot be reached");
  EXPECT_EQ(texts(&view, {24, 80})[22], "could not refresh: n1 cannot be reached");
  view.press(TopKey::kEnded);
  EXPECT_EQ(names(&view), "[j1 FINISHED a], j2 WAITING b [2J c");
}

TEST(TopFacts, TheBottleneckIsTheOneThatTheDiagnosisNames) {
  const Json tasks = read_json(R"({"tasks": [{"job": "j1", "stage": 0, "task": 1, "busy": 1},
                                             {"job": "j1", "stage": 1, "task": 1}]})");
  const auto job_with = [&tasks](const std::string& why) {
    return top_jobs(read_json(R"({"jobs": [{"job": "j1", "state": "RUNNING", "why": )" + why + "}]}"), tasks).at(0);
  };
  const TopJob slow = job_with(R"({"text": "Stage 1\u009b is slow.", "stage": 1, "bottleneck": true})");
  EXPECT_TRUE(!slow.stages.at(0).bottleneck && slow.stages.at(1).bottleneck);
  EXPECT_EQ(bottleneck_text(slow), "j1: " + printable("Stage 1\u009b is slow."));
  const TopJob idle = job_with(R"({"text": "Stage 0 has had no input.", "stage": 0, "bottleneck": false})");
  EXPECT_FALSE(idle.stages.at(0).bottleneck);
  EXPECT_EQ(bottleneck_text(idle), "");
  EXPECT_EQ(bottleneck_text(job_with("null")), "");
}

TEST(TopKeys, KeysMayComeInPieces) {
  TopKeys keys;
  using Keys = std::vector<TopKey>;
  EXPECT_EQ(keys.read("\x1b[A\x1bOBq"), (Keys{TopKey::kUp, TopKey::kDown, TopKey::kQuit}));
  EXPECT_EQ(keys.read("\x1b"), Keys{});
  EXPECT_EQ(keys.read("["), Keys{});
  EXPECT_EQ(keys.read("6~"), Keys{TopKey::kPageDown});
  EXPECT_EQ(keys.read("\x1bq"), Keys{TopKey::kQuit}) << "behind the key Escape";
  EXPECT_EQ(keys.read("\x1b[1;5Cxs"), Keys{TopKey::kSort}) << "what means nothing is left out";
  EXPECT_EQ(keys.read("\x1b[" + std::string(40, '1')), Keys{});
  EXPECT_EQ(keys.read("q"), Keys{TopKey::kQuit});
}

TEST(Screen, DrawsOnlyWhatChanged) {
  using Style = ScreenLine::Style;
  const std::vector<ScreenLine> before = {{"a  "}, {"b  "}, {"c  "}};
  EXPECT_EQ(redraw({}, before, true), "\x1b[0m\x1b[H\x1b[J\x1b[1;1H\x1b[Ka\x1b[2;1H\x1b[Kb\x1b[3;1H\x1b[Kc");
  EXPECT_EQ(redraw(before, before, true), "");
  EXPECT_EQ(redraw(before, {{"a  "}, {"b  ", Style::kChosen}, {"d  ", Style::kWarning}}, true),
            "\x1b[2;1H\x1b[K\x1b[7mb  \x1b[0m\x1b[3;1H\x1b[K\x1b[1;31md\x1b[0m");
  EXPECT_EQ(redraw({{"a"}}, {{"b", Style::kWarning}}, false), "\x1b[1;1H\x1b[K\x1b[1mb\x1b[0m");
  EXPECT_EQ(fitted("Größe", 4), "Größ");
  EXPECT_EQ(fitted("\u96e8\u96e8", 3), "\u96e8 ") << "two columns each";
  EXPECT_EQ(fitted("a\x1b\u009b", 4), "a   ");
}

// A terminal that types what it is given, one text for each read.
class FakeTerminal final : public io::Terminal {
 public:
  FakeTerminal(std::deque<std::optional<std::string>>* keys, std::string* shown) : keys_(*keys), shown_(*shown) {}
  io::ScreenSize size() override { return {}; }
  void write(std::string_view text) override { shown_ += text; }
  std::optional<std::string> read(int64_t) override {
    if (keys_.empty()) return std::nullopt;
    const std::optional<std::string> next = keys_.front();
    keys_.pop_front();
    return next;
  }

 private:
  std::deque<std::optional<std::string>>& keys_;
  std::string& shown_;
};

class TopCommandTest : public ClientTest {
 protected:
  TopCommandTest() {
    backend.terminal = [this] { return std::make_unique<FakeTerminal>(&keys, &shown); };
    node().jobs.add({.text = "hydfs:a | grep -i science"});
  }
  void have_terminal() {
    console.stdout_is_terminal = backend.input_is_terminal = true;
    environment["TERM"] = "xterm";
  }
  std::deque<std::optional<std::string>> keys;
  std::string shown;
};

TEST_F(TopCommandTest, WithoutATerminalThereIsOneTable) {
  const std::string table =
      " JOB, STAGE, TASK                IN/S  OUT/S  BUSY  BLOCKED  IDLE  LAG  STATE  RESTARTS\n"
      " - j1 hydfs:a | grep -i science  0     0      0%    0%       100%  0 B  0 B    0\n"
      "   - 1 grep -i science           100   0      0%    0%       100%  -    0 B    -\n"
      "       1 n1 pid 4711             100   0      0%    0%       100%  -    0 B    -\n";
  EXPECT_EQ((*this)({"top"}), 0) << err;
  EXPECT_EQ(out, table);
  have_terminal();
  environment["TERM"] = "dumb";
  EXPECT_EQ((*this)({"top"}), 0) << err;
  EXPECT_EQ(out, table);
  EXPECT_EQ((*this)({"top", "--json"}), 0) << err;
  EXPECT_EQ(Json::parse(out)["stages"][0]["tasks"][0]["rate"], 99.5);
  EXPECT_EQ(shown, "");
}

TEST_F(TopCommandTest, FollowsTheJobsUntilQ) {
  have_terminal();
  keys = {"", "s", "\f", "q"};
  EXPECT_EQ((*this)({"top"}), 0) << err;
  EXPECT_EQ(out, "");
  EXPECT_NE(shown.find("grep -i science"), std::string::npos);
  EXPECT_NE(shown.find("sorted by IN/S"), std::string::npos);
  keys = {""};
  EXPECT_EQ((*this)({"top"}), static_cast<int>(Exit::kInterrupted)) << "the terminal was taken away";
  EXPECT_EQ(err, "");
}
}  // namespace
}  // namespace rs
