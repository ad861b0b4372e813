#include "engine/errors/quarantine_row.h"

#include <gtest/gtest.h>

#include <random>

namespace rs {
namespace {
TEST(QuarantineRow, AnyLineAndAnyLastWordsAreReadAsWritten) {
  std::mt19937 dice(1);
  const std::string parts[] = {"\t", "\\", "n", "t", "; stderr: ", "\xff", std::string(1, '\0'), "stage 3: ", "\n"};
  for (int round = 0; round < 2000; ++round) {
    QuarantineRow row{.place = "a byte 1", .code = 3107, .stage = static_cast<uint32_t>(round % 3), .reason = "exit 1"};
    for (auto i = dice() % 6; i > 0; --i) row.last_words += parts[dice() % std::size(parts)];
    for (auto i = dice() % 6; i > 0; --i) row.line += parts[dice() % (std::size(parts) - 1)];
    const std::string text = quarantine_text(row);
    ASSERT_EQ(parse_quarantine_row(text.substr(0, text.size() - 1)), row) << text;
  }
}

TEST(QuarantineRow, OtherTextIsRefused) {
  for (const char* text : {"", "a", "a\tRS1 b", "a\tb\tc", "a\tRS\tc", "a\tRS99999999999 b\tc"})
    EXPECT_FALSE(parse_quarantine_row(text)) << text;
}

TEST(QuarantineRow, ARowOfASinkKeepsItsKey) {
  for (const std::vector<std::string>& key : {std::vector<std::string>{}, {"id"}, {"a: b,\t%2C\n", "day"}}) {
    const QuarantineRow row{
        .place = "in byte 7", .code = 1631, .reason = "too long: a; stderr: b", .line = "x\ty", .sink_key = key};
    const std::string text = quarantine_text(row);
    EXPECT_EQ(parse_quarantine_row(text.substr(0, text.size() - 1)), row) << text;
  }
  EXPECT_EQ(parse_quarantine_row("in byte 7\tRS1031 sinking: feeling\tx").value().sink_key, std::nullopt);
}
}  // namespace
}  // namespace rs
