#include "rows/formats/format.h"

#include <gtest/gtest.h>

#include <random>

#include "base/error.h"
#include "format/json/scanner.h"
#include "format/table/cells.h"
#include "format/text/json_field.h"
#include "rows/value/convert.h"

namespace rs::rows {
namespace {
using Kind = InputFormat::Kind;

// Runs steps on one row. The result is what the last step wrote, the title of an error, or "dropped".
class OneRow {
 public:
  OneRow() : slots_(32, Column(1)) {}
  Value& operator[](Slot slot) { return slots_[slot][0]; }

  std::string run(FormatStep& step, Slot first, size_t count) {
    const uint32_t row = 0;
    Refusals refusals;
    step.run(slots_, {&row, 1}, &arena_, &refusals);
    if (!refusals.empty()) return refusals[0].why.ok() ? "dropped" : error(*error_id(refusals[0].why));
    std::string shown;
    for (Slot slot = first; slot < first + count; ++slot)
      shown.append(slot > first ? "|" : "").append((*this)[slot].is_null() ? "~" : to_text((*this)[slot], &arena_));
    return shown;
  }
  std::string parse(const Parse& parse, std::string_view text) {
    (*this)[parse.from] = Value::of_text(arena_.copy(text));
    return run(*make_parser(parse), 1, parse.columns.size());
  }
  std::string write(Write write) {
    write.slot = 31;
    return run(*make_writer(write), write.slot, 1);
  }
  static std::string error(ErrorId id) { return std::string(error_row(id).title); }

