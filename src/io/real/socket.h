// Blocking connections for protocols that others have defined, with a thread for each (pgwire/gateway.h).
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "io/endpoint.h"
#include "io/file.h"
#include "io/real/descriptor.h"
#include "io/real/tls.h"

namespace rs::io {
// It belongs to one thread. Errors: kDeadlineExceeded after `wait_ms` without progress, kUnavailable if the connection
// has ended, and those of TLS.
class Socket {
 public:
  explicit Socket(Descriptor descriptor) : descriptor_(std::move(descriptor)) {}
  static StatusOr<Socket> dial(const Endpoint& to, int64_t wait_ms);
  static StatusOr<std::pair<Socket, Socket>> pair();

  // Waits until something arrives, and appends it. With TLS that may be nothing. A negative time means no limit.
  Status receive(std::string* to, int64_t wait_ms);
  Status send(std::string_view bytes, int64_t wait_ms);
  Status start_tls(std::unique_ptr<Tls> tls, int64_t wait_ms);  // The time is that of the whole handshake.
  // Ends the connection after all that was sent. A peer that is still sending gets a moment to read that first.
  void finish();

  const Tls* tls() const { return tls_.get(); }
  bool is_loopback() const;                 // The address that the peer has dialled is.
  bool has_peer() const;                    // It has not closed its end.
  StatusOr<char> peek(int64_t wait_ms);     // Returns the next byte on the wire, and leaves it there.
  static Socket of_stdin();                 // For a child that got it so.
  Socket copy() const;                      // It is the same connection, without TLS.
  std::unique_ptr<File> duplicate() const;  // For ChildSpec::stdin_file.

  // Copies bytes in both directions until `server` ends the connection, or `client` does. `goes_on` is asked ten times
  // a second, and ends it by returning false.
  static void relay(Socket* client, Socket* server, const std::function<bool()>& goes_on);

 private:
  Status write_some(std::string* unsent);
  void encode(std::string_view bytes, std::string* wire);
  Status send_wire(std::string_view wire, int64_t wait_ms);

  Descriptor descriptor_;
  std::unique_ptr<Tls> tls_;
  std::string early_;  // It was decrypted during the handshake.
};

class SocketServer {
 public:
  using Serve = std::function<void(Socket socket)>;
  // Each connection is served on a thread of its own. While `most` are, `turn_away` gets further ones, and must not
  // wait. The destructor shuts all connections down, and waits for their threads.
  SocketServer(size_t most, Serve serve, Serve turn_away);
  ~SocketServer();
  // Returns the endpoint with its port. Connections wait until start(). kAlreadyExists: somebody else listens there.
  StatusOr<Endpoint> listen(const Endpoint& at);
  void start();  // This starts the first thread.

 private:
  class Threads;
  const std::unique_ptr<Threads> threads_;
};
}  // namespace rs::io
