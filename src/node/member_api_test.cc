#include "node/member_api.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "io/sim/wire.h"
#include "io/test_resolver.h"
#include "node/frame_types.h"
#include "node/node_metrics.h"

namespace rs {
namespace {
// One node, stepped by hand.
class MemberDeskTest : public testing::Test {
 protected:
  MemberDeskTest() {
    world_.disk.put("/n1/anchor", "");
    identity_.emplace(NodeIdentity::open("/n1", process_.directory.get(), &process_.random).value());
    io::NetworkOptions options{.self = {"test", identity_->uuid(), "n1", "node"}, .cluster_key = "key"};
    options.limits.frame_bytes = frame_bounds();
    options.wake = [] {};
    network_ = wire_.attach(io::HostId(1), process_.id, options, &process_.random);
    EXPECT_TRUE(network_->listen(address_).ok() && network_->bind_datagrams(address_).ok());
    const membership::MembershipOptions member{
        .cluster = "test", .cluster_key = "key", .node = identity_->uuid(), .name = "n1", .address = address_};
    const MemberHost::Deps deps{world_.clock, process_.random, *network_, *identity_};
    host_.emplace(member, deps, [this](const membership::Event& event) { book_.add(event, 0); });
    api_.emplace(*host_, book_, world_.clock, seeds_);
  }
  void step(int seconds = 0) {
    for (int i = 0; i <= seconds; ++i) {
      for (const io::NetEvent& event : network_->take()) host_->handle(event);
      host_->step();
      world_.clock.spend(1'000'000'000);
    }
  }

  io::SimWorld world_{5};
  io::SimWire wire_{&world_};
  io::SimProcess process_ = world_.boot();
  const io::Endpoint address_{io::Endpoint::Kind::kIp4, "127.0.0.1", 7001};
  io::TestResolver resolver_;
  Seeds seeds_{{.self = address_}, &resolver_, &world_.clock};
  std::optional<NodeIdentity> identity_;
  std::unique_ptr<io::Network> network_;
  MemberBook book_;
  std::optional<MemberHost> host_;
  std::optional<MemberApi> api_;
};

TEST_F(MemberDeskTest, ANodeThatIsOutHasLeft) {
  EXPECT_EQ(api_->self().state, NodeState::kLeft);
  EXPECT_EQ(api_->self().generation, 0u);
  EXPECT_TRUE(api_->nodes().empty());
  EXPECT_EQ(error_id(api_->leave()), ErrorId::kMembership);
  EXPECT_EQ(error_id(api_->set_protocol({})), ErrorId::kMembership);
  EXPECT_EQ(error_id(api_->set_drop(0.5, true)), ErrorId::kMembership);
}

TEST_F(MemberDeskTest, JoinsAndLeavesAndJoinsAgain) {
  ASSERT_TRUE(api_->join({}).ok());
  step();
  EXPECT_EQ(api_->self().state, NodeState::kAlive);
  EXPECT_EQ(api_->self().generation, 1u);
  EXPECT_EQ(api_->self().address, "127.0.0.1:7001");
  EXPECT_EQ(error_id(api_->join({})), ErrorId::kMembership);
  EXPECT_EQ(api_->self().presence, "in");
  ASSERT_TRUE(api_->leave().ok());
  EXPECT_EQ(api_->self().presence, "leaving");
  step(3);
  EXPECT_EQ(api_->self().state, NodeState::kLeft);
  EXPECT_EQ(api_->self().presence, "out");
  ASSERT_TRUE(api_->join({"127.0.0.1:7001"}).ok());
  step();
  EXPECT_EQ(api_->self().generation, 2u);
  EXPECT_EQ(api_->last_event(), 3u);
}

TEST_F(MemberDeskTest, ANodeKeepsJoiningUntilItsOnlySeedResolvesToItself) {
  ASSERT_TRUE(api_->join({"first:7001"}).ok());
  step(3);
  EXPECT_EQ(api_->self().presence, "joining");
  resolver_.hosts["first"] = {"127.0.0.1"};
  ASSERT_TRUE(seeds_.step(*host_->view()));
  host_->set_seeds(seeds_.requested());
  EXPECT_EQ(api_->self().presence, "in");
}

TEST_F(MemberDeskTest, SeedsAreReadBeforeTheyAreUsed) {
  for (const char* seed : {"nowhere", "127.0.0.1:0", "10.0.0.1:7001"})
    EXPECT_EQ(error_id(api_->join({seed})), ErrorId::kApiRequest) << seed;
  EXPECT_EQ(api_->self().state, NodeState::kLeft);
}

TEST_F(MemberDeskTest, SwitchesAndDrops) {
  ASSERT_TRUE(api_->join({}).ok());
  step();
  for (const MemberProtocol& protocol : {MemberProtocol{MemberMode::kGossip, false}, {MemberMode::kPing, true}}) {
    ASSERT_TRUE(api_->set_protocol(protocol).ok());
    EXPECT_EQ(api_->protocol(), protocol);
  }
  ASSERT_TRUE(api_->set_drop(0.25, false).ok());
  EXPECT_EQ(api_->drop(), 0.25);
  EXPECT_EQ(error_id(api_->set_drop(1.5, false)), ErrorId::kApiRequest);
  EXPECT_EQ(api_->drop(), 0.25);
}

TEST_F(MemberDeskTest, IsMeasured) {
  ASSERT_TRUE(api_->join({}).ok() && api_->set_drop(0.5, false).ok());
  step();
  MetricSheet sheet;
  measure_membership(*host_->view(), host_->metrics(), &sheet);
  measure_network(network_->metrics(), &sheet);
  const std::string text = sheet.text();
  for (const char* line : {"rainstorm_members{state=\"alive\"} 1\n", "rainstorm_members{state=\"failed\"} 0\n",
                           "rainstorm_member_generation 1\n", "rainstorm_member_drop_ratio 0.5\n",
                           "rainstorm_member_datagram_bytes_total{direction=\"in\"} 0\n",
                           "rainstorm_network_frames_total{direction=\"out\"} 0\n"})
    EXPECT_NE(text.find(line), std::string::npos) << line << text;
}
}  // namespace
}  // namespace rs
