#include "io/http_caller.h"

#include <array>
#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <thread>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "io/address_book.h"
#include "io/real/http_parser.h"
#include "io/real/http_text.h"
#include "io/real/sockets.h"
#include "io/real/tls.h"
#include "io/real/tls_trust.h"

namespace rs::io {
namespace {
namespace asio = boost::asio;
using Error = boost::system::error_code;
constexpr size_t kBlock = size_t{64} << 10;
constexpr size_t kHeardBytes = size_t{4} << 20;  // not taken
constexpr int kLeastError = 300;
constexpr std::chrono::milliseconds kConnectPatience{750};  // For each address of a name but the last.

class Talk;

// From the thread to the owner.
class News {
 public:
  explicit News(std::function<void()> wake) : wake_(std::move(wake)) {}

  void put(HttpHeard heard) {
    {
      std::lock_guard lock(mutex_);
      bytes_ += heard.body.size();
      heard_.push_back(std::move(heard));
    }
    wake_();
  }
  bool has_room() {  // false: take() will say that somebody waits
    std::lock_guard lock(mutex_);
    waits_ = bytes_ >= kHeardBytes;
    return !waits_;
  }
  std::vector<HttpHeard> take(bool* waits) {
    std::lock_guard lock(mutex_);
    bytes_ = 0;
    *waits = std::exchange(waits_, false);
    return std::exchange(heard_, {});
  }

 private:
  const std::function<void()> wake_;
  std::mutex mutex_;  // guards what follows
  std::vector<HttpHeard> heard_;
  size_t bytes_ = 0;
  bool waits_ = false;
};

struct Exchange {  // what all calls share
  asio::io_context context{1};
  News news;
  // The thread's own.
  std::map<HttpCallId, std::shared_ptr<Talk>> talks;
  std::set<HttpCallId> paused;
  AddressBook* book = nullptr;
};

class Talk : public std::enable_shared_from_this<Talk> {  // shared: a handler of Asio keeps it until it has run
 public:
  Talk(Exchange* exchange, HttpCallId id, const Endpoint& to, HttpCall call, HttpForm form,
       std::shared_ptr<const TlsTrust> trust)
      : exchange_(*exchange),
        id_(id),
        to_(to),
        call_(std::move(call)),
        form_(form),
        trust_(std::move(trust)),
        socket_(exchange->context),
        timer_(exchange->context),
        connect_timer_(exchange->context) {}

  void begin() {
    expect_within(call_.answer_ms);
    addresses_ = exchange_.book->find(to_);
    if (!addresses_.empty()) connect();
  }

  void resolved(const Resolved& result) {
    if (over_ || !addresses_.empty() || result.name != to_) return;
    if (!result.addresses.ok()) return fail(absl::UnavailableError(result.addresses.status().message()));
    addresses_ = exchange_.book->find(to_);
    connect();
  }

  void read() {
    if (!exchange_.news.has_room()) {
      exchange_.paused.insert(id_);
      return;
    }
    socket_.async_read_some(asio::buffer(block_), [self = shared_from_this()](const Error& error, size_t bytes) {
      if (self->over_) return;
      if (error && error != asio::error::eof) return self->fail(absl::UnavailableError("read: " + error.message()));
      self->received({self->block_.data(), bytes}, error == asio::error::eof);
      if (!self->over_) self->read();
    });
  }

  void end() {
    over_ = true;
    timer_.cancel();
    connect_timer_.cancel();
    Error ignored;  // it is closed whatever close says
    socket_.close(ignored);
    exchange_.paused.erase(id_);
    exchange_.talks.erase(id_);
  }

 private:
  void connect() {
    RS_CHECK(!addresses_.empty() && !tls_, "an address is left, and nothing has been sent");
    if (addresses_.size() > 1) abandon_address_if_silent();
    const SocketAddress address(addresses_.front());
    socket_.async_connect({address.get(), address.length}, [self = shared_from_this()](const Error& error) {
      if (!self->over_) error ? self->try_next_address(error) : self->connected();
    });
  }

