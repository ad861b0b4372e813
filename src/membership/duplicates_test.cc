#include <gtest/gtest.h>

#include "membership/virtual_cluster.h"

namespace rs::membership {
namespace {
// Nodes 0 to 3 run, and node 4 has a copy of the folder of node 3.
void copy_a_folder(VirtualCluster* cluster) {
  for (size_t node = 0; node < 4; ++node) cluster->boot(node, {0});
  cluster->run(5 * kSecond);
  cluster->nodes[4].uuid = cluster->nodes[3].uuid;
  cluster->nodes[4].disk = cluster->nodes[3].disk;
}

TEST(Duplicates, AllNameACopiedFolderUntilTheCopyStops) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    VirtualCluster cluster(5, seed);
    copy_a_folder(&cluster);
    cluster.boot(4, {0});
    cluster.run(5 * kSecond);
    for (size_t node = 0; node < 5; ++node) ASSERT_EQ(cluster[node].view()->duplicates.size(), 1u) << seed << node;
    const Generation original = cluster.nodes[3].disk;
    cluster.run(30 * kSecond);
    EXPECT_EQ(cluster.count(Event::Kind::kDuplicate, 3), 5u) << "one line in each log";
    EXPECT_EQ(cluster.seen_generation(0, 3), original) << "the original keeps its place";
    EXPECT_LT(cluster.nodes[4].disk, original);
    cluster.crash(4);
    cluster.run(15 * kSecond);
    for (size_t node = 0; node < 4; ++node) EXPECT_TRUE(cluster[node].view()->duplicates.empty());
    EXPECT_TRUE(cluster.complete());
  }
}

TEST(Duplicates, TheCopyTakesOverWhenTheOriginalStops) {
  VirtualCluster cluster(5);
  copy_a_folder(&cluster);
  cluster.boot(4, {0});
  cluster.run(10 * kSecond);
  cluster.crash(3);
  EXPECT_TRUE(cluster.run_until(30 * kSecond, [&] { return cluster.complete(); }));
}

TEST(Duplicates, ANodeThatMovedIsNone) {
  VirtualCluster cluster(5);
  copy_a_folder(&cluster);
  cluster.crash(3);
  cluster.boot(4, {0});
  cluster.run(20 * kSecond);
  EXPECT_EQ(cluster.count(Event::Kind::kDuplicate), 0u);
  EXPECT_TRUE(cluster.complete());
}
}  // namespace
}  // namespace rs::membership
