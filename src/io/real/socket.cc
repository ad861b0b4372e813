#include "io/real/socket.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <atomic>
#include <list>
#include <thread>
#include <vector>

#include "base/check.h"
#include "base/time.h"
#include "io/address.h"
#include "io/real/open_file.h"
#include "io/real/os_error.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "io/real/sockets.h"

namespace rs::io {
namespace {
constexpr size_t kSocketPieceBytes = 64u << 10;
constexpr int kRelayCheckMs = 100;

Status socket_ended() { return absl::UnavailableError("the connection has ended"); }

Descriptor copy_of_descriptor(int descriptor) {
  return Descriptor(::fcntl(descriptor, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
}

Status await_socket(int descriptor, short events, int64_t wait_ms) {
  pollfd wanted{descriptor, events, 0};
  const int ready = uninterrupted([&] { return ::poll(&wanted, 1, static_cast<int>(wait_ms)); });
  return ready > 0 ? Ok() : absl::DeadlineExceededError("the other end of the connection is silent");
}

// Replies are short and awaited. Probes end the connection of a peer whose machine has vanished.
void tune_socket(int descriptor) {
  const int on = 1, idle_seconds = 60, probe_seconds = 10;
  ::setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::setsockopt(descriptor, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  ::setsockopt(descriptor, IPPROTO_TCP, TCP_KEEPIDLE, &idle_seconds, sizeof idle_seconds);
  ::setsockopt(descriptor, IPPROTO_TCP, TCP_KEEPINTVL, &probe_seconds, sizeof probe_seconds);
}
}  // namespace

StatusOr<Socket> Socket::dial(const Endpoint& to, int64_t wait_ms) {
  RS_ASSIGN_OR_RETURN(descriptor, dialled_socket(to));
  RS_RETURN_IF_ERROR(await_socket(descriptor.get(), POLLOUT, wait_ms));
  int error = 0;
  socklen_t size = sizeof error;
  if (::getsockopt(descriptor.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0 || error != 0) return socket_ended();
  ::fcntl(descriptor.get(), F_SETFL, 0);
  tune_socket(descriptor.get());
  return Socket(std::move(descriptor));
}

StatusOr<std::pair<Socket, Socket>> Socket::pair() {
  std::array<int, 2> ends = {};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return os_error(errno, "create", "a socket");
  return std::pair(Socket(Descriptor(ends[0])), Socket(Descriptor(ends[1])));
}

Status Socket::receive(std::string* to, int64_t wait_ms) {
  if (!early_.empty()) {
    *to += std::exchange(early_, {});
    return Ok();
  }
  if (wait_ms >= 0) RS_RETURN_IF_ERROR(await_socket(descriptor_.get(), POLLIN, wait_ms));
  std::array<char, kSocketPieceBytes> piece;
  const ssize_t size = uninterrupted([&] { return ::recv(descriptor_.get(), piece.data(), piece.size(), 0); });
  if (size <= 0) return socket_ended();
  const std::string_view wire(piece.data(), static_cast<size_t>(size));
  if (tls_) return tls_->decrypt_all(wire, to);
  to->append(wire);
  return Ok();
}

void Socket::encode(std::string_view bytes, std::string* wire) {
  if (!tls_) return void(wire->append(bytes));
  if (tls_->established() && !bytes.empty()) tls_->encrypt({&bytes, 1});
  *wire += std::exchange(tls_->output(), {});
}

Status Socket::send_wire(std::string_view wire, int64_t wait_ms) {
  while (!wire.empty()) {
    const ssize_t sent = ::send(descriptor_.get(), wire.data(), wire.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN && errno != EINTR) return socket_ended();
    if (sent < 0) RS_RETURN_IF_ERROR(await_socket(descriptor_.get(), POLLOUT, wait_ms));
    if (sent > 0) wire.remove_prefix(static_cast<size_t>(sent));
  }
  return Ok();
}

Status Socket::send(std::string_view bytes, int64_t wait_ms) {
  if (!tls_) return send_wire(bytes, wait_ms);
  std::string wire;
  encode(bytes, &wire);
  return send_wire(wire, wait_ms);
}

Status Socket::start_tls(std::unique_ptr<Tls> tls, int64_t wait_ms) {
  RS_CHECK(!tls_ && tls, "a connection has one handshake");
  tls_ = std::move(tls);
  const std::unique_ptr<Clock> clock = real_clock();
  const int64_t until_ns = clock->now_ns() + wait_ms * kMillisecond;
  const auto left_ms = [&] { return std::max<int64_t>(until_ns - clock->now_ns(), 0) / kMillisecond; };
  std::string early;
  Status status = send("", left_ms());
  while (status.ok() && !tls_->established()) {
    status = left_ms() > 0 ? receive(&early, left_ms()) : absl::DeadlineExceededError("the handshake took too long");
    status.Update(send("", left_ms()));
  }
  early_ = std::move(early);
  return status;
}

// Closing a socket with unread input resets the connection, and the peer may then lose the last message.
void Socket::finish() {
  constexpr int kPieces = 32, kPieceMs = 20;
  if (tls_ && tls_->established()) tls_->close();
  send("", 0).IgnoreError();
  ::shutdown(descriptor_.get(), SHUT_WR);
  tls_.reset();
  std::string ignored;
  for (int piece = 0; piece < kPieces && receive(&ignored, kPieceMs).ok(); ++piece) ignored.clear();
}

bool Socket::has_peer() const {
  pollfd end{.fd = descriptor_.get(), .events = POLLRDHUP, .revents = 0};
  return ::poll(&end, 1, 0) <= 0;
}

StatusOr<char> Socket::peek(int64_t wait_ms) {
  RS_RETURN_IF_ERROR(await_socket(descriptor_.get(), POLLIN, wait_ms));
  char byte = 0;
  if (uninterrupted([&] { return ::recv(descriptor_.get(), &byte, 1, MSG_PEEK); }) <= 0) return socket_ended();
  return byte;
}

bool Socket::is_loopback() const {
  SocketAddress own;
  if (::getsockname(descriptor_.get(), reinterpret_cast<sockaddr*>(&own.storage), &own.length) != 0) return false;
  const Endpoint address = own.endpoint();
  return !is_remote(address) || address.host.starts_with("::ffff:127.");
}

Socket Socket::of_stdin() { return Socket(copy_of_descriptor(STDIN_FILENO)); }
Socket Socket::copy() const { return Socket(copy_of_descriptor(descriptor_.get())); }

std::unique_ptr<File> Socket::duplicate() const {
  return std::make_unique<OpenFile>(copy_of_descriptor(descriptor_.get()), "a connection", OpenFile::Access::kInOrder,
                                    0);
}

Status Socket::write_some(std::string* unsent) {
  if (unsent->empty()) return Ok();
  const ssize_t sent = ::send(descriptor_.get(), unsent->data(), unsent->size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent < 0) return errno == EAGAIN || errno == EINTR ? Ok() : socket_ended();
  unsent->erase(0, static_cast<size_t>(sent));
  return Ok();
}

// An end is read only while the other has taken all that came from it, so each direction holds one piece at most.
void Socket::relay(Socket* client, Socket* server, const std::function<bool()>& goes_on) {
  const std::array<Socket*, 2> ends = {client, server};
  std::array<std::string, 2> unsent;
  const std::unique_ptr<Clock> clock = real_clock();
  for (size_t side = 0; side < 2; ++side)
    ends[1 - side]->encode(std::exchange(ends[side]->early_, {}), &unsent[1 - side]);
  for (int64_t check_ns = 0;;) {
    std::array<pollfd, 2> polls = {};
    if (!client->write_some(&unsent[0]).ok()) return;
    if (!server->write_some(&unsent[1]).ok()) unsent[1].clear();  // Its last message may still be unread.
    for (size_t side = 0; side < 2; ++side) {
      const int events = (unsent[1 - side].empty() ? POLLIN : 0) | (unsent[side].empty() ? 0 : POLLOUT);
      polls[side] = {events == 0 ? -1 : ends[side]->descriptor_.get(), static_cast<short>(events), 0};
    }
    uninterrupted([&] { return ::poll(polls.data(), polls.size(), kRelayCheckMs); });
    for (size_t side = 0; side < 2; ++side) {
      if ((polls[side].revents & ~POLLOUT) == 0 || !unsent[1 - side].empty()) continue;
      std::string bytes;
      const Status received = ends[side]->receive(&bytes, -1);
      ends[1 - side]->encode(bytes, &unsent[1 - side]);
      if (!received.ok()) return ends[1 - side]->send_wire(unsent[1 - side], kRelayCheckMs).IgnoreError();
    }
    if (clock->now_ns() < check_ns) continue;
    check_ns = clock->now_ns() + kRelayCheckMs * kMillisecond;
    if (!goes_on()) return client->send_wire(unsent[0], kRelayCheckMs).IgnoreError();
  }
}

// Only the accepting thread touches the list of connections until it has ended.
class SocketServer::Threads {
 public:
  Threads(size_t most, Serve serve, Serve turn_away)
      : most_(most), serve_(std::move(serve)), turn_away_(std::move(turn_away)) {}
  ~Threads() {
    stops_ = true;
    for (const BoundSocket& listener : listeners) ::shutdown(listener.descriptor.get(), SHUT_RDWR);
    if (acceptor_.joinable()) acceptor_.join();
    for (Served& each : served_) ::shutdown(each.socket.get(), SHUT_RD);
    for (Served& each : served_) each.thread.join();
  }
  Threads(const Threads&) = delete;
  Threads& operator=(const Threads&) = delete;

  void start() {
    if (!acceptor_.joinable()) acceptor_ = std::thread([this] { accept_all(); });
  }
  std::vector<BoundSocket> listeners;

 private:
  struct Served {
    Descriptor socket;  // A copy, whose number stays valid until the thread has been joined.
    std::atomic<bool> is_done = false;
    std::thread thread = {};
  };

  void accept_all() {
    constexpr int kReapMs = 1000;
    std::vector<pollfd> polls;
    for (const BoundSocket& listener : listeners) polls.push_back({listener.descriptor.get(), POLLIN, 0});
    while (!stops_) {
      uninterrupted([&] { return ::poll(polls.data(), polls.size(), served_.empty() ? -1 : kReapMs); });
      served_.remove_if([](Served& each) {
        if (!each.is_done) return false;
        each.thread.join();
        return true;
      });
      for (const pollfd& each : polls)
        if (each.revents != 0 && !stops_) accept_one(each.fd);
    }
  }

  void accept_one(int listener) {
    Descriptor accepted(::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC));
    if (!accepted.valid()) return nap_ns(errno == EAGAIN ? 0 : 10 * kMillisecond);
    allow_more_files(accepted.get());
    tune_socket(accepted.get());
    Descriptor copy = copy_of_descriptor(accepted.get());
    if (served_.size() >= most_ || !copy.valid()) return turn_away_(Socket(std::move(accepted)));
    Served& served = served_.emplace_back();
    served.socket = std::move(copy);
    served.thread = std::thread([this, &served, socket = std::move(accepted)]() mutable {
      serve_(Socket(std::move(socket)));
      ::shutdown(served.socket.get(), SHUT_RDWR);
      served.is_done = true;
    });
  }

  const size_t most_;
  const Serve serve_, turn_away_;
  std::atomic<bool> stops_ = false;
  std::list<Served> served_;
  std::thread acceptor_;
};

SocketServer::SocketServer(size_t most, Serve serve, Serve turn_away)
    : threads_(std::make_unique<Threads>(most, std::move(serve), std::move(turn_away))) {}
SocketServer::~SocketServer() = default;

StatusOr<Endpoint> SocketServer::listen(const Endpoint& at) {
  RS_ASSIGN_OR_RETURN(listener, listening_socket(at));
  return threads_->listeners.emplace_back(std::move(listener)).at;
}

void SocketServer::start() { threads_->start(); }
}  // namespace rs::io