  // Cancelling makes the pending connect fail, and so leads to the next address.
  void abandon_address_if_silent() {
    connect_timer_.expires_after(kConnectPatience);
    connect_timer_.async_wait([self = shared_from_this(), left = addresses_.size()](const Error& error) {
      Error ignored;
      if (!error && !self->connected_ && self->addresses_.size() == left) self->socket_.cancel(ignored);
    });
  }

  void try_next_address(const Error& error) {
    if (addresses_.size() == 1) return fail(absl::UnavailableError("connect: " + error.message()));
    exchange_.book->failed(to_, addresses_.front());
    addresses_.erase(addresses_.begin());
    Error ignored;
    socket_.close(ignored);
    connect();
  }

  void connected() {
    connected_ = true;
    Error ignored;  // A Unix socket has no delay to switch off.
    socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
    request_ = call_head(call_, to_.is_name() || trust_ ? to_.text() : "localhost") + call_.body;
    if (trust_) tls_.emplace(trust_->new_connection(to_));
    write();
    read();
  }

  // A server may refuse a request before it has read all of it, so write errors are ignored: the response decides.
  void write() {
    if (tls_ && tls_->established() && !request_.empty())
      tls_->encrypt(std::array<std::string_view, 1>{std::exchange(request_, {})});
    std::string& output = tls_ ? tls_->output() : request_;
    if (output.empty() || !writing_.empty()) return;
    writing_ = std::exchange(output, {});
    asio::async_write(socket_, asio::buffer(writing_), [self = shared_from_this()](const Error& error, size_t) {
      if (error || self->over_) return;
      self->writing_.clear();
      self->write();
    });
  }

  void received(std::string_view bytes, bool end_of_input) {
    if (!tls_) {
      input_ += bytes;
      return parse(end_of_input);
    }
    const Status decrypted = tls_->decrypt_all(bytes, &input_);
    end_of_input |= absl::IsUnavailable(decrypted);  // The server has sent its closing alert.
    if (end_of_input && !request_.empty())
      return fail(absl::UnavailableError("connection closed during the TLS handshake; the server may not use TLS"));
    write();
    parse(end_of_input);
    if (!over_ && !decrypted.ok()) fail(decrypted);
  }

  void expect_within(int64_t ms) {  // 0: for ever
    timer_.cancel();
    const uint64_t wait = ++waits_;  // one that was cancelled too late says nothing any more
    if (ms == 0) return;
    timer_.expires_after(std::chrono::milliseconds(ms));
    timer_.async_wait([self = shared_from_this(), wait](const Error& error) {
      if (error || self->over_ || self->waits_ != wait) return;
      self->fail(absl::DeadlineExceededError(self->addresses_.empty() ? "the name lookup timed out" : "timed out"));
    });
  }

  void fail(Status why) {
    if (!addresses_.empty()) exchange_.book->failed(to_, addresses_.front());
    exchange_.news.put({id_, std::move(why), answer_.status, {}, true});
    end();
  }

  void finish() {
    exchange_.news.put({id_, Ok(), answer_.status, std::move(answer_.body), true});
    end();
  }

  void parse(bool end_of_input) {
    while (!over_) {
      switch (parser_.feed(&input_, end_of_input)) {
        case HttpAnswerParser::Step::kMore:
          if (end_of_input) fail(absl::UnavailableError("connection closed in the middle of the response"));
          return;
        case HttpAnswerParser::Step::kHead:
          answer_ = parser_.head();
          streamed_ = form_ == HttpForm::kStreamed && answer_.status < kLeastError;
          if (streamed_) expect_within(call_.silence_ms);
          break;
        case HttpAnswerParser::Step::kBody:
          take_body();
          break;
        case HttpAnswerParser::Step::kWhole:
          return finish();
        case HttpAnswerParser::Step::kFault:
          if (end_of_input) return fail(absl::UnavailableError("connection closed in the middle of the response"));
          return fail(absl::DataLossError("invalid HTTP response: " + std::string(parser_.fault())));
      }
    }
  }

