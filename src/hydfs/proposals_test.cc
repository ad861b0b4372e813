#include "hydfs/proposals.h"

#include <gtest/gtest.h>

#include <random>

#include "absl/strings/str_cat.h"
#include "meta/table.h"

namespace rs::hydfs {
namespace {
// Applies transactions to a table when answer() is called.
class ProposalsTest : public testing::Test, public io::MetaStore {
 protected:
  io::MetaCall commit(io::MetaTransaction transaction) override {
    EXPECT_TRUE(io::check_bounds(transaction, io::MetaBounds::kOfCaller).ok());
    EXPECT_LE(transaction.compares.size() + transaction.writes.size() + 2, io::kMaxMetaOperations)
        << "a node's guard adds two operations, and refuses the transaction if they do not fit";
    sent.emplace_back(io::MetaCall(++transactions), std::move(transaction));
    return sent.back().first;
  }
  void watch(const std::string&) override {}
  io::MetaCall grant(int64_t) override { return {}; }
  void revoke(io::LeaseId) override {}
  std::vector<io::MetaEvent> take() override { return {}; }
  int64_t step() override { return INT64_MAX; }
  Status health() override { return Ok(); }

  void create(const std::string& key, Proposals::Priority priority = Proposals::Priority::kNormal) {
    proposals.add({{{key, {}}}, {{key, "value", {}}, {"last", key, {}}}}, priority,
                  [this, key](const Status& status) { outcomes[key].push_back(status.code()); });
  }
  void send() {
    proposals.send(this, [this](const io::MetaCompare& compare) { return compare.key != known_to_exist; });
  }
  void answer() {
    for (send(); !sent.empty(); send())
      for (const auto& [call, transaction] : std::exchange(sent, {}))
        proposals.hear({call, table.transact(transaction)});
  }

  Proposals proposals;
  io::MetaTable table;
  std::vector<std::pair<io::MetaCall, io::MetaTransaction>> sent;
  std::map<std::string, std::vector<absl::StatusCode>> outcomes;
  std::string known_to_exist;
  uint64_t transactions = 0;
};

TEST_F(ProposalsTest, AllGroupsTakeAFewTransactions) {
  for (int i = 0; i < 256; ++i) create(absl::StrCat(i));
  answer();
  EXPECT_EQ(transactions, 9u);
  EXPECT_EQ(outcomes.size(), 256u);
  EXPECT_EQ(table.find("last")->value, "255");
}

TEST_F(ProposalsTest, AnAwaitedProposalGoesFirst) {
  for (int i = 0; i < 256; ++i) create(absl::StrCat(i));
  create("awaited", Proposals::Priority::kAwaited);
  send();
  EXPECT_EQ(sent.at(0).second.compares.at(0).key, "awaited");
}

TEST_F(ProposalsTest, AnOutdatedProposalIsNotSent) {
  known_to_exist = "old";
  create("old");
  answer();
  EXPECT_EQ(transactions, 0u);
  EXPECT_EQ(outcomes["old"], std::vector{absl::StatusCode::kFailedPrecondition});
}

TEST_F(ProposalsTest, NothingWaitsOutAnOutage) {
  for (int i = 0; i < 256; ++i) create(absl::StrCat(i));
  send();
  for (const auto& [call, transaction] : sent) proposals.hear({call, absl::UnavailableError("lost")});
  EXPECT_EQ(outcomes.size(), 256u);
  EXPECT_EQ(outcomes["0"], std::vector{absl::StatusCode::kUnavailable});
  EXPECT_EQ(outcomes["255"], std::vector{absl::StatusCode::kAborted});
}

TEST_F(ProposalsTest, EachKeyIsCreatedOnceWhateverTheBatches) {
  std::mt19937 random(1);
  std::map<std::string, size_t> attempts;
  for (int round = 0; round < 50; ++round) {
    for (auto count = random() % 100; count > 0; --count) {
      const std::string key = absl::StrCat(random() % 1000);
      ++attempts[key];
      create(key, random() % 4 == 0 ? Proposals::Priority::kAwaited : Proposals::Priority::kNormal);
    }
    answer();
  }
  for (const auto& [key, count] : attempts) {
    EXPECT_EQ(outcomes[key].size(), count) << key;
    EXPECT_EQ(std::ranges::count(outcomes[key], absl::StatusCode::kOk), 1) << key;
  }
}
}  // namespace
}  // namespace rs::hydfs