 private:
  std::vector<Column> slots_;
  Arena arena_;
};

Parse by_position(const InputFormat& format, size_t count) {
  Parse parse{format};
  for (uint32_t i = 0; i < count; ++i) parse.columns.push_back({.position = i, .slot = i + 1});
  return parse;
}
Parse all_columns(const InputFormat& format) {
  const auto names = column_names(format);
  RS_CHECK(names.ok() && !names->empty(), "the format names its columns");
  return by_position(format, names->size());
}
Parse by_path(Kind kind, const std::vector<std::string>& names) {
  Parse parse = by_position({kind}, names.size());
  for (size_t i = 0; i < names.size(); ++i)
    parse.columns[i].path = parse_json_path("." + names[i]).value_or(JsonPath());
  return parse;
}

TEST(JsonFormat, TypesValuesAndKeepsTheirSpelling) {
  const std::pair<std::string, Type> cases[] = {{"-0", Type::kInteger},    {"9223372036854775807", Type::kInteger},
                                                {"1.50", Type::kDecimal},  {"1e400", Type::kFloat},
                                                {"5e-324", Type::kFloat},  {std::string(60, '9'), Type::kFloat},
                                                {"NaN", Type::kFloat},     {"-Infinity", Type::kFloat},
                                                {"false", Type::kBoolean}, {R"([1, {"b":2}])", Type::kJson}};
  OneRow row;
  for (const auto& [text, type] : cases) {
    EXPECT_EQ(row.parse(by_path(Kind::kJson, {"a"}), "{\"a\":" + text + "}"), text);
    EXPECT_EQ(row[1].type, type) << text;
  }
  for (int64_t number = 7; number < INT64_MAX / 16; number = number * 10 + number % 7 + 1) {
    row.parse(by_path(Kind::kJson, {"a", "b"}),
              "{\"a\":" + std::to_string(number) + ",\"b\":" + std::to_string(-number) + "}");
    EXPECT_EQ(row[1].integer, number);
    EXPECT_EQ(row[2].integer, -number);
  }
}

TEST(JsonFormat, ReadsArbitraryLines) {
  OneRow row;
  Parse parse = by_path(Kind::kJson, {"a.b", "c", ""});
  EXPECT_EQ(row.parse(parse, "\xEF\xBB\xBF {\"a.b\":\"x\\ny\"} \r"), "x\ny|~|{\"a.b\":\"x\\ny\"}");
  EXPECT_EQ(row.parse(parse, " \r"), "dropped");
  for (const char* broken : {"starting up", "[1]", "{\"z\":tru}", "{}{}"})
    EXPECT_EQ(row.parse(parse, broken), OneRow::error(ErrorId::kBrokenJson)) << broken;
  parse.from = 9;
  EXPECT_EQ(row.parse(parse, ""), "~|~|~");
  row[9] = {};
  EXPECT_EQ(row.run(*make_parser(parse), 1, 3), "~|~|~");
}

TEST(JsonFormat, ReadsMembersAndElements) {
  Arena arena;
  JsonReader reader(*parse_json_path(".[1].a"));
  const Value array = Value::of_json(R"([12, {"a":"x"}, null])");
  Value member;
  ASSERT_TRUE(reader.member(array, &arena, &member));
  EXPECT_EQ(member.text(), "x");
  std::vector<Value> elements;
  ASSERT_TRUE(reader.elements(array, &arena, &elements));
  ASSERT_EQ(elements.size(), 3u);
  EXPECT_TRUE(elements[0].integer == 12 && elements[1].type == Type::kJson && elements[2].is_null());
  EXPECT_FALSE(reader.elements(elements[1], &arena, &elements));
  EXPECT_FALSE(reader.member(elements[0], &arena, &member));
}

TEST(JsonWriter, ReplacesMembersInPlace) {
  OneRow row;
  row[1] = Value::of_json(R"({"a": 1.0, "u": {"id": 2 }, "l":[1,2], "x.y":0 })");
  row[2] = Value::of_integer(7);
  const auto with = [&](const std::vector<std::string>& names) {
    Write write{.kind = Write::Kind::kJson, .objects = {1}};
    for (const std::string& name : names) write.columns.push_back({name, 2});
    return row.write(write);
  };
  EXPECT_EQ(with({"n", "a", "u.id", "u.n", "l[1]", "x.y", "p.q", "\""}),
            R"({"a": 7, "u": {"id": 7,"n":7}, "l":[1,7], "x.y":7,"n":7,"p.q":7,"\"":7})");
  EXPECT_EQ(with({"u", "u.id"}), R"({"a": 1.0, "u": 7, "l":[1,2], "x.y":0,"u.id":7})");
  row[1] = Value::of_json("{\"a\":NaN,\n\"b\":\"\xff\"}");
  EXPECT_EQ(with({}), "{\"a\":null, \"b\":\"\ufffd\"}");
  row[3] = Value::of_json(R"({"c":1,"\u0062":2})");
  EXPECT_EQ(row.write({.kind = Write::Kind::kJson, .objects = {1, 2, 3}}), R"({"a":null,"\u0062":2,"c":1})");
  row[1] = {};
  EXPECT_EQ(with({"a", "b"}), R"({"a":7,"b":7})");
}

std::string random_text(std::mt19937_64& dice, std::string_view bytes, size_t longest) {
  std::string text(dice() % (longest + 1), 'x');
  for (char& c : text)
    if (dice() % 4 == 0) c = bytes[dice() % bytes.size()];
  return text;
}

TEST(CsvFormat, ReadsLikeCellReader) {
  std::mt19937_64 dice(3);
  for (int round = 0; round < 10'000; ++round) {
    const CsvDialect dialect = {',', round % 4 == 0 ? '\0' : '"'};
    const std::string line = "x" + random_text(dice, round % 2 == 0 ? ",,, " : ",,,,,, \v\"", 140);
    const std::vector<std::string> cells = split_cells(line, dialect);
    const auto width = static_cast<uint32_t>(round % 3 == 0 ? 0 : cells.size() + (dice() % 8 == 0));
    Parse parse = by_position({Kind::kCsv, dialect, width}, 3);
    std::string expected;
    for (ParsedColumn& column : parse.columns) {
      column.position = static_cast<uint32_t>(dice() % (cells.size() + 2));
      const bool is_null = column.position >= cells.size() || cells[column.position].empty();
      expected.append(column.slot > 1 ? "|" : "").append(is_null ? "~" : cells[column.position]);
    }
    std::ranges::replace(expected, kCellBreak, '\n');
    if (width > cells.size()) expected = OneRow::error(ErrorId::kRowWidth);
    if (cells.empty()) expected = OneRow::error(ErrorId::kBrokenCsv);
    ASSERT_EQ(OneRow().parse(parse, line), expected) << line;
  }
}

TEST(CsvFormat, ReadsLongRowsWithQuotesLikeCellReader) {
  std::mt19937_64 dice(5);
  for (int round = 0; round < 10'000; ++round) {
    std::string line = round % 2 == 0 ? "xx" : "\"x\"";
    for (size_t count = dice() % 9; count > 0; --count)
      line += dice() % 2 == 0 ? "," + random_text(dice, "a ", 20) : ",\"" + random_text(dice, "a, ", 80) + "\"";
    if (round % 3 == 0) line[dice() % line.size()] = "\", a"[dice() % 4];
    const std::vector<std::string> cells = split_cells(line, {});
    Parse parse = by_position({Kind::kCsv, {}, static_cast<uint32_t>(cells.size())}, 1);
    std::string expected = OneRow::error(ErrorId::kBrokenCsv);
    if (!cells.empty()) {
      parse.columns[0].position = static_cast<uint32_t>(dice() % cells.size());
      expected = cells[parse.columns[0].position];
    }
    ASSERT_EQ(OneRow().parse(parse, line), expected.empty() ? "~" : expected) << line;
  }
}

TEST(TypedFormat, ReadsCellsAndDecimalsLikeReadTyped) {
  for (const char* text : {"c:a", "c0:1,5", "c2:", "c3:a", "c4:a", "c1a", "c:a\\tb", "d:1.50", "d:-0.05", "d:7",
                           "d=1.5", "d:1.5 +1.5", "d:12345678901234567890.5", "d:x"}) {
    OneRow row;
    Arena arena;
    row.parse(by_position({Kind::kTyped, {}, 1}, 1), text);
    std::string fast, slow;
    put_typed(row[1], &fast);
    put_typed(read_typed(text, &arena).value_or(Value()), &slow);
    EXPECT_EQ(fast, slow) << text;
  }
}

TEST(CsvFormat, ReadsQuotedCells) {
  EXPECT_EQ(OneRow().parse(by_position({Kind::kCsv}, 4), "a, \"b,\"\"c\"\"\" ,\"d\"\"\v\",\"\"\r"),
            "a|b,\"c\"|d\"\n|~");
  EXPECT_EQ(OneRow().parse(by_position({Kind::kCsv, {}, 2}, 2), ""), "dropped");
  EXPECT_EQ(OneRow().parse(by_position({Kind::kCsv, {}, 1}, 1), ""), "~");
}

TEST(CsvWriter, WritesLikePutCell) {
  std::mt19937_64 dice(4);
  for (int round = 0; round < 10'000; ++round) {
    const std::string cells[] = {random_text(dice, round % 2 == 0 ? "yyyyyyyyyy,\n" : "yy \"", 40),
                                 random_text(dice, ", \"\n", 5)};
    OneRow row;
    row[1] = Value::of_text(cells[0]);
    row[2] = Value::of_cell(cells[1]);
    std::string expected;
    put_cell(cells[0], {}, &expected);
    put_cell(cells[1], {}, &(expected += ",,"));
    std::ranges::replace(expected, '\n', kCellBreak);
    ASSERT_EQ(row.write({.columns = {{"a", 1}, {"null", 3}, {"b", 2}}}), expected);
  }
  OneRow row;
  row[1] = Value::of_text("a,b");
  EXPECT_EQ(row.write({.dialect = {',', '\0'}, .columns = {{"a", 1}}}), OneRow::error(ErrorId::kRowWidth));
}

TEST(TypedFormat, CarriesTypesAndSpellings) {
  OneRow from, to;
  from[1] = Value::of_text("a\tb\n\r");
  from[3] = Value::of_integer(7).spelled("007");
  const std::string line = from.write({.kind = Write::Kind::kTyped, .columns = {{"a", 1}, {"b", 2}, {"c", 3}}});
  EXPECT_EQ(to.parse(by_position({Kind::kTyped, {}, 3}, 3), line), "a\tb\n\r|~|007");
  EXPECT_EQ(to[3].type, Type::kInteger);
  EXPECT_EQ(to.parse(by_position({Kind::kTyped, {}, 2}, 2), line), OneRow::error(ErrorId::kNoMatch));
}

TEST(TypedFormat, KeepsTextsAndIntegersOfEveryLength) {
  std::mt19937_64 random(7);
  OneRow from, to;
  for (int round = 0; round < 2000; ++round) {
    std::string text(random() % 50, 'x');
    if (!text.empty()) text[random() % text.size()] = "\t\n\\\001yyyy"[random() % 8];
    const int64_t integer = static_cast<int64_t>(random()) >> (random() % 64);
    const std::string digits = std::to_string(integer);
    from[1] = Value::of_integer(integer).spelled(digits);
    from[2] = Value::of_text(text);
    from[3] = Value::of_integer(integer);
    const std::string line = from.write({.kind = Write::Kind::kTyped, .columns = {{"a", 1}, {"b", 2}, {"c", 3}}});
    ASSERT_TRUE(line.starts_with("i=" + digits + "\ts:") && line.ends_with("\ti:" + digits)) << line;
    ASSERT_EQ(to.parse(by_position({Kind::kTyped, {}, 3}, 3), line), digits + "|" + text + "|" + digits);
    ASSERT_TRUE(to[1].integer == integer && to[3].integer == integer && to[3].data == nullptr) << line;
  }
}

TEST(LogfmtFormat, ReadsPairs) {
  OneRow row;
  const Parse parse = by_path(Kind::kLogfmt, {"a", "http.msg", "ok", "none", ""});
  EXPECT_EQ(row.parse(parse, R"(a=1 http.msg="x \"y\"" ok none= u=/p?q=1)"),
            R"(1|x "y"|true|~|{"a":1,"http.msg":"x \"y\"","ok":true,"none":null,"u":"/p?q=1"})");
  EXPECT_EQ(row.parse(by_path(Kind::kLogfmt, {"a", ""}), "a=1 a=2\r"), R"(2|{"a":2})");
  for (const char* wrong : {"starting up", "a=\"x", "a=\"x\\"})
    EXPECT_EQ(row.parse(parse, wrong), OneRow::error(ErrorId::kNoMatch)) << wrong;
}