  void take_body() {
    std::string piece = parser_.take_body();
    if (streamed_) {
      exchange_.news.put({id_, Ok(), answer_.status, std::move(piece), false});
      return expect_within(call_.silence_ms);
    }
    answer_.body += piece;
    if (answer_.body.size() > call_.most_bytes) fail(absl::DataLossError("the response exceeds the size limit"));
  }

  Exchange& exchange_;
  const HttpCallId id_;
  const Endpoint to_;
  const HttpCall call_;
  const HttpForm form_;
  const std::shared_ptr<const TlsTrust> trust_;  // Null: plain HTTP.
  std::vector<Endpoint> addresses_;  // The one in use, then those not tried yet. Empty while the name is looked up.
  std::optional<Tls> tls_;
  std::string request_, writing_;
  asio::generic::stream_protocol::socket socket_;
  asio::steady_timer timer_, connect_timer_;
  HttpAnswerParser parser_;
  HttpAnswer answer_;
  std::string input_;
  std::vector<char> block_ = std::vector<char>(kBlock);
  uint64_t waits_ = 0;
  bool connected_ = false, streamed_ = false, over_ = false;
};

class RealHttpCaller final : public HttpCaller {
 public:
  RealHttpCaller(std::function<void()> wake, TrustSource trust)
      : trust_(std::move(trust)),
        exchange_{.news = News(std::move(wake)), .book = &book_},
        work_(asio::make_work_guard(exchange_.context)),
        thread_([this] { exchange_.context.run(); }) {}
  ~RealHttpCaller() override {
    exchange_.context.stop();
    thread_.join();
    exchange_.talks.clear();  // before the context that they are of
  }

  HttpCallId call(const Endpoint& to, HttpCall call, HttpForm form) override {
    RS_CHECK(call.answer_ms > 0, "no call waits for ever for an answer to begin");
    last_ = last_.next();
    const std::shared_ptr<const TlsTrust> trust = trust_ ? trust_() : nullptr;
    RS_CHECK(!trust_ || trust, "a caller that uses TLS never falls back to plain HTTP");
    asio::post(exchange_.context, [this, id = last_, to, call = std::move(call), form, trust]() mutable {
      const auto talk = std::make_shared<Talk>(&exchange_, id, to, std::move(call), form, trust);
      exchange_.talks[id] = talk;
      talk->begin();
    });
    open_.insert(last_);
    return last_;
  }

  void hang_up(HttpCallId id) override {
    if (open_.erase(id) == 0) return;
    asio::post(exchange_.context, [this, id] {
      if (const auto talk = exchange_.talks.find(id); talk != exchange_.talks.end())
        std::shared_ptr<Talk>(talk->second)->end();
    });
  }

  std::vector<HttpHeard> take() override {
    bool waits = false;
    std::vector<HttpHeard> news = exchange_.news.take(&waits);
    if (waits) asio::post(exchange_.context, [this] { resume(); });
    std::erase_if(news, [this](const HttpHeard& heard) { return open_.count(heard.id) == 0; });
    for (const HttpHeard& heard : news)
      if (heard.last) open_.erase(heard.id);
    return news;
  }

 private:
  void resume() {
    for (const HttpCallId id : std::exchange(exchange_.paused, {})) exchange_.talks.at(id)->read();
  }

  void take_addresses() {
    for (const Resolved& result : book_.take())
      for (const auto& [id, talk] : std::map(exchange_.talks)) talk->resolved(result);  // A talk may remove itself.
  }

  const TrustSource trust_;
  Exchange exchange_;
  // After exchange_, because it posts to the context until it is destroyed.
  const std::unique_ptr<Resolver> resolver_ =
      real_resolver([this] { asio::post(exchange_.context, [this] { take_addresses(); }); });
  AddressBook book_{resolver_.get()};
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  HttpCallId last_;
  std::set<HttpCallId> open_;  // of which more is to be heard
  std::thread thread_;         // last: it uses all the others
};
}  // namespace

std::unique_ptr<HttpCaller> real_http_caller(std::function<void()> wake, TrustSource trust) {
  RS_CHECK(wake, "the owner hears when there is something to take");
  return std::make_unique<RealHttpCaller>(std::move(wake), std::move(trust));
}
}  // namespace rs::io
