// Runs the source in a real source task under seeded crashes and lost connections. A model of the stage after it
// applies the lines, and must show a state that the database has had after every epoch.
#include <gtest/gtest.h>

#include <cstdlib>

#include "base/variants.h"
#include "connectors/capture/fetcher.h"
#include "connectors/capture/test_applied_table.h"
#include "connectors/changes.h"
#include "connectors/connector_rig.h"
#include "connectors/external/test_external.h"
#include "connectors/postgres/source/fake_upstream.h"

namespace rs::postgres {
namespace {
// In all but the first three, t1 has no key.
enum class SourceStory {
  kFinite,
  kSlotRecreated,
  kRestored,
  kFollowed,
  kWithoutState,
  kPartitionsExchanged,
  kEvents,
  kRestoredAndAccepted,
  kUpgraded,
};

class SourceRun : public ConnectorRig {
 public:
  SourceRun(SourceStory story, uint64_t seed) : story_(story), random_(seed, "story"), server_(seed) {
    connectors_ = &all_;
    server_.is_partitioned = story == SourceStory::kPartitionsExchanged || story == SourceStory::kEvents;
    server_.is_keyless = story >= SourceStory::kFollowed;
    graph_.policy.live_epoch_bytes = 200;
    graph_.policy.first_epoch_bytes = graph_.policy.epoch_bytes = 100;  // An epoch is often due within a batch.
    graph_.tasks = {{.name = "source", .kind = TaskKind::kSource}, {.name = "receiver"}};
    graph_.sources = {TaskId(0)};
    graph_.tasks[0].joined_chains.resize(kInputs - 1);
    for (uint32_t input = 0; input < kInputs; ++input) {
      SourceAddress address{"postgres", {{"//db/t" + std::to_string(input % 2)}}};
      if (story != SourceStory::kFinite) address.settings = {{"changes", "on"}, {"truncate", "delete"}};
      if (story == SourceStory::kEvents) address.settings = {{"changes", "events"}};
      const ExternalInput found = resolve_external(address, {}, {derived_uuid("job"), "", access()}).value();
      const SourceBinding source{.connector = "postgres",
                                 .config = found.config,
                                 .endless = address.unbounded(),
                                 .skip_missing = story == SourceStory::kRestoredAndAccepted};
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
    const bool restores = story_ == SourceStory::kRestored || story_ == SourceStory::kRestoredAndAccepted;
    if (restores && epoch_ > 0 && random_.coin()) {
      server_.restore(random_.below(8));
      for (int i = 0; i < 8; ++i) server_.commit(3);  // The log passes the job's position.
      may_have_lost_ = story_ == SourceStory::kRestored;
    }
    if (story_ == SourceStory::kUpgraded && state_ > 1) {
      if (random_.coin()) server_.commit(5);
      server_.upgrade();
      may_have_lost_ = true;  // A job that has never caught up cannot tell the upgrade from a new slot.
    }
    if (server_.is_partitioned && random_.coin()) server_.exchange_partition();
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
      if (story_ != SourceStory::kEvents) tables_[input].apply(lines);
      if (story_ == SourceStory::kEvents && !tables_[input].replay(lines))
        problem_ = "events repeat, or are out of order";
      acknowledge(input, epoch);
    }
    if (story_ == SourceStory::kEvents) return;
    const FakeUpstream::Tables shown = {tables_[0].rows(), tables_[1].rows()};
    if (story_ == SourceStory::kFinite) {
      for (uint32_t input = 0; input < kInputs; ++input)
        if (!tables_[input].rows().empty() && tables_[input].rows() != server_.states.back()[input % 2])
          problem_ = "a copy is incomplete, or repeats rows";
      return;
    }
    while (state_ < server_.states.size() && server_.states[state_] != shown) ++state_;
    if (state_ == server_.states.size() || shown[0] != tables_[2].rows())
      problem_ = "the tables show a state that the database never had, or an earlier one";
  }

