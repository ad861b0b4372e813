#include "cli/client/jobs/job_plot.h"

#include <gtest/gtest.h>

#include "cli/client/test_client.h"

namespace rs {
namespace {
const std::vector<std::string> kJobLines = {
    R"-(2026-12-31T23:59:58.000Z info job runs job=j1 text="hydfs:a | 1-4x grep \"<a>\"" marks=35-50 stages=1)-",
    R"-(2026-12-31T23:59:58.500Z info task runs job=j1 task="1-4x grep \"<a>\" (task 1 of stage 1)" node=n1 pid=7 log=x)-",
    R"-(2026-12-31T23:59:59.000Z info tuples per second job=j1 tasks="0.1=100 1.1=100")-",
    "a line of something else",
    "",
    "2026-12-31T23:59:59.000Z",
    "2026-99-31T23:59:59.000Z info tuples per second",
    R"-(2027-01-01T00:00:04.000Z info job has a new layout job=j1 layout=2 processes=3 before=2)-",
    R"-(2027-01-01T00:00:05.000Z info tuples per second job=j1 tasks="0.1=100 1.1=60 1.2=40")-",
    R"-(2027-01-01T00:00:07.000Z info tuples per second job=j1 tasks="0.1=100 1.1=100")-",
    R"-(2027-01-01T00:00:04.500Z info task runs job=j1 task="grep (task 1 of stage 1)" node=n1 pid=8 log=x)-",
    R"-(2027-01-01T00:00:06.000Z info task runs job=j1 task="grep (task 1 of stage 1)" node=n1 pid=8 log=x)-",
    R"-(2027-01-01T00:00:08.000Z info task runs job=j1 task="grep (task 1 of stage 1)" node=n2 pid=8 log=x)-",
    R"-(2027-01-01T00:00:09.000Z info tuples per second job=j1 tasks="0.1=100 1.1=50 1.2=50")-"};

TEST(JobPlot, DrawsRateMarksAndSize) {
  const std::string svg = job_plot(kJobLines);
  // 10 s are 820 pixels from 70 on, and 100 tuples/s some 86 pixels.
  EXPECT_NE(svg.find("d=\"M70 264L562 307L726 264L890 307\" fill=\"none\""), std::string::npos) << svg;
  EXPECT_NE(svg.find("d=\"M70 396H70V378H562V360H890V396Z\""), std::string::npos)
      << "a task that starts is no change of the size\n"
      << svg;
  const size_t replaced = svg.find("l-4 8h8Z");
  EXPECT_EQ(svg.substr(replaced - 8, 8), "M808 350") << "when it ran as another process of the same layout";
  EXPECT_EQ(svg.find("l-4 8h8Z", replaced + 1), std::string::npos);
  EXPECT_NE(svg.find("stroke-dasharray"), std::string::npos) << "the marks";
  EXPECT_NE(svg.find(">35</text>"), std::string::npos);
  EXPECT_NE(svg.find("hydfs:a | 1-4x grep &#34;&#60;a&#62;&#34;</text>"), std::string::npos) << "typed text is text";
  EXPECT_NE(svg.find(">10.0 s</text>"), std::string::npos);
  EXPECT_EQ(job_plot({kJobLines[0], kJobLines[1]}), "");
}

class JobPlotCommandTest : public ClientTest {};

TEST_F(JobPlotCommandTest, ThePictureGoesIntoItsFile) {
  node().jobs.add({.text = "hydfs:a"});
  std::string lines;
  for (const std::string& line : kJobLines) lines += "n1:jobs/j1/leader.log:" + line + "\n";
  const auto log = [this](const std::string& text) {
    node().grep_pieces = {{GrepPiece::Kind::kLines, "n1", text}, {GrepPiece::Kind::kEnd, "", "", 1, "", 0}};
  };
  log(lines);
  const std::string file = folder_ / "plot.svg";
  EXPECT_EQ((*this)({"events", "j1", "--plot", file}), 0) << err;
  EXPECT_EQ(out, "plotted j1 in " + file + "\n");
  EXPECT_EQ(io::ScratchFolder::read(file), job_plot(kJobLines));
  log("");
  EXPECT_EQ((*this)({"events", "j1", "--plot", file}), static_cast<int>(Exit::kNotFound));
  EXPECT_EQ((*this)({"events", "j1", "-f", "--plot", file}), static_cast<int>(Exit::kUsage));
}
}  // namespace
}  // namespace rs
