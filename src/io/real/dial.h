// Connects a blocking client to a server that may have several addresses, or may have moved.
#pragma once
#include <poll.h>

#include <cstdint>
#include <functional>
#include <span>

#include "base/status.h"
#include "io/endpoint.h"
#include "io/real/descriptor.h"

namespace rs::io {
// Waits until one of the sockets is ready, or for at most `most_ms` if that is positive. An error ends the attempt.
using AwaitSockets = std::function<Status(std::span<pollfd> sockets, int64_t most_ms)>;

// Returns a connected, non-blocking socket. The addresses of a name are tried in order, and one that does not respond
// within 250 ms is raced with the next (RFC 8305). The process remembers them, with the winner first. Any thread.
StatusOr<Descriptor> dial(const Endpoint& to, const AwaitSockets& await);

// Makes the next dial() look the name up again. Call it after any failure, since another server may have the address.
void forget_addresses(const Endpoint& to);
}  // namespace rs::io
