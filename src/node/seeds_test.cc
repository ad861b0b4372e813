#include "node/seeds.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "base/time.h"
#include "io/sim/wire.h"
#include "io/test_resolver.h"

namespace rs {
namespace {
class SeedsTest : public testing::Test {
 protected:
  static std::vector<io::Endpoint> parsed(const std::vector<std::string>& hosts) {
    std::vector<io::Endpoint> all;
    for (const std::string& host : hosts) all.push_back(io::parse_address(io::with_default_port(host, 7001)).value());
    return all;
  }
  void start(const std::vector<std::string>& join) {
    seeds_.emplace(Seeds::Options{parsed({"10.0.0.9"})[0], "me", parsed(join), {}, "Debian"}, &resolver_,
                   &world_.clock);
    seeds_->step(view_);
  }
  bool changes_within(int seconds) {
    bool changed = false;
    for (int i = 0; i < seconds; ++i) {
      world_.clock.spend(kSecond);
      changed |= seeds_->step(view_);
    }
    return changed;
  }

  io::SimWorld world_{1};
  io::TestResolver resolver_;
  membership::MemberView view_;
  std::optional<Seeds> seeds_;
};

TEST_F(SeedsTest, AnUnresolvedNameRemainsASeed) {
  start({"a", "10.0.0.2"});
  EXPECT_EQ(seeds_->configured(), parsed({"a", "10.0.0.2"}));
  EXPECT_EQ(seeds_->warnings(), std::vector<std::string>{"join: could not resolve a"});
  resolver_.hosts["a"] = {"10.0.0.1", "10.0.0.2", "[fd00::1]"};
  EXPECT_TRUE(changes_within(3));
  EXPECT_EQ(seeds_->configured(), parsed({"10.0.0.1", "10.0.0.2"}));
  EXPECT_TRUE(seeds_->warnings().empty());
}

TEST_F(SeedsTest, ANameIsLookedUpSoonerOnceItsMemberIsGone) {
  resolver_.hosts["a"] = {"10.0.0.1"};
  view_.members.push_back({{.id = {.address = parsed({"10.0.0.1"})[0]}}});
  start({"a"});
  resolver_.hosts["a"] = {"10.0.0.5"};
  EXPECT_FALSE(changes_within(20));
  view_.members[0].member.standing.state = membership::State::kFailed;
  EXPECT_TRUE(changes_within(2));
  EXPECT_EQ(seeds_->configured(), parsed({"10.0.0.5"}));
  resolver_.hosts.clear();
  EXPECT_FALSE(changes_within(10));
  EXPECT_EQ(seeds_->configured(), parsed({"10.0.0.5"})) << "an outage of the DNS changes nothing";
}

TEST_F(SeedsTest, ANodeRecognizesItsOwnNames) {
  resolver_.hosts = {{"me", {"10.0.0.3", "10.0.0.9"}}, {"debian.test", {"127.0.1.1"}}, {"other", {"127.0.1.1"}}};
  start({"me", "debian.test", "other"});
  EXPECT_EQ(seeds_->configured(), parsed({"10.0.0.9", "other"}));
}

TEST_F(SeedsTest, ANameOfAnotherIpVersionIsReported) {
  resolver_.hosts["a"] = {"[fd00::1]"};
  start({"a"});
  EXPECT_EQ(seeds_->configured(), parsed({"a"}));
  EXPECT_TRUE(seeds_->warnings().at(0).starts_with("join: a resolves to fd00::1, which is incompatible"));
}

TEST_F(SeedsTest, TheListenAddressSuitsTheNumericSeeds) {
  const std::vector<io::Endpoint> local = parsed({"127.0.1.1", "192.168.0.1", "[fd00::1]"});
  EXPECT_EQ(choose_listen_address(local, parsed({"a"})).value().host, "192.168.0.1");
  EXPECT_EQ(choose_listen_address(local, parsed({"a", "[fd00::2]"})).value().host, "fd00::1");
  EXPECT_EQ(choose_listen_address(local, parsed({"127.0.0.1"})).value().host, "127.0.1.1");
  EXPECT_EQ(error_id(choose_listen_address({local[0]}, parsed({"10.0.0.1"})).status()), ErrorId::kNodeWide);
}
}  // namespace
}  // namespace rs
