// Nodes with membership and credentials on a simulated network. It has no TLS, so the tests compare the key files.
#include "node/machines/access_host.h"

#include <gtest/gtest.h>

#include "absl/strings/str_join.h"
#include "base/broken.h"
#include "base/log.h"
#include "io/sim/wire.h"
#include "node/frame_types.h"
#include "node/member_host.h"

namespace rs {
namespace {
struct AccessDisk {  // outlives a node's crashes
  std::map<std::string, std::string> files = {{"key", std::string(64, 'a') + "\n"}};
  std::string version = "1.0";
  bool full = false;
  io::KeyRing ring() const { return io::parse_key_ring(files.at("key")).value(); }
};

struct AccessNode final : io::Loop {
  static io::Endpoint address(uint32_t i) {
    return {io::Endpoint::Kind::kIp4, absl::StrCat("10.0.0.", i + 1), static_cast<uint16_t>(7001 + i)};
  }

  AccessNode(io::SimWire* wire, uint32_t i, AccessDisk* disk) : world(wire->world()), process(world.boot()) {
    const std::string name = absl::StrCat("m", i);
    if (!world.disk.exists("/" + name + "/anchor")) world.disk.put("/" + name + "/anchor", "");
    identity.emplace(NodeIdentity::open("/" + name, process.directory.get(), &process.random).value());
    io::NetworkOptions options{.self = {"test", identity->uuid(), name, "node"}, .cluster_key = "key"};
    options.limits.frame_bytes = frame_bounds();
    options.wake = [this] { process.runner->wake(this); };
    network = wire->attach(io::HostId(i + 1), process.id, options, &process.random);
    EXPECT_TRUE(network->listen(address(i)).ok() && network->bind_datagrams(address(i)).ok());
    members.emplace(membership::MembershipOptions{"test", "key", identity->uuid(), name, address(i),
                                                  membership::Generation(identity->generation())},
                    MemberHost::Deps{world.clock, process.random, *network, *identity}, [](const auto&) {});
    const auto read = [disk](const std::string& path) -> StatusOr<std::string> {
      if (!disk->files.contains(path)) return absl::NotFoundError(path);
      return disk->files[path];
    };
    const auto write = [disk](const std::string& path, const std::string& bytes) {
      if (disk->full) return absl::ResourceExhaustedError("no space");
      disk->files[path] = bytes;
      return Ok();
    };
    access.emplace(
        AccessHost::Options{{disk->version, name, address(i).text()}, disk->ring(), "key", "tokens", "peers"},
        AccessHost::Deps{world.clock, process.random, *network, [this] { return members->view(); }, read, write,
                         [this](const auto& keys, const auto&) { members->set_keys(keys); }});
    std::vector<io::Endpoint> seeds;  // the earlier machines, as after `node init` and `node join`
    for (uint32_t before = 0; before < i; ++before) seeds.push_back(address(before));
    EXPECT_TRUE(members->join(seeds).ok());
    process.runner->start(this, name);
  }
  ~AccessNode() override { world.crash(process.id); }

  io::Wake step() override {
    for (const io::NetEvent& event : network->take())
      if (!access->handle(event)) members->handle(event);
    const int64_t members_ns = members->step();
    return {io::Wake::Kind::kAt, std::min(members_ns, access->step())};
  }

  io::SimWorld& world;
  io::SimProcess process;
  std::optional<NodeIdentity> identity;
  std::unique_ptr<io::Network> network;
  std::optional<MemberHost> members;
  std::optional<AccessHost> access;
};

struct AccessCluster {
  explicit AccessCluster(uint64_t seed) : world(seed) {
    set_log_level(LogLevel::kOff);
    for (uint32_t i = 0; i < 3; ++i) restart(i);
    EXPECT_TRUE(run([&] { return agreed(); }));
  }
  ~AccessCluster() {
    set_log_level(LogLevel::kWarn);
    EXPECT_EQ(locked_out, broken(Variant::kKeyStepsUnconfirmed)) << "seed " << world.seed;
  }
  void restart(uint32_t i) { nodes[i].emplace(&wire, i, &disks[i]); }
  AccessHost& operator[](size_t i) {
    nodes[i]->process.runner->wake(&*nodes[i]);
    return *nodes[i]->access;
  }
  bool agreed() {
    return std::ranges::all_of(nodes, [](auto& node) {
      return std::ranges::count_if(node->access->machines(), [](const auto& m) { return m.alive && m.current; }) == 3;
    });
  }
  // Checks after each event that every node accepts the key with which any other one dials.
  bool run(const std::function<bool()>& until, int64_t for_ns = 60 * kSecond) {
    const int64_t end_ns = world.clock.now_ns() + for_ns;
    for (std::string checked; world.clock.now_ns() < end_ns && !until() && world.scheduler.step();) {
      const std::string files = disks[0].files["key"] + disks[1].files["key"] + disks[2].files["key"];
      if (std::exchange(checked, files) == files) continue;
      for (const AccessDisk& from : disks)
        for (const AccessDisk& to : disks) locked_out |= std::ranges::count(to.ring().keys, from.ring().keys[0]) != 1;
    }
    return until();
  }
  void pass(int64_t ns) {
    run([] { return false; }, ns);
  }
  std::string warnings(size_t i) { return absl::StrJoin(nodes[i]->access->warnings(), "\n"); }

