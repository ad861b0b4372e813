// One connection of an HTTP server: reads a request, waits for its answer, writes it, reads the next. It always reads,
// also while it answers: that is how it sees that its reader is gone.
#pragma once
#include <memory>
#include <string>

#include "io/real/descriptor.h"
#include "io/real/http_exchanges.h"

namespace boost::asio {
class io_context;
}

namespace rs::io {
struct HttpHouse {  // what all sessions of a server share; it outlives them
  boost::asio::io_context& context;
  const HttpServerOptions& options;
  HttpExchanges& exchanges;
  HttpMetrics& metrics;
};

// All functions run on the server's thread, and do nothing when the connection has ended meanwhile.
class HttpSession {
 public:
  virtual ~HttpSession() = default;
  virtual void answer(const HttpAnswer& whole) = 0;
  virtual void begin(const HttpAnswer& head) = 0;
  virtual void write(std::string bytes) = 0;
  virtual void finish() = 0;
  virtual void cut() = 0;
  virtual bool is_stranger() const = 0;  // It is an open TLS or remote connection that has shown no credentials.
  virtual void give_way() = 0;           // Closes the connection if it is that of a stranger, or between two requests.
};

// The session lives until its connection ends, and holds `place` as long. `at` is the address that the client dialled.
// At a Unix socket, the peer is of the same user.
std::weak_ptr<HttpSession> start_session(const HttpHouse& house, Descriptor socket, const Endpoint& at,
                                         std::shared_ptr<void> place);
}  // namespace rs::io
