#include <gtest/gtest.h>

#include "base/check.h"
#include "format/file_view.h"
#include "format/table/cell_number.h"
#include "format/table/cells.h"
#include "format/table/irregular_lines.h"
#include "format/table/json_records.h"
#include "format/table/record_view.h"
#include "format/text/scan.h"
#include "io/sim/random.h"

namespace rs {
namespace {
std::string random_text(io::SimRandom& random, std::string_view letters, size_t most) {
  RS_CHECK(!letters.empty(), "there is a letter to choose");
  std::string text(random.below(most + 1), ' ');
  for (char& c : text) c = letters[random.below(letters.size())];
  return text;
}

TEST(Cells, WhatIsWrittenToAFileIsReadBack) {
  for (uint64_t seed = 1; seed <= 2000; ++seed) {
    io::SimRandom random(seed, "cells");
    const CsvDialect dialect{",;\t|"[seed % 4]};
    std::vector<std::vector<std::string>> rows(1 + random.below(5)), read;
    std::string text;
    for (auto& row : rows) {
      for (uint64_t left = 1 + random.below(4); left-- > 0; text += left > 0 ? dialect.separator : '\n') {
        row.push_back(random_text(random, "ab\"\" ,;\t|\v\r", 6));
        text += random_text(random, " ", 1);
        put_file_cell(row.back(), dialect.separator, false, &text);
      }
    }
    std::ranges::replace(text, kCellBreak, '\n');
    RecordScanner({RecordLayout::Kind::kCsv, dialect}).rewrite(text);
    for_each_line(text, [&](std::string_view line) { read.push_back(split_cells(line, dialect)); });
    ASSERT_EQ(read, rows) << "seed " << seed;
  }
}

TEST(Cells, SkippingEndsWhereReadingDoes) {
  for (uint64_t seed = 1; seed <= 20'000; ++seed) {
    io::SimRandom random(seed, "skips");
    const std::string row = random_text(random, "abcdefg\xac-# ,,,,\"", 60);
    const size_t cells = random.below(12);
    CellReader reading(row, {}), skipping(row, {});
    std::string scratch, other_scratch;
    std::string_view read, skipped;
    size_t found = 0;
    while (found < cells && reading.next(&scratch, &read)) ++found;
    ASSERT_EQ(skipping.skip(cells, &scratch), found) << row;
    read = {};
    ASSERT_EQ(skipping.next(&other_scratch, &skipped), reading.next(&scratch, &read)) << row;
    ASSERT_EQ(skipped, read) << row;
    ASSERT_EQ(skipping.broken(), reading.broken()) << row;
  }
}

TEST(RecordView, ReadsInAnyOrderGiveTheSameBytes) {
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    io::SimRandom random(seed, "reads");
    const RecordLayout layout{static_cast<RecordLayout::Kind>(1 + random.below(3)),
                              {},
                              seed % 3 == 0,
                              seed % 5,
                              seed % 2 == 0 ? '#' : '\0',
                              seed % 7 < 3};
    std::string text = random_text(random, "#a\"\"\",, \n\n\r\\[]{}", 300);
    const auto view = record_view(std::make_unique<RewoundFile>(nullptr, text, true), layout);
    RecordScanner(layout).rewrite(text);
    for (int i = 0; i < 100; ++i) {
      const size_t at = random.below(text.size() + 1), size = 1 + random.below(20);
      std::string piece(size, '\0');
      piece.resize(view->read(at, piece).value_or(io::ReadResult{}).size);
      ASSERT_EQ(piece, text.substr(at, size)) << "seed " << seed;
    }
  }
}

TEST(RecordView, BothScansOfCsvAgreeWithoutCommentsAndBackslashes) {
  for (uint64_t seed = 1; seed <= 5000; ++seed) {
    io::SimRandom random(seed, "scans");
    std::string fast = random_text(random, "a\"\",, \n\r", 60), slow = fast;
    RecordScanner({.kind = RecordLayout::Kind::kCsv}).rewrite(fast);
    RecordScanner({.kind = RecordLayout::Kind::kCsv, .comment = '#', .backslashes = true}).rewrite(slow);
    ASSERT_EQ(fast, slow) << "seed " << seed;
  }
}

TEST(Cells, EscapedRowsAreReadBack) {
  for (uint64_t seed = 1; seed <= 2000; ++seed) {
    io::SimRandom random(seed, "escapes");
    std::vector<std::string> cells;
    std::string text, plain;
    for (uint64_t left = 1 + random.below(4); left-- > 0; text += left > 0 ? "\"," : "\"") {
      cells.push_back(random_text(random, "a\"\\, \v", 6));
      text += '"';
      for (const char c : cells.back())
        text.append(c == '"' || c == '\\' ? "\\" : "").push_back(c == kCellBreak ? '\n' : c);
    }
    RecordScanner({.kind = RecordLayout::Kind::kCsv, .backslashes = true}).rewrite(text);
    ASSERT_EQ(count_newlines(text), 0U) << "seed " << seed;
    put_without_escapes(text, {}, &plain);
    ASSERT_EQ(split_cells(plain, {}), cells) << "seed " << seed;
  }
  for (const char* broken : {R"("a\",1)", R"("a\""b,1)", R"(1,"a" ")"}) {
    std::string plain;
    put_without_escapes(broken, {}, &plain);
    EXPECT_TRUE(split_cells(plain, {}).empty()) << broken;
  }
}

// Calls check(line) for each line of the text that is not among `reported`.
template <class Check>
void for_other_lines(std::string_view text, const LineViews& reported, const Check& check) {
  auto next = reported.begin();
  for_each_line(text, [&](std::string_view line) {
    if (next == reported.end() || next->data() != line.data()) return check(line);
    EXPECT_EQ(*next++, line);
  });
  EXPECT_TRUE(next == reported.end());
}

TEST(IrregularLines, TheOtherRowsNeedOnlyAnotherSeparator) {
  size_t regular = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    io::SimRandom random(seed, "rows");
    const CsvDialect dialect{",\t"[seed % 2], std::string_view("\"'\0", 3)[seed % 3]};
    const char separator = ",;\t"[random.below(3)];
    const std::string text = random_text(random, "aaaaaaaa11,,\t\n\n\n;\"' =-+@\r\v", 20'000) + "\n";
    LineViews reported;
    find_rows_to_rewrite(text, dialect, separator, &reported);
    for_other_lines(text, reported, [&](std::string_view line) {
      std::string written, copied(line);
      for (const std::string& cell : split_cells(line, dialect)) {
        put_file_cell(cell, separator, true, &written);
        written += separator;
      }
      std::ranges::replace(copied, dialect.separator, separator);
      EXPECT_FALSE(line.empty());
      EXPECT_EQ(written, copied + separator) << "seed " << seed;
      ++regular;
    });
  }
  EXPECT_GT(regular, 1000U);
}

TEST(IrregularLines, TheOtherLinesOfJsonAreOneObjectInAscii) {
  size_t regular = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    io::SimRandom random(seed, "json");
    std::string text;
    while (text.size() < 20'000)
      text += (seed % 4 == 0 ? "" : "{") +
              random_text(random, "aaaaaaaaaaaa{}}, \t\r\n\xe4", seed % 5 == 0 ? 9000 : 8) + "}\n";
    LineViews reported;
    const bool all = seed % 2 == 0;
    (all ? find_irregular_json : find_glued_json)(text, &reported);
    for_other_lines(text, reported, [&](std::string_view line) {
      EXPECT_TRUE(!all || (line.starts_with('{') && line.ends_with('}'))) << line;
      EXPECT_FALSE(may_hold_several_objects(line, all)) << line;
      EXPECT_EQ(line.find_first_of("\r\xe4"), line.npos);
      ++regular;
    });
  }
  EXPECT_GT(regular, 1000U);
}

TEST(JsonRecords, ObjectsAreSplitOutsideStrings) {
  std::vector<std::string_view> objects;
  ASSERT_TRUE(split_objects(R"( {"a":"}{\"}{"}{} {"b":{}})", &objects));
  EXPECT_EQ(objects, (std::vector<std::string_view>{R"({"a":"}{\"}{"})", "{}", R"({"b":{}})"}));
  for (const char* broken : {"{}x{}", "{}{", R"({"a\)", "{}}"}) EXPECT_FALSE(split_objects(broken, &objects)) << broken;
}

TEST(JsonRecords, EveryKindOfValueHasAName) {
  JsonNames names;
  const std::string record = R"({"loss":NaN,"err":{"code":-Infinity},"tags":[{"x":1}],"\u00e4":null,"e":{}}{"z":"}"})";
  EXPECT_EQ(outline_objects(record, &names), JsonOutline::kValid);
  EXPECT_EQ(names.paths, (std::set<std::string>{"e", "err", "err.code", "loss", "tags", "z", "\u00e4"}));
  for (size_t size = 1; size < record.find("{\"z"); ++size)
    EXPECT_EQ(outline_objects(record.substr(0, size), &names), JsonOutline::kTruncated) << size;
  EXPECT_EQ(outline_objects(R"({"a":[{}{}]})", &names), JsonOutline::kBroken);
  EXPECT_EQ(outline_objects("{\"a\":" + std::string(100'000, '['), &names), JsonOutline::kBroken);
}

TEST(CellNumber, EachMarkReadsItsSpellingsAndGuessesNone) {
  // The text, then what it is with kAuto, kPoint, kComma and kPlain; ? is ambiguous, ! no number.
  const std::string cases[][5] = {{"12", "12", "12", "12", "12"},
                                  {"1.5", "1.5", "1.5", "!", "1.5"},
                                  {"1,5", "1.5", "!", "1.5", "?"},
                                  {"1.234", "?", "1.234", "1234", "1.234"},
                                  {"1,234", "?", "1234", "1.234", "?"},
                                  {"0,123", "0.123", "!", "0.123", "?"},
                                  {"-1.234,50", "-1234.50", "!", "-1234.50", "?"},
                                  {"1,234,567", "1234567", "1234567", "!", "1234567"},
                                  {"1'234.5", "1234.5", "1234.5", "!", "1234.5"},
                                  {"\u22121\u00a0234", "-1234", "-1234", "-1234", "-1234"},
                                  {"1,5E+03", "1500", "!", "1500", "?"},
                                  {"24.12.2026", "!", "!", "!", "!"},
                                  {"12 34", "!", "!", "!", "!"}};
  for (const auto& row : cases) {
    for (int mark = 0; mark < 4; ++mark) {
      using aggregate::NumberFault;
      aggregate::Decimal number;
      const NumberFault fault = parse_cell_number(row[0], static_cast<DecimalMark>(mark), &number);
      EXPECT_EQ(fault == NumberFault::kNone        ? to_text(number)
                : fault == NumberFault::kAmbiguous ? "?"
                                                   : "!",
                row[mark + 1])
          << row[0] << " with mark " << mark;
    }
  }
}
}  // namespace
}  // namespace rs
