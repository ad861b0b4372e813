// Tokens for tests of the API: "reader" is read-only, and works until it is revoked. "shipper" can only append to
// the stream "logs".
#pragma once
#include "api/access_service.h"

namespace rs {
struct FakeAccess final : AccessService {
  std::optional<TokenInfo> authenticate(std::string_view token) override {
    if (token == "shipper") return TokenInfo{.name = "shipper", .append_to = "logs"};
    return token == reader.name && !reader.revoked ? std::optional(reader) : std::nullopt;
  }
  std::vector<TokenInfo> tokens() override { return {reader}; }
  StatusOr<std::string> create_token(const TokenInfo& wanted, int64_t) override { return wanted.name; }
  Status revoke_token(const std::string& name) override {
    reader.revoked |= name == reader.name;
    return Ok();
  }
  Status replace_key(bool) override { return Ok(); }
  KeyInfo key() override { return {"0badcafe"}; }
  std::vector<MachineInfo> machines() override { return {{"n1", "", "0.1.0", true, true}}; }

  TokenInfo reader{"reader", true};
};
}  // namespace rs
