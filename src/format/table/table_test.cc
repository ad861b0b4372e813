#include <gtest/gtest.h>

#include "format/file_view.h"
#include "format/table/cell_number.h"
#include "format/table/cells.h"
#include "format/table/record_view.h"
#include "format/text/scan.h"
#include "io/sim/random.h"

namespace rs {
namespace {
std::string random_text(io::SimRandom& random, std::string_view letters, size_t most) {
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
    const RecordLayout layout{
        seed % 2 ? RecordLayout::Kind::kCsv : RecordLayout::Kind::kJson, {}, seed % 3 == 0, seed % 5};
    std::string text = random_text(random, "a\"\"\",, \n\n\r\\[]{}", 300);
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
