#include "connectors/postgres/source/pgoutput.h"

#include <gtest/gtest.h>

#include "absl/strings/str_replace.h"
#include "connectors/capture/row_lines.h"
#include "connectors/postgres/source/fake_upstream.h"

namespace rs::postgres {
namespace {
// The texts are parts of `bytes`.
Cells random_cells(io::SimRandom* random, std::string_view bytes, uint64_t kinds) {
  Cells cells(random->between(1, 5));
  for (Cell& cell : cells) {
    cell.kind = static_cast<Cell::Kind>(random->below(kinds));
    if (cell.kind == Cell::Kind::kText) cell.text = bytes.substr(random->below(bytes.size()), random->below(6));
  }
  return cells;
}

TEST(PgoutputTest, AMessageIsDecodedAndNoPartOfItIs) {
  using Kind = StreamMessage::Kind;
  constexpr std::string_view kBytes("ab\0\xff\ntnuNK", 10);
  io::SimRandom random(1, "pgoutput");
  for (int round = 0; round < 2000; ++round) {
    StreamMessage message{static_cast<Kind>(random.below(10))}, decoded;
    const Kind kind = message.kind;
    message.lsn = random.next();
    if (kind == Kind::kMessage) std::tie(message.prefix, message.content) = std::pair("p", kBytes);
    if (kind == Kind::kRelation) std::tie(message.schema, message.name) = std::pair("s", "t");
    if (kind == Kind::kBegin) message.transaction = static_cast<uint32_t>(message.time = random.next());
    if (kind > Kind::kCommit && kind < Kind::kMessage)
      message.tables.resize(kind == Kind::kTruncate ? random.below(4) : 1, static_cast<uint32_t>(random.next()));
    if (kind == Kind::kRelation)
      message.columns.resize(random.below(4), {"name", static_cast<uint32_t>(random.next()), -7, random.coin()});
    if (kind == Kind::kDelete || (kind == Kind::kUpdate && random.coin()))
      message.old_row = random_cells(&random, kBytes, 3);
    if (kind == Kind::kInsert || kind == Kind::kUpdate) message.new_row = random_cells(&random, kBytes, 3);
    message.has_full_identity = (kind == Kind::kRelation || !message.old_row.empty()) && random.coin();
    const std::string bytes = encode_stream_message(message);
    ASSERT_TRUE(decode_stream_message(bytes, &decoded) && decoded == message) << "round " << round;
    ASSERT_FALSE(decode_stream_message(bytes + "x", &decoded)) << "round " << round;
    for (size_t size = 0; size < bytes.size(); ++size)
      ASSERT_FALSE(decode_stream_message(bytes.substr(0, size), &decoded)) << "round " << round << ", " << size;
  }
}

TEST(PgoutputTest, ARowOfCopyLosesItsEscapes) {
  io::SimRandom random(1, "copy");
  Cells decoded;
  for (int round = 0; round < 2000; ++round) {
    const Cells cells = random_cells(&random, "a\\N\t\\\n\rn.\\", 2);
    std::string row;
    for (const Cell& cell : cells) {
      const std::string text =
          absl::StrReplaceAll(std::string(cell.text), {{"\\", "\\\\"}, {"\t", "\\t"}, {"\n", "\\n"}, {"\r", "\\r"}});
      row.append(cell.kind == Cell::Kind::kNull ? "\\N" : text).push_back(&cell == &cells.back() ? '\n' : '\t');
    }
    ASSERT_TRUE(decode_copy_row(&row, &decoded) && decoded == cells) << "round " << round;
  }
  for (std::string row : {"", "a", "a\\\n"}) EXPECT_FALSE(decode_copy_row(&row, &decoded)) << row;
}

TEST(PgoutputTest, TheSpellingOfLinesNeverChanges) {
  const SourceTable table{
      .columns =
          {{"a", 25}, {"b", 1700, (10 << 16 | 2) + 4}, {"c", 16}, {"d", 114}, {"e", 1184}, {"f", 17}, {"g", 1700}},
      .key = {1, 0}};
  Cells row;
  for (const char* text : {"x,\"", "1.50", "t", "[1,\n2]", "2026-03-01 10:00:00.5+00", "\\x00ff"})
    row.push_back({Cell::Kind::kText, text});
  row.emplace_back();
  std::string lines;
  RowLines(table, "", false).put_row(row, &lines);
  RowLines(table, "", false).put_deletion(row, &lines);
  EXPECT_EQ(lines, R"({"key":"1.50,x\\,\"","value":{"a":"x,\"","b":1.50,"c":true,"d":[1, 2],)"
                   R"("e":"2026-03-01T10:00:00.5Z","f":"AP8=","g":null}})"
                   "\n"
                   R"({"key":"1.50,x\\,\"","value":null})"
                   "\n");
  EXPECT_EQ(source_schema(table), "a:text,b:decimal(10,2),c:boolean,d:json,e:timestamptz,f:blob,g:any");
}

TEST(PgoutputTest, OnlyATableWithTypesHasListsAndSignedYears) {
  SourceTable table{.query = "q", .columns = {{"a", 1007}, {"b", 1082}, {"c", 3802}, {"d", 1186}}};
  Cells row;
  for (const char* text : {"{1,NULL}", "0044-03-15 BC", "null", "1 day"}) row.push_back({Cell::Kind::kText, text});
  const auto stored_and_spelled = [&] {
    const SourceTable stored = decode_source_table(encode_source_table(table)).value();
    std::string text = source_schema(stored);
    put_row_object(stored, row, &text);
    return text;
  };
  EXPECT_TRUE(encode_source_table(table).starts_with("PGT1"));
  EXPECT_EQ(stored_and_spelled(),
            R"(a:text,b:date,c:json,d:text{"a":"{1,NULL}","b":"0044-03-15 BC","c":null,"d":"1 day"})");
  table.has_types = true;
  table.columns[0].element_type = 23;
  EXPECT_EQ(stored_and_spelled(),
            "a:list(integer),b:date,c:json,d:interval"
            "{\"a\":[1,null],\"b\":\"-0043-03-15\",\"c\":null\t ,\"d\":\"1 day\"}");
}
}  // namespace
}  // namespace rs::postgres
