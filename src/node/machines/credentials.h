// What decides who may connect: the cluster's key and people's tokens. Every node has a copy, and copies converge by
// merging, in any order (docs/internals/design/nodes.md#keys-and-tokens). Pure.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/access_service.h"
#include "io/key_ring.h"

namespace rs {
constexpr size_t kMostTokens = 2048;  // revoked ones included

struct StoredToken {
  std::string verifier;  // token_verifier() of the token, which no node keeps
  TokenInfo info;
  bool operator==(const StoredToken&) const = default;
};

struct Credentials {
  io::KeyRing ring;
  std::vector<StoredToken> tokens;  // sorted by verifier; revoked ones stay, so that no old copy brings them back
  bool operator==(const Credentials&) const = default;

  void merge(const Credentials& other);  // The newer ring wins, and so does a revocation.
  std::string digest() const;            // reveals no secret
};

std::string encode_tokens(
    const std::vector<StoredToken>& tokens);  // the file `tokens` (docs/internals/formats/cluster.md)
std::optional<std::vector<StoredToken>> decode_tokens(std::string_view bytes);
}  // namespace rs