  io::SimWorld world;
  io::SimWire wire{&world};
  bool locked_out = false;
  AccessDisk disks[3];
  std::optional<AccessNode> nodes[3];
};

TEST(AccessHost, NoCrashSplitOrSecondReplacementLocksANodeOut) {
  int interrupted = 0;
  for (uint64_t seed = 0; seed < 60; ++seed) {
    AccessCluster c(seed);
    io::SimRandom random(seed, "faults");
    ASSERT_TRUE(c[0].replace_key(false).ok());
    c.pass(static_cast<int64_t>(random.below(2 * kMillisecond)));
    if (random.below(2)) c[1].replace_key(false).IgnoreError();
    c.pass(static_cast<int64_t>(random.below(5 * kMillisecond)));
    const auto victim = static_cast<uint32_t>(random.below(3));
    if (seed % 3 == 0) c.restart(victim);
    if (seed % 3 == 1) c.wire.split({io::HostId(victim + 1)});
    c.disks[victim].full = seed % 3 == 2;
    c.pass(5 * kSecond);
    interrupted += c[0].key().replacing;
    c.wire.heal();
    c.disks[victim].full = false;
    ASSERT_TRUE(c.run([&] { return c.agreed(); })) << seed;
    ASSERT_TRUE(c[2].replace_key(false).ok()) << seed;
    ASSERT_TRUE(c.run([&] { return c.agreed() && !c.disks[2].ring().replacing(); })) << seed;
    EXPECT_NE(c.disks[0].ring().keys[0], AccessDisk().ring().keys[0]);
  }
  EXPECT_GT(interrupted, 10);
}

TEST(AccessHost, StepsThatNobodyConfirmedAreCaught) {
  const ScopedVariant variant(Variant::kKeyStepsUnconfirmed);
  AccessCluster c(1);
  ASSERT_TRUE(c[0].replace_key(false).ok());
  c.pass(kSecond);
  EXPECT_TRUE(c.locked_out);
}

TEST(AccessHost, DatagramsPassWhileNodesAreOneStepApart) {
  AccessCluster c(1);
  ASSERT_TRUE(c[0].replace_key(false).ok());
  ASSERT_TRUE(c.run([&] { return c.disks[2].ring().step == 1; }));
  c.disks[2].full = true;
  c.pass(5 * kSecond);
  EXPECT_EQ(c.disks[0].ring().step, 2u);
  for (const auto& node : c.nodes) EXPECT_EQ(node->members->metrics().refused, 0u);
}

TEST(AccessHost, ARevocationReachesANodeThatWasDownAndOneWithAFullDisk) {
  AccessCluster c(2);
  const std::string token = c[0].create_token({"ann", true}, 0).value(),
                    other = c[1].create_token({"bob", true}, 0).value();
  ASSERT_TRUE(c.run([&] { return c.agreed(); }));
  c.nodes[2].reset();
  c.disks[0].full = true;
  ASSERT_TRUE(c[1].revoke_token("ann").ok());
  c.pass(kSecond);
  EXPECT_FALSE(c[0].authenticate(token));
  EXPECT_FALSE(c[1].machines()[0].current);
  c.restart(2);
  EXPECT_FALSE(c.run([&] { return c.nodes[2]->access->authenticate(token).has_value(); }, 5 * kSecond));
  EXPECT_TRUE(c[2].authenticate(other));
  EXPECT_FALSE(c[2].authenticate(token_verifier(other)));
  c.disks[0].full = false;
  ASSERT_TRUE(c.run([&] { return c.agreed(); }));
  for (size_t i = 0; i < 3; ++i) EXPECT_FALSE(c[i].authenticate(token));
}

TEST(AccessHost, ANodeThatRestartsAloneRemembersWhomANewKeyWouldLockOut) {
  AccessCluster c(4);
  c.wire.split({io::HostId(1)});
  c.restart(0);
  c.pass(kSecond);
  EXPECT_TRUE(report_of(c[0].replace_key(false)).message.ends_with("down: m1, m2"));
  EXPECT_TRUE(c[0].replace_key(true).ok());
  EXPECT_TRUE(c[0].replace_key(false).ok());
}

TEST(AccessHost, ARestoredKeyFileDoesNotBringTheOldKeyBack) {
  AccessCluster c(5);
  ASSERT_TRUE(c[0].replace_key(false).ok());
  ASSERT_TRUE(c.run([&] { return c.agreed() && c.disks[0].ring().step == 3; }));
  c.disks[0].files["key"] = AccessDisk().files["key"];
  c.world.scheduler.run([&, end_ns = c.world.clock.now_ns() + 2 * kSecond] { return c.world.clock.now_ns() > end_ns; });
  EXPECT_EQ(c.disks[0].ring(), c.disks[1].ring());
}

TEST(AccessHost, BothSidesNameAnotherVersion) {
  AccessCluster c(3);
  EXPECT_EQ(c.warnings(0), "");
  c.disks[2].version = "1.1";
  c.restart(2);
  c.pass(5 * kSecond);
  EXPECT_EQ(c.warnings(0), "version mismatch: m2 (10.0.0.3) runs 1.1, but this machine runs 1.0 (RS1253)");
  EXPECT_TRUE(c.warnings(2).starts_with("version mismatch: m0 (10.0.0.1) runs 1.0, but this machine runs 1.1"));
}
}  // namespace
}  // namespace rs
