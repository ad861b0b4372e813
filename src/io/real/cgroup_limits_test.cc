#include "io/real/cgroup_limits.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

#include "io/real/scratch_folder.h"

namespace rs::io {
namespace {
using CgroupFiles = std::map<std::string, std::string>;
constexpr char kV2Mount[] = "30 24 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n";

CgroupLimits limits_in_tree(const std::string& memberships, const std::string& mounts, CgroupFiles files) {
  const ScratchFolder root;
  files["proc/self/cgroup"] = memberships;
  files["proc/self/mountinfo"] = "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n" + mounts;
  for (const auto& [path, text] : files) {
    std::filesystem::create_directories(std::filesystem::path(root / path).parent_path());
    ScratchFolder::write(root / path, text);
  }
  return read_cgroup_limits(root.path());
}

TEST(CgroupLimits, AServiceHasTheLowestLimitsOfItsAncestorsAndNoneOfItsSiblings) {
  EXPECT_EQ(limits_in_tree("0::/system.slice/a:b.service/main\n", kV2Mount,
                           {{"sys/fs/cgroup/system.slice/memory.max", "9000\n"},
                            {"sys/fs/cgroup/system.slice/cpu.max", "125000 50000\n"},
                            {"sys/fs/cgroup/system.slice/other.service/memory.max", "10\n"},
                            {"sys/fs/cgroup/system.slice/a:b.service/memory.max", "7000\n"},
                            {"sys/fs/cgroup/system.slice/a:b.service/memory.high", "6000\n"},
                            {"sys/fs/cgroup/system.slice/a:b.service/cpu.max", "800000 100000\n"},
                            {"sys/fs/cgroup/system.slice/a:b.service/main/memory.max", "max\n"},
                            {"sys/fs/cgroup/system.slice/a:b.service/main/cpu.max", "max 100000\n"}}),
            (CgroupLimits{6000, 3}));
}

TEST(CgroupLimits, AV2ContainerHasItsLimitsAtTheMountPoint) {
  const CgroupFiles files = {{"sys/fs/cgroup/memory.max", "4096\n"}, {"sys/fs/cgroup/cpu.max", "1000 100000\n"}};
  EXPECT_EQ(limits_in_tree("0::/\n", kV2Mount, files), (CgroupLimits{4096, 1}));
  EXPECT_EQ(limits_in_tree("", "", files), (CgroupLimits{4096, 1}));
}

TEST(CgroupLimits, AV1ContainerSeesOnlyItsOwnSubtree) {
  EXPECT_EQ(limits_in_tree("5:cpuset:/docker/c\n4:memory:/docker/c/job\n3:cpu,cpuacct:/docker/c\n0::/\n",
                           "31 30 0:27 /docker/c /cg/my\\040memory ro - cgroup cgroup rw,memory\n"
                           "32 30 0:28 /docker/c /cg/cpu,cpuacct ro master:9 - cgroup cgroup rw,cpu,cpuacct\n"
                           "33 30 0:29 /docker/c /cg/cpuset ro - cgroup cgroup rw,cpuset\n",
                           {{"cg/my memory/memory.limit_in_bytes", "9223372036854771712\n"},
                            {"cg/my memory/job/memory.stat", "cache 1\nhierarchical_memory_limit 5000\n"},
                            {"cg/cpu,cpuacct/cpu.cfs_quota_us", "200000\n"},
                            {"cg/cpu,cpuacct/cpu.cfs_period_us", "100000\n"},
                            {"cg/cpuset/cpu.cfs_quota_us", "1\n"},
                            {"cg/cpuset/cpu.cfs_period_us", "1\n"}}),
            (CgroupLimits{5000, 2}));
}

TEST(CgroupLimits, AMountOfAnotherSubtreeSetsNoLimit) {
  const CgroupFiles files = {{"cg/memory.limit_in_bytes", "5000\n"}};
  EXPECT_EQ(limits_in_tree("4:memory:/ab\n", "31 30 0:27 /a /cg ro - cgroup cgroup rw,memory\n", files),
            CgroupLimits());
  EXPECT_EQ(limits_in_tree("4:memory:/../b\n", "31 30 0:27 / /cg ro - cgroup cgroup rw,memory\n", files),
            CgroupLimits());
}

TEST(CgroupLimits, UnlimitedAndMalformedValuesSetNoLimit) {
  for (const char* text : {"", "max", "-1", "0", "5x", "100000 0", "99999999999999999999999 1"}) {
    const CgroupLimits limits = limits_in_tree(
        "0::/a\n1:cpu:/\n", std::string(kV2Mount) + "32 30 0:28 / /cpu ro - cgroup cgroup rw,cpu\n",
        {{"sys/fs/cgroup/a/cpu.max", text}, {"cpu/cpu.cfs_quota_us", text}, {"cpu/cpu.cfs_period_us", "0"}});
    EXPECT_EQ(limits, CgroupLimits()) << text;
  }
}

TEST(CgroupLimits, DamagedTablesGiveTheLimitOrNone) {
  std::mt19937 random(1);
  for (int round = 0; round < 200; ++round) {
    std::string tables[] = {"0::/a/b\n", kV2Mount};
    for (std::string& table : tables) table[random() % table.size()] = "/: \n.-\\"[random() % 7];
    const uint64_t bytes = limits_in_tree(tables[0], tables[1], {{"sys/fs/cgroup/a/memory.max", "7"}}).memory_bytes;
    EXPECT_TRUE(bytes == 7 || bytes == UINT64_MAX) << tables[0] << tables[1];
  }
}
}  // namespace
}  // namespace rs::io
