// Runs the source in a real source task under seeded crashes and lost connections. A model of the stage after it
// applies the lines, and must show a state that the database has had after every epoch.
#include <gtest/gtest.h>

#include <cstdio>

#include "base/variants.h"
#include "connectors/changes.h"
#include "connectors/connector_rig.h"
#include "connectors/external/test_external.h"
#include "connectors/postgres/source/fake_upstream.h"
#include "connectors/postgres/source/fetcher.h"
#include "format/text/scan.h"

namespace rs::postgres {
namespace {
// What docs/internals/formats/changes.md says of the lines of one source.
struct AppliedTable {
  using Changes = std::vector<std::pair<int, int>>;  // A value of zero stands for a deletion.

  void apply(const std::string& epoch) {
    const auto has = [&](std::string_view control) { return epoch.find(control) != std::string::npos; };
    if (has(kDiscardLine)) held.clear();
    for (const auto& [key, value] : has(kClearLine) ? rows : FakeUpstream::Rows()) held.emplace_back(key, 0);
    Changes unheld;
    Changes& changes = has(kHoldLine) || has(kClearLine) ? held : unheld;
    for_each_line(epoch, [&changes](std::string_view text) {
      const std::string line(text);
      int key = 0, value = 0;
      if (const size_t row = line.find("{\"k\":"); row != std::string::npos) {
        EXPECT_EQ(std::sscanf(line.c_str() + row, "{\"k\":%d,\"v\":%d}}", &key, &value), 2) << line;
        changes.emplace_back(key, value);
      } else if (std::sscanf(line.c_str(), "{\"key\":\"%d\",\"value\":null}", &key) == 1) {
        changes.emplace_back(key, 0);
      }
    });
    replace(unheld);
    if (has(kReleaseLine)) replace(std::exchange(held, {}));
  }

  void replace(const Changes& changes) {
    for (const auto& [key, value] : changes) rows[key] = value;
    std::erase_if(rows, [](const auto& row) { return row.second == 0; });
    applied += changes.size();
  }

  FakeUpstream::Rows rows;
  Changes held;
  size_t applied = 0;
};

enum class SourceStory { kFollowed, kWithoutState, kSlotRecreated, kFinite, kRestored, kPartitionsExchanged };

class SourceRun : public ConnectorRig {
 public:
  SourceRun(SourceStory story, uint64_t seed) : story_(story), random_(seed, "story"), server_(seed) {
    connectors_ = &all_;
    server_.is_partitioned = story == SourceStory::kPartitionsExchanged;
    graph_.policy.live_epoch_bytes = 200;
    graph_.policy.first_epoch_bytes = graph_.policy.epoch_bytes = 100;  // An epoch is often due within a batch.
    graph_.tasks = {{.name = "source", .kind = TaskKind::kSource}, {.name = "receiver"}};
    graph_.sources = {TaskId(0)};
    graph_.tasks[0].joined_chains.resize(kInputs - 1);
    for (uint32_t input = 0; input < kInputs; ++input) {
      SourceAddress address{"postgres", {{"//db/t" + std::to_string(input % 2)}}};
      if (story != SourceStory::kFinite) address.settings = {{"changes", "on"}, {"truncate", "delete"}};
      const ExternalInput found = resolve_external(address, {}, {derived_uuid("job"), "", access()}).value();
      const SourceBinding source{.connector = "postgres", .config = found.config, .endless = address.unbounded()};
      (input == 0 ? graph_.source : graph_.joined.emplace_back().source) = source;
      graph_.tasks[0].outputs.push_back({.channels = {ChannelId(input)}, .input = input});
      graph_.channels.push_back({TaskId(0), TaskId(1)});
    }
  }
  ~SourceRun() override { task_.reset(); }

  // Returns what went wrong, or nothing.
  std::string play() {
    server_.commit(80);
    restart();
    server_.break_chance = 0.005;
    for (int step = 0; step < 150 && problem_.empty() && failure_.ok(); ++step) {
      if (story_ != SourceStory::kFinite && random_.chance(0.2)) server_.commit(random_.chance(0.1) ? 40 : 3);
      if (story_ != SourceStory::kWithoutState && !finished_ && random_.chance(0.04)) restart();
      advance();
    }
    server_.break_chance = 0;
    for (int step = 0; step < 5000 && problem_.empty() && failure_.ok() && !has_settled(); ++step) advance();
    if (may_have_lost_ && reports_loss()) return problem_;
    if (!failure_.ok()) return report_of(failure_).message;
    return problem_.empty() && !has_settled() ? "the job has not caught up" : problem_;
  }

  bool reports_loss() const { return error_id(failure_) == ErrorId::kSourceVanished; }

 private:
  static constexpr uint32_t kInputs = 3;  // The first table is named twice.

  void TestBody() override {}
  ExternalAccess access() { return {&threads_, std::make_shared<FixedConnections>(), {.postgres = &server_}}; }

  void restart() {
    if (story_ == SourceStory::kSlotRecreated && epoch_ > 20) {
      server_.commit(5);
      server_.confirmed = server_.log_end();
      may_have_lost_ = true;
    }
    if (story_ == SourceStory::kRestored && epoch_ > 0 && random_.coin()) {
      server_.restore(random_.below(8));
      for (int i = 0; i < 8; ++i) server_.commit(3);  // The log passes the job's position.
      may_have_lost_ = true;
    }
    if (story_ == SourceStory::kPartitionsExchanged && random_.coin()) server_.exchange_partition();
    start(TaskId(0));
    for (uint32_t input = 0; input < kInputs; ++input) dial(input, epoch_);
  }

