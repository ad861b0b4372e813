#include "cli/result/display.h"

#include <gtest/gtest.h>

#include "base/check.h"
#include "base/error.h"
#include "cli/client/screen.h"
#include "cli/result/layout.h"

namespace rs {
namespace {
class ResultDisplayTest : public testing::Test {
 protected:
  ResultDisplayTest() {
    console_.out = [this](std::string_view text) { out_ += text; };
    console_.environment = [](const std::string&) { return std::optional<std::string>("xterm"); };
    console_.stdout_is_terminal = true;
    backend_.now_ms = [this] { return now_ms_; };
  }

  std::unique_ptr<ResultDisplay> display_of(const std::string& line) {
    StatusOr<JobSpec> job = parse_job(line);
    RS_CHECK(job.ok(), "the test's job is well formed");
    job_ = *std::move(job);
    return ResultDisplay::for_job(&job_, console_, backend_);
  }

  // What is left after the display has taken the output one byte at a time.
  std::string table_of(const std::string& line, const ResultShape& shape, std::string_view output) {
    const std::unique_ptr<ResultDisplay> display = display_of(line);
    RS_CHECK(display != nullptr, "the job has a table");
    EXPECT_TRUE(display->open(shape).ok());
    for (size_t i = 0; i < output.size(); ++i) EXPECT_TRUE(display->take(output.substr(i, 1)).ok());
    display->clear();
    out_.clear();
    EXPECT_TRUE(display->finish(true).ok());
    return out_;
  }

  Console console_;
  ClientBackend backend_;
  JobSpec job_;
  std::string out_;
  int64_t now_ms_ = 0;
};

TEST_F(ResultDisplayTest, OnlyStatsOnATerminalIsATable) {
  EXPECT_TRUE(display_of("file:a | stats count() | sort"));
  EXPECT_EQ(job_.stages.size(), 2u);
  EXPECT_TRUE(display_of("tail:a | by 1 | stats n=count() | where n > 1 | top 3"));
  EXPECT_EQ(job_.stages.size(), 2u);
  for (const char* line : {"file:a | count", "file:a | stats count() > file:b", "file:a | stats count() > json:-",
                           "tail:a | stats count() | cat"})
    EXPECT_FALSE(display_of(line)) << line;
  console_.stdout_is_terminal = false;
  EXPECT_FALSE(display_of("file:a | stats count()"));
}

TEST_F(ResultDisplayTest, APartOfAnEpochIsNeverDrawn) {
  const std::unique_ptr<ResultDisplay> display = display_of("csv:tail:a changes=weights | by k | stats n=count()");
  ASSERT_TRUE(display && display->open({.columns = {"k", "n", "weight"}, .has_weights = true}).ok());
  const auto drawn_after = [&](std::string_view bytes) {
    now_ms_ += 1000;
    out_.clear();
    EXPECT_TRUE(display->take(bytes).ok());
    return out_;
  };
  EXPECT_EQ(drawn_after("a\t1\t1\n"), "");
  EXPECT_NE(drawn_after("").find("a  1"), std::string::npos);
  EXPECT_EQ(drawn_after("a\t1\t-1\n"), "");
  EXPECT_TRUE(display->finish(false).ok());
  EXPECT_TRUE(out_.ends_with("a  1\n")) << out_;
}

TEST_F(ResultDisplayTest, KeysAreInTheOrderOfTheirValues) {
  EXPECT_EQ(table_of("file:a | stats count()", {{"k", "what"}, 1}, "10\tab\n\t\"c\td\"\n9\t\n"),
            " k  what\n 9\n10  ab\n    c\\td\n");
  EXPECT_EQ(table_of("file:a | stats count()", {{"line", "n"}, 1, false}, "\"a\tb\t1\n"), "line   n\n\"a\\tb  1\n");
}

TEST_F(ResultDisplayTest, ALaterRowReplacesThatOfItsKey) {
  const ResultShape shape{{"a", "b", "n"}, 2};
  const std::string updates = "x\t\"1\t\"\"\"\t1\nx\ty\t1\nx\t\"1\t\"\"\"\t2\nx\ty\t7\n";
  EXPECT_EQ(table_of("tail:a | stats count()", shape, updates), "a  b     n\nx  1\\t\"  2\nx  y     7\n");
  EXPECT_EQ(table_of("tail:a | stats count() | where n < 5 | select a,n", shape, updates), "a  n\nx  2\n");
  EXPECT_EQ(table_of("tail:a | stats count() | top 1", shape, updates), "a  b  n\nx  y  7\n");
  EXPECT_EQ(table_of("tail:a | stats count()", {{"n"}, 0}, "1\n2\n"), "n\n2\n");
}

TEST_F(ResultDisplayTest, ALiveTableIsDrawnOnlyWhenItIsDueAndHasChanged) {
  const std::unique_ptr<ResultDisplay> display = display_of("tail:a | stats count()");
  ASSERT_TRUE(display->open({{"n"}, 0}).ok());
  const auto drawn = [&](int64_t now_ms, std::string_view bytes) {
    now_ms_ = now_ms;
    EXPECT_TRUE(display->take(bytes).ok());
    return std::exchange(out_, "");
  };
  EXPECT_EQ(drawn(0, "1\n"), "\rn\x1b[K\n1\x1b[J\r\x1b[1A");
  EXPECT_EQ(drawn(100, "2\n"), "");
  EXPECT_EQ(drawn(200, ""), "\rn\x1b[K\n2\x1b[J\r\x1b[1A");
  EXPECT_EQ(drawn(900, ""), "");
}

TEST_F(ResultDisplayTest, ClosedWindowsAreAppendedAtOnce) {
  const std::unique_ptr<ResultDisplay> display = display_of("tail:a | window 1m | by 1 | count | top 1");
  EXPECT_EQ(job_.stages.size(), 4u);
  ASSERT_TRUE(display->open({{"key", "n"}, 0}).ok());
  for (const char* bytes : {"a\t1\n", "", "a\t2\nlong", "er\t3\n"}) EXPECT_TRUE(display->take(bytes).ok());
  EXPECT_EQ(out_, "key  n\na    1\na    2\nlonger  3\n");
  EXPECT_FALSE(display_of("tail:a | window 1m | by 1 | count | sum count"));
}

TEST(TableLayout, NoLineIsWiderThanTheScreen) {
  const Cells row = {"東京都の長い名前", "123456789", "e\u0301 and more text"};
  for (size_t width = 1; width < 50; ++width) {
    TableLayout layout({"city", "n", "note"});
    layout.measure(row);
    layout.fit(width);
    EXPECT_LE(columns_of_text(layout.header()), width);
    EXPECT_LE(columns_of_text(layout.line(row)), width);
    EXPECT_EQ(layout.line(row).find("123456789") != std::string::npos, width >= 18) << "text is cut first: " << width;
  }
}

TEST(Printable, ControlsAndBrokenBytesAreReplaced) {
  EXPECT_EQ(printable(std::string("a\0\x1b\r\x7f\xc2\x9b\xff é", 11)), "a\\x00\\x1b\\r\\x7f\\x9b\ufffd é");
}
}  // namespace
}  // namespace rs
