// An aggregate gives the same bytes whether or not its state spills, through snapshots and epochs in parts.
#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/broken.h"
#include "base/check.h"
#include "engine/spill/test_scratch.h"
#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"
#include "engine/test_emitter.h"
#include "operators/aggregate/aggregate.h"
#include "operators/aggregate/stats/plan.h"
#include "operators/registry.h"

namespace rs::stats {
namespace {
// Runs a verb over the same random lines in every trial.
class SpillTrial final : private Emitter {
 public:
  SpillTrial(VerbPtr verb, bool live, Scratch* scratch)
      : verb_(std::move(verb)),
        chain_(task_, this),
        context_{.emit_changes = live, .chain = &chain_, .scratch = scratch} {}

  std::string output() {
    constexpr uint64_t kEpochs = 6, kSplits = 4;
    for (uint64_t epoch = 1; epoch <= kEpochs; ++epoch) {
      if (epoch % 3 == 1) restart();
      const bool in_parts = context_.scratch != nullptr && epoch % 2 == 0;
      for (uint64_t split = kSplits; split-- > 0;) {
        work_->chunk(0, combined(Epoch(epoch), split));
        if (split == 0 || in_parts) close(Epoch(epoch), split > 0, split == 0 && epoch == kEpochs);
      }
      absl::StrAppend(&output_, "missing ", work_->state()->missing_numbers(), "\n");
    }
    return output_;
  }

 private:
  Chunk combined(Epoch epoch, uint64_t split) {
    std::string text;
    for (int i = 0; i < 150; ++i) {
      const std::string key = std::string(dice_() % 2 * 30, 'k') + std::to_string(dice_() % 700);
      const std::string number = dice_() % 20 == 0 ? "null" : std::to_string(dice_() % 1000);
      absl::StrAppend(&text, "{\"k\":\"", key, "\",\"x\":", number, "}\n");
    }
    const std::unique_ptr<Combiner> combiner = verb_->make_combiner();
    combiner->begin(epoch, {.split = split});
    const Run all{0, static_cast<uint32_t>(text.size())};
    RS_CHECK(combiner->add({text, {&all, 1}}, nobody).ok(), "the lines are valid");
    std::vector<std::string> payloads(1);
    combiner->flush(std::vector<uint32_t>(kKeyGroups, 0), &payloads);
    return make_chunk(epoch, {}, PayloadKind::kEntries, payloads[0], 0);
  }

  void close(Epoch epoch, bool is_partial, bool is_final) {
    work_->seal();
    ClosedEpoch closed;
    closed.epoch = epoch;
    closed.partial = is_partial;
    closed.final = is_final;
    for (io::Wake wake; !work_->run(closed, &wake).value();) EXPECT_EQ(wake.kind, io::Wake::Kind::kAgain);
  }

  void restart() {
    std::vector<std::string> payloads;
    const auto keep = [&](KeyGroup, std::string_view payload) { payloads.emplace_back(payload); };
    while (work_ && !work_->state()->snapshot_step(keep).value()) {
    }
    work_ = verb_->make_stateful(context_);
    for (const std::string& payload : payloads) EXPECT_TRUE(work_->state()->fold(payload).ok());
    if (context_.emit_changes) work_->state()->track_changes(true);
  }

  Status emit(const Batch& batch) override {
    for (const Run& run : batch.runs) output_.append(batch.text.substr(run.begin, run.end - run.begin));
    return Ok();
  }

  const VerbPtr verb_;
  const TaskSpec task_;
  Chain chain_;
  const StatefulContext context_;
  std::unique_ptr<StatefulOperator> work_;
  std::mt19937_64 dice_{1};
  std::string output_;
};

VerbPtr verb_by_k(const std::string& name, const std::string& arguments) {
  RowBuilder rows;
  rows.read_source({}, {}, {});
  if (name != "dedup" && name != "distinct") rows.set_keys({rows.find("k").value()});
  const std::vector<std::string> argv = {name, arguments};
  return find_verb(name)->plan_rows({.argv = argv, .arguments = arguments, .as_typed = true}, &rows).value().verb;
}

VerbPtr line_verb_by_k(AggregateSpec::Fold fold) {
  const auto member = [](const char* name) { return FieldSpec{.kind = FieldSpec::Kind::kJson, .path = {{name}}}; };
  return aggregate_verb({.fold = fold, .key = member("k"), .field = member("x"), .former_values = false});
}

void expect_same_when_spilled(const VerbPtr& verb, bool live) {
  const std::string expected = SpillTrial(verb, live, nullptr).output();
  ASSERT_GT(expected.size(), 10'000U);
  for (const uint64_t budget : {2'000, 100'000}) {
    TestScratch space(budget);
    EXPECT_TRUE(SpillTrial(verb, live, &space.scratch).output() == expected)
        << "budget " << budget << ", live " << live;
    EXPECT_GT(space.scratch.written_bytes(), 0U);
  }
}

TEST(Spilling, AggregatesOfLines) {
  using enum AggregateSpec::Fold;
  for (const AggregateSpec::Fold fold : {kCount, kDistinct, kSum, kAverage, kMin, kMax}) {
    SCOPED_TRACE(static_cast<int>(fold));
    for (const bool live : {false, true}) expect_same_when_spilled(line_verb_by_k(fold), live);
  }
}

TEST(Spilling, AggregatesOfRows) {
  for (const bool live : {false, true}) {
    expect_same_when_spilled(verb_by_k("stats", "count(), avg(x), count_distinct(x), quantile(x, 0.5), max(k)"), live);
    expect_same_when_spilled(verb_by_k("sum", "x"), live);
    expect_same_when_spilled(verb_by_k("distinct", "k"), live);  // Only new keys are changes.
  }
  expect_same_when_spilled(verb_by_k("top", "2 x"), false);
}

TEST(Spilling, DedupKeepsTheOrderOfTheInput) {
  for (const bool live : {false, true}) expect_same_when_spilled(verb_by_k("dedup", "k"), live);
  expect_same_when_spilled(verb_by_k("dedup", "k keep=last"), false);
}

TEST(Spilling, TheBrokenVariantLosesSpilledKeys) {
  const VerbPtr count = line_verb_by_k(AggregateSpec::Fold::kCount);
  const ScopedVariant variant(Variant::kSnapshotOmitsSpilled);
  TestScratch space(2'000);
  EXPECT_FALSE(SpillTrial(count, false, &space.scratch).output() == SpillTrial(count, false, nullptr).output());
}
}  // namespace
}  // namespace rs::stats
