#include "node/relay/relaying_network.h"

#include <gtest/gtest.h>

#include <array>
#include <random>

#include "absl/strings/str_cat.h"
#include "io/sim/wire.h"

namespace rs {
namespace {
constexpr uint16_t kRelayTestFrame = io::kFirstFrameType;

// Four nodes. Nothing passes between nodes 0 and 1.
class RelayingNetworkTest : public testing::Test {
 protected:
  struct Node {
    io::SimProcess process;
    membership::MemberView view = {};
    std::unique_ptr<io::Network> direct = {};
    std::unique_ptr<RelayingNetwork> network = {};
    std::vector<io::NetEvent> events = {};
    bool takes = true;
  };

  RelayingNetworkTest() {
    for (uint32_t i = 0; i < 4; ++i) {
      Node& node = nodes.emplace_back(world.boot());
      for (uint32_t other = 0; other < 4; ++other) node.view.members.push_back({member(other)});
      node.view.self = member(i);
      io::NetworkOptions options{.self = {"test", member(i).id.node, member(i).name, "node"}, .cluster_key = "a key"};
      options.limits.frame_bytes = {{kRelayTestFrame, 8u << 20}, {kRelayFrame, kMaxRelayFrameBytes}};
      options.wake = [] {};
      node.direct = wire.attach(io::HostId(i + 1), node.process.id, options, &node.process.random);
      node.network = std::make_unique<RelayingNetwork>(node.direct.get(), options.self, &world.clock);
      EXPECT_TRUE(node.network->listen(member(i).id.address).ok());
    }
    cut(0, 1);
    pass(kMillisecond);
  }
  static membership::Member member(uint32_t i) {
    const io::Endpoint address{io::Endpoint::Kind::kIp4, "127.0.0.1", static_cast<uint16_t>(7001 + i)};
    return {{derived_uuid(absl::StrCat(i)), address, membership::Generation(1)}, absl::StrCat("n", i)};
  }
  void cut(uint32_t a, uint32_t b) {
    wire.faults(io::HostId(a + 1), io::HostId(b + 1)).blocked = true;
    wire.faults(io::HostId(b + 1), io::HostId(a + 1)).blocked = true;
  }
  void pass(int64_t ns) {
    for (const int64_t end_ns = world.clock.now_ns() + ns; world.clock.now_ns() < end_ns;) {
      const int64_t until_ns = world.clock.now_ns() + 10 * kMillisecond;
      world.scheduler.post(until_ns, [] {});
      while (world.clock.now_ns() < until_ns) world.scheduler.step();
      for (Node& node : nodes) {
        if (!node.takes) continue;
        for (io::NetEvent& event : node.network->take()) node.events.push_back(std::move(event));
        node.network->step(node.view);
      }
    }
  }
  template <class Event>
  std::vector<Event> events(size_t node) {
    std::vector<Event> found;
    for (const io::NetEvent& event : nodes[node].events)
      if (const auto* wanted = std::get_if<Event>(&event)) found.push_back(*wanted);
    return found;
  }
  // Dials node 1 from node 0 until that succeeds.
  io::ConnectionId dial() {
    for (int attempt = 0; attempt < 5 && events<io::Connected>(0).empty(); ++attempt) {
      nodes[0].network->connect(member(1).id.address);
      pass(3 * kSecond);
    }
    return events<io::Connected>(0).at(0).connection;
  }

  io::SimWorld world{1};
  io::SimWire wire{&world};
  std::deque<Node> nodes;
};

TEST_F(RelayingNetworkTest, EachEndSeesTheOtherAsItsPeer) {
  const io::ConnectionId connection = dial();
  EXPECT_EQ(events<io::Connected>(0).at(0).peer.name, "n1");
  const io::Accepted accepted = events<io::Accepted>(1).back();
  EXPECT_EQ(accepted.peer.node, member(0).id.node);
  ASSERT_TRUE(nodes[1].network->send(accepted.connection, {kRelayTestFrame, "answer"}).ok());
  nodes[1].network->close(accepted.connection);
  pass(kSecond);
  EXPECT_EQ(events<io::Received>(0).at(0).frame.body, "answer");
  EXPECT_EQ(events<io::Closed>(0).back().connection, connection);
  EXPECT_TRUE(events<io::Received>(2).empty() && events<io::Received>(3).empty());
}

TEST_F(RelayingNetworkTest, AnotherRelayIsTriedIfOneCannotReachTheTarget) {
  cut(member(2).id.node < member(3).id.node ? 2 : 3, 1);
  dial();
  EXPECT_EQ(events<io::Connected>(0).at(0).peer.name, "n1");
}

TEST_F(RelayingNetworkTest, ATargetThatTakesNothingStopsTheSenderAtTheWindow) {
  const io::ConnectionId connection = dial();
  nodes[1].takes = false;
  size_t frames = 0;
  for (; nodes[0].network->send(connection, {kRelayTestFrame, std::string(1 << 20, 'x')}).ok();
       pass(100 * kMillisecond))
    ASSERT_LE(++frames << 20, RelayingNetwork::kWindowBytes);
  EXPECT_TRUE(events<io::Writable>(0).empty());
  nodes[1].takes = true;
  pass(3 * kSecond);
  EXPECT_EQ(events<io::Received>(1).size(), frames);
  EXPECT_EQ(events<io::Writable>(0).at(0).connection, connection);
  EXPECT_TRUE(nodes[0].network->send(connection, {kRelayTestFrame, std::string(5 << 20, 'x')}).ok());
}

TEST_F(RelayingNetworkTest, ARepairedLinkEndsTheDetour) {
  const io::ConnectionId connection = dial();
  pass(4 * kSecond);
  EXPECT_EQ(nodes[0].network->cut(), std::set{member(1).id.node});
  wire.heal();
  pass(4 * kSecond);
  EXPECT_TRUE(nodes[0].network->cut().empty());
  EXPECT_EQ(events<io::Closed>(0).back().connection, connection);
  EXPECT_EQ(events<io::Connected>(0).size(), 1u) << "probes are not shown";
}

TEST_F(RelayingNetworkTest, ADeadNodeIsNoCut) {
  nodes[1].takes = false;
  nodes[1].network.reset();
  nodes[1].direct.reset();
  for (int attempt = 0; attempt < 5; ++attempt, pass(3 * kSecond)) nodes[0].network->connect(member(1).id.address);
  EXPECT_EQ(events<io::Closed>(0).size(), 5u);
  EXPECT_TRUE(nodes[0].network->cut().empty());
}

TEST(RelayMessage, SurvivesEncodingAndRejectsDamage) {
  const io::Peer peer{std::string(64, 'c'), derived_uuid("a"), std::string(64, 'n'), std::string(16, 'r')};
  std::mt19937 random(1);
  for (const RelayMessage& message : std::array<RelayMessage, 4>{RelayRequest{peer.node}, RelayOffer{peer},
                                                                 RelayAccept{peer}, RelayCredit{UINT64_MAX}}) {
    const std::string body = encode_relay_message(message).body;
    EXPECT_EQ(decode_relay_message(body), message);
    for (size_t size = 0; size < body.size(); ++size) {
      EXPECT_FALSE(decode_relay_message(body.substr(0, size)));
      std::string damaged = body;
      damaged[size] = static_cast<char>(damaged[size] ^ (1 << random() % 8));
      EXPECT_NE(decode_relay_message(damaged), message);
    }
  }
}
}  // namespace
}  // namespace rs
