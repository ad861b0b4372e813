#include "engine/errors/place.h"

#include <gtest/gtest.h>

#include "base/error.h"

namespace rs {
namespace {
Status refused(const std::string& tuple) { return make_error(ErrorId::kNotANumber, "m", {{"tuple", tuple}}); }

TEST(Place, IsToldOnce) {
  const ErrorDetails expected = {{"where", "in:3"}, {"tuple", "a"}};
  const Status once = placed(refused("a"), "in:3");
  EXPECT_EQ(report_of(once).details, expected);
  EXPECT_EQ(report_of(placed(once, "epoch 1")).details, expected);
  EXPECT_TRUE(report_of(placed(absl::InternalError("m"), "in:3")).details.empty());
}
}  // namespace
}  // namespace rs
