// Distinct counts and exact quantiles of groups that are larger than memory.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/spill/test_scratch.h"
#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"
#include "operators/aggregate/stats/plan.h"
#include "operators/planning/run_rows.h"
#include "operators/registry.h"

namespace rs::value_records_test {
namespace {
class SpillingTask final : private Emitter {
 public:
  SpillingTask(Scratch* scratch, const std::string& aggregates, bool emits_changes = false)
      : context_{.emit_changes = emits_changes, .chain = &chain_, .scratch = scratch},
        task_(planned(aggregates)),
        chain_(task_, this) {
    restart();
  }

  void run_epoch(const std::string& records, bool is_final) {
    const std::unique_ptr<Combiner> combiner = task_.fold->make_combiner();
    const Run all{0, static_cast<uint32_t>(records.size())};
    std::vector<std::string> payloads(1);
    ASSERT_EQ(combiner->add({records, {&all, 1}}, *this), Ok());
    combiner->flush(std::vector<uint32_t>(kKeyGroups), &payloads);
    work_->chunk(0, make_chunk({}, {}, PayloadKind::kEntries, payloads[0], 0));
    work_->seal();
    io::Wake wake;
    while (!work_->run({.final = is_final}, &wake).value()) continue;
  }

  // Continues from a snapshot, in which each entry must be in the group of its key.
  void restart(bool from_copy = false) {
    std::vector<std::string> payloads;
    const auto keep = [&](KeyGroup group, std::string_view payload) {
      EXPECT_EQ(key_group(hash64(ByteReader(payload).string())), group);
      payloads.emplace_back(payload);
    };
    if (work_ && from_copy) {
      std::unique_ptr<StatefulOperator> copy = task_.fold->make_stateful(context_);
      ASSERT_TRUE(work_->state()->share_with(copy->state()));
      work_ = std::move(copy);
    }
    while (work_ && !work_->state()->snapshot_step(keep).value()) continue;
    work_ = task_.fold->make_stateful(context_);
    for (const std::string& payload : payloads) ASSERT_EQ(work_->state()->fold(payload), Ok());
    work_->state()->track_changes(context_.emit_changes);
  }

  std::set<std::string> lines;

 private:
  static TaskSpec planned(const std::string& aggregates) {
    RowBuilder rows;
    rows.read_source({}, {}, {});
    rows.set_keys({rows.find("k").value()});
    const bool is_top = absl::ascii_isdigit(aggregates[0]);
    const std::vector<std::string> argv = {is_top ? "top" : "stats", aggregates};
    TaskSpec task;
    task.fold =
        find_verb(argv[0])->plan_rows({.argv = argv, .arguments = argv[1], .as_typed = true}, &rows).value().verb;
    const rows::Slot line = rows.line();
    task.chain = {run_rows_verb({.program = rows.take_program({&line, 1}), .line = line})};
    return task;
  }

  Status emit(const Batch& batch) override {
    for (const absl::string_view line : absl::StrSplit(std::string(batch.text), '\n', absl::SkipEmpty()))
      EXPECT_TRUE(lines.emplace(line).second) << line;
    return Ok();
  }

