// The Network of real sockets: Boost.Asio on one thread of its own.
#pragma once
#include <memory>

#include "io/clock.h"
#include "io/key_ring.h"
#include "io/network.h"

namespace rs::io {
struct NetworkKeys {
  // For TLS, which all connections beyond loopback use. Null: listen() and connect() refuse remote endpoints. A
  // connection ends within NetworkLimits::silence_ns after its key has left the source.
  KeySource tls;
  KeySource login;  // Replaces NetworkOptions::cluster_key, unless it is null.
};

// `random` must be safe to call from any thread (real_random is), and outlive the network.
std::unique_ptr<Network> real_network(NetworkOptions options, Random* random, const NetworkKeys& keys = {});
}  // namespace rs::io
