#include "rows/formats/json_columns_writer.h"

#include <gtest/gtest.h>

#include "io/sim/random.h"
#include "rows/value/convert.h"

namespace rs::rows {
namespace {
TEST(JsonColumnsWriter, WritesWhatEditingAnEmptyRecordGives) {
  constexpr std::string_view kOthers = "..--,eE+x \"\\\v\x7f\xc3\xa9";
  const std::vector<WrittenColumn> columns = {{"a.b", 0}, {std::string(40, '"') + "\xff", 1}, {"c[0]", 2}};
  const auto fixed = make_json_columns_writer({.kind = Write::Kind::kJson, .columns = columns, .slot = 4});
  const auto editing = make_writer({.kind = Write::Kind::kJson, .columns = columns, .objects = {3}, .slot = 5});
  io::SimRandom random(1, "cells");
  std::vector<Column> slots(6, Column(1));
  Arena arena;
  const uint32_t row = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string text(random.below(round % 2 == 0 ? 6 : 40), ' ');
    for (char& c : text)
      c = random.below(text.size() + 2) > 1 ? "017"[random.below(3)] : kOthers[random.below(kOthers.size())];
    slots[0][0] =
        Value::of_cell(text, static_cast<DecimalMark>(random.below(static_cast<int>(DecimalMark::kPlain) + 1)));
    slots[1][0] = Value::of_text(text);
    slots[2][0] = as_number(slots[0][0]).value_or(Value::of_json("[NaN,\t\"\xff\"]"));
    for (FormatStep* step : {fixed.get(), editing.get()}) step->run(slots, {&row, 1}, &arena, nullptr);
    ASSERT_EQ(slots[4][0].text(), slots[5][0].text());
  }
}
}  // namespace
}  // namespace rs::rows
