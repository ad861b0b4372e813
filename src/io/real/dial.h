// Connects a client to a server that may have several addresses, or may have moved.
#pragma once
#include <poll.h>

#include <chrono>
#include <vector>

#include "base/status.h"
#include "io/endpoint.h"
#include "io/real/descriptor.h"

namespace rs::io {
// Tries the addresses in order, and races one that does not respond within 250 ms with the next (RFC 8305). It never
// blocks, and belongs to one thread.
class Dialer {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit Dialer(std::vector<Endpoint> addresses);  // REQUIRES: there is at least one.

  // Returns a connected, non-blocking socket, or an invalid descriptor while attempts are in progress. In that case,
  // call it again when one of attempts() is ready, or at next_attempt(). Fails when all addresses have failed.
  StatusOr<Descriptor> advance();
  const std::vector<pollfd>& attempts() const { return attempts_; }
  Time next_attempt() const { return attempts_.size() < addresses_.size() ? next_attempt_ : Time::max(); }

  const std::vector<Endpoint>& addresses() const { return addresses_; }
  size_t winner() const { return winner_; }  // The index of the address that accepted, or 0 if none has.

 private:
  void start_attempt();

  const std::vector<Endpoint> addresses_;
  std::vector<Descriptor> sockets_;  // One for each address tried so far.
  std::vector<pollfd> attempts_;     // Likewise. poll() ignores the negative descriptors of those that have failed.
  Time next_attempt_;
  Status first_failure_;
  size_t winner_ = 0;
};

// The process remembers the addresses of a name for its blocking calls. These functions may be called from any thread.
StatusOr<std::vector<Endpoint>> addresses_to_dial(const Endpoint& to);  // Blocks if it has to look the name up.
void remember_addresses(const Endpoint& to, const Dialer& dialer);      // The winner is tried first from now on.
void forget_addresses(const Endpoint& to);  // Call it after any failure, since another server may have the address.
}  // namespace rs::io