  bool has_settled() const {
    const bool is_current = FakeUpstream::Tables{tables_[0].rows(), tables_[1].rows()} == server_.states.back();
    if (story_ == SourceStory::kEvents && is_current &&
        tables_[0].read + tables_[1].read != server_.changes_from(server_.slot_created()))
      return false;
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

const uint64_t kSourceSeeds =
    std::getenv("RS_SOURCE_SEEDS") != nullptr ? std::stoul(std::getenv("RS_SOURCE_SEEDS")) : 60;

Subscription subscription_to(FakeUpstream* server, const std::vector<std::string>& tables) {
  Subscription subscription{.slot = "slot"};
  for (const std::string& name : tables) {
    const Subscription wanted{.inputs = {{{.name = {"", name}, .follows_truncate = true}}}, .slot = "slot"};
    subscription.inputs.push_back({server->describe(wanted).value().table});
  }
  return subscription;
}

TEST(PostgresSourceTest, EveryEpochShowsAStateOfTheDatabase) {
  for (const SourceStory story :
       {SourceStory::kFollowed, SourceStory::kWithoutState, SourceStory::kSlotRecreated, SourceStory::kFinite,
        SourceStory::kPartitionsExchanged, SourceStory::kRestoredAndAccepted})
    for (uint64_t seed = 1; seed <= kSourceSeeds; ++seed)
      ASSERT_EQ(SourceRun(story, seed).play(), "") << "story " << static_cast<int>(story) << ", seed " << seed;
}

TEST(PostgresSourceTest, EachChangeIsOneEventAndTheEventsReplayToTheTables) {
  for (uint64_t seed = 1; seed <= kSourceSeeds; ++seed)
    ASSERT_EQ(SourceRun(SourceStory::kEvents, seed).play(), "") << "seed " << seed;
}

TEST(PostgresSourceTest, OneTableIsCopiedAgainWhileTheOtherIsRead) {
  FakeUpstream server(1);
  server.is_partitioned = true;
  server.commit(80);
  const Subscription subscription = subscription_to(&server, {"t0", "t1"});
  const auto fetcher = server.make_fetcher(subscription, restore_position({}, subscription).value(), 100);
  for (int call = 0; call < 50; ++call) ASSERT_TRUE(fetcher->fetch({}).ok());
  server.exchange_partition();
  bool has_read_meanwhile = false;
  for (int call = 0; call < 200; ++call) {
    if (call < 20) server.commit(2);
    const std::optional<LineBatch> batch = fetcher->fetch({.inspects = true}).value().batch;
    if (!batch || !batch->position.has_pending_table() || batch->lines[1].empty()) continue;
    EXPECT_TRUE(batch->lines[1].ends_with(kHoldLine));
    has_read_meanwhile = true;
  }
  EXPECT_TRUE(has_read_meanwhile);
  EXPECT_EQ(server.copies, (std::array{2, 1}));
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

TEST(PostgresSourceTest, AnUpgradedServerNeverGivesAWrongResult) {
  uint64_t stopped = 0;
  for (uint64_t seed = 1; seed <= kSourceSeeds; ++seed) {
    SourceRun run(SourceStory::kUpgraded, seed);
    ASSERT_EQ(run.play(), "") << "seed " << seed;
    stopped += run.reports_loss() ? 1 : 0;
  }
  EXPECT_LT(stopped, kSourceSeeds / 2);
}

TEST(PostgresSourceTest, AnEmptyTableIsClearedWithoutASnapshot) {
  FakeUpstream server(1);
  server.is_partitioned = true;
  server.commit(80);
  const Subscription subscription = subscription_to(&server, {"t0"});
  const auto fetcher = server.make_fetcher(subscription, restore_position({}, subscription).value(), 100);
  for (int call = 0; call < 50; ++call) ASSERT_TRUE(fetcher->fetch({}).ok());
  while (!server.states.back()[0].empty()) server.exchange_partition();
  std::string lines;
  for (int call = 0; call < 50; ++call)
    if (const std::optional<LineBatch> batch = fetcher->fetch({.inspects = true}).value().batch)
      lines += batch->lines[0];
  EXPECT_TRUE(lines.contains(kClearLine) && lines.ends_with(kReleaseLine)) << lines;
  EXPECT_EQ(server.copies[0], 1);
}

TEST(PostgresSourceTest, APositionWithoutAHistorySurvivesASlotThatFallsBack) {
  FakeUpstream server(1);
  const Subscription subscription = subscription_to(&server, {"t0"});
  for (int i = 0; i < 3; ++i) server.commit(1);
  const StoredPosition released{.copied_tables = 1, .lsn = server.log_end(), .held_until = 10, .versions = {{}}};
  ReadPosition position = restore_position({&released, 1}, subscription).value();
  for (const Lsn confirmed : {server.log_end(), Lsn{10}}) {
    server.confirmed = confirmed;
    const std::unique_ptr<Fetcher> fetcher = server.make_fetcher(subscription, position, 200);
    for (int call = 0; call < 20; ++call) {
      const StatusOr<Fetched> fetched = fetcher->fetch({});
      ASSERT_TRUE(fetched.ok()) << fetched.status();
      if (fetched->batch) position = fetched->batch->position;
    }
    EXPECT_TRUE(position.history.last.has_value());
  }
  EXPECT_EQ(server.copies[0], 0);
}

// Such a release drops the entries of `versions` that follow those of its tables.
TEST(PostgresSourceTest, AnEarlierReleaseContinuesOnlyFromAPositionThatItUnderstands) {
  FakeUpstream server(1);
  server.is_partitioned = true;
  server.commit(80);
  const Subscription subscription = subscription_to(&server, {"t0", "t1"});
  const auto fetcher = server.make_fetcher(subscription, restore_position({}, subscription).value(), 100);
  std::set<uint32_t> seen;
  for (int call = 0; call < 100; ++call) {
    if (call == 50) server.commit(3);
    if (call == 70) server.exchange_partition();
    const std::optional<LineBatch> batch = fetcher->fetch({.inspects = true}).value().batch;
    if (!batch) continue;
    StoredPosition stored = store_position(batch->position, subscription, true);
    EXPECT_EQ(*restore_position({&stored, 1}, subscription).value().tables, *batch->position.tables);
    seen.insert(stored.copied_tables);
    stored.versions.resize(2);
    const std::optional<ReadPosition> former = restore_position({&stored, 1}, subscription);
    ASSERT_EQ(former.has_value(), stored.copied_tables <= 2);
    if (former) {
      EXPECT_EQ(former->is_consistent(), batch->position.is_consistent());
    }
  }
  EXPECT_EQ(seen, (std::set<uint32_t>{0, 1, 2, UINT32_MAX}));
}

TEST(PostgresSourceTest, BrokenVariantsAreCaught) {
  const std::tuple<Variant, SourceStory, std::string> cases[] = {
      {Variant::kPostgresConfirmsEarly, SourceStory::kFollowed, "beyond the job's position"},
      {Variant::kPostgresReleasesEarly, SourceStory::kFollowed, "never had"},
      {Variant::kBatchDivided, SourceStory::kFollowed, "never had"},
      {Variant::kPostgresSlotUnchecked, SourceStory::kSlotRecreated, "never had"},
      {Variant::kPostgresRepeatsChanges, SourceStory::kFollowed, "never had"},
      {Variant::kPostgresRepeatsChanges, SourceStory::kEvents, "events repeat"},
      {Variant::kPostgresKeepsOldChanges, SourceStory::kFollowed, "never had"},
      {Variant::kPostgresChangesBeforeCopy, SourceStory::kPartitionsExchanged, "never had"},
      {Variant::kPostgresCopiesEarly, SourceStory::kEvents, "out of order"},
      {Variant::kPostgresTrustsUpgrade, SourceStory::kUpgraded, "never had"},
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
