#include "io/http_caller.h"

#include <sys/eventfd.h>

#include <map>
#include <mutex>
#include <set>
#include <thread>

#include "base/check.h"
#include "io/address_book.h"
#include "io/real/http_client.h"

namespace rs::io {
namespace {
class RealHttpCaller final : public HttpCaller {
 public:
  RealHttpCaller(std::function<void()> wake, TrustSource trust) : wake_(std::move(wake)), trust_(std::move(trust)) {}
  ~RealHttpCaller() override {
    tell_thread([this] { stopping_ = true; });
    thread_.join();
  }

  HttpCallId call(const Endpoint& to, HttpCall request, HttpForm form) override {
    last_ = last_.next();
    std::unique_ptr<Call> call(new Call{std::move(request), trust_ ? trust_() : nullptr, {}});
    RS_CHECK(!trust_ || call->trust, "a caller that uses TLS never falls back to plain HTTP");
    const HttpReader reader = [this, id = last_, &transfer = call->transfer](std::string_view piece) {
      report({id, Ok(), transfer->answer().status, std::string(piece), false});
      return true;
    };
    call->transfer.emplace(to, call->request, to.is_name() || trust_ ? to.text() : "localhost",
                           form == HttpForm::kStreamed ? reader : nullptr, call->trust.get());
    tell_thread([&] { changes_[last_] = std::move(call); });
    open_.insert(last_);
    return last_;
  }

  void hang_up(HttpCallId id) override {
    if (open_.erase(id) > 0) tell_thread([&] { changes_[id] = nullptr; });
  }

  std::vector<HttpHeard> take() override {
    const std::lock_guard lock(mutex_);
    if (std::exchange(heard_bytes_, 0) >= kMostHeardBytes) ring();
    std::erase_if(heard_, [this](const HttpHeard& heard) { return !open_.contains(heard.id); });
    for (const HttpHeard& heard : heard_)
      if (heard.last) open_.erase(heard.id);
    return std::exchange(heard_, {});
  }

 private:
  static constexpr size_t kMostHeardBytes = size_t{4} << 20;  // Beyond this, the thread waits for take().
  struct Call {
    HttpCall request;
    std::shared_ptr<const TlsTrust> trust;  // Null for plain HTTP.
    std::optional<HttpTransfer> transfer;
  };
  using Calls = std::map<HttpCallId, std::unique_ptr<Call>>;

  void ring() const { ::eventfd_write(bell_.get(), 1); }

  void tell_thread(const std::function<void()>& change) {
    const std::lock_guard lock(mutex_);
    change();
    ring();
  }

  void report(HttpHeard heard) {
    {
      const std::lock_guard lock(mutex_);
      heard_bytes_ += heard.body.size();
      heard_.push_back(std::move(heard));
    }
    wake_();
  }

  void run() {
    RS_CHECK(bell_.valid(), "the process can open a descriptor");
    Calls calls;
    for (eventfd_t rings = 0;; ::eventfd_read(bell_.get(), &rings)) {
      std::unique_lock lock(mutex_);
      if (stopping_) return;
      for (auto& [id, call] : std::exchange(changes_, {})) calls[id] = std::move(call);
      const bool has_room = heard_bytes_ < kMostHeardBytes;
      lock.unlock();
      const std::vector<Resolved> lookups = book_.take();
      std::erase_if(calls, [&](const auto& each) {
        return !each.second || (has_room && advance(each.first, &*each.second->transfer, lookups));
      });
      std::vector<pollfd> sockets = {{bell_.get(), POLLIN, 0}};
      HttpTransfer::Time until = HttpTransfer::Time::max();
      for (const auto& [id, call] : calls)
        if (has_room) until = std::min(until, call->transfer->watch(&sockets));
      await_sockets(sockets, until).IgnoreError();  // Each transfer finds out for itself what it can do.
    }
  }

  // Returns true if the call has ended.
  bool advance(HttpCallId id, HttpTransfer* transfer, const std::vector<Resolved>& lookups) {
    const Endpoint& to = transfer->server();
    const std::optional<Dialer>& dialer = transfer->dialer();
    if (!dialer)
      if (std::vector<Endpoint> known = book_.find(to); !known.empty()) transfer->dial(std::move(known));
    Status status;  // A failed lookup ends only a call that has no address to dial.
    for (const Resolved& lookup : lookups)
      if (!dialer && lookup.name == to) status = lookup.addresses.status();
    if (status.ok()) status = transfer->advance(buffer_);
    if (status.ok() && !transfer->done()) return false;
    const size_t failed = dialer ? dialer->winner() + !status.ok() : 0;
    for (size_t i = 0; i < failed; ++i) book_.failed(to, dialer->addresses()[i]);
    // The owner must not mistake a local error, such as a lack of permission, for a verdict of the server.
    if (!transfer->connected() && !absl::IsDeadlineExceeded(status)) status = absl::UnavailableError(status.message());
    report({id, status, transfer->answer().status, status.ok() ? std::move(transfer->answer().body) : "", true});
    return true;
  }

  const std::function<void()> wake_;
  const TrustSource trust_;
  const Descriptor bell_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};  // Wakes the thread.

  // The owner's members.
  HttpCallId last_;
  std::set<HttpCallId> open_;  // The calls whose end take() has yet to return.

  std::mutex mutex_;  // Guards the members of this group.
  Calls changes_;     // New calls, and null for those to hang up.
  std::vector<HttpHeard> heard_;
  size_t heard_bytes_ = 0;
  bool stopping_ = false;

  // The thread's members.
  const std::unique_ptr<Resolver> resolver_ = real_resolver([this] { ring(); });
  AddressBook book_{resolver_.get()};
  std::vector<char> buffer_ = std::vector<char>(HttpTransfer::kBufferBytes);
  std::thread thread_{[this] { run(); }};  // It is last because it uses the other members.
};
}  // namespace

std::unique_ptr<HttpCaller> real_http_caller(std::function<void()> wake, TrustSource trust) {
  RS_CHECK(wake, "the owner is told when there is something to take");
  return std::make_unique<RealHttpCaller>(std::move(wake), std::move(trust));
}
}  // namespace rs::io
