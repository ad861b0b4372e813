#include "io/real/dial.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <vector>

#include "base/check.h"
#include "io/real/host.h"
#include "io/real/os_error.h"
#include "io/real/sockets.h"

namespace rs::io {
namespace {
constexpr int64_t kHeadStartMs = 250;

struct KnownAddresses {
  std::mutex mutex;  // Guards by_name.
  std::map<Endpoint, std::vector<Endpoint>> by_name;
};

KnownAddresses& known_addresses() {
  static KnownAddresses& known = *new KnownAddresses();
  return known;
}

StatusOr<std::vector<Endpoint>> addresses_to_dial(const Endpoint& to) {
  if (KnownAddresses& known = known_addresses(); to.is_name()) {
    const std::lock_guard lock(known.mutex);
    if (const auto found = known.by_name.find(to); found != known.by_name.end()) return found->second;
  }
  return resolve(to);
}

void remember_winner(const Endpoint& to, std::vector<Endpoint> addresses, size_t winner) {
  RS_CHECK(winner < addresses.size(), "the winner is one of the addresses");
  if (!to.is_name()) return;
  std::swap(addresses[0], addresses[winner]);
  const std::lock_guard lock(known_addresses().mutex);
  known_addresses().by_name[to] = std::move(addresses);
}

Status outcome_of_connect(int fd, const Endpoint& to) {
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
  return error == 0 ? Ok() : absl::UnavailableError(os_error(error, "connect to", to.text()).message());
}
}  // namespace

StatusOr<Descriptor> dial(const Endpoint& to, const AwaitSockets& await) {
  RS_ASSIGN_OR_RETURN(addresses, addresses_to_dial(to));
  std::vector<Descriptor> sockets;  // One for each address tried so far.
  std::vector<pollfd> attempts;     // Likewise. poll() ignores the negative descriptors of those that have failed.
  Status first_failure;
  const auto in_progress = [&] {
    return std::ranges::any_of(attempts, [](const pollfd& each) { return each.fd >= 0; });
  };
  while (sockets.size() < addresses.size() || in_progress()) {
    if (sockets.size() < addresses.size()) {
      StatusOr<Descriptor> socket = dialled_socket(addresses[sockets.size()]);
      const bool started = socket.ok();
      first_failure.Update(socket.status());
      sockets.push_back(started ? *std::move(socket) : Descriptor());
      attempts.push_back({sockets.back().get(), POLLOUT, 0});
      if (!started) continue;
    }
    RS_RETURN_IF_ERROR(await(attempts, sockets.size() < addresses.size() ? kHeadStartMs : 0));
    for (size_t i = 0; i < attempts.size(); ++i) {
      if (attempts[i].fd < 0 || attempts[i].revents == 0) continue;
      const Status outcome = outcome_of_connect(attempts[i].fd, addresses[i]);
      if (outcome.ok()) {
        remember_winner(to, addresses, i);
        return std::move(sockets[i]);
      }
      first_failure.Update(outcome);
      attempts[i].fd = -1;
    }
  }
  RS_CHECK(!first_failure.ok(), "every address has failed, and there was at least one");
  return first_failure;
}

void forget_addresses(const Endpoint& to) {
  const std::lock_guard lock(known_addresses().mutex);
  known_addresses().by_name.erase(to);
}
}  // namespace rs::io
