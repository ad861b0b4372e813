#include "connectors/multiline.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "connectors/source_rig.h"
#include "format/pack.h"
#include "format/text/scan.h"

namespace rs {
namespace {
std::string with_line_feeds(std::string records) {
  std::ranges::replace(records, kCellBreak, '\n');
  return records;
}

// Joined records. Some are longer than a block, and some lines are longer than the part that decides.
std::string random_records(uint64_t seed, size_t bytes) {
  io::SimRandom random(seed, "records");
  std::string records;
  while (records.size() < bytes) {
    absl::StrAppend(&records, "2026 ", std::string(random.below(random.chance(0.02) ? 3000 : 40), 'x'));
    const uint64_t lines = random.chance(0.0005) ? 12000 : random.below(4);
    for (uint64_t line = 0; line < lines; ++line)
      absl::StrAppend(&records, "\v\tat ", std::string(random.below(60), 'y'));
    records += '\n';
  }
  RS_CHECK(records.find(kCellBreak) != records.npos, "some record has several lines");
  return records;
}

TEST(MultilineRule, IndentJoinsTheTracesOfJavaPythonAndGo) {
  const std::string records =
      "2026-03-01 ERROR failed\vjava.lang.IllegalStateException: boom\v\tat a.B.c(B.java:1)\v"
      "Caused by: java.io.IOException\v\t... 3 more\n"
      "ERROR:root:failed\r\vTraceback (most recent call last):\r\v  File \"a.py\", line 1\r\vKeyError: 'a'\r\v\r\v"
      "During handling of the above exception, another exception occurred:\v\vapp.errors.Boom\n"
      "panic: boom\v\vgoroutine 1 [running]:\vmain.(*T).run(0xc0, {0x1, 0x2})\v\t/a/main.go:9 +0x1d\v"
      "created by main.main in goroutine 1\v\t/a/main.go:3\vexit status 2\n"
      "Exception in thread \"main\" java.lang.Error\v\tat a.B.c(B.java:1)\n"
      "Error: not found\nINFO called a.b(c)\nexample.com GET /\n";
  std::string text = with_line_feeds(records);
  EXPECT_EQ(Multiline("indent").join(text, true), text.size());
  EXPECT_EQ(text, records);
}

TEST(MultilineRule, APatternMatchesTheStartOfTheFirstLine) {
  std::string text = "before\n2026-a\nb 2026-\n\n2027-c\n";
  Multiline(R"(^\d{4}-)").join(text, true);
  EXPECT_EQ(text, "before\n2026-a\vb 2026-\v\n2027-c\n");
  for (const char* wrong : {"", "java", "^("}) EXPECT_EQ(error_id(check_multiline(wrong)), ErrorId::kBadValue);
}

TEST(MultilineRule, TheLastRecordIsCompleteOnlyWhenTheInputIsQuiet) {
  const Multiline rule("indent");
  EXPECT_EQ(rule.complete_bytes("a\n b\nc\n d\n", false), 5u);
  EXPECT_EQ(rule.complete_bytes("a\n b\nc\n d\n", true), 10u);
  EXPECT_EQ(rule.complete_bytes("a\n b\nCaus", false), 0u);
  EXPECT_EQ(rule.complete_bytes("a\n b\n c", true), 0u);
  EXPECT_EQ(rule.complete_bytes("a\n b\nc", true), 5u);
}

TEST(MultilineRule, APauseInAPipeEndsARecordOnlyWithAClock) {
  io::SimWorld world(1);
  const io::SimProcess process = world.boot();
  const Multiline rule("indent");
  for (const bool has_clock : {true, false}) {
    io::SimStream pipe(&world.processes, process.id, io::SimRandom(1, "pipe"));
    const std::unique_ptr<io::File> joined = joined_pipe(&pipe, &rule, has_clock ? &world.clock : nullptr);
    std::string got;
    const auto read = [&] {
      char bytes[3];
      for (int i = 0; i < 100; ++i) got.append(bytes, joined->read(got.size(), bytes).value().size);
      return got;
    };
    pipe.feed("a\n b\n");
    EXPECT_EQ(read(), "a\v b");
    world.clock.spend(Multiline::kQuietNs);
    EXPECT_EQ(read(), has_clock ? "a\v b\n" : "a\v b");
    pipe.feed(" c\n");
    pipe.end();
    EXPECT_EQ(read(), has_clock ? "a\v b\n c\n" : "a\v b\v c\n");
  }
}

class MultilineSourceTest : public SourceRig, public testing::WithParamInterface<std::string> {
 protected:
  void open(const std::string& text) {
    const std::string scheme = GetParam() == "gzip" ? "file" : GetParam();
    const bool remote = scheme.ends_with("hydfs");
    world_.disk.put("/d/in", GetParam() == "gzip" ? gzipped(text) : text);
    storage_.append(Kind::kFile, "in", text);
    piped_ = text;
    SourceAddress address{scheme};
    if (scheme != "stdin") address.paths = {{remote ? "in" : "/d/in"}};
    ASSERT_TRUE(resolve(address).ok());
    graph_.source.multiline = "indent";
    graph_.source.packed = GetParam() == "gzip";
    ASSERT_TRUE(start().ok());
  }
  std::string all(const Demand& demand = {}) {
    std::string text = rest(demand);
    if (!error_.ok()) return text;
    world_.clock.spend(Multiline::kQuietNs);
    return text + rest(demand);
  }
};

TEST_P(MultilineSourceTest, NoSplitCutsARecordAndReplaysAgree) {
  const std::string records = random_records(1, 2u << 20);
  open(with_line_feeds(records));
  EXPECT_TRUE(all({.bytes = 70'001}) == records) << error_;
  ASSERT_TRUE(start().ok());
  for (const LoggedSource& logged : records_) {
    const Split& split = split_of(logged);
    std::string first, again;
    for (const auto& block : first_reads_[split.number]) first += block.second;
    const Blocks blocks = read(split).value();
    for (const auto& block : blocks) again += block.second;
    EXPECT_TRUE(first == again) << "split " << split.number;
  }
  EXPECT_EQ(all(), "");
}

TEST_P(MultilineSourceTest, TinySplitsAndRatesCountRecords) {
  const std::string records = " lead\na\v b\v\vCaused by: c\nd\ne\v\tf\n";
  open(with_line_feeds(records));
  EXPECT_EQ(all({.bytes = 1, .lines = 1}), records);
  for (const Blocks& blocks : first_reads_)
    for (const auto& block : blocks) EXPECT_EQ(count_newlines(block.second), 1u);
}

TEST_P(MultilineSourceTest, TheLineLimitAppliesToTheRecord) {
  std::string text = "a\n";
  while (text.size() < 3 * kDefaultLineLimitBytes) text += "\tat a.B.c(B.java:1)\n";
  open(text);
  EXPECT_EQ(all(), "");
  EXPECT_EQ(error_id(error_), ErrorId::kLineTooLong);
}

INSTANTIATE_TEST_SUITE_P(Sources, MultilineSourceTest,
                         testing::Values("file", "gzip", "stdin", "tail", "hydfs", "tail:hydfs"));
}  // namespace
}  // namespace rs
