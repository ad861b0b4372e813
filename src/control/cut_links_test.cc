#include "control/cut_links.h"

#include <gtest/gtest.h>

namespace rs {
namespace {
class CutLinksTest : public testing::Test {
 protected:
  CutLinksTest() {
    for (const char* name : {"a", "b", "c", "d"}) nodes.push_back({derived_uuid(name), name});
    cuts.take(io::MetaSnapshot{std::string(kCutKeys), {}, {}});
  }
  void announce(const char* name, const std::set<Uuid>& peers) {
    const io::MetaWrite write = cuts.announcement(derived_uuid(name), peers).value().writes.at(0);
    io::MetaChange change{.prefix = std::string(kCutKeys)};
    if (write.value) change.set.push_back({write.key, *write.value, {}});
    if (!write.value) change.gone.push_back(write.key);
    cuts.take(change);
    EXPECT_FALSE(cuts.announcement(derived_uuid(name), peers));
  }
  std::string cut_off() {
    cuts.mark(&nodes);
    std::string names;
    for (const ClusterNode& node : nodes) names += node.cut_off ? node.name : "";
    return names;
  }

  std::vector<ClusterNode> nodes;
  CutLinks cuts;
};

TEST_F(CutLinksTest, OneEndIsSetAsideInAnyOrderOfNodes) {
  announce("a", {derived_uuid("b")});
  const std::string chosen = cut_off();
  EXPECT_TRUE(chosen == "a" || chosen == "b") << chosen;
  EXPECT_EQ(usable_nodes(nodes).size(), 3u);
  EXPECT_EQ(cuts.warnings(nodes), std::vector<std::string>{"the link between a and b is cut: another node relays "
                                                           "their traffic, and " +
                                                           chosen + " runs no tasks"});
  std::ranges::reverse(nodes);
  EXPECT_EQ(cut_off(), chosen);
  announce("a", {});
  EXPECT_EQ(cut_off(), "");
}

TEST_F(CutLinksTest, TheNodeWithTheMostCutsIsSetAside) {
  announce("a", {derived_uuid("c")});
  announce("b", {derived_uuid("c")});
  EXPECT_EQ(cut_off(), "c");
}

TEST_F(CutLinksTest, ANodeWithoutTasksSetsNoOtherAside) {
  announce("a", {derived_uuid("b")});
  for (const size_t end : {0, 1}) {
    nodes[end].drained = true;
    EXPECT_EQ(cut_off(), "");
    nodes[end].drained = false;
  }
  nodes[0].state = ClusterNode::State::kLost;
  EXPECT_EQ(cut_off(), "");
  EXPECT_TRUE(cuts.warnings(nodes).empty());
}
}  // namespace
}  // namespace rs