  const StatefulContext context_;
  const TaskSpec task_;
  Chain chain_;
  std::unique_ptr<StatefulOperator> work_;
};

// The keys with an odd number also have fractions, so that their values are not all packed in the same way.
std::string spelled(int key, int value) { return absl::StrCat(value, key % 2 == 1 && value % 3 == 0 ? ".0" : ""); }

std::string expected_line(int key, std::vector<int> values) {
  std::ranges::sort(values);
  const size_t count = values.size();
  return absl::StrCat(key, "\t", spelled(key, values[(count - 1) * 3 / 10]), "\t", count, "\t",
                      std::set(values.begin(), values.end()).size(), "\t",
                      spelled(key, values[((count - 1) * 3 + 9) / 10]), "\t",
                      spelled(key, values[(count * 3 + 3) / 4 - 1]));
}

TEST(ValueRecords, ALongTopHasTheSameRowsWhateverHasSpilled) {
  for (const char* const words : {"1500 x desc", "70 x asc with ties"}) {
    TestScratch disk(40'000);
    SpillingTask limited(&disk.scratch, words);
    SpillingTask unlimited(nullptr, words);
    std::mt19937 random(GTEST_FLAG_GET(random_seed));
    for (int epoch = 1, id = 0; epoch <= 12; ++epoch) {
      std::string records;
      for (size_t rows = epoch % 3 == 0 ? 40 : 1000; rows > 0; --rows)
        absl::StrAppend(&records, R"({"k":)", random() % 9 == 0 ? random() % 50 : random() % 2, R"(,"x":)",
                        random() % 40, R"(,"id":)", ++id, "}\n");
      for (SpillingTask* const task : {&limited, &unlimited}) task->run_epoch(records, epoch == 12);
      if (epoch % 5 == 0) limited.restart();
    }
    EXPECT_EQ(limited.lines, unlimited.lines) << words;
    EXPECT_TRUE(disk.scratch.has_spilled_state() && limited.lines.size() > 1000);
  }
}

TEST(ValueRecords, GiveTheSameResultsWhateverHasSpilled) {
  std::mt19937 random(GTEST_FLAG_GET(random_seed));
  for (const uint64_t budget : {uint64_t{1}, uint64_t{40'000}, uint64_t{400'000}, UINT64_MAX / 2}) {
    TestScratch disk(budget);
    SpillingTask task(&disk.scratch,
                      "value_below(x, 0.3), count(), count_distinct(x), value_above(x, 0.3), value_reaching(x, 0.75)");
    std::map<int, std::vector<int>> groups;
    for (int epoch = 1; epoch <= 12; ++epoch) {
      std::string records;
      for (size_t rows = 1 + random() % 900; rows > 0; --rows) {
        const auto key = static_cast<int>(random() % 4 > 0 ? random() % 4 : random() % 150);
        groups[key].push_back(static_cast<int>(random() % (key < 2 ? 100 : 100'000)) - 50);
        absl::StrAppend(&records, R"({"k":)", key, R"(,"x":)", spelled(key, groups[key].back()), "}\n");
      }
      task.run_epoch(records, epoch == 12);
      if (epoch < 12 && random() % 4 == 0) task.restart();
    }
    std::set<std::string> expected;
    for (const auto& [key, values] : groups) expected.insert(expected_line(key, values));
    EXPECT_EQ(task.lines, expected) << budget;
    EXPECT_EQ(disk.scratch.has_spilled_state(), budget <= 400'000);
  }
}

TEST(LargeSets, GiveTheCountsOfEachEpochWhateverHasMoved) {
  std::mt19937 random(GTEST_FLAG_GET(random_seed));
  for (const uint64_t budget : {uint64_t{1}, uint64_t{10'000}, uint64_t{100'000}, UINT64_MAX / 2}) {
    TestScratch disk(budget);
    SpillingTask task(&disk.scratch, "count_distinct(x), count(), count_distinct(x % 7)", true);
    std::map<uint64_t, std::multiset<uint64_t>> groups;
    for (int epoch = 1; epoch <= 15; ++epoch) {
      std::string records;
      std::set<uint64_t> changed;
      for (size_t rows = 1 + random() % 400; rows > 0; --rows) {
        const uint64_t key = random() % 4 > 0 ? random() % 3 : random() % 60,
                       value = random() % 900 * (1 + key % 2 * 999'999'999);
        groups[key].insert(value);
        changed.insert(key);
        absl::StrAppend(&records, R"({"k":)", key, R"(,"x":)", value, "}\n");
      }
      task.run_epoch(records, false);
      std::set<std::string> expected;
      for (const uint64_t key : changed) {
        std::set<uint64_t> remainders;
        for (const uint64_t value : groups[key]) remainders.insert(value % 7);
        expected.insert(absl::StrCat(key, "\t", std::set(groups[key].begin(), groups[key].end()).size(), "\t",
                                     groups[key].size(), "\t", remainders.size()));
      }
      ASSERT_EQ(std::exchange(task.lines, {}), expected) << budget << " in epoch " << epoch;
      if (random() % 4 == 0) task.restart(random() % 2 == 0);
    }
  }
}
}  // namespace
}  // namespace rs::value_records_test
