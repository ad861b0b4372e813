#include "io/real/dial.h"

#include <algorithm>
#include <map>
#include <mutex>

#include "base/check.h"
#include "io/real/host.h"
#include "io/real/os_error.h"
#include "io/real/sockets.h"

namespace rs::io {
namespace {
constexpr std::chrono::milliseconds kHeadStart{250};

struct KnownAddresses {
  std::mutex mutex;  // Guards by_name.
  std::map<Endpoint, std::vector<Endpoint>> by_name;
};

KnownAddresses& known_addresses() {
  static KnownAddresses& known = *new KnownAddresses();
  return known;
}

Status outcome_of_connect(int fd, const Endpoint& to) {
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
  return error == 0 ? Ok() : absl::UnavailableError(os_error(error, "connect to", to.text()).message());
}
}  // namespace

Dialer::Dialer(std::vector<Endpoint> addresses) : addresses_(std::move(addresses)) {
  RS_CHECK(!addresses_.empty(), "a server has an address");
}

void Dialer::start_attempt() {
  StatusOr<Descriptor> socket = dialled_socket(addresses_[sockets_.size()]);
  if (socket.ok()) next_attempt_ = Time::clock::now() + kHeadStart;
  first_failure_.Update(socket.status());
  sockets_.push_back(std::move(socket).value_or(Descriptor()));
  attempts_.push_back({sockets_.back().get(), POLLOUT, 0});
}

StatusOr<Descriptor> Dialer::advance() {
  while (next_attempt() <= Time::clock::now()) start_attempt();
  const int ready = ::poll(attempts_.data(), attempts_.size(), 0);
  for (size_t i = 0; ready > 0 && i < attempts_.size(); ++i) {
    if (attempts_[i].revents == 0) continue;
    const Status outcome = outcome_of_connect(attempts_[i].fd, addresses_[i]);
    if (outcome.ok()) {
      winner_ = i;
      return std::move(std::exchange(sockets_, {})[i]);  // This closes the other attempts.
    }
    first_failure_.Update(outcome);
    attempts_[i].fd = -1;
    next_attempt_ = {};
  }
  const bool in_progress = std::ranges::any_of(attempts_, [](const pollfd& each) { return each.fd >= 0; });
  if (in_progress || attempts_.size() < addresses_.size()) return Descriptor();
  RS_CHECK(!first_failure_.ok(), "every address has failed");
  return first_failure_;
}

StatusOr<std::vector<Endpoint>> addresses_to_dial(const Endpoint& to) {
  if (KnownAddresses& known = known_addresses(); to.is_name()) {
    const std::lock_guard lock(known.mutex);
    if (const auto found = known.by_name.find(to); found != known.by_name.end()) return found->second;
  }
  return resolve(to);
}

void remember_addresses(const Endpoint& to, const Dialer& dialer) {
  if (!to.is_name()) return;
  std::vector<Endpoint> addresses = dialer.addresses();
  std::swap(addresses[0], addresses[dialer.winner()]);
  const std::lock_guard lock(known_addresses().mutex);
  known_addresses().by_name[to] = std::move(addresses);
}

void forget_addresses(const Endpoint& to) {
  const std::lock_guard lock(known_addresses().mutex);
  known_addresses().by_name.erase(to);
}
}  // namespace rs::io
