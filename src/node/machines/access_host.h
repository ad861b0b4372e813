// Keeps a node's credentials, sends them to the other members with its checks of them, and drives the replacement of
// the key (docs/internals/design/nodes.md#keys-and-tokens). Belongs to the node's loop.
#pragma once
#include <functional>
#include <memory>
#include <set>

#include "api/access_service.h"
#include "membership/view.h"
#include "node/machines/credentials.h"
#include "node/machines/peer_checks.h"

namespace rs {
class AccessHost final : public AccessService {
 public:
  struct Options {
    MachineFacts self;
    io::KeyRing ring;  // from key_file
    std::string key_file, tokens_file, peers_file;
    std::vector<std::pair<std::string, std::string>> settings;  // that a machine takes over when it joins
  };
  struct Deps {
    io::Clock& clock;
    io::Random& random;
    io::Network& network;
    std::function<std::shared_ptr<const membership::MemberView>()> view;
    std::function<StatusOr<std::string>(const std::string& path)> read;
    std::function<Status(const std::string& path, const std::string& bytes)> write;  // atomically and durably
    // Called at the start and after each change: the keys between nodes, and the TLS keys of the API.
    std::function<void(const std::vector<std::string>& of_nodes, std::vector<std::string> of_api)> use_keys;
  };
  AccessHost(Options options, Deps deps);

  bool handle(const io::NetEvent& event) { return checks_.handle(event); }
  void set_seeds(std::vector<io::Endpoint> seeds);  // They are checked while the node is joining.
  int64_t step();                                   // the next time to call it
  std::vector<std::string> warnings() const;

  std::optional<TokenInfo> authenticate(std::string_view token) override;
  std::vector<TokenInfo> tokens() override;
  StatusOr<std::string> create_token(const TokenInfo& wanted, int64_t lifetime_ns) override;
  Status revoke_token(const std::string& name) override;
  Status replace_key(bool force) override;
  KeyInfo key() override;
  std::vector<MachineInfo> machines() override;

 private:
  Status save(const Credentials& newer);
  void apply();
  void read_key_file();
  void see_members();
  void read_peers();
  void write_peers();
  void advance_key();
  bool is_current(const io::Endpoint& address) const;
  PeerMessage request(const PeerChecks::Target& to, const PeerChecks::Result& last) const;
  PeerMessage answer(const PeerMessage& request);

  const Options options_;
  const Deps deps_;
  std::vector<io::Endpoint> seeds_;
  Credentials credentials_;  // as they are on disk
  std::string digest_;
  bool wants_versions_ = false;             // Somebody has listed the machines, and only a check tells their versions.
  std::map<std::string, TokenInfo> valid_;  // by verifier
  std::set<std::string> revoked_;           // Verifiers. A revocation holds even if the disk refuses it.
  std::string key_file_trouble_, save_trouble_;
  int64_t read_key_ns_ = 0;
  bool tokens_in_doubt_ = false;  // After a start, until a peer has the same: one may have been revoked meanwhile.

  // The names of all nodes that were seen alive, by address. Membership forgets them at a restart and after a while,
  // but they still need a new key, and still accept a revoked token.
  std::map<io::Endpoint, std::string> peers_, saved_peers_;

  std::shared_ptr<const membership::MemberView> view_;  // that members_ was made from
  std::map<io::Endpoint, membership::Member> members_;  // the others, each in its latest life
  std::optional<std::set<io::Endpoint>> awaited_;  // Set: this node drives a replacement, and these confirm each step.
  PeerChecks checks_;
};
}  // namespace rs
