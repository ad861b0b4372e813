#include "meta/election.h"

#include <gtest/gtest.h>

#include "io/sim/random.h"

namespace rs::io {
namespace {
class Election : public testing::Test {
 protected:
  static Endpoint at(uint16_t node) { return {Endpoint::Kind::kIp4, "127.0.0.1", node}; }
  MetaOffer& node(uint16_t number) {
    const MetaOffer willing{.node = {1, number}, .founder = MetaOffer::Founder::kWilling};
    return facts.offers.try_emplace(at(number), willing).first->second;
  }
  void hosts(uint16_t number, const Uuid& store, uint32_t groups, uint16_t era = 0) {
    node(number) = {
        .node = {1, number}, .hosts = true, .store = store, .era = era, .groups = groups, .process = number};
  }
  int choice_of(uint16_t number) {  // 0: none.
    node(number);
    facts.self = at(number);
    return elect_meta_host(facts).value_or(Endpoint()).port;
  }
  MetaElection facts{.seeds = {at(1), at(2), at(3)}};
  const Uuid ours{2, 1}, theirs{2, 2};
};

TEST_F(Election, OneNodeFoundsWhenTheSeedsHaveAnswered) {
  EXPECT_EQ(choice_of(1), 0);
  EXPECT_EQ(choice_of(2), 0);
  EXPECT_EQ(choice_of(3), 3);
  EXPECT_EQ(choice_of(2), 0);
  node(1).founder = MetaOffer::Founder::kFirstSeed;
  EXPECT_EQ(choice_of(1), 1);
  EXPECT_EQ(choice_of(3), 0);
}

TEST_F(Election, AMajorityFoundsLaterUnlessASilentSeedMayKeepTheStore) {
  facts.majority_founds = true;
  EXPECT_EQ(choice_of(1), 0);
  EXPECT_EQ(choice_of(2), 2);
  facts.was_member = true;
  EXPECT_EQ(choice_of(2), 0);
}

TEST_F(Election, NobodyFoundsBesideANodeWithFiles) {
  node(1).founder = MetaOffer::Founder::kFirstSeed;
  EXPECT_EQ(choice_of(1), 1);
  node(2).has_files = true;
  EXPECT_EQ(choice_of(1), 0);
}

TEST_F(Election, TheExpectedStoreWinsInItsNewestEra) {
  hosts(1, ours, 5);
  hosts(2, theirs, 9);
  EXPECT_EQ(choice_of(3), 1);
  facts.seeds = {at(3)};
  EXPECT_EQ(choice_of(3), 2);
  node(3).expects = ours;
  EXPECT_EQ(choice_of(3), 1);
  facts.current = at(1);
  hosts(4, ours, 6);
  EXPECT_EQ(choice_of(3), 1);
  hosts(4, ours, 0, 1);
  EXPECT_EQ(choice_of(3), 4);
}

TEST_F(Election, ACopyOfAStoreThatIsInUseIsNotChosen) {
  hosts(1, ours, 5);
  hosts(2, ours, 5);
  node(2).uses = true;
  EXPECT_EQ(choice_of(1), 2);
  EXPECT_EQ(choice_of(3), 2);
  node(1).uses = true;
  EXPECT_EQ(choice_of(3), 0);
  facts.current = at(2);
  EXPECT_EQ(choice_of(3), 2);
}

TEST(MetaOffers, AreReadAsWrittenAndOnlyWhole) {
  SimRandom random(1, "offers");
  for (uint16_t i = 0; i < 200; ++i) {
    const MetaOffer offer{{1, random.next()},
                          static_cast<MetaOffer::Founder>(i % 3),
                          random.coin(),
                          random.coin(),
                          {2, random.next()},
                          random.coin(),
                          {3, random.next()},
                          i,
                          7u * i,
                          random.next(),
                          random.next()};
    const std::string bytes = encode(offer);
    EXPECT_EQ(decode_meta_offer(bytes), offer);
    EXPECT_FALSE(decode_meta_offer(bytes.substr(0, random.below(bytes.size()))));
  }
}
}  // namespace
}  // namespace rs::io
