#include "engine/program/border_check.h"

#include <gtest/gtest.h>

#include <set>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/time.h"
#include "format/text/scan.h"
#include "io/sim/children.h"

namespace rs {
namespace {
class BorderCheckTest : public testing::Test {
 protected:
  using Filter = std::function<std::string(std::string_view line)>;  // Each process gets a copy, with its memory.

  static std::string numbers(int lines) {
    std::string text;
    for (int i = 1; i <= lines; ++i) absl::StrAppend(&text, i, "\n");
    return text;
  }
  static std::string kept_if(bool keep, std::string_view line) { return keep ? std::string(line) + "\n" : ""; }
  static std::string filtered(Filter filter, std::string_view input) {
    std::string output;
    for_each_line(input, [&](std::string_view line) { output += filter(line); });
    return output;
  }

  Status check(const std::string& batch, const Filter& filter, int64_t took_ns = kMillisecond) {
    children_.add("prog", [&](const std::vector<std::string>&) {
      return [&, input = std::string()](const io::ProgramIo& io) mutable {
        input += io.input;
        bytes_ += io.input.size();
        if (io.at_end) io.out->append(filtered(filter, input));
        return io::ProgramStep{};
      };
    });
    const ProgramSpec spec{.argv = {"prog"}, .stage = "prog"};
    BorderCheck check(spec, view_.get(), {batch}, filtered(filter, batch), took_ns);
    char buffer[4096];
    for (;;) {
      io::Wake wake;
      const StatusOr<bool> passed = check.step(clock_.now_ns(), buffer, &wake);
      if (!passed.ok() || *passed) return passed.status();
      if (wake.kind == io::Wake::Kind::kAt) clock_.spend(std::max<int64_t>(0, wake.at_ns - clock_.now_ns()));
    }
  }
  bool refused(const std::string& batch, const Filter& filter) {
    return error_id(check(batch, filter)) == ErrorId::kBeyondLine;
  }

  const Filter copies_ = [](std::string_view line) { return kept_if(true, line); };
  const Filter counts_ = [n = 0](std::string_view) mutable { return absl::StrCat(++n, "\n"); };
  io::SimClock clock_;
  io::Processes processes_;
  io::Trace trace_{&clock_};
  io::SimChildren children_{1, &clock_, &processes_, &trace_};
  std::unique_ptr<io::Children> view_ = children_.view(processes_.start());
  size_t bytes_ = 0;  // that all trials read
};

TEST_F(BorderCheckTest, TheRefusalShowsTheFirstDifference) {
  const ErrorDetails details = report_of(check("a\nb\n", counts_)).details;
  EXPECT_EQ(details.at(0).second,
            "it was given the same 2 lines whole and then cut into 2 batches, and line 2 of its output differs");
  EXPECT_EQ(details.at(1).second, "2");
  EXPECT_EQ(details.at(2).second, "1");
}

TEST_F(BorderCheckTest, FindsACounterInBatchesOfAnyLength) {
  for (const int lines : {1, 2, 3, 1000, 200'000}) EXPECT_TRUE(refused(numbers(lines), counts_)) << lines;
}

TEST_F(BorderCheckTest, FindsAShortRangeAnywhere) {
  for (int first = 1; first < 100; ++first) {
    for (const bool prints : {true, false}) {
      EXPECT_TRUE(refused(numbers(100), [=, inside = false](std::string_view line) mutable {
        const bool starts = line == absl::StrCat(first);
        return kept_if((std::exchange(inside, starts) || starts) == prints, line);
      })) << first;
    }
  }
}

TEST_F(BorderCheckTest, FindsOneDroppedRepetition) {
  const Filter unique = [seen = std::set<std::string>()](std::string_view line) mutable {
    return kept_if(seen.emplace(line).second, line);
  };
  EXPECT_TRUE(refused(numbers(100) + "90\n", unique));
  EXPECT_TRUE(refused(numbers(100) + "100\n",
                      [filter = unique](std::string_view line) mutable { return filter(std::string(line) + "!"); }));
}

TEST_F(BorderCheckTest, LeavesClocksAndChanceAlone) {
  io::SimRandom random(1, "coins");
  for (int round = 0; round < 200; ++round) {
    clock_.spend(37 * kMillisecond);
    EXPECT_TRUE(check("a\nb\n", [&](std::string_view line) { return kept_if(random.coin(), line); }).ok());
    const Filter seeded_by_seconds = [&, n = 0](std::string_view) mutable {
      return absl::StrCat(clock_.now_ns() / kSecond + ++n, "\n");
    };
    EXPECT_TRUE(check("a\nb\n", seeded_by_seconds).ok());
  }
}

TEST_F(BorderCheckTest, TrialsThatFailProveNothing) {
  for (double* fault : {&children_.faults().start_error, &children_.faults().crash, &children_.faults().hang}) {
    *fault = 1;
    EXPECT_TRUE(check(numbers(10), copies_).ok());
    *fault = 0;
  }
}

TEST_F(BorderCheckTest, AGoodProgramPaysLittle) {
  EXPECT_TRUE(check(numbers(1000), copies_).ok());
  EXPECT_EQ(std::exchange(bytes_, 0), numbers(1000).size());
  EXPECT_LE(children_.counts().started, 3u);
  EXPECT_TRUE(check(numbers(500'000), copies_).ok());
  EXPECT_LT(std::exchange(bytes_, 0), 2'100'000u) << "1 MiB twice";
  EXPECT_TRUE(check(numbers(1000), copies_, 100 * kSecond).ok());
  EXPECT_EQ(bytes_, 2 * numbers(16).size()) << "a slow program gets few lines";
}
}  // namespace
}  // namespace rs
