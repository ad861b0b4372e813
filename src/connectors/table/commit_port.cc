#include "connectors/table/commit_port.h"

#include <utility>

namespace rs::table {
// A client that has lost its connection sends its commit again, so the first copy need not wait here.
bool NetworkCommitPort::handle(const io::NetEvent& event) {
  if (const auto* const closed = std::get_if<io::Closed>(&event))
    std::erase_if(requests_, [closed](const Request& request) { return request.client == closed->connection; });
  const auto* const received = std::get_if<io::Received>(&event);
  std::optional<Commit> commit = received != nullptr ? decode_commit(received->frame) : std::nullopt;
  if (!commit) return false;
  requests_.push_back({received->connection, *std::move(commit)});
  return true;
}

std::optional<CommitPort::Request> NetworkCommitPort::take() {
  if (requests_.empty()) return std::nullopt;
  Request request = std::move(requests_.front());
  requests_.pop_front();
  return request;
}

void NetworkCommitPort::answer(io::ConnectionId client, const CommitReply& reply) {
  network_.send(client, encode_commit_reply(reply)).IgnoreError();
}
}  // namespace rs::table
