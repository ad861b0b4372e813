#include "io/real/http_client.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>

#include "base/check.h"
#include "io/address.h"
#include "io/real/http_text.h"
#include "io/real/os_error.h"
#include "io/real/sockets.h"
#include "io/real/tls_trust.h"

namespace rs::io {
HttpTransfer::HttpTransfer(Endpoint to, const HttpCall& call, const std::string& host, HttpReader reader,
                           const TlsTrust* trust)
    : to_(std::move(to)),
      call_(call),
      reader_(std::move(reader)),
      trust_(trust),
      head_(call_head(call, host)),
      body_(call.body) {
  RS_CHECK(call.answer_ms > 0, "the wait for a response has a limit");
  set_deadline(call.answer_ms);
}

void HttpTransfer::set_deadline(int64_t ms) {
  deadline_ = ms > 0 ? Time::clock::now() + std::chrono::milliseconds(ms) : Time::max();
}

Status HttpTransfer::check_deadline() const {
  if (Time::clock::now() < deadline_) return Ok();
  return absl::DeadlineExceededError(dialer_ ? to_.text() + " did not respond in time" : "the name lookup timed out");
}

Status HttpTransfer::broken(int error) const {
  return absl::UnavailableError(os_error(error, "communicate with", to_.text()).message());
}

HttpTransfer::Time HttpTransfer::watch(std::vector<pollfd>* sockets) {
  if (connected()) {
    const bool sends = tls_ ? !tls_->output().empty() : !head_.empty() || !body_.empty();
    sockets->push_back({socket_.get(), static_cast<short>(sends ? POLLIN | POLLOUT : POLLIN), 0});
  }
  if (connected() || !dialer_) return deadline_;
  sockets->insert(sockets->end(), dialer_->attempts().begin(), dialer_->attempts().end());
  return std::min(deadline_, dialer_->next_attempt());
}

// The deadline counts only if there is nothing to read, so a process that was suspended still gets its response.
Status HttpTransfer::advance(std::span<char> buffer) {
  RS_CHECK(!done_, "a finished transfer is not advanced");
  if (dialer_ && !connected()) RS_RETURN_IF_ERROR(connect());
  if (!connected()) return check_deadline();
  RS_RETURN_IF_ERROR(send());
  const ssize_t got = uninterrupted([&] { return ::recv(socket_.get(), buffer.data(), buffer.size(), 0); });
  if (got < 0) return errno == EAGAIN ? check_deadline() : broken(errno);
  return receive({buffer.data(), static_cast<size_t>(got)});
}

Status HttpTransfer::connect() {
  RS_ASSIGN_OR_RETURN(socket, dialer_->advance());
  if (!socket.valid()) return Ok();
  socket_ = std::move(socket);
  const int on = 1;
  if (to_.kind != Endpoint::Kind::kUnix) ::setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (trust_ != nullptr)
    tls_.emplace(trust_->new_connection(to_));
  else if (!call_.tls_key.empty())
    tls_.emplace(Tls::Role::kClient, [this] { return std::vector{call_.tls_key}; });
  return Ok();
}

Status HttpTransfer::send() {
  if (tls_ && tls_->established() && !head_.empty())
    tls_->encrypt(std::array<std::string_view, 2>{std::exchange(head_, {}), std::exchange(body_, {})});
  const std::string_view first = tls_ ? std::string_view(tls_->output()).substr(tls_sent_) : head_;
  const std::string_view second = tls_ ? "" : body_;
  if (first.empty() && second.empty()) return Ok();
  iovec pieces[] = {{const_cast<char*>(first.data()), first.size()}, {const_cast<char*>(second.data()), second.size()}};
  msghdr message{};
  message.msg_iov = pieces;
  message.msg_iovlen = std::size(pieces);
  const ssize_t result = uninterrupted([&] { return ::sendmsg(socket_.get(), &message, MSG_NOSIGNAL); });
  // A server may refuse a request before it has read all of it. The rest is then dropped, and the response decides.
  if (result < 0 && errno != EPIPE && errno != ECONNRESET) return errno == EAGAIN ? Ok() : broken(errno);
  const size_t sent = result < 0 ? first.size() + second.size() : static_cast<size_t>(result);
  if (tls_) {
    tls_sent_ += sent;
    if (sent == first.size()) tls_->output().erase(0, std::exchange(tls_sent_, 0));
  } else {
    body_.remove_prefix(sent - std::min(sent, head_.size()));
    head_.erase(0, sent);
  }
  return Ok();
}

Status HttpTransfer::receive(std::string_view bytes) {
  if (!tls_) {
    input_ += bytes;
    return parse(bytes.empty());
  }
  const Status decrypted = tls_->decrypt_all(bytes, &input_);
  const bool end = bytes.empty() || absl::IsUnavailable(decrypted);  // The latter is the server's closing alert.
  if (end && !head_.empty())
    return absl::UnavailableError(to_.text() + " closed the connection during the TLS handshake" +
                                  (trust_ != nullptr ? "; the server may not use TLS" : ""));
  RS_RETURN_IF_ERROR(send());  // The handshake continues, or an alert tells the server why it has failed.
  RS_RETURN_IF_ERROR(parse(end));
  return done_ ? Ok() : decrypted;
}

Status HttpTransfer::parse(bool end) {
  using Step = HttpAnswerParser::Step;
  constexpr int kLeastError = 300;
  while (!done_) {
    const Step step = parser_.feed(&input_, end);
    if (end && (step == Step::kMore || step == Step::kFault))
      return absl::UnavailableError(to_.text() + " closed the connection in the middle of its response");
    if (step == Step::kMore) break;
    if (step == Step::kFault)
      return absl::DataLossError(to_.text() + " sent an invalid HTTP response: " + std::string(parser_.fault()));
    done_ = step == Step::kWhole;
    if (step == Step::kHead) {
      answer_ = parser_.head();
      streamed_ = reader_ && answer_.status < kLeastError;
    }
    if (step == Step::kBody) RS_RETURN_IF_ERROR(take_body());
    if (streamed_) set_deadline(call_.silence_ms);  // The time that the reader took does not count as silence.
  }
  return Ok();
}

Status HttpTransfer::take_body() {
  const std::string piece = parser_.take_body();
  if (streamed_)
    done_ = !reader_(piece);
  else if (answer_.body.size() + piece.size() > call_.most_bytes)
    return absl::DataLossError(to_.text() + " sent a response that exceeds the size limit");
  else
    answer_.body += piece;
  return Ok();
}

Status await_sockets(std::span<pollfd> sockets, HttpTransfer::Time until) {
  const int64_t ms = std::chrono::ceil<std::chrono::milliseconds>(until - HttpTransfer::Time::clock::now()).count();
  const int ready = ::poll(sockets.data(), sockets.size(), static_cast<int>(std::clamp<int64_t>(ms, 0, INT32_MAX)));
  return ready >= 0 || errno == EINTR ? Ok() : os_error(errno, "wait for", "an HTTP response");
}

StatusOr<HttpAnswer> http_call(const Endpoint& to, const HttpCall& call, const HttpReader& reader,
                               const std::function<bool()>& cancelled) {
  constexpr std::chrono::milliseconds kCancellationInterval{100};
  if (is_remote(to) && call.tls_key.empty()) return needs_tls_key(to);
  HttpTransfer transfer(to, call, "localhost", reader ? HttpReader(std::cref(reader)) : nullptr, nullptr);
  RS_ASSIGN_OR_RETURN(addresses, addresses_to_dial(to));
  transfer.dial(std::move(addresses));
  const auto buffer = std::make_unique_for_overwrite<char[]>(HttpTransfer::kBufferBytes);
  Status status;
  for (std::vector<pollfd> sockets; status.ok() && !transfer.done(); sockets.clear()) {
    HttpTransfer::Time until = transfer.watch(&sockets);
    if (cancelled) until = std::min(until, HttpTransfer::Time::clock::now() + kCancellationInterval);
    status = cancelled && cancelled() ? absl::CancelledError("cancelled") : await_sockets(sockets, until);
    if (status.ok()) status = transfer.advance({buffer.get(), HttpTransfer::kBufferBytes});
  }
  if (!status.ok()) {
    forget_addresses(to);
    return status;
  }
  remember_addresses(to, *transfer.dialer());
  return std::move(transfer.answer());
}
}  // namespace rs::io
