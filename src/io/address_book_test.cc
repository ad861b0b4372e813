#include "io/address_book.h"

#include <gtest/gtest.h>

#include "io/test_resolver.h"

namespace rs::io {
namespace {
class AddressBookTest : public testing::Test {
 protected:
  std::string order() {
    book_.take();
    std::string text;
    for (const Endpoint& address : book_.find(name_)) text += address.host + " ";
    return text;
  }
  void fail_first() { book_.failed(name_, book_.find(name_).at(0)); }

  const Endpoint name_ = parse_address("store:2379").value();
  TestResolver resolver_;
  AddressBook book_{&resolver_};
};

TEST_F(AddressBookTest, ANameIsLookedUpAgainOnlyAfterAFailure) {
  resolver_.hosts["store"] = {"10.0.0.1"};
  EXPECT_EQ(order(), "");
  EXPECT_EQ(order(), "10.0.0.1 ");
  resolver_.hosts["store"] = {"10.0.0.2"};
  EXPECT_EQ(order(), "10.0.0.1 ");
  fail_first();
  EXPECT_EQ(order(), "10.0.0.2 ");
  EXPECT_EQ(resolver_.lookups, 2);
}

TEST_F(AddressBookTest, AnAddressThatFailedStaysLastAndNewOnesComeFirst) {
  resolver_.hosts["store"] = {"10.0.0.1", "[fd00::1]"};
  order();
  EXPECT_EQ(order(), "10.0.0.1 fd00::1 ");
  fail_first();
  EXPECT_EQ(order(), "fd00::1 10.0.0.1 ");
  resolver_.hosts["store"].push_back("[fd00::2]");
  fail_first();
  EXPECT_EQ(order(), "fd00::2 10.0.0.1 fd00::1 ");
}

TEST_F(AddressBookTest, AFailedLookupKeepsTheAddresses) {
  resolver_.hosts["store"] = {"10.0.0.1"};
  order();
  order();
  resolver_.hosts.clear();
  fail_first();
  EXPECT_EQ(order(), "10.0.0.1 ");
}
}  // namespace
}  // namespace rs::io