  void advance() {
    world_.clock.spend(static_cast<int64_t>(random_.below(600)) * kMillisecond);
    for (uint64_t calls = random_.below(4); calls > 0 && threads_.answer(); --calls) run();
    if (random_.coin()) sync();
    if (random_.chance(0.3)) return;
    while (std::ranges::count(sent<End>(kInputs - 1), Epoch(epoch_ + 1), &End::epoch) > 0) apply(++epoch_);
  }

  void apply(uint64_t epoch) {
    for (uint32_t input = 0; input < kInputs; ++input) {
      std::string lines;
      for (const Data& data : sent<Data>(input))
        if (data.chunk.epoch == Epoch(epoch)) lines += *data.chunk.payload;
      tables_[input].apply(lines);
      acknowledge(input, epoch);
    }
    const FakeUpstream::Tables shown = {tables_[0].rows, tables_[1].rows};
    if (story_ == SourceStory::kFinite) {
      for (uint32_t input = 0; input < kInputs; ++input)
        if (tables_[input].applied != 0 && tables_[input].applied != server_.states.back()[input % 2].size())
          problem_ = "a copy is incomplete, or repeats rows";
      return;
    }
    while (state_ < server_.states.size() && server_.states[state_] != shown) ++state_;
    if (state_ == server_.states.size() || tables_[0].rows != tables_[2].rows)
      problem_ = "the tables show a state that the database never had, or an earlier one";
  }

  bool has_settled() const {
    const bool is_current = FakeUpstream::Tables{tables_[0].rows, tables_[1].rows} == server_.states.back();
    return is_current && (story_ == SourceStory::kFinite ? finished_ : server_.confirmed == server_.log_end());
  }

  const SourceStory story_;
  io::SimRandom random_;
  FakeUpstream server_;
  TestCallThreads threads_;
  JobConnectors all_{&graph_, {.temporary = story_ == SourceStory::kWithoutState, .external = access()}};
  AppliedTable tables_[kInputs];
  uint64_t epoch_ = 0;
  size_t state_ = 0;
  bool may_have_lost_ = false;
  std::string problem_;
};

constexpr uint64_t kSourceSeeds = 60;

TEST(PostgresSourceTest, EveryEpochShowsAStateOfTheDatabase) {
  for (const SourceStory story : {SourceStory::kFollowed, SourceStory::kWithoutState, SourceStory::kSlotRecreated,
                                  SourceStory::kFinite, SourceStory::kPartitionsExchanged})
    for (uint64_t seed = 1; seed <= kSourceSeeds; ++seed)
      ASSERT_EQ(SourceRun(story, seed).play(), "") << "story " << static_cast<int>(story) << ", seed " << seed;
}

TEST(PostgresSourceTest, ARestoredServerStopsTheJobUnlessTheResultIsRight) {
  uint64_t stopped = 0;
  for (uint64_t seed = 1; seed <= kSourceSeeds; ++seed) {
    SourceRun run(SourceStory::kRestored, seed);
    ASSERT_EQ(run.play(), "") << "seed " << seed;
    stopped += run.reports_loss() ? 1 : 0;
  }
  EXPECT_GT(stopped, 0U);
  EXPECT_LT(stopped, kSourceSeeds);
}

TEST(PostgresSourceTest, APositionWithoutAHistorySurvivesASlotThatFallsBack) {
  FakeUpstream server(1);
  Subscription subscription{.tables = {{.name = {"", "t0"}}}, .slot = "slot"};
  subscription.tables[0] = server.describe(subscription).value().table;
  for (int i = 0; i < 3; ++i) server.commit(1);
  ReadPosition position{.copied_tables = 1, .lsn = server.log_end(), .held_until = 10};
  for (const Lsn confirmed : {server.log_end(), Lsn{10}}) {
    server.confirmed = confirmed;
    const std::unique_ptr<Fetcher> fetcher = make_change_fetcher(&server, subscription, position, 200);
    for (int call = 0; call < 20; ++call) {
      const StatusOr<Fetched> fetched = fetcher->fetch({});
      ASSERT_TRUE(fetched.ok()) << fetched.status();
      if (fetched->batch) position = fetched->batch->position;
    }
    EXPECT_TRUE(position.history.last.has_value());
  }
}

TEST(PostgresSourceTest, BrokenVariantsAreCaught) {
  const std::tuple<Variant, SourceStory, std::string> cases[] = {
      {Variant::kPostgresConfirmsEarly, SourceStory::kFollowed, "beyond the job's position"},
      {Variant::kPostgresReleasesEarly, SourceStory::kFollowed, "never had"},
      {Variant::kBatchDivided, SourceStory::kFollowed, "never had"},
      {Variant::kPostgresSlotUnchecked, SourceStory::kSlotRecreated, "never had"},
      {Variant::kPostgresKeepsHalf, SourceStory::kFinite, "repeats rows"}};
  for (const auto& [variant, story, words] : cases) {
    broken_variant = variant;
    uint64_t seed = 1;
    while (seed <= kSourceSeeds && SourceRun(story, seed).play().find(words) == std::string::npos) ++seed;
    broken_variant = Variant::kNone;
    EXPECT_LE(seed, kSourceSeeds) << "variant " << static_cast<int>(variant);
  }
}
}  // namespace
}  // namespace rs::postgres
