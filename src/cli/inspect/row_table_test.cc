#include "cli/inspect/row_table.h"

#include <gtest/gtest.h>

#include <random>

namespace rs {
namespace {
using Format = RowShape::Format;

std::string rows_of(const RowShape& shape, std::string_view lines, bool latest_by_key = false) {
  return dumped(row_table(shape, lines, 10, latest_by_key)["rows"]);
}

TEST(RowTable, DescribesColumnsWindowsAndKeys) {
  const RowShape shape{Format::kCells,
                       {"window_start", "window_end", "path", "n"},
                       kResultDialect,
                       {"window_start", "window_end", "path"}};
  const Json table = row_table(shape, "\t\t/a\t1\n2026-01-01T00:00:00Z\t2026-01-01T00:01:00Z\t7\t2.50\n", 1);
  EXPECT_EQ(table, read_json(R"({"format": "columns", "columns": [
      {"name": "window_start", "type": "time", "key": true}, {"name": "window_end", "type": "time", "key": true},
      {"name": "path", "type": "number", "key": true}, {"name": "n", "type": "number"}],
      "rows": [["2026-01-01T00:00:00Z", "2026-01-01T00:01:00Z", "7", "2.50"]], "more": true,
      "window": {"start": 0, "end": 1}})"));
}

TEST(RowTable, CodesAreNoNumbers) {
  for (const char* code : {"01234\n", "0x1A\n", "inf\n"})
    EXPECT_EQ(row_table({Format::kCells, {"a"}}, code, 1)["columns"][0]["type"], "text") << code;
}

TEST(RowTable, ALaterTotalReplacesAnEarlierOne) {
  const RowShape shape{.format = Format::kTotals, .columns = {"key", "count"}, .keys = {"key"}, .has_whole_key = true};
  EXPECT_EQ(rows_of(shape, "a\t1\nb\tc\t1\na\t2\n", true), R"([["b\tc","1"],["a","2"]])");
  EXPECT_EQ(rows_of(shape, "a\t1\na\t2\n"), R"([["a","1"],["a","2"]])");
}

TEST(RowTable, ReadsWhatACsvSinkWrites) {
  const RowShape shape{Format::kCells, {"a", "b"}, {';'}};
  EXPECT_EQ(rows_of(shape, "a;b\n1;\"x\ny\"\n;2\n3\n"), R"([["1","x\ny"],[null,"2"],["3",null]])");
}

TEST(RowTable, LinesOfAnotherShapeStayLines) {
  for (const RowShape& shape :
       {RowShape{Format::kJson}, RowShape{Format::kCells, {"a"}, {}, {"a"}, true},
        RowShape{.format = Format::kTotals, .columns = {"key", "sum"}, .keys = {"key"}, .has_whole_key = true}}) {
    EXPECT_EQ(rows_of(shape, "1,2\n1,2\n", true), R"([["1,2"],["1,2"]])");
    EXPECT_EQ(row_table(shape, "1,2\n", 1)["format"], "lines");
  }
}

TEST(RowTable, RecordsKeepTheirDigitsAndHaveBoundedColumns) {
  EXPECT_EQ(rows_of({Format::kJson}, " { \"a\" : 1.10 }\n{}\n{\"b\":123456789012345678901,\"a\":null}\n"),
            R"([["1.10",null],[null,null],[null,"123456789012345678901"]])");
  std::string lines;
  for (int i = 0; i < 100; ++i) lines += "{\"k" + std::to_string(i) + "\":1}\n";
  EXPECT_EQ(row_table({Format::kJson}, lines, 100)["columns"].size(), kMaxJsonColumns);
}

Json random_json(std::mt19937* random, int depth) {
  const auto text = [random] {
    std::string made;
    for (uint32_t size = (*random)() % 5; size > 0; --size) made += "\"\\{}[],: a\n"[(*random)() % 11];
    return made;
  };
  const uint32_t kind = depth == 0 ? 0 : depth > 2 ? 2 + (*random)() % 3 : (*random)() % 5;
  Json value = kind == 0 ? Json::object() : kind == 1 ? Json::array() : kind == 2 ? Json(text()) : Json((*random)());
  for (uint32_t size = kind < 2 ? (*random)() % 4 : 0; size > 0; --size)
    (kind == 0 ? value[text()] : value.emplace_back()) = random_json(random, depth + 1);
  return value;
}

TEST(RowTable, FindsTheMembersThatAJsonParserFinds) {
  std::mt19937 random(56);
  for (int i = 0; i < 1000; ++i) {
    const Json record = random_json(&random, 0);
    const Json table = row_table({Format::kJson}, dumped(record) + "\n", 1);
    ASSERT_EQ(table["columns"].size(), record.size()) << record;
    for (size_t column = 0; column < record.size(); ++column) {
      const Json& value = record.at(text_in(table["columns"][column], "name"));
      EXPECT_EQ(table["rows"][0][column], value.is_string() ? value : Json(dumped(value))) << record;
    }
  }
}
}  // namespace
}  // namespace rs
