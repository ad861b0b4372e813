#include "format/table/table_view.h"

#include <random>

#include "base/error.h"
#include "format/file_view.h"
#include "format/table/directory_columns.h"
#include "format/table/live_records.h"
#include "gtest/gtest.h"

namespace rs {
namespace {
constexpr RecordLayout kViewedCsv{RecordLayout::Kind::kCsv}, kViewedJson{RecordLayout::Kind::kJson};

StatusOr<std::string> viewed(const std::string& text, const FileLayout& layout, size_t offset = 0) {
  const auto view = table_view(std::make_unique<RewoundFile>(nullptr, text, true), layout, "c=9/x");
  std::string all;
  for (char piece[7];;) {
    RS_ASSIGN_OR_RETURN(got, view->read(offset + all.size(), piece));
    if (got.size == 0) return all;
    all.append(piece, got.size);
  }
}

std::string joined_live(const RecordLayout& layout, std::string text) {
  join_live_records(layout, text, true, text.data());
  return text;
}

std::string random_table_text(std::mt19937* random) {
  constexpr const char* kParts[] = {"\n", "\n", "\"", ",", "{", "}", "[", "]", "\"a\":", "x", "\\", " ", "\r"};
  std::string text;
  for (size_t parts = (*random)() % 24; parts > 0; --parts) text += kParts[(*random)() % std::size(kParts)];
  return text + "\n";
}

TEST(TableViewTest, MovesCellsToTheColumnsOfTheTable) {
  const FileLayout layout{kViewedCsv, {"a", "b", "c"}};
  EXPECT_EQ(viewed("b,a\r\n\"x,\ny\",1\r\n1,2,3\n4,5", layout).value(), "\n\n1,\"x,\vy\",\n1,2,3,\n5,4,\n");
  EXPECT_EQ(viewed("1,2,3\r4,5,6\r", layout).value(), "1,2,3\n4,5,6\n");
  EXPECT_EQ(error_id(viewed("a,b,d\n1,2,3\n", layout).status()), ErrorId::kTableUnclear);
}

TEST(TableViewTest, ALongRowStaysLongIfOnlyShortOnesAreAllowed) {
  FileLayout layout{.records = kViewedCsv, .names = {"a", "b", "c"}, .ragged = true};
  EXPECT_EQ(viewed("b,a\n1\n1,2,3\n", layout).value(), "\n\n,1,\n2,1,\n");
  layout.refuses_long_rows = true;
  EXPECT_EQ(viewed("b,a\n1\n1,2,3\n", decode_table_layout(encode_table_layout(layout)).value()).value(),
            "\n\n,1,\n1,2,3,\n");
}

TEST(TableViewTest, GivesTheSameTextFromEveryRecordOn) {
  std::mt19937 random(1);
  for (int round = 0; round < 600; ++round) {
    const FileLayout layout{round % 3 == 0 ? kViewedJson : kViewedCsv, {"a", "b"}};
    const std::string text = std::array{"", "a,b\n", "b,a\n"}.at(round % 3) + random_table_text(&random);
    const std::string all = viewed(text, layout).value_or("");
    for (size_t end = all.find('\n'); end != all.npos; end = all.find('\n', end + 1))
      ASSERT_EQ(viewed(text, layout, end + 1).value(), all.substr(end + 1)) << text;
  }
}

TEST(LiveRecordsTest, AnUnfinishedRecordSpoilsOnlyItself) {
  EXPECT_EQ(joined_live(kViewedCsv, "1,\"a\n2,b\n3,\"c\nd\"\n"), "1,\"a\n2,b\n3,\"c\vd\"\n");
  EXPECT_EQ(joined_live(kViewedJson, "{\"a\":1\n[{\n\"a\":2},\n[x]\n"), "{\"a\":1\n { \"a\":2} \n[x]\n");
  EXPECT_EQ(join_live_records(kViewedCsv, "1,a\n2,\"b\n", false, nullptr), 4u);
}

TEST(LiveRecordsTest, ASplitGivesTheSameLinesWithoutTheTextAfterIt) {
  std::mt19937 random(1);
  for (int round = 0; round < 50'000; ++round) {
    const RecordLayout& layout = round % 2 == 0 ? kViewedJson : kViewedCsv;
    const std::string text = random_table_text(&random), all = joined_live(layout, text);
    for (size_t end = all.find('\n'); end != all.npos; end = all.find('\n', end + 1))
      ASSERT_EQ(joined_live(layout, text.substr(0, end + 1)), all.substr(0, end + 1)) << text;
  }
}

TEST(DirectoryColumnsTest, ValuesGetTheTypeThatFitsAll) {
  const std::string paths[] = {"/m=3/zip=01234/d=2026-02-28/e=%empty/f=1", "m=x/m=12/zip=99999/d=null/e=%0A%4/f"};
  const DataType columns = directory_schema(paths);
  EXPECT_EQ(schema_text(columns), "m:bigint,zip:text,d:date,e:text");
  std::string values;
  for (const std::string& path : paths)
    for (const DirectoryColumn& column : directory_columns(path, columns)) values += column.json + " ";
  EXPECT_EQ(values, R"(3 "01234" "2026-02-28" "" 12 "99999" null "\u000a%4" )");
}
}  // namespace
}  // namespace rs