TEST(CombinedFormat, ReadsAccessLogs) {
  const auto read = [](const std::string& user, const std::string& rest) {
    return OneRow().parse(all_columns({Kind::kCombined}), "::1 " + user + " [01/Mar/2026:11:00:05 +0100] " + rest);
  };
  const std::string start = "::1|~|~|2026-03-01T10:00:05Z|";
  EXPECT_EQ(read("- -", R"("GET /a?b=1 HTTP/1.1" 200 512 "http://r" "x \"y\" \\" 0.25)"),
            start + R"(GET|/a|b=1|HTTP/1.1|200|512|http://r|x "y" \|0.25)");
  EXPECT_EQ(read("- -", R"("GET /a b HTTP/2" 304 -)"), start + "GET|/a b|~|HTTP/2|304|~|~|~|~");
  EXPECT_EQ(read("- -", R"("-" 408 0 "-" "-")"), start + "~|~|~|~|408|0|~|~|~");
  EXPECT_EQ(read("- -", R"("\x16\x03 ?" 400 0)"), start + R"(~|\x16\x03 ?|~|~|400|0|~|~|~)");
  EXPECT_TRUE(read("- Ann Lee", R"("GET /" 200 1)").starts_with("::1|~|Ann Lee|"));
  EXPECT_EQ(OneRow().parse({{Kind::kCombined}}, R"(h - - [now] "GET /" 200 1)"), OneRow::error(ErrorId::kNoMatch));
  EXPECT_EQ(read("192.0.2.1 - -", R"("GET /" 200 1)"), OneRow::error(ErrorId::kNoMatch));
  for (const char* rest :
       {"", R"("GET /)", R"("GET /" ok 1)", R"("GET /" 200)", R"("GET /" 200 1x)", R"("-" 200 1 "r)"})
    EXPECT_EQ(read("- -", rest), OneRow::error(ErrorId::kNoMatch)) << rest;
}

TEST(SyslogFormat, ReadsEachLayout) {
  const auto read = [](std::string_view line) { return OneRow().parse(all_columns({Kind::kSyslog}), line); };
  EXPECT_EQ(read("Mar  1 10:00:05 web sshd[12]: a: b\vc"), "Mar  1 10:00:05|web|sshd|12|a: b\nc|~|~");
  EXPECT_EQ(read("<13>Mar 11 10:00:05 cron: x"), "Mar 11 10:00:05|~|cron|~|x|13|~");
  EXPECT_EQ(read("Mar 1 10:00:05 web -- MARK --"), "Mar 1 10:00:05|web|~|~|-- MARK --|~|~");
  EXPECT_EQ(read("2026-03-01T10:00:05.1+01:00 web kernel:"), "2026-03-01T10:00:05.1+01:00|web|kernel|~||~|~");
  EXPECT_EQ(read(R"(<165>1 2026-03-01T10:00:05Z web app - ID [a b="\"]"][c] hi)"),
            R"(2026-03-01T10:00:05Z|web|app|~|hi|165|[a b="\"]"][c])");
  EXPECT_EQ(read("<1>1 - - - - - -"), "~|~|~|~||1|~");
  for (const char* wrong : {"starting up now", "<", "<12", "<1>1 - - - - - [a", "<1>1 now"})
    EXPECT_EQ(read(wrong), OneRow::error(ErrorId::kNoMatch)) << wrong;
}

