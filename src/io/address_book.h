// The addresses of the host names that a client dials, in the order in which to try them. Belongs to one thread.
#pragma once
#include <map>
#include <vector>

#include "io/resolver.h"

namespace rs::io {
class AddressBook {
 public:
  explicit AddressBook(Resolver* resolver) : resolver_(*resolver) {}

  // Returns the known addresses. If there are none, it starts a lookup, whose result take() returns.
  std::vector<Endpoint> find(const Endpoint& to);
  // Moves the address to the end, and looks the name up again. The known addresses stay in use if that lookup fails, so
  // an outage of the DNS does not cut off a server that has not moved.
  void failed(const Endpoint& to, const Endpoint& address);
  std::vector<Resolved> take();  // Records and returns the lookups that have finished.

 private:
  Resolver& resolver_;
  std::map<Endpoint, std::vector<Endpoint>> addresses_;
};
}  // namespace rs::io
