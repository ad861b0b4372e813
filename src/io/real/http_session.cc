#include "io/real/http_session.h"

#include <sys/socket.h>

#include <array>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>

#include "base/check.h"
#include "io/address.h"
#include "io/real/http_gate.h"
#include "io/real/http_parser.h"
#include "io/real/http_text.h"
#include "io/real/tls.h"

namespace rs::io {
namespace {
namespace asio = boost::asio;
using ErrorCode = boost::system::error_code;
using AsioSocket = asio::generic::stream_protocol::socket;
constexpr int64_t kPartingMs = 2'000;
constexpr int kTimeout = 408, kBadRequest = 400;
constexpr size_t kLongBody = size_t{32} << 10;   // it is read to where it stays, without the parser
constexpr size_t kBodyStep = size_t{256} << 10;  // memory is taken as the bytes come

void count(HttpMetrics::Counter* counter, uint64_t n = 1) { counter->fetch_add(n, std::memory_order_relaxed); }

class RealSession final : public HttpSession, public std::enable_shared_from_this<RealSession> {
 public:
  RealSession(const HttpHouse& house, const Endpoint& at, std::shared_ptr<void> place)
      : house_(house),
        socket_(house.context),
        deadline_(house.context),
        same_user_(at.kind == Endpoint::Kind::kUnix),
        remote_(is_remote(at)),
        place_(std::move(place)),
        parser_(house.options.limits.header_bytes) {}
  void start(Descriptor socket);

  void answer(const HttpAnswer& whole) override;
  void begin(const HttpAnswer& head) override;
  void write(std::string bytes) override;
  void finish() override;
  void cut() override;
  bool is_stranger() const override { return (tls_ || remote_) && !known_ && state_ != State::kClosed; }
  void give_way() override {
    if (is_stranger() || (state_ == State::kReading && !begun_)) close();
  }

 private:
  enum class State {
    kReading,    // a request, or nothing yet
    kWaiting,    // for the owner's answer
    kAnswering,  // its head is written
    kParting,    // the last answer is written; what still comes is thrown away, so that it arrives
    kClosed,
  };

  void next_request();
  void read();
  void on_read(size_t bytes);
  void choose_transport(char first_byte);
  bool take_input(std::string_view bytes);
  bool begin_body();
  void read_body();
  void advance();
  bool accept_head();
  void ask(bool with_body = true);
  void refuse(int status, std::string_view why);
  void send(std::string_view bytes, size_t counted);
  void flush();
  void on_written(size_t counted);
  void end_answer();
  void part();
  void set_deadline(int64_t ms);
  void clear_deadline();
  void on_deadline();
  void close();

  const HttpHouse house_;
  AsioSocket socket_;
  asio::steady_timer deadline_;
  uint64_t deadline_number_ = 0;  // a timer that fires may be one that was replaced
  const bool same_user_, remote_;
  std::shared_ptr<void> place_;
  std::optional<Tls> tls_;  // If it is set, out_ and writing_ hold records.
  bool heard_ = false;      // The first byte has arrived, and has decided whether there is TLS.
  bool known_ = false;      // The client has proved a key, or its latest request had valid credentials.
  bool owes_close_notify_ = false;

  State state_ = State::kReading;
  HttpRequestParser parser_;
  ExchangeId exchange_;
  bool begun_ = false;    // something of the next request is there
  bool reading_ = false;  // a read is under way
  std::array<char, 16 << 10> block_;
  std::string input_;                        // not parsed yet
  std::string body_;                         // a long one that comes
  size_t body_bytes_ = 0, body_length_ = 0;  // that are there, and that the head has promised; 0: there is none

