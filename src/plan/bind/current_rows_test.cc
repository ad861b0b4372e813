#include "plan/bind/current_rows.h"

#include <gtest/gtest.h>

#include <array>
#include <random>

#include "absl/strings/str_cat.h"

namespace rs {
namespace {
// `texts` are rows in ascending order. Random changes of them arrive in random pieces.
void expect_sums_of_changes(const RowShape& shape, const std::array<std::string, 4>& texts) {
  for (uint32_t seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    std::array<int, 4> counts = {};
    std::string output = "a,weight\n", expected;
    for (int change = 0; change < 20; ++change) {
      const size_t row = random() % texts.size();
      const int weight = static_cast<int>(random() % 5) - 2;
      const std::string& text = texts[row];
      counts[row] += weight;
      output +=
          shape.format == RowShape::Format::kJson
              ? absl::StrCat(text.substr(0, text.size() - 1), text == "{}" ? "" : ",", "\"weight\":", weight, "}\n")
              : absl::StrCat(text, ",", weight, "\n");
    }
    CurrentRows rows(shape, shape.format == RowShape::Format::kCells);
    for (size_t at = 0, size = 0; at < output.size(); at += size) {
      size = random() % 9;
      rows.add(std::string_view(output).substr(at, size));
    }
    uint64_t size = 0;
    for (size_t row = 0; row < texts.size(); ++row)
      for (int copy = 0; copy < counts[row]; ++copy, ++size) expected += texts[row] + "\n";
    ASSERT_EQ(rows.lines(UINT64_MAX), expected) << seed;
    ASSERT_EQ(rows.size(), size) << seed;
  }
}

TEST(CurrentRowsTest, AddsUpCells) {
  expect_sums_of_changes({.format = RowShape::Format::kCells, .columns = {"a", "b"}, .dialect = {}},
                         {"9,x", "10,x", "a,\"b,1\nc\"", "b,"});
}

TEST(CurrentRowsTest, AddsUpRecords) {
  expect_sums_of_changes({.format = RowShape::Format::kJson},
                         {R"({"a":9})", R"({"a":10,"b":{"weight":1}})", R"({"a":"x:,{"})", "{}"});
}
}  // namespace
}  // namespace rs
