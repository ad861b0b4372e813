#include <poll.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <memory>

#include "base/check.h"
#include "io/address.h"
#include "io/http.h"
#include "io/real/dial.h"
#include "io/real/http_parser.h"
#include "io/real/http_text.h"
#include "io/real/os_error.h"
#include "io/real/sockets.h"
#include "io/real/tls.h"

namespace rs::io {
namespace {
using std::chrono::steady_clock;
constexpr int kAskCancelledMs = 100;
constexpr size_t kReadBytes = 256 << 10;

class Call {
 public:
  Call(const Endpoint& to, const HttpCall& call, const HttpReader& reader, const std::function<bool()>& cancelled)
      : to_(to), call_(call), reader_(reader), cancelled_(cancelled) {}

  StatusOr<HttpAnswer> run() {
    if (is_remote(to_) && call_.tls_key.empty()) return needs_tls_key(to_);
    set_deadline(call_.answer_ms);
    RS_ASSIGN_OR_RETURN(socket, dial(to_, [this](std::span<pollfd> sockets, int64_t ms) { return wait(sockets, ms); }));
    socket_ = std::move(socket);
    RS_RETURN_IF_ERROR(!call_.tls_key.empty() ? send_encrypted() : send(call_head(call_), call_.body));
    RS_RETURN_IF_ERROR(receive());
    return std::move(answer_);
  }

 private:
  void set_deadline(int64_t ms) {
    timed_ = ms > 0;
    deadline_ = steady_clock::now() + std::chrono::milliseconds(ms);
  }

  Status wait(short events) {
    pollfd socket = {socket_.get(), events, 0};
    return wait({&socket, 1}, 0);
  }

  // An AwaitSockets that also observes the deadline and the cancellation.
  Status wait(std::span<pollfd> sockets, int64_t most_ms) {
    const auto ms_until = [](steady_clock::time_point time) -> int64_t {
      return std::chrono::ceil<std::chrono::milliseconds>(time - steady_clock::now()).count();
    };
    const steady_clock::time_point until = steady_clock::now() + std::chrono::milliseconds(most_ms);
    for (;;) {
      if (cancelled_ && cancelled_()) return absl::CancelledError("cancelled");
      int64_t nap_ms = cancelled_ ? kAskCancelledMs : INT32_MAX;
      if (timed_) nap_ms = std::min(nap_ms, ms_until(deadline_));
      if (nap_ms <= 0) return absl::DeadlineExceededError(to_.text() + " did not respond in time");
      if (most_ms > 0) nap_ms = std::min(nap_ms, ms_until(until));
      if (nap_ms <= 0) return Ok();
      const int count = ::poll(sockets.data(), sockets.size(), static_cast<int>(nap_ms));
      if (count > 0) return Ok();
      if (count < 0 && errno != EINTR) return os_error(errno, "wait for", to_.text());
    }
  }

  Status broken(int error) const {
    return absl::UnavailableError(std::string(os_error(error, "communicate with", to_.text()).message()));
  }

  // A server that refuses may answer before it has read all: then its answer tells why.
  Status send(std::string_view head, std::string_view body) {
    while (!head.empty() || !body.empty()) {
      iovec pieces[] = {{const_cast<char*>(head.data()), head.size()}, {const_cast<char*>(body.data()), body.size()}};
      msghdr message{};
      message.msg_iov = pieces;
      message.msg_iovlen = std::size(pieces);
      const ssize_t sent = uninterrupted([&] { return ::sendmsg(socket_.get(), &message, MSG_NOSIGNAL); });
      if (sent >= 0) {
        const size_t of_head = std::min(head.size(), static_cast<size_t>(sent));
        head.remove_prefix(of_head);
        body.remove_prefix(static_cast<size_t>(sent) - of_head);
      } else if (errno == EPIPE || errno == ECONNRESET) {
        return Ok();
      } else if (errno != EAGAIN) {
        return broken(errno);
      } else {
        RS_RETURN_IF_ERROR(wait(POLLOUT));
      }
    }
    return Ok();
  }

