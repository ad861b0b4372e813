// The HTTP client: one request and its response, over a connection of their own. It never blocks, and belongs to one
// thread. http_call() drives one transfer on the calling thread, and real_http_caller() drives many on its own.
#pragma once
#include <optional>
#include <span>

#include "io/http.h"
#include "io/real/dial.h"
#include "io/real/http_parser.h"
#include "io/real/tls.h"

namespace rs::io {
class TlsTrust;

class HttpTransfer {
 public:
  using Time = Dialer::Time;
  static constexpr size_t kBufferBytes = 256 << 10;

  // Starts the time limit. `host` is the Host header. TLS is used if there is `trust` or a key in `call`, both of which
  // must outlive the transfer. `reader` may be null, as for http_call().
  HttpTransfer(Endpoint to, const HttpCall& call, const std::string& host, HttpReader reader, const TlsTrust* trust);

  void dial(std::vector<Endpoint> addresses) { dialer_.emplace(std::move(addresses)); }
  // Does what is possible without waiting, and reads at most once, into `buffer`. An error is final.
  Status advance(std::span<char> buffer);
  // Adds the sockets to wait for, and returns the time at which to call advance() even if none of them is ready.
  Time watch(std::vector<pollfd>* sockets);

  const Endpoint& server() const { return to_; }
  const std::optional<Dialer>& dialer() const { return dialer_; }
  bool connected() const { return socket_.valid(); }
  bool done() const { return done_; }
  HttpAnswer& answer() { return answer_; }

 private:
  void set_deadline(int64_t ms);  // Zero means no limit.
  Status check_deadline() const;
  Status connect();
  Status send();
  Status receive(std::string_view bytes);  // No bytes: the server has closed its side.
  Status parse(bool end);
  Status take_body();
  Status broken(int error) const;

  const Endpoint to_;
  const HttpCall& call_;
  const HttpReader reader_;
  const TlsTrust* const trust_;
  std::optional<Dialer> dialer_;
  Descriptor socket_;
  std::optional<Tls> tls_;
  std::string head_;       // The part of the request's head that has not been sent or encrypted yet.
  std::string_view body_;  // Likewise, of its body.
  size_t tls_sent_ = 0;    // How many bytes of the output of `tls_` have been sent.
  std::string input_;      // Received, but not parsed yet.
  Time deadline_;
  HttpAnswerParser parser_;
  HttpAnswer answer_;
  bool streamed_ = false, done_ = false;
};

// Returns when one of the sockets is ready, at `until`, or after a signal.
Status await_sockets(std::span<pollfd> sockets, HttpTransfer::Time until);
}  // namespace rs::io
