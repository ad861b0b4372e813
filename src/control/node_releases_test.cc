#include "control/node_releases.h"

#include <gtest/gtest.h>

#include "base/check.h"

namespace rs {
namespace {
void announce(const ClusterNode& node, NodeReleases* releases) {
  const std::optional<io::MetaTransaction> transaction = releases->announcement(node);
  RS_CHECK(transaction && transaction->writes.size() == 1, "the node has not announced this generation");
  const io::MetaWrite& write = transaction->writes.front();
  releases->take(io::MetaChange{std::string(kReleaseKeys), io::Revision(2), {{write.key, *write.value, {}}}, {}});
}

TEST(NodeReleasesTest, ANodeIsOlderUntilItAnnouncesItselfAndAgainAfterADowngrade) {
  NodeReleases releases;
  ClusterNode node{.node = {1, 1}, .generation = 3};
  EXPECT_FALSE(releases.announcement(node)) << "the keys are not known yet";
  releases.take(io::MetaSnapshot{std::string(kReleaseKeys), io::Revision(1), {}});
  EXPECT_EQ(releases.level_of(node, 0), 0U);
  announce(node, &releases);
  EXPECT_EQ(releases.level_of(node, 10 * kAnnounceNs), kReleaseLevel);
  EXPECT_FALSE(releases.announcement(node));

  node.generation = 4;
  EXPECT_EQ(releases.level_of(node, kAnnounceNs - 1), kReleaseLevel) << "a restart must not make stopped jobs final";
  EXPECT_EQ(releases.level_of(node, kAnnounceNs), 0U);
  announce(node, &releases);
  EXPECT_EQ(releases.level_of(node, kAnnounceNs), kReleaseLevel);
}

TEST(NodeReleasesTest, ANodeHasTheLevelThatItHasAnnouncedLast) {
  NodeReleases releases;
  ClusterNode node{.node = {1, 1}, .generation = 3};
  EXPECT_EQ(releases.level_of(node, kAnnounceNs), kReleaseLevel) << "the keys are not known yet";
  const std::string key = std::string(kReleaseKeys) + uuid_text(node.node);
  releases.take(io::MetaSnapshot{std::string(kReleaseKeys), io::Revision(1), {{key, "3 5", {}}}});
  EXPECT_EQ(releases.level_of(node, kAnnounceNs), kLevel030);
  node.generation = 4;
  announce(node, &releases);
  EXPECT_EQ(releases.level_of(node, kAnnounceNs), kReleaseLevel);
}

TEST(NodeReleasesTest, MetricsGoOnlyToAGenerationThatHasAnnouncedThem) {
  NodeReleases releases;
  ClusterNode node{.node = {1, 1}, .generation = 3};
  EXPECT_FALSE(releases.has_metrics(node));
  const std::string key = std::string(kReleaseKeys) + uuid_text(node.node);
  releases.take(io::MetaSnapshot{std::string(kReleaseKeys), io::Revision(1), {{key, "3 3", {}}}});
  EXPECT_FALSE(releases.has_metrics(node));
  node.generation = 4;
  announce(node, &releases);
  EXPECT_TRUE(releases.has_metrics(node));
  node.generation = 5;
  EXPECT_FALSE(releases.has_metrics(node)) << "it may have been downgraded, and could then read no report at all";
}

TEST(NodeReleasesTest, OnlyJobsThatOlderNodesCanReadArePlacedOnThem) {
  const std::vector<ClusterNode> nodes = {{.node = {1, 1}, .name = "n1", .level = 0},
                                          {.node = {2, 2}, .name = "n2"},
                                          {.node = {3, 3}, .state = ClusterNode::State::kLost, .level = 0}};
  EXPECT_EQ(older_nodes(nodes), std::vector<std::string>{"n1"});
  EXPECT_EQ(usable_nodes(nodes, {.endless = true}).size(), 2U);
  EXPECT_EQ(usable_nodes(nodes, {.recent_plan = true}), (std::vector<Uuid>{{2, 2}}));
  EXPECT_EQ(usable_nodes({{.node = {1, 1}, .level = kLevel050}, nodes[1]}, {.facts = DefinitionFacts()}),
            (std::vector<Uuid>{{2, 2}}));
}
}  // namespace
}  // namespace rs