  Status send_encrypted() {
    tls_.emplace(Tls::Role::kClient, [this] { return std::vector{call_.tls_key}; });
    while (!tls_->established()) {
      RS_RETURN_IF_ERROR(send(std::exchange(tls_->output(), {}), {}));
      RS_RETURN_IF_ERROR(read());
      if (ended_) return absl::UnavailableError(to_.text() + " closed the connection during the TLS handshake");
    }
    const std::string head = call_head(call_);
    tls_->encrypt(std::array<std::string_view, 2>{head, call_.body});
    return send(tls_->output(), {});
  }

  // Waits for bytes, or for their end, and adds them to the input.
  Status read() {
    for (;;) {
      const ssize_t got = uninterrupted([&] { return ::recv(socket_.get(), block_.get(), kReadBytes, 0); });
      if (got < 0 && errno == EAGAIN) {
        RS_RETURN_IF_ERROR(wait(POLLIN));
        continue;
      }
      if (got < 0) return broken(errno);
      ended_ = got == 0;
      const std::string_view bytes(block_.get(), static_cast<size_t>(got));
      if (tls_) return tls_->decrypt_all(bytes, &input_);
      input_ += bytes;
      return Ok();
    }
  }

  Status receive() {
    while (!ended_ && !done_) {
      RS_RETURN_IF_ERROR(read());
      if (ended_ || !input_.empty()) RS_RETURN_IF_ERROR(parse(&input_, ended_));
    }
    return done_ ? Ok() : absl::UnavailableError(to_.text() + " closed the connection in the middle of its response");
  }

  Status parse(std::string* input, bool end) {
    for (;;) {
      switch (parser_.feed(input, end)) {
        case HttpAnswerParser::Step::kMore:
          return Ok();
        case HttpAnswerParser::Step::kHead:
          take_head();
          break;
        case HttpAnswerParser::Step::kBody:
          RS_RETURN_IF_ERROR(take_body());
          if (done_) return Ok();
          break;
        case HttpAnswerParser::Step::kWhole:
          done_ = true;
          return Ok();
        case HttpAnswerParser::Step::kFault:
          if (end) return absl::UnavailableError(to_.text() + " closed the connection in the middle of its response");
          return absl::DataLossError(to_.text() + " sent an invalid HTTP response: " + std::string(parser_.fault()));
      }
    }
  }

  void take_head() {
    constexpr int kLeastError = 300;
    answer_ = parser_.head();
    streamed_ = reader_ && answer_.status < kLeastError;
    if (streamed_) set_deadline(call_.silence_ms);
  }

  Status take_body() {
    const std::string piece = parser_.take_body();
    if (streamed_) {
      done_ = !reader_(piece);
      set_deadline(call_.silence_ms);  // now: how long the reader took is no silence
      return Ok();
    }
    if (answer_.body.size() + piece.size() > call_.most_bytes)
      return absl::DataLossError(to_.text() + " sent a response that exceeds the size limit");
    answer_.body += piece;
    return Ok();
  }

  const Endpoint& to_;
  const HttpCall& call_;
  const HttpReader& reader_;
  const std::function<bool()>& cancelled_;
  Descriptor socket_;
  std::optional<Tls> tls_;
  const std::unique_ptr<char[]> block_ = std::make_unique_for_overwrite<char[]>(kReadBytes);
  std::string input_;   // not parsed yet
  bool ended_ = false;  // The server has closed its side.
  steady_clock::time_point deadline_;
  bool timed_ = true;
  HttpAnswerParser parser_;
  HttpAnswer answer_;
  bool streamed_ = false, done_ = false;
};
}  // namespace

StatusOr<HttpAnswer> http_call(const Endpoint& to, const HttpCall& call, const HttpReader& reader,
                               const std::function<bool()>& cancelled) {
  RS_CHECK(call.answer_ms > 0, "no call waits for ever for an answer to begin");
  StatusOr<HttpAnswer> answer = Call(to, call, reader, cancelled).run();
  if (!answer.ok()) forget_addresses(to);
  return answer;
}
}  // namespace rs::io
