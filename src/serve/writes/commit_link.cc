#include "serve/writes/commit_link.h"

#include <algorithm>

#include "io/endpoint.h"
#include "io/real/key_sources.h"
#include "io/real/network.h"

#include "io/real/secret_file.h"
#include "io/real/signals.h"
#include "pgwire/replies.h"

namespace rs::serve {
namespace {
constexpr int64_t kLinkPollMs = 50;

Status commit_in_doubt(const Status& cause) {
  return pgwire::sql_error(
      ErrorId::kCommitInDoubt, "08007", "the transaction may or may not be committed: " + report_of(cause).message,
      "when the job is running, read one of its rows to find out; it is applied whole or not at all");
}
}  // namespace

std::optional<table::CommitAddress> CommitLink::read_address() const {
  return table::decode_commit_address(
      io::read_secret(database_.deps().views + table::kCommitAddressSuffix).value_or(""));
}

void CommitLink::dial() {
  address_ = read_address().value_or(table::CommitAddress());
  const StatusOr<io::Endpoint> endpoint = io::parse_endpoint(address_.endpoint);
  if (!endpoint.ok()) return;
  io::Random* const random = database_.deps().random;
  const uint64_t high = random->next();
  io::NetworkOptions options = table::commit_network(address_, random_uuid(high, random->next()));
  options.wake = [this] { wakes_->second.send("!", 0).IgnoreError(); };
  network_ = io::real_network(std::move(options), random,
                              {.tls = address_.key_file.empty() ? nullptr : io::keys_in_file(address_.key_file)});
  connection_ = network_->connect(*endpoint);
}

// A task that has been replaced may keep its connection without ever answering, so silence makes it check the address.
std::optional<table::CommitReply> CommitLink::take_events(uint64_t id, int64_t wait_ms) {
  std::string ignored;
  const bool is_silent = !wakes_->first.receive(&ignored, wait_ms).ok();
  bool is_lost = is_silent && wait_ms > 0 && read_address().value_or(address_) != address_;
  std::optional<table::CommitReply> reply;
  for (const io::NetEvent& event : network_ ? network_->take() : std::vector<io::NetEvent>()) {
    is_connected_ |= std::holds_alternative<io::Connected>(event);
    is_lost |= std::holds_alternative<io::Closed>(event);
    const auto* const received = std::get_if<io::Received>(&event);
    const auto read = received != nullptr ? table::decode_commit_reply(received->frame) : std::nullopt;
    if (read && read->id == id) reply = read;
  }
  if (is_lost) network_.reset();
  is_connected_ &= !is_lost;
  return reply;
}

Status CommitLink::connect() {
  if (!wakes_) {
    RS_ASSIGN_OR_RETURN(pair, io::Socket::pair());
    wakes_ = std::move(pair);
  }
  take_events(0, 0);
  for (int64_t pause_ms = 0; !is_connected_; pause_ms = std::min(pause_ms + 1, kLinkPollMs)) {
    RS_RETURN_IF_ERROR(database_.check_time());
    io::nap_ns(pause_ms * kMillisecond);
    if (!network_) dial();
    if (network_) take_events(0, kLinkPollMs);
  }
  return Ok();
}

StatusOr<table::CommitReply> CommitLink::commit(table::Commit commit,
                                                const std::function<StatusOr<bool>()>& has_same_tables) {
  const uint64_t id = commit.id;
  const io::Frame frame = io::shareable(table::encode_commit(std::move(commit)));
  const Status changed = make_error(ErrorId::kCommitInDoubt, "the job has restarted, and no longer knows its outcome");
  for (size_t copies = 1;; ++copies) {
    if (!network_->send(connection_, frame).ok()) {
      network_.reset();
      is_connected_ = false;
    }
    while (is_connected_) {
      if (const std::optional<table::CommitReply> reply = take_events(id, kLinkPollMs))
        return reply->is_in_doubt(copies) ? commit_in_doubt(changed) : StatusOr<table::CommitReply>(*reply);
      if (const Status in_time = database_.check_time(); !in_time.ok()) return commit_in_doubt(in_time);
    }
    const Status connected = connect();
    const StatusOr<bool> may_repeat = connected.ok() ? has_same_tables() : connected;
    if (!may_repeat.value_or(false)) return commit_in_doubt(may_repeat.ok() ? changed : may_repeat.status());
  }
}
}  // namespace rs::serve
