// The contract of engine/log/log.h: one test for all that implement it, in virtual time. The store's process dies, and
// a store on several machines loses some of them, when the test says so.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

#include "absl/strings/str_cat.h"
#include "base/broken.h"
#include "embedded/journal/journal.h"
#include "embedded/journal/null_log.h"
#include "sim/files/test_task_stores.h"

namespace rs::sim {
namespace {
class Machine {  // what a store of logs stands on
 public:
  virtual ~Machine() = default;
  virtual LogStore& store() = 0;
  virtual bool run(const std::function<bool()>& until) = 0;  // false: it did not come about in time
  virtual void die() = 0;                                    // all logs have ended; then there is another store
  virtual void trouble() {}                                  // that the store must hide
  virtual uint64_t kept_bytes() = 0;
};

class JournalMachine final : public Machine {
 public:
  explicit JournalMachine(uint64_t seed) : world_(seed) {
    world_.disk.put("state/anchor", "");
    boot();
  }
  ~JournalMachine() override { world_.processes.kill_all(); }
  LogStore& store() override { return *journal_; }
  bool run(const std::function<bool()>& until) override {
    return until() || world_.scheduler.run(until) == io::RunEnd::kReached;
  }
  void die() override {
    world_.power_loss();
    journal_.reset();
    boot();
  }
  uint64_t kept_bytes() override {
    uint64_t bytes = 0;
    for (const std::string& path : world_.disk.files()) bytes += world_.disk.contents(path).size();
    return bytes;
  }

 private:
  void boot() {
    process_.emplace(world_.boot());
    const JournalDeps deps{process_->directory.get(), &process_->random, process_->runner.get(), "state"};
    auto journal = Journal::recover(deps, {.segment_bytes = 64 << 10, .group_bytes = 4096, .carry_bytes = 2048});
    RS_CHECK(journal.ok(), "a journal without damage is recovered");
    journal_ = *std::move(journal);
    process_->runner->start(journal_.get(), "journal");
  }
  io::SimWorld world_;
  std::optional<io::SimProcess> process_;
  std::unique_ptr<Journal> journal_;
};

class HydfsMachine final : public Machine {
 public:
  explicit HydfsMachine(uint64_t seed) : fs_(seed, options()) { attach(); }
  LogStore& store() override { return *store_; }
  bool run(const std::function<bool()>& until) override { return fs_.run(until); }
  void die() override {
    store_.reset();
    fs_.crash_client();
    attach();
  }
  void trouble() override { fs_.crash_another(); }
  uint64_t kept_bytes() override {  // by its files, once all that was trimmed is deleted
    fs_.run_for(5'000'000'000);
    uint64_t bytes = 0;
    hydfs::Host& host = fs_.cluster.life(fs_.client).files().host();
    for (const hydfs::GroupId group : host.groups()) {
      hydfs::Replica* replica = host.replica(group);
      for (const hydfs::FileRow* file : replica->table().files(replica->commit())) bytes += file->size;
    }
    return bytes;
  }

 private:
  static FileLifeOptions options() {
    FileLifeOptions options;
    options.host.copies = 3;
    return options;
  }
  void attach() { store_.emplace(&fs_, JobOutput()); }
  TestHydfs fs_;
  std::optional<TestTaskStores> store_;
};

class NoMachine final : public Machine {  // of a job without a state
 public:
  LogStore& store() override { return nothing_; }
  bool run(const std::function<bool()>& until) override { return until(); }
  void die() override {}
  uint64_t kept_bytes() override { return 0; }

