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
  std::vector<rows::Vector> columns(paths.size());
  io::SimRandom random(1, "parquet");
  for (int round = 0; round < 100; ++round) {
    rows::Arena arena;
    const uint64_t first = round < 4 ? 19'998 + round : random.between(0, kRows - 700);
    const size_t last = typed->read_values({0, first, random.between(1, 700)}, columns, &arena).value() - 1;
    const auto last_of = [&](size_t i) { return rows::value_at(columns[i], static_cast<uint32_t>(last), &arena); };
    ASSERT_EQ(static_cast<uint64_t>(last_of(0).integer), first + last);
    std::string line;
    ASSERT_TRUE(whole->read_lines({0, first + last, 1}, &line).ok());
    line.pop_back();
    for (size_t i = 0; i < paths.size(); ++i) {
      rows::Value parsed;
      ASSERT_TRUE(rows::JsonReader(paths[i]).member(rows::Value::of_json(line), &arena, &parsed));
      ASSERT_EQ(last_of(i).type, parsed.type) << line;
      ASSERT_EQ(rows::to_text(last_of(i), &arena), rows::to_text(parsed, &arena));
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

TEST(ParquetEncodings, RunsOfAnyLengthAndWidthAreReadInAnyPieces) {
  io::SimRandom random(4, "parquet");
  for (unsigned bits = 1; bits <= 32; ++bits) {
    std::string page;
    std::vector<uint32_t> expected;
    for (int run = 0; run < 20; ++run) {
      const uint64_t groups = random.between(0, 3);
      page += static_cast<char>(groups << 1 | 1);
      std::string packed(groups * bits, '\0');
      for (size_t i = 0; i < 8 * groups; ++i) {
        expected.push_back(static_cast<uint32_t>(random.between(0, (uint64_t{1} << bits) - 1)));
        for (size_t bit = 0, at = i * bits; bit < bits; ++bit, ++at)
          packed[at / 8] = static_cast<char>(packed[at / 8] | (expected.back() >> bit & 1) << at % 8);
      }
      page += packed;
    }
    page += '\x01';  // The page ends with an empty run.
    const size_t size = page.size();
    page.append(kPagePaddingBytes, '\0');
    const uint32_t greatest = std::ranges::max(expected);
    std::vector<uint32_t> values(expected.size());
    RunDecoder runs({page.data(), size}, bits);
    for (std::span<uint32_t> rest = values; !rest.empty();) {
      const size_t count = std::min<size_t>(rest.size(), random.between(1, 30));
      ASSERT_TRUE(runs.read(rest.first(count), greatest));
      rest = rest.subspan(count);
    }
    EXPECT_EQ(values, expected);
    EXPECT_FALSE(runs.read(std::span(values).first(1), UINT32_MAX));
    EXPECT_FALSE(RunDecoder({page.data(), size}, bits).read(values, greatest - 1));
  }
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
