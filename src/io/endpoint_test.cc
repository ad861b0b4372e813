#include "io/endpoint.h"
#include "io/address.h"

#include <gtest/gtest.h>

#include <random>
#include <string>

namespace rs::io {
namespace {
TEST(Endpoint, ReadsWhatItWrites) {
  for (const char* text : {"127.0.0.1:7001", "127.255.0.9:0", "[::1]:65535", "unix:/run/n1.sock", "unix:n1.sock"}) {
    const StatusOr<Endpoint> endpoint = parse_endpoint(text);
    ASSERT_TRUE(endpoint.ok()) << endpoint.status();
    EXPECT_EQ(endpoint->text(), text);
    EXPECT_EQ(parse_endpoint(endpoint->text()).value(), *endpoint);
  }
}

TEST(Endpoint, LocalhostIsTheLoopbackAddress) {
  EXPECT_EQ(parse_endpoint("localhost:80").value().text(), "127.0.0.1:80");
}

TEST(Endpoint, WildcardsAreRefused) {
  for (const char* text : {"0.0.0.0:7001", ":7001", "*:7001", "[::]:7001", "[0::0]:7001"})
    EXPECT_EQ(parse_endpoint(text).status().code(), absl::StatusCode::kPermissionDenied) << text;
}

TEST(Endpoint, EverythingButLoopbackIsRemote) {
  for (const char* text : {"10.0.0.5:7001", "128.0.0.1:1", "12.7.0.1:1", "[fd00::1]:1", "[127::1]:1"})
    EXPECT_TRUE(is_remote(parse_endpoint(text).value())) << text;
  for (const char* text : {"127.9.0.1:1", "[0:0::1]:1", "localhost:1", "unix:10.0.0.5"})
    EXPECT_FALSE(is_remote(parse_endpoint(text).value())) << text;
  EXPECT_EQ(parse_endpoint("[FD00:0::01]:1").value().text(), "[fd00::1]:1");
}

TEST(Endpoint, OtherFormsAreRefused) {
  for (const std::string text :
       {"", "127.0.0.1", "127.0.0.1:", "127.0.0.1:65536", "127.0.0.1:-1", "127.0.0.1:07001", "127.0.0.1: 1",
        "127.0.0.01:1", "127.1:1", "127.0.0.256:1", "example.org:80", "[::1:80", "[]:80", "[what]:80",
        "[fe80::1%eth0]:1", "[::ffff:127.0.0.1]:1", "unix:"}) {
    EXPECT_EQ(parse_endpoint(text).status().code(), absl::StatusCode::kInvalidArgument) << text;
  }
  EXPECT_FALSE(parse_endpoint(std::string("unix:/a\0b", 9)).ok());
}

TEST(Endpoint, HostNamesAreAcceptedOnlyAsAddressesFromUsers) {
  for (const char* text : {"m1:1", "3com.example:1", "1.2.3.example.:1", "4f2a9c01b7de:1", "my_app-1:1", "0xygen:1"}) {
    const StatusOr<Endpoint> address = parse_address(text);
    ASSERT_TRUE(address.ok()) << address.status();
    EXPECT_TRUE(address->is_name() && is_remote(*address)) << text;
    EXPECT_EQ(address->text(), text);
    EXPECT_FALSE(parse_endpoint(text).ok()) << text;
  }
  EXPECT_EQ(parse_address("M1.Example:1").value(), parse_address("m1.example:1").value());
  EXPECT_EQ(parse_address("localhost:1").value().text(), "127.0.0.1:1");
  EXPECT_TRUE(parse_server_address("localhost:1").value().is_name());
  EXPECT_FALSE(is_remote(parse_server_address("localhost:1").value()));
}

TEST(Endpoint, AMistypedAddressIsNoHostName) {
  for (const std::string host : {"127.1", "10.0.0.256", "010.0.0.1", "2130706433", "0x7f000001", "10.0.0.1.", "a..b",
                                 ".", "-a", "a b", "a/b", "a\n", "fd00::1"})
    EXPECT_EQ(parse_address(host + ":1").status().code(), absl::StatusCode::kInvalidArgument) << host;
  EXPECT_TRUE(parse_address(std::string(63, 'a') + ":1").ok());
  EXPECT_FALSE(parse_address(std::string(64, 'a') + ":1").ok());
}

TEST(Endpoint, EveryAcceptedAddressHasOneSpelling) {
  constexpr std::string_view kAlphabet = "01259axF.-_:[]";
  std::mt19937 random(31);
  int accepted = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string host(random() % 9, ' ');
    for (char& c : host) c = kAlphabet[random() % kAlphabet.size()];
    const StatusOr<Endpoint> address = parse_address(with_default_port(host, 7001));
    if (!address.ok()) continue;
    ++accepted;
    EXPECT_EQ(parse_address(address->text()).value(), *address) << host;
  }
  EXPECT_GT(accepted, 1000);
}

TEST(Endpoint, ASocketsPathFitsIntoItsAddress) {
  EXPECT_TRUE(parse_endpoint("unix:" + std::string(107, 'a')).ok());
  EXPECT_EQ(parse_endpoint("unix:" + std::string(108, 'a')).status().code(), absl::StatusCode::kInvalidArgument);
}
}  // namespace
}  // namespace rs::io
