#include <gtest/gtest.h>

#include "codecs/parquet/encodings.h"
#include "codecs/parquet/test_reads.h"
#include "io/sim/random.h"
#include "rows/formats/format.h"
#include "rows/value/convert.h"

namespace rs::codecs {
namespace {
TEST(ParquetFile, TypedValuesEqualTheParsedLineFromAnyRow) {
  constexpr uint64_t kRows = 45'000;  // Each column has several pages.
  MemoryFile bytes(example_parquet(kRows));
  const auto whole = open_parquet_columns(&bytes), typed = open_parquet_columns(&bytes);
  ASSERT_TRUE(whole->open().value() && typed->open().value());
  const std::vector<JsonPath> paths = {{{"id"}},   {{"price"}},         {{"real"}}, {{"word"}},
                                       {{"tags"}}, {{"tags"}, {"", 1}}, {{"none"}}};
  typed->select(paths);
  std::vector<rows::Column> columns(paths.size());
  io::SimRandom random(1, "parquet");
  for (int round = 0; round < 100; ++round) {
    rows::Arena arena;
    const uint64_t first = round < 4 ? 19'998 + round : random.between(0, kRows - 700);
    const size_t last = typed->read_values({0, first, random.between(1, 700)}, columns, &arena).value() - 1;
    ASSERT_EQ(static_cast<uint64_t>(columns[0][last].integer), first + last);
    std::string line;
    ASSERT_TRUE(whole->read_lines({0, first + last, 1}, &line).ok());
    line.pop_back();
    for (size_t i = 0; i < paths.size(); ++i) {
      rows::Value parsed;
      ASSERT_TRUE(rows::JsonReader(paths[i]).member(rows::Value::of_json(line), &arena, &parsed));
      ASSERT_EQ(columns[i][last].type, parsed.type) << line;
      ASSERT_EQ(rows::to_text(columns[i][last], &arena), rows::to_text(parsed, &arena));
    }
  }
}

TEST(ParquetFile, DamageIsReportedAsDataLoss) {
  const std::string valid = example_parquet(40);
  ASSERT_TRUE(read_in_all_ways(valid).ok());
  for (size_t size = 0; size < valid.size(); ++size)
    ASSERT_TRUE(absl::IsDataLoss(read_in_all_ways(valid.substr(0, size))));
  io::SimRandom random(2, "parquet");
  int refused = 0;
  for (int round = 0; round < 2000; ++round) {
    std::string file = valid;
    for (int i = 0; i <= round % 3; ++i)
      file[random.between(0, file.size() - 1)] = static_cast<char>(random.between(0, 255));
    const Status status = read_in_all_ways(file);
    ASSERT_TRUE(status.ok() || absl::IsDataLoss(status)) << status;
    refused += status.ok() ? 0 : 1;
  }
  EXPECT_GT(refused, 1000);
}

TEST(ParquetEncodings, RandomDeltasStayWithinTheirLimits) {
  io::SimRandom random(3, "parquet");
  int accepted = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string page = "\x08\x01", plain;  // A block has eight values in one part.
    for (uint64_t left = random.between(1, 40); left > 0; --left)
      page += static_cast<char>(random.between(0, 255) >> round % 8);
    const size_t size = page.size();
    page.append(kPagePaddingBytes, '\0');
    const SchemaNode leaf{.physical = round % 3 == 0 ? Physical::kInt64 : Physical::kBytes};
    accepted += rewrite_as_plain(leaf, PageEncoding::kDelta + round % 3, {page.data(), size}, 100, 160, &plain) ? 1 : 0;
    ASSERT_LE(plain.size(), 160u + sizeof(uint32_t));
  }
  EXPECT_GT(accepted, 100);
}
}  // namespace
}  // namespace rs::codecs
