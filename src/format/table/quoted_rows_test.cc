// The fast paths for rows with quotes must agree with the code that goes byte by byte.
#include <gtest/gtest.h>

#include <random>

#include "format/table/cells.h"
#include "format/table/irregular_lines.h"
#include "format/table/marks.h"
#include "format/table/record_view.h"

namespace rs {
namespace {
TEST(QuotedRows, LongTextsAreScannedAlikeInAnyPieces) {
  std::mt19937_64 dice(1);
  for (int round = 0; round < 300; ++round) {
    std::string fast;
    while (fast.size() < 10'000) {
      const char* const quote = dice() % 2 == 0 ? "\"" : "";
      fast.append(quote).append(dice() % 90, 'a').append(quote).push_back(",,\n"[dice() % 3]);
    }
    for (int flaws = round % 5; flaws > 0; --flaws) fast[dice() % fast.size()] = "\"\n, "[dice() % 4];
    std::string slow = fast;
    RecordScanner scanner({.kind = RecordLayout::Kind::kCsv});
    const size_t cut = dice() % fast.size();
    scanner.rewrite(std::span(fast).first(cut));
    scanner.rewrite(std::span(fast).subspan(cut));
    RecordScanner({.kind = RecordLayout::Kind::kCsv, .backslashes = true}).rewrite(slow);
    ASSERT_EQ(fast, slow) << "round " << round;
  }
}

TEST(QuotedRows, RewritingLeavesTheCopyablePrefixAsItIs) {
  EXPECT_EQ(copyable_prefix("1,a b,\"c\",d", {}), 6U);
  std::mt19937_64 dice(2);
  for (int round = 0; round < 5000; ++round) {
    std::string row(dice() % 60, ' '), written;
    for (char& c : row) c = dice() % 9 == 0 ? "\" =-'\t\v\r"[dice() % 8] : "aa,"[dice() % 3];
    row.resize(copyable_prefix(row, {}));
    for (const std::string& cell : split_cells(row, {})) {
      put_exact_cell(cell, CellPlace::kLater, ',', true, false, &written);
      written += ',';
    }
    ASSERT_EQ(written, row + ",");
  }
}
}  // namespace
}  // namespace rs
