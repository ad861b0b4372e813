#include "node/machines/api_certificate.h"

#include <gtest/gtest.h>

#include "base/time.h"
#include "io/real/real.h"
#include "io/real/scratch_folder.h"
#include "io/sim/clock.h"

namespace rs {
namespace {
class OwnCertificate : public testing::Test {
 protected:
  // Returns true if the step has replaced the certificate.
  bool step_after_days(int64_t days) {
    const auto before = in_use.source()();
    clock.jump_wall(days * 24 * 3600 * kSecond);
    certificate.step();
    return in_use.source()() != before;
  }
  std::string root() { return io::read_whole(file, 4096, directory.get()).value_or(""); }

  const io::ScratchFolder folder;
  const std::string file = folder / "ca.pem";
  const std::unique_ptr<io::Directory> directory = io::real_directory();
  io::SimClock clock;
  std::string key = "first";
  io::SharedCertificate in_use;
  ApiCertificate certificate{file, {"m1"}, {clock, *directory, [this] { return std::vector{key}; }, in_use}};
};

TEST_F(OwnCertificate, IsRenewedMonthlyAndAfterTheClockWasSetBackUnderTheSameRoot) {
  ASSERT_TRUE(certificate.load({}).ok());
  EXPECT_FALSE(step_after_days(30));
  const std::string first = root();
  EXPECT_TRUE(io::Authority(key).is_root(first));
  EXPECT_TRUE(step_after_days(1));
  EXPECT_FALSE(step_after_days(1));
  EXPECT_TRUE(step_after_days(-400));
  EXPECT_EQ(root(), first);
  EXPECT_TRUE(certificate.warnings().empty());
}

TEST_F(OwnCertificate, FollowsTheKeyAndTheNames) {
  ASSERT_TRUE(certificate.load({}).ok());
  const auto first = in_use.source()();
  ASSERT_TRUE(certificate.load({}).ok());
  EXPECT_EQ(in_use.source()(), first);
  ASSERT_TRUE(certificate.load({.names = {"*.example", "web.example"}}).ok());
  EXPECT_EQ(in_use.source()()->dns_names(), (std::vector<std::string>{"*.example", "m1", "web.example"}));
  EXPECT_EQ(certificate.preferred_host(), "web.example");
  key = "second";
  EXPECT_TRUE(step_after_days(0));
  EXPECT_TRUE(io::Authority("second").is_root(root()));
}
}  // namespace
}  // namespace rs
