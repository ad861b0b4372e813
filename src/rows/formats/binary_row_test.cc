#include "rows/formats/binary_row.h"

#include <gtest/gtest.h>

#include "format/json/json_null.h"
#include "rows/formats/binary_block.h"
#include "rows/value/convert.h"
#include "rows/vector/test_vectors.h"

namespace rs::rows {
namespace {
const std::vector<std::string>& test_names() {
  static const std::vector<std::string> names = {"id", "a.b", "say \"x\"", "é"};
  return names;
}

std::string binary_or_json(const RowLayout& layout, std::string_view json) {
  std::string row(RowLayout::most_bytes(json), ' ');
  const char* const end = layout.put_binary(json, row.data());
  return end != nullptr ? std::string(row.c_str(), end) : std::string(json);
}

// The members of one round tend to have the same kind of value, so that their columns become words.
std::string random_object(std::mt19937_64& random, size_t round) {
  static const std::string long_text = '"' + std::string(96, 'x') + '"';
  const std::vector<std::vector<std::string_view>> tokens = {
      {"0", "7", "-32", "5", "9999999999999999", "null"},
      {R"("2026-03-01")", R"("0000-01-01")", R"("9999-12-31")", "null"},
      {"true", "false", "null"},
      {"-0", "-0.0", "1.50", "-0.05", "1e3", "0.00000000000001", "12345678901234567890", "NaN", "-Infinity", kJsonNull},
      {R"("")", R"("2026-02-30")", R"("a\tb")", R"("17.00")", "\"\xff\"", long_text, "[]", R"({"x": [null	 ]})"}};
  constexpr std::string_view kKeys[] = {R"("id")", R"("a.b")", R"("say \"x\"")", R"("é")", R"("other")", R"("\u00e9")"};
  const bool is_spaced = random() % 2 == 0;
  std::string json = "{";
  for (size_t member = 0, count = random() % 6; member < count; ++member) {
    const size_t key = random() % 8 == 0 ? random() % std::size(kKeys) : member;
    const auto space = [&] { return is_spaced != (random() % 100 == 0) ? " " : ""; };
    if (member > 0) json.append(",").append(space());
    const size_t kind = random() % 50 == 0 ? random() : round + key;
    json.append(kKeys[key]).append(":").append(space()).append(random_element(tokens[kind % tokens.size()], random));
  }
  return json + '}';
}

std::string described(const Value& value) {
  std::string text = value.data == kJsonNullBytes ? "JSON's null" : "";
  put_typed(value, &text);
  return text;
}

TEST(BinaryRow, HasTheDocumentedBytes) {
  const RowLayout layout({"id", "day", "city"});
  EXPECT_EQ(binary_or_json(layout, R"({"id":7,"city":"Oslo","x":1})"), "\x01\x80\x4e\x95\x42\x24Oslo\x97\x45\"x\":1");
}

TEST(BinaryRow, StandsForItsJsonAndHasItsValues) {
  const RowLayout layout(test_names());
  std::mt19937_64 random(1);
  BinaryBlock block(layout, {0, 1, 2, 3});
  Arena arena;
  size_t binary_rows = 0, columns_of_words = 0;
  for (size_t round = 0; round < 2000; ++round) {
    std::vector<std::string> objects;
    block.clear();
    for (size_t count = 1 + random() % 20; objects.size() < count;) {
      const std::string json = random_object(random, round), row = binary_or_json(layout, json);
      ASSERT_EQ(layout.json_of(row), json);
      ASSERT_EQ(row.find('\n'), row.npos);
      if (!is_binary_row(row)) continue;
      objects.push_back(json);
      block.add(row, 1);
    }
    binary_rows += block.finish().size();
    for (size_t place = 0; place < layout.size(); ++place) {
      const JsonPath path = {{test_names()[place]}};
      JsonReader reader(path);
      columns_of_words += block.column(path).has_words() ? 1 : 0;
      const Column values = all_values(block.column(path), objects.size(), &arena);
      for (size_t row = 0; row < objects.size(); ++row) {
        Value parsed;
        reader.member(Value::of_json(objects[row]), &arena, &parsed);
        ASSERT_EQ(described(values[row]), described(parsed)) << objects[row];
        const std::string binary = binary_or_json(layout, objects[row]);
        ASSERT_EQ(described(RowLayout::member(binary, place, &arena)), described(parsed)) << objects[row];
      }
    }
    arena.clear();
  }
  EXPECT_GT(binary_rows, 10'000U);
  EXPECT_GT(columns_of_words, 2000U);
}

TEST(BinaryRow, IsTheSameFromTheSpansOfAnEarlierScan) {
  const RowLayout layout({"id", "a.b"});
  JsonScanner scanner({{{"after"}}, {{"after"}, {"id"}}, {{"after"}, {"a.b"}}});
  std::mt19937_64 random(3);
  size_t taken = 0;
  for (size_t round = 0; round < 20'000; ++round) {
    const std::string json = random_object(random, round), message = R"({"after.id":1,"after":)" + json + "}";
    ASSERT_TRUE(scanner.scan(message));
    std::string row(RowLayout::most_bytes(json), ' ');
    const char* const end = layout.put_scanned(message, scanner.found(0), {&scanner.found(1), 2}, row.data());
    if (end == nullptr) continue;
    ASSERT_EQ(std::string(row.c_str(), end), binary_or_json(layout, json)) << json;
    ++taken;
  }
  EXPECT_GT(taken, 500U);
}

TEST(BinaryRow, LeavesOutTheMembersThatAreNotWanted) {
  const RowLayout layout({"a", "b", "c"});
  const std::vector<bool> wanted = {false, true, false};
  TextBuffer json;
  layout.put_json(binary_or_json(layout, R"({"a":1,"b":"x","c":null,"d":[]})"), &json, &wanted);
  EXPECT_EQ(json.view(), R"({"b":"x","d":[]})");
}

TEST(BinaryRow, EndsAtAnyDamage) {
  const RowLayout layout(test_names());
  std::mt19937_64 random(2);
  for (size_t round = 0; round < 20'000; ++round) {
    std::string row = binary_or_json(layout, random_object(random, round));
    if (!is_binary_row(row) || row.size() < 2) continue;
    row[1 + random() % (row.size() - 1)] = static_cast<char>(random());
    ASSERT_TRUE(layout.json_of(row.substr(0, 1 + random() % row.size())).ends_with('}'));
  }
}

// R3: a deletion finds its insertion only if the bytes do not depend on the form of a vector.
TEST(BinaryRow, ColumnsGiveTheBytesOfTheirJson) {
  constexpr uint32_t kRows = 16;
  const RowLayout layout({"a"});
  const auto binary = make_writer({.kind = Write::Kind::kBinaryRow, .columns = {{"a", 0}}, .slot = 1});
  const auto json = make_writer({.kind = Write::Kind::kJsonWithNan, .columns = {{"a", 0}}, .slot = 2});
  std::vector<uint32_t> rows(kRows);
  std::iota(rows.begin(), rows.end(), 0);
  Columns columns(std::vector<Column>(3, Column(kRows)));
  for (uint64_t seed = 0; seed < 3000; ++seed) {
    RandomColumn column(kAllWordTypes[seed % std::size(kAllWordTypes)], seed);
    Vector vector = column.next(kRows);
    Arena arena;
    const Column values = all_values(vector, kRows, &arena);
    columns.begin_batch(&rows, &arena);
    columns.set(0, seed % 3 == 0 ? Vector{.values = values.data()} : vector);
    ASSERT_TRUE(binary->run_on_vectors(&columns, rows, &arena));
    columns.edit(0);
    json->run(columns.writable(), rows, &arena, nullptr);
    for (const uint32_t row : rows)
      ASSERT_EQ(columns[1][row].text(), binary_or_json(layout, columns[2][row].text())) << columns[2][row].text();
  }
}
}  // namespace
}  // namespace rs::rows
