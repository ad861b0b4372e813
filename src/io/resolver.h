// Resolves host names for an event loop, which must never wait for the DNS.
#pragma once
#include <functional>
#include <memory>
#include <vector>

#include "base/status.h"
#include "io/endpoint.h"

namespace rs::io {
struct Resolved {
  Endpoint name;
  StatusOr<std::vector<Endpoint>> addresses;  // As resolve() in io/real/host.h returns them.
};

// Belongs to one thread. The destructor does not wait for lookups in progress.
class Resolver {
 public:
  virtual ~Resolver() = default;
  // Starts a lookup, unless one for the same name has not been taken yet. REQUIRES: name.is_name().
  virtual void look_up(const Endpoint& name) = 0;
  virtual std::vector<Resolved> take() = 0;
};

// Each lookup has a thread of its own, so a slow name delays no other. `wake` is called from that thread when there is
// a result to take, and must not call the resolver.
std::unique_ptr<Resolver> real_resolver(std::function<void()> wake);
}  // namespace rs::io
