// What the API asks of a node about tokens and the cluster's key. Called on the node's loop. A change is on this node's
// disk when the call returns; machines() tells which other nodes have it.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "io/key_ring.h"

namespace rs {
// What nodes keep of a token. It is also the token's pre-shared key in TLS.
inline std::string token_verifier(std::string_view token) { return io::derive_secret(token, "rainstorm token"); }
// The token with which commands on one machine of the cluster ask the others.
inline std::string machine_token(std::string_view key) { return io::derive_secret(key, "rainstorm machine token"); }
inline std::string key_fingerprint(std::string_view key) {
  return io::derive_secret(key, "rainstorm fingerprint").substr(0, 8);
}

struct TokenInfo {
  std::string name;
  bool read_only = false;
  int64_t created_wall_ns = 0;
  bool revoked = false;
  std::string append_to = {};   // If it is not empty, the token can only append to the stream of this name.
  int64_t expires_wall_ns = 0;  // From then on, each node refuses it by its own clock. Zero: never.
  bool expired = false;         // Only tokens() sets it.
  std::string views_of = {};  // If it is not empty, the token can only query the views of the job with this name or id.
  bool operator==(const TokenInfo&) const = default;
};

struct KeyInfo {
  std::string fingerprint;
  bool replacing = false;
};

struct MachineInfo {
  std::string name;
  std::string api, version;  // empty: not known
  bool alive = false;
  bool current = false;  // It has confirmed this node's key and tokens.
};

class AccessService {
 public:
  virtual ~AccessService() = default;
  virtual std::optional<TokenInfo> authenticate(std::string_view token) = 0;  // nullopt: unknown, revoked or expired
  virtual std::vector<TokenInfo> tokens() = 0;                                // oldest first
  // The token expires after its lifetime, or when `wanted` says if that is sooner; zero means never for both.
  // Errors: kTokenExists.
  virtual StatusOr<std::string> create_token(const TokenInfo& wanted, int64_t lifetime_ns) = 0;
  virtual Status revoke_token(const std::string& name) = 0;  // kNoSuchToken
  // Begins a replacement, or takes over an unfinished one. kKeyNotReplaced: nodes are down, and `force` is false.
  virtual Status replace_key(bool force) = 0;
  virtual KeyInfo key() = 0;
  virtual std::vector<MachineInfo> machines() = 0;  // this one too, by name
};
}  // namespace rs