 private:
  NullLogStore nothing_;
};

struct Kind {
  const char* name;
  std::unique_ptr<Machine> (*make)(uint64_t seed);
  uint64_t seeds;
};
using Made = std::unique_ptr<Machine>;
const Kind kNothing{"Nothing", [](uint64_t) -> Made { return std::make_unique<NoMachine>(); }, 0};
const Kind kJournal{"Journal", [](uint64_t seed) -> Made { return std::make_unique<JournalMachine>(seed); }, 40};
const Kind kHydfs{"Hydfs", [](uint64_t seed) -> Made { return std::make_unique<HydfsMachine>(seed); }, 12};

class AnyLogStore : public testing::TestWithParam<Kind> {
 protected:
  struct Opened {
    std::unique_ptr<Log> log;
    std::unique_ptr<LogContents> contents = std::make_unique<LogContents>();
    Status status;
    std::vector<std::string> found() const {
      std::vector<std::string> all;
      for (const LogRecord& record : contents->records) all.push_back(absl::StrCat(record.position, ":", record.bytes));
      return all;
    }
  };
  void begin(uint64_t seed = 1) { machine = GetParam().make(seed); }
  Opened open(uint32_t task, uint64_t writer) {
    Opened opened;
    auto log = machine->store().open(TaskId(task), Incarnation(writer), opened.contents.get(), [this] { ++woken; });
    opened.status = log.status();
    if (!log.ok()) return opened;
    opened.log = *std::move(log);
    EXPECT_TRUE(machine->run([&] { return !absl::IsUnavailable(opened.status = opened.log->status()); }));
    return opened;
  }
  bool durable(Log* log, uint64_t end) {
    return machine->run([&] { return log->durable_end() >= end; });
  }
  std::unique_ptr<Machine> machine;
  int woken = 0;
};

class LogStoreContract : public AnyLogStore {};  // of those that keep what they get
using Strings = std::vector<std::string>;

TEST_P(AnyLogStore, AppendsHaveTheirPositionAndBecomeDurable) {
  begin();
  Opened task = open(1, 1);
  ASSERT_TRUE(task.status.ok()) << task.status;
  EXPECT_EQ(task.found(), Strings());
  EXPECT_EQ(task.log->append("a"), 1U);
  EXPECT_EQ(task.log->append(""), 2U);
  ASSERT_TRUE(durable(task.log.get(), 2));
  task.log->trim(3);
  EXPECT_EQ(task.log->live_bytes(), 0U);
  EXPECT_EQ(task.log->append("b"), 3U);
}

TEST_P(LogStoreContract, AppendedIsOneThingAndDurableAnother) {
  begin();
  Opened task = open(1, 1);
  woken = 0;
  task.log->append("a");
  EXPECT_EQ(task.log->durable_end(), 0U);
  ASSERT_TRUE(durable(task.log.get(), 1));
  EXPECT_GT(woken, 0);
  EXPECT_EQ(task.log->live_bytes(), 1U);
}

TEST_P(LogStoreContract, WhatIsDurableIsFoundAfterADeath) {
  begin();
  Opened first = open(1, 1), other = open(2, 2);
  const std::string large(kMaxRecordBytes, 'l');
  first.log->append("a");
  first.log->append(large);
  other.log->append("of another");
  ASSERT_TRUE(durable(first.log.get(), 2) && durable(other.log.get(), 1));
  first.log.reset(), other.log.reset();
  machine->die();
  first = open(1, 3), other = open(2, 4);
  EXPECT_EQ(first.found(), Strings({"1:a", "2:" + large}));
  EXPECT_EQ(other.found(), Strings({"1:of another"}));
  EXPECT_EQ(first.log->durable_end(), 2U);
  EXPECT_EQ(first.log->live_bytes(), large.size() + 1);
  EXPECT_EQ(first.log->append("b"), 3U) << "positions go on";
}

TEST_P(LogStoreContract, ANewWriterFencesTheOldOne) {
  begin();
  Opened zombie = open(1, 5);
  zombie.log->append("a");
  ASSERT_TRUE(durable(zombie.log.get(), 1));
  Opened next = open(1, 6);
  EXPECT_EQ(next.found(), Strings({"1:a"}));
  zombie.log->append("ghost");
  next.log->append("b");
  ASSERT_TRUE(durable(next.log.get(), 2));
  ASSERT_TRUE(machine->run([&] { return !zombie.log->status().ok(); }));
  EXPECT_TRUE(absl::IsFailedPrecondition(zombie.log->status())) << zombie.log->status();
  EXPECT_EQ(zombie.log->durable_end(), 1U) << "what others wrote at its position is not its own";
  EXPECT_TRUE(next.log->status().ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(open(1, 4).status)) << "an older one comes too late";
  EXPECT_EQ(open(1, 7).found(), Strings({"1:a", "2:b"}));
}

TEST_P(LogStoreContract, TrimmingFreesSpace) {
  begin();
  Opened task = open(1, 1);
  uint64_t end = 0;
  for (int i = 0; i < 1'000; ++i) {
    end = task.log->append(std::string(2'000, 'x'));
    if (i % 20 != 19) continue;
    ASSERT_TRUE(durable(task.log.get(), end));
    task.log->trim(end - 3);
    EXPECT_EQ(task.log->live_bytes(), 4 * 2'000U);
  }
  EXPECT_LT(machine->kept_bytes(), 600'000U) << "of 2,000,000 that were written";
  task.log.reset();
  machine->die();
  task = open(1, 2);
  ASSERT_TRUE(task.status.ok()) << task.status;
  ASSERT_FALSE(task.contents->records.empty());
  EXPECT_LE(task.contents->records.front().position, end - 3);
  EXPECT_EQ(task.contents->records.back().position, end);
}

// A snapshot has many records. One that was trimmed is not found without its first ones.
TEST_P(LogStoreContract, NothingIsFoundFromItsMiddleOn) {
  constexpr uint64_t kRecords = 23;
  begin();
  Opened task = open(1, 1);
  uint64_t end = 0;
  for (int snapshot = 0; snapshot < 20; ++snapshot) {
    for (uint64_t i = 0; i < kRecords; ++i) end = task.log->append(std::string(5'000, 'x'));
    ASSERT_TRUE(durable(task.log.get(), end));
    task.log->trim(end - kRecords + 1);
    machine->run([&] { return false; });
    task.log.reset();
    machine->die();
    task = open(1, static_cast<uint64_t>(snapshot) + 2);
    ASSERT_TRUE(task.status.ok()) << task.status;
    ASSERT_FALSE(task.contents->records.empty());
    EXPECT_EQ(task.contents->records.front().position % kRecords, 1) << "the first of a snapshot";
  }
}

// Whatever happens: what was durable is there, what was not is there or not from its end on, and nothing else.
class LogHistory {
 public:
  void appended(uint64_t position, const std::string& bytes) { records_[position] = bytes; }
  void durable(uint64_t end) { durable_ = std::max(durable_, end); }
  void trimmed(uint64_t before) { trimmed_ = std::max(trimmed_, before); }
  uint64_t durable_end() const { return durable_; }
  uint64_t end() const { return records_.empty() ? durable_ : records_.rbegin()->first; }
  std::string check(const LogContents& contents) {
    const auto& found = contents.records;
    const uint64_t end = found.empty() ? 0 : found.back().position;
    if (end < durable_) return absl::StrCat("record ", durable_, " was durable, and the log ends at ", end);
    if (!found.empty() && found.front().position > trimmed_) return "a record is missing at the front";
    for (size_t i = 0; i < found.size(); ++i) {
      if (found[i].position != found.front().position + i) return "there is a gap";
      if (found[i].bytes != records_[found[i].position]) return absl::StrCat(found[i].position, " differs");
    }
    records_.erase(records_.upper_bound(end), records_.end());
    durable_ = end;
    return "";
  }

 private:
  std::map<uint64_t, std::string> records_;
  uint64_t durable_ = 0, trimmed_ = 1;
};

TEST_P(LogStoreContract, HoldsThroughWhatEverHappens) {
  for (uint64_t seed = 1; seed <= GetParam().seeds; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    begin(seed);
    io::SimRandom random(seed, "contract");
    LogHistory history;
    std::vector<Opened> zombies;
    for (uint64_t writer = 1; writer <= 8; ++writer) {
      Opened task = open(1, writer);
      ASSERT_TRUE(task.status.ok()) << task.status;
      ASSERT_EQ(history.check(*task.contents), "");
      for (uint64_t left = random.below(60); left > 0; --left) {
        const std::string record = absl::StrCat(writer, " ", std::string(random.below(8'000), 'r'));
        history.appended(task.log->append(record), record);
        for (const Opened& zombie : zombies) zombie.log->append("ghost");
        if (random.below(40) == 0) machine->trouble();
        if (random.below(6) != 0) continue;
        ASSERT_TRUE(durable(task.log.get(), std::min(history.end(), history.durable_end() + random.below(3))));
        history.durable(task.log->durable_end());
        const uint64_t before = random.below(task.log->durable_end() + 1);
        task.log->trim(before);
        history.trimmed(before);
      }
      history.durable(task.log->durable_end());
      if (random.coin()) {
        zombies.push_back(std::move(task));
        continue;
      }
      task.log.reset(), zombies.clear();
      if (random.coin()) machine->die();
    }
  }
}

const auto kName = [](const auto& kind) { return kind.param.name; };
INSTANTIATE_TEST_SUITE_P(Stores, AnyLogStore, testing::Values(kNothing, kJournal, kHydfs), kName);
INSTANTIATE_TEST_SUITE_P(Stores, LogStoreContract, testing::Values(kJournal, kHydfs), kName);
}  // namespace
}  // namespace rs::sim
