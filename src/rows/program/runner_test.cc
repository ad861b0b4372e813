#include "rows/program/runner.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

#include "base/check.h"
#include "base/error.h"
#include "rows/expr/bind.h"
#include "rows/program/lookup_table.h"
#include "rows/value/convert.h"

namespace rs::rows {
namespace {
// Builds a program over JSON records.
class TestProgram {
 public:
  TestProgram() { program_.steps.emplace_back(Parse{}); }

  Slot column(const std::string& name) {
    const auto [entry, is_new] = slots_.try_emplace(name, program_.slots);
    if (is_new) std::get<Parse>(program_.steps.front()).columns.push_back({.path = {{name}}, .slot = program_.slots++});
    return entry->second;
  }
  TestProgram& where(std::string_view text) { return add(Filter{bound(text)}); }
  TestProgram& set(const std::string& name, std::string_view text) { return add(Compute{bound(text), define(name)}); }
  TestProgram& unnest(const std::string& name) { return add(Unnest{column(name), name, define(name)}); }
  TestProgram& lookup(const std::string& key, const std::string& table) {
    return add(Lookup{{column(key)}, table, {define("first"), define("second")}});
  }
  TestProgram& event_time(const std::string& name, std::optional<FixedWindows> windows = std::nullopt) {
    const Slot from = column(name);
    return add(EventTime{from, name, define("time"), std::move(windows), define("partition"), define("sequence")});
  }
  Program& program() { return program_; }

 private:
  TestProgram& add(Step step) {
    program_.steps.push_back(std::move(step));
    return *this;
  }
  Slot define(const std::string& name) {
    slots_[name] = program_.slots;
    return program_.slots++;
  }
  Expression bound(std::string_view text) {
    const auto find = [this](const Syntax& name) -> StatusOr<BoundColumn> { return BoundColumn{column(name.text)}; };
    return bind_expression(parse_expression(text).value(), text, {.column = find}).value().expression;
  }

  Program program_;
  std::map<std::string, Slot> slots_;
};

struct CollectedRows : RowReceiver {
  explicit CollectedRows(Slot result) : slot(result) {}
  Status take(const RowBatch& batch) override {
    RS_CHECK(!batch.rows.empty(), "a batch has rows");
    largest_batch = std::max(largest_batch, batch.rows.size());
    for (const uint32_t row : batch.rows) values.emplace_back(to_text(batch.slots[slot][row], batch.arena));
    return Ok();
  }
  Status refuse(std::string_view line, const Status& why) override {
    refused.emplace_back(line);
    reasons.emplace_back(why.message());
    return stops ? why : Ok();
  }
  PartitionClock* clock() override { return partition_clock; }

