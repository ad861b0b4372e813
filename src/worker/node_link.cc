#include "worker/node_link.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/time.h"

namespace rs {
namespace {
constexpr int64_t kNodePatienceNs = 10 * kSecond;
constexpr io::LinkLimits kNodeLinkLimits{20 * kMillisecond, kSecond, kSecond};
}  // namespace

NodeLink::NodeLink(io::Network* network, const io::Endpoint& node, io::Random* random)
    : network_(*network), link_(network, node, kNodeLinkLimits, random) {}

void NodeLink::send(NodeMessage message) {
  waiting_.push_back(io::shareable(encode_message(std::move(message))));
  pump();
}

void NodeLink::pump() {
  while (link_.up() && !waiting_.empty()) {
    if (!network_.send(link_.connection(), waiting_.front()).ok())
      return;  // full: Writable comes. Ended: so does Closed
    waiting_.pop_front();
  }
}

bool NodeLink::handle(io::NetEvent* event, int64_t now_ns, std::vector<NodeMessage>* said) {
  auto* received = std::get_if<io::Received>(event);
  if (received != nullptr && link_.up() && received->connection == link_.connection()) {
    StatusOr<NodeMessage> message = decode_message(std::move(received->frame));
    gone_.Update(message.status());
    if (message.ok()) said->push_back(*std::move(message));
    return true;
  }
  const auto* writable = std::get_if<io::Writable>(event);
  const bool ours =
      writable != nullptr ? link_.up() && writable->connection == link_.connection() : link_.handle(*event, now_ns);
  if (!ours) return false;
  if (was_up_ && !link_.up())
    gone_.Update(absl::UnavailableError(absl::StrCat("lost the connection to the node: ", link_.trouble().message())));
  was_up_ = link_.up();
  pump();
  return true;
}

int64_t NodeLink::step(int64_t now_ns) {
  if (!gone_.ok() || was_up_) return kNever;
  if (give_up_ns_ == 0) give_up_ns_ = now_ns + kNodePatienceNs;
  if (now_ns >= give_up_ns_)
    gone_ = absl::UnavailableError(absl::StrCat("could not connect to the node: ", link_.trouble().message()));
  return std::min(link_.tick(now_ns), give_up_ns_);
}
}  // namespace rs
