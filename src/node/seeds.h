// The addresses behind the settings `join` and `meta.host`, which may be host names
// (docs/internals/design/nodes.md#host-names). Belongs to the node's loop, and never blocks it.
//
// A name without a usable address stands for itself in the results. The network refuses to dial it, so everyone treats
// it as a node that is down. If it were left out, a node might conclude that it has no seeds, and found a new cluster.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/clock.h"
#include "io/resolver.h"
#include "membership/view.h"

namespace rs {
class Seeds {
 public:
  struct Options {
    io::Endpoint self;      // Where this node listens.
    std::string self_name;  // The host name from which `self` was resolved, if any.
    std::vector<io::Endpoint> join;
    std::optional<io::Endpoint> meta_host;
    std::string machine_name;  // The kernel's host name, without the domain.
  };
  Seeds(Options options, io::Resolver* resolver, io::Clock* clock);  // Starts the first lookups. Both are borrowed.

  // Takes the results of lookups, and starts those that are due: every 2 s for a name at which no member is alive, and
  // every 30 s for the others. Returns true if any address has changed. Call it at least every second.
  bool step(const membership::MemberView& view);
  bool has_first_results() const;

  // `node join` names other seeds for membership than the configuration does. Empty: those of the configuration.
  void request(std::vector<io::Endpoint> seeds);
  std::vector<io::Endpoint> addresses(const std::vector<io::Endpoint>& seeds) const;
  std::vector<io::Endpoint> configured() const { return addresses(options_.join); }
  std::vector<io::Endpoint> requested() const { return requested_.empty() ? configured() : addresses(requested_); }
  std::optional<io::Endpoint> meta_host() const;
  std::vector<std::string> warnings() const;

 private:
  struct Name {
    std::vector<io::Endpoint> addresses;  // From the last lookup that found a usable one.
    std::optional<Status> outcome;        // Of the last lookup.
    int64_t asked_ns = 0;
  };
  void watch_names();
  bool record(const io::Resolved& result);
  StatusOr<std::vector<io::Endpoint>> usable(const io::Resolved& result) const;

  const Options options_;
  io::Resolver& resolver_;
  io::Clock& clock_;
  std::vector<io::Endpoint> requested_;
  std::map<io::Endpoint, Name> names_;
  int64_t check_ns_ = 0;
};

// True if nodes at these two numeric addresses can form a cluster.
bool can_be_peers(const io::Endpoint& a, const io::Endpoint& b);

// Chooses the one address at which a node listens, from the `local` addresses of its host name. It must suit the
// numeric ones among `peers`. Other addresses are preferred to loopback, and then IPv4 to IPv6. Fails with kNodeWide.
StatusOr<io::Endpoint> choose_listen_address(const std::vector<io::Endpoint>& local,
                                             const std::vector<io::Endpoint>& peers);
}  // namespace rs