  bool keep_alive_ = true;  // behind this answer
  bool chunked_ = false;
  bool head_only_ = false;     // The request is HEAD, so no byte of a body is sent (RFC 9110, 9.3.2).
  bool last_ = false;          // all of the answer is in out_
  std::string out_, writing_;  // what waits, and what the system is to take
  size_t out_counted_ = 0;     // bytes of out_ that the exchanges counts
};

void RealSession::start(Descriptor socket) {
  ErrorCode error;
  socket_.assign(AsioSocket::protocol_type(AF_UNSPEC, 0), socket.get(), error);
  if (error) return;  // the system can watch no more
  socket.release();
  begun_ = true;  // who connects has something to ask
  set_deadline(house_.options.limits.header_ms);
  read();
}

void RealSession::next_request() {
  state_ = State::kReading;
  parser_ = HttpRequestParser(house_.options.limits.header_bytes);
  exchange_ = {};
  last_ = false;
  head_only_ = false;
  begun_ = !input_.empty();
  set_deadline(begun_ ? house_.options.limits.header_ms : house_.options.limits.idle_ms);
  if (begun_) advance();
  read();
}

void RealSession::read() {
  if (reading_ || state_ == State::kClosed) return;
  // While an answer is under way no more than the next head is taken in.
  const bool busy = state_ == State::kWaiting || state_ == State::kAnswering;
  if (busy && input_.size() >= house_.options.limits.header_bytes) return;
  reading_ = true;
  if (body_length_ > 0) return read_body();
  socket_.async_read_some(asio::buffer(block_), [self = shared_from_this()](const ErrorCode& error, size_t bytes) {
    self->reading_ = false;
    if (error) return self->close();
    self->on_read(bytes);
  });
}

void RealSession::on_read(size_t bytes) {
  count(&house_.metrics.received_bytes, bytes);
  if (state_ == State::kClosed) return;
  if (!std::exchange(heard_, true)) choose_transport(block_[0]);
  if (state_ != State::kParting && !take_input({block_.data(), bytes})) return close();
  if (state_ == State::kReading && !input_.empty()) {
    if (!begun_) set_deadline(house_.options.limits.header_ms);
    begun_ = true;
    advance();
  }
  read();
}

// A TLS connection starts with a handshake record, whose first byte cannot start an HTTP request.
void RealSession::choose_transport(char first_byte) {
  constexpr char kHandshakeRecord = 0x16;
  if (first_byte == kHandshakeRecord && !same_user_ && house_.options.tls_keys) {
    tls_.emplace(Tls::Role::kServer, house_.options.tls_keys);
    const auto certificate = house_.options.certificate ? house_.options.certificate() : nullptr;
    if (certificate) tls_->offer(certificate);
  } else if (remote_) {
    refuse(kBadRequest, "this address requires TLS: use https://");
  }
}

// Returns false if TLS has failed.
bool RealSession::take_input(std::string_view bytes) {
  if (!tls_) {
    RS_CHECK(!remote_ || !keep_alive_, "plain text from the network is refused before it is parsed");
    input_ += bytes;
    return true;
  }
  const bool handshaking = !tls_->established();
  const Status status = tls_->decrypt_all(bytes, &input_);
  if (!handshaking) return status.ok();
  const std::string reply = std::exchange(tls_->output(), {});
  if (!status.ok()) {
    count(&house_.metrics.turned_away);
    // The alert tells the client why. It is lost only if the client has stopped reading.
    if (writing_.empty()) ::send(socket_.native_handle(), reply.data(), reply.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    return false;
  }
  known_ = tls_->has_shared_key();
  owes_close_notify_ = tls_->established() && !known_;  // Released clients with a key treat it as an error.
  out_ += reply;
  flush();
  return true;
}

// False: the parser takes it.
bool RealSession::begin_body() {
  const size_t length = parser_.body_length().value_or(0);
  if (tls_ || length < kLongBody || input_.size() >= length) return false;
  body_length_ = length;
  body_bytes_ = input_.size();
  body_.reserve(length);
  body_.append(input_);
  input_.clear();
  return true;
}

void RealSession::read_body() {
  if (body_bytes_ == body_.size()) body_.resize(std::min(body_length_, body_bytes_ + kBodyStep));
  const auto room = asio::buffer(body_.data() + body_bytes_, body_.size() - body_bytes_);
  socket_.async_read_some(room, [self = shared_from_this()](const ErrorCode& error, size_t bytes) {
    self->reading_ = false;
    if (error) return self->close();
    count(&self->house_.metrics.received_bytes, bytes);
    if (self->state_ != State::kReading) return self->read();  // it was refused meanwhile
    self->body_bytes_ += bytes;
    if (self->body_bytes_ == self->body_length_) self->ask();
    self->read();
  });
}

void RealSession::advance() {
  RS_CHECK(state_ == State::kReading, "one request at a time");
  for (;;) {
    switch (parser_.feed(&input_)) {
      case HttpRequestParser::Step::kMore:
        return;
      case HttpRequestParser::Step::kFault:
        return refuse(parser_.fault().status, parser_.fault().why);
      case HttpRequestParser::Step::kHead:
        if (!accept_head() || begin_body()) return;
        break;
      case HttpRequestParser::Step::kWhole:
        return ask();
    }
  }
}

bool RealSession::accept_head() {
  const HttpRequest& head = parser_.head();
  head_only_ = head.method == "HEAD";
  if (tls_) known_ = tls_->has_shared_key() || house_.options.is_known(head);
  const HttpTransport transport{
      .needs_host = parser_.is_http11(), .encrypted = tls_.has_value(), .hosts = house_.options.hosts};
  if (const Status status = admit(head, house_.options.origins, transport); !status.ok()) {
    refuse(absl::IsPermissionDenied(status) ? kForbidden : kBadRequest, std::string(status.message()));
    return false;
  }
  if (!parser_.expect_body(house_.options.body_bound(head.method, head.target))) {
    refuse(parser_.fault().status, parser_.fault().why);
    return false;
  }
  const bool chunked = !find_header(head.headers, "transfer-encoding").empty();
  if (tls_ && !known_ && (chunked || parser_.body_length().value_or(0) > house_.options.limits.stranger_body_bytes)) {
    ask(false);
    return false;
  }
  set_deadline(house_.options.limits.body_ms);
  if (parser_.expects_continue()) send(kContinueText, 0);  // RFC 9110, 10.1.1
  return true;
}

void RealSession::ask(bool with_body) {
  keep_alive_ = with_body && parser_.keep_alive() && !(tls_ && tls_->key_was_retired());
  chunked_ = parser_.is_http11();
  HttpRequest request = body_length_ > 0 || !with_body ? parser_.take_head() : parser_.take();
  if (std::exchange(body_length_, 0) > 0) request.body = std::exchange(body_, {});
  request.same_user = same_user_;
  request.stranger = tls_ && !known_;
  state_ = State::kWaiting;
  clear_deadline();
  count(&house_.metrics.requests);
  exchange_ = house_.exchanges.open(shared_from_this(), std::move(request));
}

void RealSession::refuse(int status, std::string_view why) {
  count(&house_.metrics.rejected);
  keep_alive_ = false;
  state_ = State::kWaiting;
  answer(refusal(status, why));
}

void RealSession::answer(const HttpAnswer& whole) {
  if (state_ != State::kWaiting) return;
  state_ = State::kAnswering;
  last_ = true;
  std::string bytes = head_text(whole, BodyForm::kLength, keep_alive_);
  if (!head_only_) bytes += whole.body;
  send(bytes, 0);
}

void RealSession::begin(const HttpAnswer& head) {
  if (state_ != State::kWaiting) return;
  state_ = State::kAnswering;
  keep_alive_ = keep_alive_ && chunked_;
  std::string bytes = head_text(head, chunked_ ? BodyForm::kChunks : BodyForm::kUntilClose, keep_alive_);
  if (!head.body.empty() && !head_only_) bytes += chunked_ ? chunk_text(head.body) : head.body;
  send(bytes, 0);
}

void RealSession::write(std::string bytes) {
  if (state_ != State::kAnswering) return;
  if (head_only_) return house_.exchanges.sent(exchange_, bytes.size());
  send(chunked_ ? chunk_text(bytes) : bytes, bytes.size());
}

void RealSession::finish() {
  if (state_ != State::kAnswering) return;
  last_ = true;
  send(chunked_ && !head_only_ ? kLastChunk : "", 0);
}

// Without the last chunk a reader knows that something is missing. An answer without chunks (HTTP/1.0) ends by a reset.
void RealSession::cut() {
  if (state_ != State::kAnswering) return;
  RS_CHECK(!last_, "an answer is finished, or cut");
  if (!chunked_) {
    ErrorCode ignored;
    socket_.set_option(asio::socket_base::linger(true, 0), ignored);
    return close();
  }
  keep_alive_ = false;
  owes_close_notify_ = false;
  last_ = true;
  flush();
}

void RealSession::send(std::string_view bytes, size_t counted) {
  if (tls_) {
    tls_->encrypt({&bytes, 1});
    out_ += tls_->output();
    tls_->output().clear();
  } else {
    out_ += bytes;
  }
  out_counted_ += counted;
  flush();
}

void RealSession::flush() {
  if (!writing_.empty() || state_ == State::kClosed) return;
  if (out_.empty()) {
    if (last_) end_answer();
    return;
  }
  writing_ = std::exchange(out_, {});
  const size_t counted = std::exchange(out_counted_, 0);
  // The handshake and "100 Continue" are written while the deadline of the request runs.
  if (state_ != State::kReading) set_deadline(house_.options.limits.reader_ms);
  asio::async_write(socket_, asio::buffer(writing_),
                    [self = shared_from_this(), counted](const ErrorCode& error, size_t bytes) {
                      count(&self->house_.metrics.sent_bytes, bytes);
                      if (error) return self->close();
                      self->on_written(counted);
                    });
}

void RealSession::on_written(size_t counted) {
  if (state_ == State::kClosed) return;
  writing_.clear();
  if (state_ != State::kReading) clear_deadline();
  house_.exchanges.sent(exchange_, counted);
  flush();
}

void RealSession::end_answer() {
  RS_CHECK(state_ == State::kAnswering && last_, "an answer ends once");
  if (keep_alive_) return next_request();
  if (!std::exchange(owes_close_notify_, false)) return part();
  tls_->close();
  out_ = std::exchange(tls_->output(), {});
  flush();
}

// A close with unread input would reset the connection, and take the answer with it.
void RealSession::part() {
  state_ = State::kParting;
  input_.clear();
  ErrorCode ignored;
  socket_.shutdown(AsioSocket::shutdown_send, ignored);
  set_deadline(kPartingMs);
  read();
}

void RealSession::set_deadline(int64_t ms) {
  deadline_.expires_after(std::chrono::milliseconds(ms));
  deadline_.async_wait([weak = weak_from_this(), number = ++deadline_number_](const ErrorCode& error) {
    const std::shared_ptr<RealSession> self = weak.lock();
    if (!error && self && self->deadline_number_ == number) self->on_deadline();
  });
}

void RealSession::clear_deadline() {
  deadline_.cancel();
  ++deadline_number_;
}

void RealSession::on_deadline() {
  if (state_ == State::kClosed) return;
  if (state_ != State::kParting) count(&house_.metrics.timeouts);
  if ((tls_ || remote_) && !(tls_ && tls_->established())) return close();
  if (state_ == State::kReading && begun_) return refuse(kTimeout, "timed out waiting for the request");
  close();
}

void RealSession::close() {
  if (state_ == State::kClosed) return;
  state_ = State::kClosed;
  if (exchange_.value != 0) house_.exchanges.gone(exchange_);
  deadline_.cancel();
  ErrorCode ignored;
  socket_.close(ignored);
  place_.reset();
}
}  // namespace

std::weak_ptr<HttpSession> start_session(const HttpHouse& house, Descriptor socket, const Endpoint& at,
                                         std::shared_ptr<void> place) {
  const auto session = std::make_shared<RealSession>(house, at, std::move(place));
  session->start(std::move(socket));
  return session;
}
}  // namespace rs::io