  Slot slot;
  PartitionClock* partition_clock = nullptr;
  bool stops = false;
  size_t largest_batch = 0;
  std::vector<std::string> values, refused, reasons;
};
using Lines = std::vector<std::string>;

CollectedRows run_over(TestProgram& built, const std::string& result, std::string_view input) {
  CollectedRows rows(built.column(result));
  RS_CHECK(check_program(built.program(), {&rows.slot, 1}).ok(), "the test's program is valid");
  Runner runner(built.program());
  RS_CHECK(runner.add(input, rows).ok() && runner.flush(rows).ok(), "this receiver accepts refusals");
  return rows;
}

// A record whose array `a` has `count` copies of `element`, and then `last`.
std::string array_record(size_t count, const std::string& element, const std::string& last) {
  std::string line = "{\"a\":[";
  for (size_t i = 0; i < count; ++i) line += element + ",";
  return line + last + "]}\n";
}

TEST(RowRunner, FiltersComputesAndSkipsBlankLines) {
  const CollectedRows rows =
      run_over(TestProgram().where("a > 1 and b != 'x'").set("c", "a * 2"), "c",
               "{\"a\":2,\"b\":\"y\"}\n\n{\"a\":3,\"b\":\"x\"}\n{\"a\":4}\n{\"a\":5,\"b\":\"\"}\n");
  EXPECT_EQ(rows.values, (Lines{"4", "10"}));
  EXPECT_EQ(rows.refused, Lines{});
}

TEST(RowRunner, ReportsEachRefusedLineOnceAndInOrder) {
  const CollectedRows rows = run_over(TestProgram().set("c", "(a + 1) * (b + 1)"), "c",
                                      "{\"a\":\"x\",\"b\":\"y\"}\nbroken\n{\"a\":1,\"b\":1}\n");
  EXPECT_EQ(rows.values, Lines{"4"});
  ASSERT_EQ(rows.refused, (Lines{"{\"a\":\"x\",\"b\":\"y\"}", "broken"}));
  EXPECT_TRUE(rows.reasons[0].starts_with("column a: \"x\"")) << rows.reasons[0];
}

TEST(RowRunner, IsEmptyAfterAnError) {
  TestProgram built;
  CollectedRows rows(built.column("a"));
  rows.stops = true;
  Runner runner(built.program());
  std::string input = "broken\n";
  for (int i = 0; i < 2000; ++i) input += "{\"a\":1}\n";
  EXPECT_EQ(error_id(runner.add(input, rows)), ErrorId::kBrokenJson);
  EXPECT_TRUE(runner.add("{\"a\":2}\n", rows).ok());
  EXPECT_TRUE(runner.flush(rows).ok());
  EXPECT_EQ(rows.values, Lines{"2"});
}

TEST(RowRunner, UnnestsArraysAndRefusesOtherValues) {
  const CollectedRows rows =
      run_over(TestProgram().unnest("a").set("c", "k || a"), "c",
               "{\"k\":\"p\",\"a\":[1,2]}\n{\"a\":[]}\n{}\n{\"a\":5}\n{\"k\":\"q\",\"a\":[\"\\u0041\"]}\n");
  EXPECT_EQ(rows.values, (Lines{"p1", "p2", "qA"}));
  EXPECT_EQ(rows.reasons, Lines{"column a: 5 is not an array"});
}

TEST(RowRunner, PassesOnNoRowOfALongArrayWhoseLastElementIsRefused) {
  const CollectedRows rows = run_over(TestProgram().unnest("a").set("c", "a + 1"), "c",
                                      array_record(3000, "1", "\"x\"") + array_record(2999, "2", "2"));
  EXPECT_EQ(rows.values, Lines(3000, "3"));
  EXPECT_EQ(rows.refused.size(), 1u);
  EXPECT_LE(rows.largest_batch, 512u);
}

TEST(RowRunner, LimitsTheRowsOfALine) {
  const CollectedRows flat =
      run_over(TestProgram().unnest("a"), "a",
               array_record(kMaxRowsPerLine, "1", "1") + array_record(kMaxRowsPerLine - 1, "2", "2"));
  EXPECT_EQ(flat.values.size(), kMaxRowsPerLine);
  EXPECT_EQ(flat.refused.size(), 1u);
  const CollectedRows product =
      run_over(TestProgram().set("b", "a").unnest("a").unnest("b"), "b", array_record(600, "1", "1"));
  EXPECT_EQ(product.values.size(), 0u);
  EXPECT_EQ(product.refused.size(), 1u);
}

TEST(RowRunner, RowsAndRefusalsDoNotDependOnBatches) {
  TestProgram built;
  built.unnest("a").where("a is not null").unnest("a").set("c", "a + 1");
  for (uint32_t seed = 0; seed < 10; ++seed) {
    std::mt19937 random(seed);
    const char* const elements[] = {"[1,2]", "[]", "null", "[3]", "[4,\"x\"]", "7"};
    std::string input;
    CollectedRows alone(built.column("c"));
    Runner runner(built.program());
    for (int i = 0; i < 30; ++i) {
      const size_t count = random() % (random() % 4 == 0 ? 900 : 100);
      const std::string element = elements[random() % 4];
      const std::string line = array_record(count, element, elements[random() % std::size(elements)]);
      ASSERT_TRUE(runner.add(line, alone).ok() && runner.flush(alone).ok());
      input += line;
    }
    const CollectedRows together = run_over(built, "c", input);
    ASSERT_FALSE(together.values.empty());
    ASSERT_TRUE(together.values == alone.values && together.refused == alone.refused) << seed;
    ASSERT_EQ(together.reasons, alone.reasons) << seed;
  }
}

std::string table_of_cells(const std::vector<Lines>& rows) {
  std::string table;
  for (const Lines& row : rows) {
    for (const std::string& cell : row) {
      put_typed(cell.empty() ? Value() : Value::of_cell(cell), &table);
      table += &cell == &row.back() ? '\n' : '\t';
    }
  }
  return table;
}

TEST(RowRunner, LooksUpKeysByValue) {
  const std::string table = table_of_cells(
      {{"7", "seven", "-"}, {"7.0", "again", "-"}, {"007", "code", "-"}, {"", "null", "-"}, {"NA", "Namibia", "-"}});
  const CollectedRows rows =
      run_over(TestProgram().lookup("k", table), "first",
               "{\"k\":7}\n{\"k\":\"7\"}\n{\"k\":7.00}\n{\"k\":\"007\"}\n{\"k\":8}\n{}\n{\"k\":\"NA\"}\n");
  EXPECT_EQ(rows.values, (Lines{"seven", "seven", "seven", "code", "", "", "Namibia"}));
}

// The table's keys are multiples of `step`, with repetitions and nulls. Each row adds its own number.
void compare_lookup_with_map(int64_t step, size_t width, const std::string& suffix, bool probes_words) {
  std::mt19937 random(static_cast<uint32_t>(step));
  const auto draw = [&](bool is_integer) {
    if (random() % 20 == 0) return std::string();
    const std::string number = std::to_string((static_cast<int64_t>(random() % (width == 1 ? 4000 : 60)) - 9) * step);
    return is_integer ? number : number + (random() % 2 == 0 ? suffix : ".0");
  };
  const auto packed = [](const Lines& cells) {
    std::string key;
    for (const std::string& cell : cells)
      if (!put_lookup_key(Value::of_cell(cell), &key)) return std::string();
    return key;
  };
  std::vector<Lines> table;
  std::map<std::string, std::string> wanted;
  for (int row = 0; row < 3000; ++row) {
    Lines& cells = table.emplace_back(width);
    for (std::string& cell : cells) cell = draw(false);
    if (!packed(cells).empty()) wanted.emplace(packed(cells), std::to_string(row));
    cells.push_back(std::to_string(row));
  }
  Lookup lookup{.keys = {1, 2}, .table = table_of_cells(table), .slots = {0}};
  lookup.keys.resize(width);

  constexpr uint32_t kRows = 1000;
  std::vector<Lines> probes(kRows, Lines(width));
  std::vector<uint32_t> selected;
  std::vector<std::vector<int64_t>> words(width, std::vector<int64_t>(kRows));
  std::vector<std::vector<uint8_t>> nulls(width, std::vector<uint8_t>(kRows));
  Arena arena;
  Columns slots(std::vector<Column>(3, Column(kRows)));
  slots.begin_batch(&selected, &arena);
  for (uint32_t row = 0; row < kRows; ++row) {
    if (row % 7 != 0) selected.push_back(row);
    for (size_t i = 0; i < width; ++i) {
      const std::string& cell = probes[row][i] = draw(probes_words || row % 2 == 0);
      slots.writable()[i + 1][row] = Value::of_cell(cell);
      nulls[i][row] = cell.empty() ? 1 : 0;
      words[i][row] = probes_words && !cell.empty() ? std::stoll(cell) : 0;
    }
  }
  for (size_t i = 0; i < width && probes_words; ++i)
    slots.set(lookup.keys[i], {.form = {WordType::kExact}, .words = words[i].data(), .nulls = nulls[i].data()});
  LookupTable index(lookup);
  index.run(&slots, selected);
  size_t matches = 0;
  for (const uint32_t row : selected) {
    ASSERT_EQ(to_text(slots[0][row], &arena), wanted[packed(probes[row])]) << step << " " << width << " " << row;
    matches += slots[0][row].is_null() ? 0 : 1;
  }
  EXPECT_GT(matches, 50u);
}

TEST(LookupIndex, FindsTheFirstRowOfEachKey) {
  for (const int64_t step : {int64_t{1}, int64_t{1009}, int64_t{1} << 51})
    for (const size_t width : {1, 2})
      for (const char* const suffix : {"", "x"})
        for (const bool probes_words : {false, true}) compare_lookup_with_map(step, width, suffix, probes_words);
}

TEST(LookupKeys, TellApartWhatDiffers) {
  const auto key = [](const Value& value) {
    std::string bytes;
    RS_CHECK(put_lookup_key(value, &bytes), "the value is present");
    return bytes;
  };
  EXPECT_EQ(key(Value::of_cell("2026-03-01 11:00:00+01:00")), key(Value::of_text("2026-03-01T10:00:00Z")));
  EXPECT_EQ(key(Value::of_float(2.5)), key(Value::of_cell("2,50", DecimalMark::kComma)));
  EXPECT_NE(key(Value::of_text("1e3")), key(Value::of_text("1000")));
  EXPECT_NE(key(Value::of_cell(std::string(50, '1'))), key(Value::of_cell(std::string(49, '1') + "2")));
}

TEST(RowProgram, PruningKeepsOnlyWhatLeadsToTheResult) {
  TestProgram built;
  built.set("unused", "z + 1").where("a > 0").lookup("k", table_of_cells({{"1", "one", "uno"}}));
  const Slot result[] = {built.column("second")};
  prune(&built.program(), result);
  ASSERT_EQ(built.program().steps.size(), 3u);
  EXPECT_EQ(std::get<Parse>(built.program().steps[0]).columns.size(), 2u);
  EXPECT_EQ(std::get<Lookup>(built.program().steps[2]).table, table_of_cells({{"1", "uno"}}));
  EXPECT_EQ(run_over(built, "second", "{\"a\":1,\"k\":1,\"z\":\"x\"}\n").values, Lines{"uno"});
}

TEST(RowProgram, AFunctionOfANewerVersionIsNoDamage) {
  const Program program{.slots = 2, .steps = {Compute{call_expression("future", {column_expression(0, "line")}), 1}}};
  EXPECT_EQ(error_id(check_program(program, {})), ErrorId::kJournalFormat);
}

TEST(RowProgram, ADamagedProgramIsRefusedOrRuns) {
  TestProgram built;
  built.unnest("a").where("a in (1, 2) or k like 'x%'").lookup("k", table_of_cells({{"1", "one", "uno"}}));
  built.set("c", "case when a > 1 then substr(first, 2) else coalesce(second, 'none') end");
  const Slot result[] = {built.column("c")};
  const std::string stored = write_fields(built.program());
  size_t refused = 0, ran = 0;
  for (uint32_t seed = 0; seed < 3000; ++seed) {
    std::mt19937 random(seed);
    std::string bytes = stored;
    const size_t at = random() % bytes.size();
    bytes[at] = static_cast<char>(random() % (seed % 2 == 0 ? 12 : 256));
    Program program;
    if (!read_fields(bytes, &program)) continue;
    if (!check_program(program, result).ok()) {
      ++refused;
      continue;
    }
    ++ran;
    CollectedRows rows(result[0]);
    Runner runner(program);
    ASSERT_TRUE(runner.add("{\"a\":[1,2],\"k\":1}\n", rows).ok() && runner.flush(rows).ok()) << seed;
  }
  EXPECT_GT(refused, 100u);
  EXPECT_GT(ran, 100u);
}

constexpr int64_t kMicrosPerSecond = 1'000'000;

// Each record has a time `t` in seconds. The runner is flushed after every `batch` of them.
CollectedRows run_timed(TestProgram& built, const Lines& times, PartitionClock* clock, size_t batch = SIZE_MAX) {
  CollectedRows rows(built.column("t"));
  rows.partition_clock = clock;
  Runner runner(built.program());
  Lines records;
  for (const std::string& time : times) records.push_back("{\"t\":" + time + "}\n");
  for (size_t i = 0; i < records.size(); ++i) {
    EXPECT_TRUE(runner.add(records[i], rows).ok());
    if (i % batch == batch - 1) {
      EXPECT_TRUE(runner.flush(rows).ok());
    }
  }
  EXPECT_TRUE(runner.flush(rows).ok());
  return rows;
}

TEST(EventTime, TwoConsecutiveRecordsAdvanceTheClock) {
  for (const size_t batch : {1, 2, 3, 100}) {
    TestProgram built;
    PartitionClock clock{.delay_micros = 2 * kMicrosPerSecond};
    const CollectedRows rows =
        run_timed(built.event_time("t"), {"10", "9000", "11", "20", "21", "18", "17"}, &clock, batch);
    EXPECT_EQ(rows.values, (Lines{"10", "9000", "11", "20", "21", "18"}));
    EXPECT_EQ(rows.refused, Lines{R"({"t":17})"});
    EXPECT_EQ(clock.watermark(), 18 * kMicrosPerSecond);
    EXPECT_EQ(clock.late_rows, 1u);
    EXPECT_EQ(clock.rows, 7u);
  }
}

TEST(EventTime, WithWindowsARowIsLateOnceItsEarliestWindowHasEnded) {
  TestProgram built;
  built.event_time("t", FixedWindows{.size = 30 * kMicrosPerSecond, .step = 10 * kMicrosPerSecond});
  PartitionClock clock;
  EXPECT_EQ(run_timed(built, {"29", "29", "20", "19"}, &clock).values, (Lines{"29", "29", "20"}));
}

TEST(EventTime, RowsDatedAheadAreKeptButDoNotAdvanceTheClock) {
  TestProgram built;
  PartitionClock clock{.latest = 100 * kMicrosPerSecond};
  EXPECT_EQ(run_timed(built.event_time("t"), {"10", "101", "102", "11"}, &clock).values.size(), 4u);
  EXPECT_EQ(clock.ahead_rows, 2u);
  EXPECT_EQ(clock.watermark(), 10 * kMicrosPerSecond);
}

TEST(EventTime, TheRowsOfOneRecordCountOnce) {
  for (const size_t copies : {2, 2000}) {  // So many rows need a trial and several batches.
    std::string array = "[9000";
    for (size_t i = 1; i < copies; ++i) array += ",9000";
    TestProgram built;
    PartitionClock clock;
    const CollectedRows rows =
        run_timed(built.unnest("t").event_time("t"), {"[10]", array + "]", "[11]", "[1,2,12]"}, &clock);
    EXPECT_EQ(rows.values.size(), copies + 3);
    EXPECT_EQ(rows.refused, Lines{R"({"t":[1,2,12]})"});
    EXPECT_EQ(clock.late_rows, 2u);
    EXPECT_EQ(clock.rows, copies + 5);
    EXPECT_EQ(clock.watermark(), 11 * kMicrosPerSecond);
  }
}

TEST(EventTime, LateRowsBeyondTheBoundAreOnlyCounted) {
  TestProgram built;
  PartitionClock clock{.kept_rows = kMostKeptLateRows - 1, .floor = 50 * kMicrosPerSecond};
  EXPECT_EQ(run_timed(built.event_time("t"), {"1", "2", "3"}, &clock).refused.size(), 1u);
  EXPECT_EQ(clock.late_rows, 3u);
}

TEST(EventTime, WithoutAClockItOnlyRefusesRowsThatHaveNoTime) {
  TestProgram built;
  const CollectedRows rows = run_timed(built.event_time("t"), {"20", "21", "null", "\"soon\"", "1"}, nullptr);
  EXPECT_EQ(rows.values, (Lines{"20", "21", "1"}));
  EXPECT_EQ(rows.refused.size(), 2u);
}
}  // namespace
}  // namespace rs::rows
