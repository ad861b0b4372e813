#include "sim/channel_watch.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "engine/circuit/members.h"

namespace rs::sim {
namespace {
constexpr Epoch kIgnored(INT64_MAX);  // What an ignored channel has acknowledged.
}

std::string ChannelWatch::where(ChannelId channel, Epoch epoch) const {
  const ChannelSpec& spec = graph_.channels[channel.value];
  return absl::StrCat("channel ", graph_.tasks[spec.from.value].name, " > ", graph_.tasks[spec.to.value].name,
                      ", epoch ", epoch.value);
}

void ChannelWatch::sent(const Message& message, Flow* flow) {
  const ChannelId channel = message.channel;
  if (acked_[channel] == kIgnored) return;
  if (const auto* data = std::get_if<Data>(&message.body)) {
    sent_data(message, *data, flow);
  } else if (const auto* end = std::get_if<End>(&message.body)) {
    check_window(message, end->epoch);
    auto [first, fresh] = released_.try_emplace({channel, end->epoch}, end->digest);
    if (!fresh && first->second != end->digest && !lying_.contains(channel) && !damaged_) {
      verdict_.breach(Invariant::kOneContent,
                      absl::StrCat(where(channel, end->epoch), ": ", absl::Hex(first->second), " and then ",
                                   absl::Hex(end->digest), " by incarnation ", message.from_incarnation.value));
    }
  } else if (const auto* hello = std::get_if<Hello>(&message.body)) {
    acknowledged(channel, hello->last);
    const Epoch acked = acked_[channel];
    if (hello->last < acked && is_current_(message.from, message.from_incarnation) && !damaged_) {
      verdict_.breach(Invariant::kAckStays,
                      absl::StrCat(where(channel, acked), " was acknowledged, and now last is ", hello->last.value));
    }
  } else if (std::holds_alternative<Welcome>(message.body) || std::holds_alternative<Closed>(message.body)) {
    sending_[channel] = Epoch(0);
  } else if (const auto* ack = std::get_if<Ack>(&message.body)) {
    acknowledged(channel, ack->epoch);
  }
}

void ChannelWatch::sent_data(const Message& message, const Data& data, Flow* flow) {
  const Epoch epoch = data.chunk.epoch;
  check_window(message, epoch);
  largest_chunk_ = std::max<uint64_t>(largest_chunk_, data.chunk.bytes());
  const bool fits = flow->under_way == 0 || flow->under_way + data.chunk.bytes() <= graph_.credit_bytes;
  flow->under_way += data.chunk.bytes();
  flow->sent = data.chunk.bytes() + (flow->epoch == epoch ? flow->sent : 0);
  flow->epoch = sending_[message.channel] = epoch;
  uint64_t& most = epoch_bytes_[{message.channel, epoch}];
  most = std::max(most, flow->sent);
  if (!fits)
    verdict_.breach(Invariant::kCredit, absl::StrCat(where(message.channel, epoch), ": ", flow->under_way, " bytes"));
}

void ChannelWatch::returned(const Credit& credit, Flow* flow) {
  flow->under_way -= std::min(flow->under_way, credit.bytes);
}

void ChannelWatch::check_window(const Message& message, Epoch epoch) {
  const Epoch base = acknowledged_to(message.from);
  if (epoch.value <= base.value + graph_.window_epochs) return;
  verdict_.breach(Invariant::kWindow,
                  absl::StrCat(where(message.channel, epoch), ", when its receivers have acknowledged ", base.value));
}

void ChannelWatch::begin_anew() {
  acked_.clear();
  released_.clear();
}

void ChannelWatch::ignore(ChannelId channel) { acknowledged(channel, kIgnored); }

void ChannelWatch::begin_behind(Epoch epoch) {
  for (uint32_t channel = 0; channel < graph_.channels.size(); ++channel) acknowledged(ChannelId(channel), epoch);
}

void ChannelWatch::begin_layout(Epoch epoch) {
  begin_anew();
  sending_.clear();
  epoch_bytes_.clear();
  begin_behind(epoch);
}

Epoch ChannelWatch::acknowledged_to(TaskId sender) {
  std::optional<Epoch> least;
  for (uint32_t id = 0; id < graph_.channels.size(); ++id) {
    const ChannelId channel(id);
    const ChannelSpec ends = running_ends(graph_, channel);
    if (ends.from == sender && ends.to != sender) least = std::min(least.value_or(acked_[channel]), acked_[channel]);
  }
  return least.value_or(Epoch(0));
}

uint64_t ChannelWatch::largest_epoch(TaskId sender) const {
  std::map<Epoch, uint64_t> sums;
  uint64_t most = 0;
  for (const auto& [which, bytes] : epoch_bytes_) {
    if (running_ends(graph_, which.first).from == sender) most = std::max(most, sums[which.second] += bytes);
  }
  return most;
}

std::string ChannelWatch::not_acknowledged(TaskId sender) const {
  for (const auto& [channel, epoch] : sending_) {
    if (graph_.channels[channel.value].from != sender) continue;
    auto acked = acked_.find(channel);
    if (acked == acked_.end() || acked->second < epoch) {
      return absl::StrCat("epoch ", epoch.value, " of channel ", channel.value, " was on its way");
    }
  }
  return "";
}

void ChannelWatch::acknowledged(ChannelId channel, Epoch epoch) {
  Epoch& acked = acked_[channel];
  acked = std::max(acked, epoch);
}
}  // namespace rs::sim
