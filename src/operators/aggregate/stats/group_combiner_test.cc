// What a combiner sends, and when it is full, must be the same in a replay, whatever the form of its columns is.
#include <gtest/gtest.h>

#include <map>
#include <numeric>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "engine/batch.h"
#include "format/typed_rows.h"
#include "operators/aggregate/stats/plan.h"
#include "operators/planning/row_builder.h"
#include "operators/registry.h"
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
  return find_verb(argv[0])->plan_rows({.argv = argv, .arguments = argv[1], .as_typed = true}, &rows).value().verb;
}

Texts flushed(Combiner* combiner) {
  Texts payloads(1);
  combiner->flush(std::vector<uint32_t>(kKeyGroups), &payloads);
  return payloads;
}

// One combiner gets vectors, and another one their values. A third gets the vectors in batches with other borders.
class ThreeCombiners {
 public:
  explicit ThreeCombiners(const VerbPtr& verb)
      : combiners_{verb->make_combiner(), verb->make_combiner(), verb->make_combiner()} {}

  void add(const std::map<std::string, rows::Vector>& columns, const std::vector<Run>& runs) {
    Block typed;
    Block mixed;
    typed.lines = mixed.lines = std::string(runs.back().end, '\n');
    typed.columns = columns;
    rows::Arena arena;
    std::map<std::string, rows::Column> values;
    for (const auto& [name, vector] : columns) {
      values[name] = rows::all_values(vector, runs.back().end, &arena);
      mixed.columns[name] = {.values = values[name].data()};
    }
    add_to(0, typed, runs);
    add_to(1, mixed, runs);
    for (const Run& run : runs) add_to(2, typed, {run});
    EXPECT_EQ(combiners_[0]->bytes(), combiners_[1]->bytes());
  }

  void expect_same_flushes() {
    const Texts expected = flushed(combiners_[1].get());
    for (const size_t which : {0, 2}) {
      EXPECT_EQ(flushed(combiners_[which].get()), expected);
      EXPECT_EQ(refusers_[which].refused, refusers_[1].refused);
    }
  }

 private:
  void add_to(size_t which, const Block& block, const std::vector<Run>& runs) {
    Batch batch{block.lines, runs};
    batch.typed = &block;
    EXPECT_EQ(combiners_[which]->add(batch, refusers_[which]), Ok());
  }

  const std::unique_ptr<Combiner> combiners_[3];
  Refuser refusers_[3];
};

void expect_same_flushes(const VerbPtr& verb, rows::WordType type, std::mt19937_64& random) {
  ThreeCombiners combiners(verb);
  std::map<std::string, rows::RandomColumn> sources;
  sources.try_emplace("x", type, random());
  for (const char* const name : {"y", "k", "l"})
    sources.try_emplace(name, rows::random_element(rows::kAllWordTypes, random), random());
  for (int number = 1; number <= 8; ++number) {
    const auto size = static_cast<uint32_t>(1 + random() % 300);
    std::map<std::string, rows::Vector> columns;
    for (auto& [name, source] : sources) columns[name] = source.next(size);
    const auto border = static_cast<uint32_t>(random() % size);
    combiners.add(columns, {{0, border}, {border + (number % 3 == 0 ? 1 : 0), size}});  // Every third block has a gap.
    if (number % 4 == 0) combiners.expect_same_flushes();
  }
}

// The table has room for 768 keys, and grows if 64 more might not fit, even if all of them are known.
TEST(GroupCombiner, GrowsAtTheSameRowsWhenItsCacheHasTheKeys) {
  std::vector<int64_t> keys(740);
  std::iota(keys.begin(), keys.end(), 0);
  const VerbPtr verb = planned("stats count()", {"k"});
  ThreeCombiners combiners(verb);
  for (const rs::Run run : {rs::Run{0, 512}, {512, 740}, {0, 512}})
    combiners.add({{"k", {.form = {rows::WordType::kExact}, .words = keys.data()}}}, {run});
  combiners.expect_same_flushes();
}

TEST(GroupCombiner, ChoosesTheSameSpellingOfEqualExtremes) {
  const rows::Speller without_zone = [](int64_t time, char* to) { return rows::print_time(time, to) - 1; };
  const int64_t time = 0;
  const VerbPtr verb = planned("stats min(x), max(x)", {});
  ThreeCombiners combiners(verb);
  for (const rows::Speller spell : {&rows::print_time, without_zone})
    combiners.add({{"x", {.form = {rows::WordType::kTimeText, 0, spell}, .words = &time}}}, {{0, 1}});
  combiners.expect_same_flushes();
}

TEST(GroupCombiner, DependsNeitherOnTheFormsOfVectorsNorOnBatches) {
  std::mt19937_64 random(GTEST_FLAG_GET(random_seed));
  for (const char* const stage :
       {"stats count(), count(x), count_if(x > 1), count(distinct x)", "stats sum(x), avg(x * y), stddev(x)",
        "stats min(x), max(x), arg_max(y, x)", "stats value_below(x, 0.5), value_above(x, 0.5), value_reaching(y, 1)",
        "sum x", "max x", "top 3 x desc, y", "top 2 x asc"}) {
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
