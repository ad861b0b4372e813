// What a combiner sends, and when it is full, must be the same in a replay, whatever the form of its columns is.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "engine/batch.h"
#include "format/typed_rows.h"
#include "operators/stats/plan.h"
#include "operators/table/row_builder.h"
#include "rows/vector/test_vectors.h"

namespace rs::group_combiner_test {
namespace {
using Texts = std::vector<std::string>;

struct Block final : TypedRows {
  const char* first_line() const override { return lines.data(); }
  const rows::Vector& column(const JsonPath& path) const override { return columns.at(path[0].name); }
  std::string json(size_t /*row*/) const override { return "{}"; }
  StatusOr<std::string> whole_row(size_t row) const override { return json(row); }

  std::string lines;
  std::map<std::string, rows::Vector> columns;
};

// Counts the rows that are refused.
struct Refuser final : Emitter {
  Status refuse(std::string_view /*line*/, const Status& /*why*/) override {
    ++refused;
    return Ok();
  }
  Status emit(const Batch& /*batch*/) override { return Ok(); }
  int refused = 0;
};

// The stage is a verb, a space and its arguments. The records have the columns x, y, k and l.
VerbPtr planned(const std::string& stage, const Texts& key_names) {
  RowBuilder rows;
  rows.read_source({}, {}, {});
  std::vector<RowColumn> keys;
  for (const std::string& name : key_names) keys.push_back(rows.find(name).value());
  rows.set_keys(keys);
  const Texts argv = absl::StrSplit(stage, absl::MaxSplits(' ', 1));
  const auto plan = argv[0] == "stats" ? plan_stats : argv[0] == "top" ? plan_top : plan_simple_aggregate;
  return plan({.argv = argv, .arguments = argv[1], .as_typed = true}, &rows).value();
}

Texts flushed(Combiner* combiner) {
  Texts payloads(1);
  combiner->flush(std::vector<uint32_t>(kKeyGroups), &payloads);
  return payloads;
}

// One combiner gets vectors, and another one their values. A third gets the vectors in batches with other borders.
void expect_same_flushes(const VerbPtr& verb, rows::WordType type, std::mt19937_64& random) {
  const std::unique_ptr<Combiner> combiners[] = {verb->make_combiner(), verb->make_combiner(), verb->make_combiner()};
  Refuser refusers[3];
  std::map<std::string, rows::RandomColumn> sources;
  sources.try_emplace("x", type, random());
  for (const char* const name : {"y", "k", "l"})
    sources.try_emplace(name, rows::random_element(rows::kAllWordTypes, random), random());
  for (int number = 1; number <= 8; ++number) {
    const auto size = static_cast<uint32_t>(1 + random() % 300);
    Block typed;
    Block mixed;
    typed.lines = mixed.lines = std::string(size, '\n');
    rows::Arena arena;
    std::map<std::string, rows::Column> values;
    for (auto& [name, source] : sources) {
      values[name] = rows::all_values(typed.columns[name] = source.next(size), size, &arena);
      mixed.columns[name] = {.values = values[name].data()};
    }
    const auto add = [&](size_t which, const Block& block, const std::vector<Run>& runs) {
      Batch batch{block.lines, runs};
      batch.typed = &block;
      EXPECT_EQ(combiners[which]->add(batch, refusers[which]), Ok());
    };
    // Every third block has a gap.
    const auto border = static_cast<uint32_t>(random() % size);
    const std::vector<Run> runs = {{0, border}, {border + (number % 3 == 0 ? 1 : 0), size}};
    add(0, typed, runs);
    add(1, mixed, runs);
    for (const Run& run : runs) add(2, typed, {run});
    ASSERT_EQ(combiners[0]->bytes(), combiners[1]->bytes());
    if (number % 4 != 0) continue;
    const Texts expected = flushed(combiners[1].get());
    ASSERT_EQ(flushed(combiners[0].get()), expected);
    ASSERT_EQ(flushed(combiners[2].get()), expected);
  }
  EXPECT_EQ(refusers[0].refused, refusers[1].refused);
  EXPECT_EQ(refusers[2].refused, refusers[1].refused);
}

TEST(GroupCombiner, DependsNeitherOnTheFormsOfVectorsNorOnBatches) {
  std::mt19937_64 random(GTEST_FLAG_GET(random_seed));
  for (const char* const stage :
       {"stats count(), count(x), count_if(x > 1), count(distinct x)", "stats sum(x), avg(x * y), stddev(x)",
        "stats min(x), max(x), arg_max(y, x)", "sum x", "max x", "top 3 x desc, y", "top 2 x asc"}) {
    for (const Texts& keys : {Texts{}, Texts{"k"}, Texts{"k", "l"}}) {
      const VerbPtr verb = planned(stage, keys);
      for (const rows::WordType type : rows::kAllWordTypes) {
        SCOPED_TRACE(testing::Message() << stage << " by " << keys.size() << " keys, type " << static_cast<int>(type));
        for (int round = 0; round < 3; ++round) expect_same_flushes(verb, type, random);
      }
    }
  }
}
}  // namespace
}  // namespace rs::group_combiner_test
