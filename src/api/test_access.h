// Tokens for tests of the API: "reader" is read-only, and works until it is revoked.
#pragma once
#include "api/access_service.h"

namespace rs {
struct FakeAccess final : AccessService {
  std::optional<TokenInfo> authenticate(std::string_view token) override {
    return token == reader.name && !reader.revoked ? std::optional(reader) : std::nullopt;
  }
  std::vector<TokenInfo> tokens() override { return {reader}; }
  StatusOr<std::string> create_token(const std::string& name, bool) override { return name; }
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
