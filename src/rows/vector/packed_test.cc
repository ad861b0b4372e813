#include "rows/vector/packed.h"

#include <gtest/gtest.h>

#include <numeric>
#include <string>

#include "rows/program/runner.h"
#include "rows/value/convert.h"
#include "rows/value/spelling.h"
#include "rows/value/typed.h"
#include "rows/vector/test_vectors.h"

namespace rs::rows::packed_test {
namespace {
std::string packed(const Value& value) {
  std::string cell(most_typed_bytes(value), '\0');
  cell.resize(static_cast<size_t>(put_packed(value, cell.data()) - cell.data()));
  return cell;
}

std::string as_text(const Value& value) {
  std::string cell;
  put_typed(value, &cell);
  return cell;
}

// Reads typed lines of one cell, and keeps the text of each value.
struct LineReader final : RowReceiver {
  Status take(const RowBatch& batch) override {
    had_words = batch.slots.vector(1).has_words();
    for (const uint32_t row : batch.rows) values.push_back(as_text(batch.slots[1][row]));
    return Ok();
  }
  Status refuse(std::string_view /*line*/, const Status& why) override { return why; }

  Status read(const std::string& lines) {
    const Program program{2, {Parse{{.kind = InputFormat::Kind::kTyped, .width = 1}, kLineSlot, {{.slot = 1}}}}};
    Runner runner(program);
    RS_RETURN_IF_ERROR(runner.add(lines, *this));
    return runner.flush(*this);
  }

  std::vector<std::string> values;
  bool had_words = false;
};

TEST(Packed, HasTheStoredBytes) {
  EXPECT_EQ(packed(Value::of_integer(0)), "\x80");
  EXPECT_EQ(packed(Value::of_integer(-65).spelled("-65")), "\x93\x81\x81");
  EXPECT_EQ(packed(Value::of_decimal({150, 2})), "\x82\xac\x82");
  EXPECT_EQ(packed(Value::of_float(-0.0)), "\x94\xff\xff\xff\xff\xff\xff\xff\xff\xff\x81");
  EXPECT_EQ(packed(Value::of_time(1)), "\x95\x82");
  EXPECT_EQ(packed(Value::of_boolean(true)), "\x96\x82");
  EXPECT_EQ(packed(Value::of_boolean(false).spelled("false")), "\x97");
  EXPECT_EQ(packed(Value::of_text("1970-01-02")), "\x98\x82");
}

TEST(Packed, LeavesOtherValuesAsText) {
  Value by_bytes = Value::of_text("2026-03-01");
  by_bytes.scale = static_cast<uint8_t>(Collation::kBytes);
  for (const Value& value :
       {Value(), Value::of_integer(5).spelled("+5"), Value::of_decimal({15, 1}).spelled("1.5"),
        Value::of_decimal({1, 19}), Value::of_decimal({__int128{1} << 64, 2}), Value::of_float(1).spelled("1e0"),
        Value::of_duration(1), Value::of_boolean(true).spelled("yes"), Value::of_text("2026-02-29"),
        Value::of_text("2026-13-01"), Value::of_text("2026-3.-01"), Value::of_text("-026-03-01"),
        Value::of_cell("2026-03-01"), by_bytes})
    EXPECT_EQ(packed(value), as_text(value));
}

TEST(Packed, DependsOnlyOnTheValuesAndGivesThemBack) {
  std::mt19937_64 random(GTEST_FLAG_GET(random_seed));
  for (int round = 0; round < 1500; ++round) {
    RandomColumn source(random_element(kAllWordTypes, random), random());
    std::vector<uint32_t> rows(1 + random() % 40);
    std::iota(rows.begin(), rows.end(), 0);
    Vector vector = source.next(rows.size());
    if (vector.form.type == WordType::kExact && vector.form.spell != nullptr) vector.form.spell = spell_integer;
    if (vector.form.type == WordType::kBoolean && round % 2 == 0)
      vector = vector.read_as(form_of_tag(kPackedSpelledBoolean));
    if (vector.has_times() &&
        std::all_of(vector.words, vector.words + rows.size(), [](int64_t time) { return time % kDayMicros == 0; }))
      vector = vector.read_as(form_of_tag(kPackedDate));
    Arena arena;
    Columns columns({Column(rows.size())});
    columns.begin_batch(&rows, &arena);
    columns.set(0, vector);
    RowEncoder encoder(true);
    encoder.begin_batch(columns, std::array<Slot, 1>{0}, rows);
    std::string lines;
    std::vector<std::string> expected;
    for (const uint32_t row : rows) {
      const Value value = value_at(vector, row, &arena);
      char* const begin = arena.reserve(encoder.most_bytes(row));
      const std::string cell(begin, encoder.put(row, begin));
      ASSERT_EQ(cell, packed(value));
      expected.push_back(as_text(value));
      ASSERT_EQ(as_text(read_typed(cell, &arena).value()), expected.back());
      lines += cell + "\n";
    }
    LineReader reader;
    ASSERT_EQ(reader.read(lines), Ok());
    ASSERT_EQ(reader.values, expected);
  }
}

TEST(Packed, GivesWordsOnlyIfAllCellsOfABatchAgree) {
  const std::string five = packed(Value::of_integer(5)) + "\n";
  for (const std::string& other :
       {std::string(), packed(Value::of_integer(6)), packed(Value::of_time(6)), std::string("i:6")}) {
    LineReader reader;
    ASSERT_EQ(reader.read(five + other + "\n" + five), Ok());
    Arena arena;
    EXPECT_EQ(reader.values, (std::vector<std::string>{"i:5", as_text(read_typed(other, &arena).value()), "i:5"}));
    EXPECT_EQ(reader.had_words, other.empty() || other[0] == five[0]);
  }
}

TEST(Packed, AnyBytesAreAValidValueOrRefused) {
  std::mt19937_64 random(GTEST_FLAG_GET(random_seed));
  int refused = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string cell(1 + random() % 13, '\0');
    for (char& byte : cell) byte = static_cast<char>(random() | 0x80);
    cell[0] = static_cast<char>(kPackedExact + random() % 28);
    Arena arena;
    const std::optional<Value> value = read_typed(cell, &arena);
    refused += value ? 0 : 1;
    ASSERT_TRUE(!value || read_typed(as_text(*value), &arena));
  }
  EXPECT_GT(refused, 2000);
}
}  // namespace
}  // namespace rs::rows::packed_test
