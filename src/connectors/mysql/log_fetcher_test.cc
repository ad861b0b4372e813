// Runs the fetcher under seeded crashes and lost connections, on a server that commits meanwhile. After every batch, a
// model of the next stage must show a state that the database has had.
#include <gtest/gtest.h>

#include <cstdlib>

#include "base/variants.h"
#include "connectors/capture/test_applied_table.h"
#include "connectors/external/backoff.h"
#include "connectors/mysql/fake_server.h"

namespace rs::mysql {
namespace {
enum class LogStory { kRows, kEvents, kRestored, kRestoredAndAccepted };

class LogRun {
 public:
  LogRun(LogStory story, uint64_t seed) : story_(story), random_(seed, "story"), server_(seed) {
    for (const char* name : {"t0", "t1"}) {
      const SourceTable input{.name = {"db", name},
                              .capture = {.has_events = story == LogStory::kEvents},
                              .has_types = true,
                              .is_mysql = true};
      subscription_.inputs.push_back({server_.describe({.inputs = {{input}}}).value().table});
    }
  }

  // Returns what went wrong, or nothing.
  std::string play() {
    server_.commit(80);
    restart();
    server_.break_chance = 0.004;
    server_.commit_chance = 0.1;
    for (int step = 0; step < 200 && problem_.empty() && !reports_loss_; ++step) {
      if (random_.chance(0.03)) server_.alter();
      if (random_.chance(0.05)) restart();
      fetch();
    }
    server_.break_chance = server_.commit_chance = 0;
    for (int step = 0; step < 2000 && problem_.empty() && !reports_loss_ && shown() != server_.states.back(); ++step)
      fetch();
    if (reports_loss_) return story_ == LogStory::kRestored ? "" : "the job reports a loss";
    return problem_.empty() && shown() != server_.states.back() ? "the job has not caught up" : problem_;
  }

  bool reports_loss() const { return reports_loss_; }

 private:
  FakeServer::Tables shown() const { return {tables_[0].rows(), tables_[1].rows()}; }

  void restart() {
    fetcher_.reset();
    // A job that has not yet seen the time of any transaction has nothing to compare.
    const std::optional<postgres::ReadPosition> position = postgres::restore_position(stored_, subscription_);
    if (story_ >= LogStory::kRestored && position.value().history.last && random_.coin()) {
      server_.restore(random_.below(8));
      for (uint64_t i = random_.below(12); i > 0; --i) server_.commit(3);
      state_ = 0;
      former_ = shown();
    }
    subscription_.skips_missing = story_ == LogStory::kRestoredAndAccepted;
    fetcher_ = server_.make_fetcher(subscription_, position.value(), 200);
  }

  void fetch() {
    const StatusOr<postgres::Fetched> fetched = fetcher_->fetch({.inspects = random_.chance(0.2)});
    reports_loss_ = error_id(fetched.status()) == ErrorId::kSourceVanished;
    if (!fetched.ok() && !is_outage(fetched.status()) && !reports_loss_) problem_ = report_of(fetched.status()).message;
    if (!fetched.ok() || !fetched->batch) return;
    stored_ = {postgres::store_position(fetched->batch->position, subscription_, true)};
    for (const size_t table : {0, 1})
      story_ == LogStory::kEvents ? replay(fetched->batch->lines[table], &tables_[table])
                                  : tables_[table].apply(fetched->batch->lines[table]);
    if (story_ == LogStory::kEvents || shown() == former_) return;
    while (state_ < server_.states.size() && server_.states[state_] != shown()) ++state_;
    if (state_ == server_.states.size())
      problem_ = "the tables show a state that the database never had, or an earlier one";
  }

  // Every value is used once, so an event that gives a key the value that it has already is a repetition.
  void replay(const std::string& lines, postgres::AppliedTable* table) {
    for_each_line(lines, [&](std::string_view text) {
      const std::string line(text);
      if (line.starts_with(R"({"op":"insert")") || line.starts_with(R"({"op":"update")")) {
        const auto [key, value] = postgres::AppliedTable::row_after("\"new\":", line);
        if (table->rows()[key] >= value) problem_ = "events repeat what a copy has shown";
      }
      if (!table->replay(line + "\n")) problem_ = "events repeat, or are out of order";
    });
  }

  const LogStory story_;
  io::SimRandom random_;
  FakeServer server_;
  Subscription subscription_{.slot = "feed"};
  std::vector<postgres::StoredPosition> stored_;
  std::unique_ptr<postgres::Fetcher> fetcher_;
  postgres::AppliedTable tables_[2];
  FakeServer::Tables former_;  // What the job showed when the server was last restored.
  size_t state_ = 0;
  bool reports_loss_ = false;
  std::string problem_;
};

const uint64_t kLogSeeds = std::getenv("RS_SOURCE_SEEDS") != nullptr ? std::stoul(std::getenv("RS_SOURCE_SEEDS")) : 60;

TEST(MysqlFetcherTest, EveryBatchShowsAStateOfTheDatabase) {
  for (const LogStory story : {LogStory::kRows, LogStory::kEvents, LogStory::kRestoredAndAccepted})
    for (uint64_t seed = 1; seed <= kLogSeeds; ++seed)
      ASSERT_EQ(LogRun(story, seed).play(), "") << "story " << static_cast<int>(story) << ", seed " << seed;
}

TEST(MysqlFetcherTest, ARestoredServerStopsTheJobUnlessTheResultIsRight) {
  uint64_t stopped = 0;
  for (uint64_t seed = 1; seed <= kLogSeeds; ++seed) {
    LogRun run(LogStory::kRestored, seed);
    ASSERT_EQ(run.play(), "") << "seed " << seed;
    stopped += run.reports_loss() ? 1 : 0;
  }
  EXPECT_GT(stopped, 0U);
}

TEST(MysqlFetcherTest, BrokenVariantsAreCaught) {
  const std::tuple<Variant, LogStory, std::string> cases[] = {
      {Variant::kMysqlOmitsRecentRows, LogStory::kRows, "never had"},
      {Variant::kMysqlEndsLogEarly, LogStory::kEvents, "what a copy has shown"},
      {Variant::kMysqlSnapshotLags, LogStory::kRows, "never had"},
      {Variant::kMysqlTrustsGtids, LogStory::kRestored, "never had"},
      {Variant::kMysqlRepeatsChanges, LogStory::kEvents, "events repeat"}};
  for (const auto& [variant, story, words] : cases) {
    broken_variant = variant;
    uint64_t seed = 1;
    while (seed <= 10 * kLogSeeds && !LogRun(story, seed).play().contains(words)) ++seed;
    broken_variant = Variant::kNone;
    EXPECT_LE(seed, 10 * kLogSeeds) << "variant " << static_cast<int>(variant);
  }
}
}  // namespace
}  // namespace rs::mysql