TEST(RegexFormat, NamedGroupsAreColumns) {
  const InputFormat format = {.kind = Kind::kRegex, .pattern = R"((a|b)(?<n>\d+)?[(?<]\s(?P<rest>.*))"};
  EXPECT_EQ(*column_names(format), (std::vector<std::string>{"n", "rest"}));
  EXPECT_EQ(OneRow().parse(all_columns(format), "xa12<\vone\vtwo\r"), "12|one\ntwo");
  EXPECT_EQ(OneRow().parse(all_columns(format), "b? \xff!"), "~|\xff!");
  EXPECT_EQ(OneRow().parse(all_columns(format), "bP x"), OneRow::error(ErrorId::kNoMatch));
  for (const char* wrong : {"(", "(a)", "(?P<a>x)(?P<a>y)", "(?<=a)(?<b>c)"})
    EXPECT_EQ(error_id(column_names({.kind = Kind::kRegex, .pattern = wrong}).status()), ErrorId::kVerbUse) << wrong;
}

// Whatever a parser makes of a damaged line does not depend on earlier lines, and can be written as JSON.
TEST(EachFormat, SurvivesDamagedLines) {
  const std::pair<Parse, std::string> cases[] = {
      {by_path(Kind::kJson, {"a", "b.c", ""}), R"({"a":"x\u00e9","b":{"c":[1,NaN]}})"},
      {by_path(Kind::kLogfmt, {"a", "b", ""}), R"(a=1 b="x \"y\"" c)"},
      {all_columns({Kind::kCombined}), R"(h - u [01/Mar/2026:10:00:05 +0000] "GET /?q HTTP/1.1" 200 5 "r" "a" x)"},
      {all_columns({Kind::kSyslog}), R"(<1>1 2026-03-01T10:00:05Z h p 1 - [a b="c"] m)"},
      {all_columns({Kind::kSyslog}), "<1>Mar  1 10:00:05 h p[1]: m"}};
  std::mt19937_64 dice(5);
  JsonScanner scanner({});
  for (const auto& [parse, sound] : cases) {
    const std::unique_ptr<FormatStep> parser = make_parser(parse);
    Write write{.kind = Write::Kind::kJson};
    for (const ParsedColumn& column : parse.columns)
      write.columns.push_back({std::to_string(column.slot), column.slot});
    for (int round = 0; round < 1000; ++round) {
      std::string line = sound;
      const size_t at = dice() % line.size(), removed = dice() % 8 == 0 ? line.size() : dice() % 3;
      line.replace(at, removed, dice() % 2, " \"\\[]=-\v\xff"[dice() % 9]);
      OneRow row;
      row[0] = Value::of_text(line);
      ASSERT_EQ(row.run(*parser, 1, parse.columns.size()), OneRow().parse(parse, line)) << line;
      const std::string json = row.write(write);
      ASSERT_TRUE(scanner.scan(json) && !scanner.has_non_finite_number() && is_utf8(json)) << json;
    }
  }
}
}  // namespace
}  // namespace rs::rows
