#include "worker/tap_server.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rs {
TapServer::TapServer(io::Network* network, uint32_t layout, FindChain find_chain)
    : network_(*network), layout_(layout), find_chain_(std::move(find_chain)) {
  RS_CHECK(find_chain_ != nullptr, "the process can be asked for its chains");
}

bool TapServer::handle(const io::NetEvent& event) {
  if (const auto* closed = std::get_if<io::Closed>(&event)) remove(closed->connection);
  const auto* received = std::get_if<io::Received>(&event);
  if (received == nullptr || (received->frame.type != kTapRequestFrame && !taps_.contains(received->connection)))
    return false;
  const std::optional<TapRequest> request = decode_tap_request(received->frame);
  if (request && grant(received->connection, *request)) return true;
  remove(received->connection);
  return false;  // The channels close a connection that begins with anything but an opening.
}

bool TapServer::grant(io::ConnectionId connection, const TapRequest& request) {
  const TapPlace place = request.place;
  if (request.layout != layout_) return false;
  if (!taps_.contains(connection)) {
    Chain* const chain = find_chain_(place.task, place.chain);
    if (chain == nullptr || place.position > chain->size() || taps_.size() == kMaxTaps) return false;
    taps_.emplace(connection, Tap{place});
    chain->observe(place.position, [this, place](const Batch& batch) {
      for (auto& [id, tap] : taps_)
        if (tap.place == place) copy(batch, &tap);
    });
  }
  Tap& tap = taps_.at(connection);
  tap.credit_bytes = request.credit_bytes;
  tap.has_copied = false;
  return tap.place == place;
}

void TapServer::remove(io::ConnectionId connection) {
  const auto removed = taps_.extract(connection);
  if (removed.empty()) return;
  const TapPlace place = removed.mapped().place;
  if (std::ranges::any_of(taps_, [&](const auto& other) { return other.second.place == place; })) return;
  Chain* const chain = find_chain_(place.task, place.chain);
  RS_CHECK(chain != nullptr, "a task keeps its chains");
  chain->observe(place.position, nullptr);
}

// Without credit, this takes constant time.
void TapServer::copy(const Batch& batch, Tap* tap) {
  for (const Run& run : batch.runs) {
    const std::string_view lines = batch.text.substr(run.begin, run.end - run.begin);
    size_t size = lines.substr(0, tap->credit_bytes).rfind('\n') + 1;
    if (size == 0 && tap->credit_bytes > 0 && !tap->has_copied) size = lines.substr(0, kMaxTapLineBytes).find('\n') + 1;
    if (tap->sample.lines.size() + size > kMaxTapLineBytes) size = 0;
    tap->sample.lines.append(lines.substr(0, size));
    tap->credit_bytes -= static_cast<uint32_t>(std::min<size_t>(size, tap->credit_bytes));
    tap->has_copied |= size > 0;
    tap->is_due |= size > 0;
    if (size == lines.size()) continue;
    tap->credit_bytes = 0;
    tap->sample.skipped = true;  // It travels with the next lines.
    return;
  }
}

void TapServer::flush() {
  for (auto& [connection, tap] : taps_) {
    if (!std::exchange(tap.is_due, false)) continue;
    const bool is_sent = network_.send(connection, encode_tap(std::exchange(tap.sample, {}))).ok();
    tap.sample.skipped = !is_sent;
  }
}
}  // namespace rs
