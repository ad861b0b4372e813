#include "engine/task/inbox.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/variants.h"

namespace rs {
namespace {
bool is_content(const Message& message) {
  return std::holds_alternative<Data>(message.body) || std::holds_alternative<End>(message.body);
}

// END's count and digest would find what these variants mix up, and so would hide whether their rules matter.
bool is_lenient() {
  return broken(Variant::kMixedIncarnations) || broken(Variant::kAskInBand) || broken(Variant::kDiscardStaysLocal) ||
         broken(Variant::kOlderNotRefused);
}

// E7, T4: what a replay must repeat. It is the digest of the chunks alone if END carries no watermark.
uint64_t compared_digest(uint64_t digest, int64_t watermark) {
  if (watermark == kNoWatermark) return digest;
  std::string bytes;
  put_fixed<int64_t>(&bytes, watermark);
  return digest + hash64(bytes);
}
}  // namespace

void InboxState::add(Epoch epoch, const std::vector<bool>& now_final, const std::vector<uint64_t>& brought,
                     uint32_t window) {
  last = epoch;
  finals = now_final;
  digests.resize(brought.size());
  for (size_t in = 0; in < brought.size(); ++in) {
    digests[in].emplace(epoch, brought[in]);  // A quarantine that has gone back keeps the first digest (E21).
    while (digests[in].size() > window) digests[in].erase(digests[in].begin());
  }
}

Inbox::Inbox(std::vector<ChannelSpec> channels, const Options& options, InboxOwner* owner)
    : options_(options), owner_(owner) {
  for (const ChannelSpec& spec : channels) channels_.push_back({.spec = spec});
}

void Inbox::start(InboxState state, Epoch durable, const std::vector<Incarnation>& peers) {
  RS_CHECK(!started_ && peers.size() == channels_.size(), "one incarnation for each sender");
  RS_CHECK(durable <= state.last, "only what is closed can be durable");
  started_ = true;
  state_ = std::move(state);
  state_.finals.resize(channels_.size());
  state_.digests.resize(channels_.size());
  durable_ = durable;
  for (size_t in = 0; in < channels_.size(); ++in) {
    if (!broken(Variant::kPeersForgotten)) channels_[in].peer = std::max(channels_[in].peer, peers[in]);
    if (broken(Variant::kFinalForgotten)) state_.finals[in] = false;
  }
  if (!asking_) skip_empty_epochs();
  for (size_t in = 0; in < channels_.size(); ++in) {
    channels_[in].done = is_silent(in);
    dial(in);
  }
}

void Inbox::ask_for_start(InboxState state, const std::vector<Incarnation>& peers) {
  RS_CHECK(state.finals.size() < channels_.size(), "there is a channel to ask about");
  asking_ = true;
  first_asked_ = state.finals.size();
  const Epoch last = state.last;
  for (auto& digests : state.digests) digests.emplace(last, 0);
  start(std::move(state), last, peers);
}

bool Inbox::knows_start() const {
  return asking_ && std::ranges::none_of(state_.digests, [](const auto& digests) { return digests.empty(); });
}

void Inbox::start_recorded() {
  RS_CHECK(knows_start(), "every channel has a start");
  asking_ = false;
  skip_empty_epochs();
  for (size_t in = 0; in < channels_.size(); ++in) {
    channels_[in].done = is_silent(in);
    dial(in);
  }
}

// The start of a channel is kept as the digest of an epoch that is not closed yet. Returns 0 for other channels.
Epoch Inbox::empty_through(size_t in) const {
  const auto& digests = state_.digests[in];
  return digests.empty() || digests.rbegin()->first <= state_.last ? Epoch(0) : digests.rbegin()->first;
}

// True if the channel counts as ended in the open epoch without an END.
bool Inbox::is_silent(size_t in) const { return state_.finals[in] || empty_through(in).value != 0; }

// The last of the epochs that are empty on all channels is left open, so that the owner commits it as usual.
void Inbox::skip_empty_epochs() {
  if (all_final()) return;
  Epoch empty = kAsksForStart;
  for (size_t in = 0; in < channels_.size(); ++in)
    if (!state_.finals[in]) empty = std::min(empty, empty_through(in));
  if (empty > open()) state_.last = Epoch(empty.value - 1);
}

void Inbox::dial(size_t in) {
  if (asking_ && in < first_asked_) return;
  Channel& channel = channels_[in];
  channel.connection = options_.self.value << 24 | ++dials_;
  RS_CHECK(dials_ < 1u << 24, "dials of two incarnations never share a number");
  channel.welcomed = false;
  channel.early.clear();
  channel.owed = 0;
  channel.announced = kUnknownDeadline;
  const Epoch empty = empty_through(in);
  if (!asking_) channel.start = std::max(channel.start, empty);
  const Hello hello = asking_ ? Hello{options_.self, Epoch(first_asked_ > 0 ? 0 : durable_.value), kAsksForStart}
                              : Hello{options_.self, std::max(durable_, channel.start), std::max(open(), empty.next())};
  owner_->inbox_send(in, channel.peer, channel.connection, hello);
}

// Has the channel brought anything of the open epoch?
bool Inbox::touched(const Channel& channel, size_t in) const {
  return channel.got > 0 || (channel.done && !is_silent(in));
}

// E7: a new connection discards what its channel brought of the open epoch, complete or not.
void Inbox::reconnect(size_t in) {
  if (!touched(channels_[in], in) || broken(Variant::kMixedIncarnations)) return dial(in);
  if (broken(Variant::kAskInBand)) {  // the other channels go on in their old connections
    owner_->inbox_discard();
    channels_[in].done = state_.finals[in];
    channels_[in].got = 0;
    channels_[in].digest = 0;
    return dial(in);
  }
  discard();
}

// E8: the overlay goes, and nothing of an old connection is used: every in-channel is dialled anew.
void Inbox::discard() {
  owner_->inbox_discard();
  for (size_t in = 0; in < channels_.size(); ++in) {
    Channel& channel = channels_[in];
    channel.got = 0;
    channel.digest = 0;
    channel.watermark = kNoWatermark;
    channel.done = is_silent(in);
    channel.final_now = false;
    dial(in);
  }
}

void Inbox::peer_is(TaskId task, Incarnation incarnation) {
  for (size_t in = 0; in < channels_.size(); ++in) {
    if (channels_[in].spec.from != task || incarnation <= channels_[in].peer) continue;
    channels_[in].peer = incarnation;
    if (started_) reconnect(in);  // else it dials when it knows what to ask for (E5)
  }
}

void Inbox::receive(size_t in, const Message& message) {
  RS_CHECK(in < channels_.size(), "a message for a channel of another task");
  if (stopped_) return;
  if (asking_ && in < first_asked_) return;
  if (message.connection != channels_[in].connection) {  // of an older connection
    if (!broken(Variant::kOlderNotRefused) || !started_ || !is_content(message)) return;
  }
  if (std::holds_alternative<Broken>(message.body) || std::holds_alternative<Closed>(message.body)) {
    reconnect(in);
  } else if (const auto* hello = std::get_if<Welcome>(&message.body)) {
    welcome(in, *hello);
  } else {
    deliver(in, message);
  }
}

void Inbox::welcome(size_t in, const Welcome& welcome) {
  Channel& channel = channels_[in];
  if (welcome.sender < channel.peer && !broken(Variant::kOlderNotRefused)) return;  // E7: older than the newest met
  channel.peer = std::max(channel.peer, welcome.sender);
  if (asking_) return learn_start(in, welcome.final_epoch);
  channel.welcomed = true;
  if (welcome.final_epoch.value == 0 || welcome.final_epoch > std::max(state_.last, empty_through(in))) return;
  learn_end(in);
  skip_empty_epochs();
}

// Only the first answer counts, because the state may be on its way to the log. If the new channel starts before the
// last closed epoch, the epochs in between are closed again, and the other channels count as empty in them (E21).
void Inbox::learn_start(size_t in, Epoch empty) {
  if (!state_.digests[in].empty()) return;
  state_.digests[in][empty] = 0;
  if (first_asked_ > 0 && !broken(Variant::kQuarantineNotRewound))
    durable_ = state_.last = std::min(state_.last, empty);
}

// E18: what a sender has finished, a receiver that forgot (TRANSPARENT) or never heard learns when it connects, or from
// the END of a replay.
void Inbox::learn_end(size_t in) {
  if (broken(Variant::kFinalNotTold)) return;
  state_.finals[in] = true;
  channels_[in].done = true;
}

void Inbox::deliver(size_t in, const Message& message) {
  Channel& channel = channels_[in];
  const auto* end = std::get_if<End>(&message.body);
  const auto* chunk = std::get_if<Data>(&message.body);
  RS_CHECK(end || chunk, "only chunks and ENDs come down a channel");
  if (!channel.welcomed) return;
  if (end && end->replay) return compare(in, *end);
  Epoch epoch = end ? end->epoch : chunk->chunk.epoch;
  if (epoch > open() && channel.done) return channel.early.push_back(message);
  if (epoch == open() && channel.done && is_lenient()) return chunk ? skip(in, *chunk) : void();
  if (epoch != open() || channel.done) {
    // A gap: E7 says reconnect. (A sender that follows the rules never makes one.)
    return reconnect(in);
  }
  if (end) return this->end(in, *end);
  data(in, *chunk);
}

void Inbox::data(size_t in, const Data& data) {
  Channel& channel = channels_[in];
  if (data.number < channel.got && is_lenient()) return skip(in, data);
  if (data.number != channel.got) return reconnect(in);
  ++channel.got;
  channel.digest += data.chunk.digest;
  channel.owed += data.chunk.bytes();
  owner_->inbox_chunk(in, data.chunk);
}

// Of the lenient variants: it was here before, from whomever.
void Inbox::skip(size_t in, const Data& data) {
  channels_[in].owed += data.chunk.bytes();
  handled(in, data.chunk.bytes());
}

void Inbox::end(size_t in, const End& end) {
  Channel& channel = channels_[in];
  if ((end.chunks != channel.got || end.digest != channel.digest) && !is_lenient()) return reconnect(in);
  channel.done = true;
  channel.final_now = end.final;
  channel.time_ns = end.time_ns;
  channel.watermark = end.watermark;
  channel.status = end.status;
  channel.is_filling = end.is_filling;
  channel.lacks_input = end.lacks_input;
  channel.caught_up_micros = end.caught_up_micros;
  if (broken(Variant::kAckBeforeProcessing)) {
    owner_->inbox_send(in, channel.peer, channel.connection, Ack{end.epoch});
  }
}

// E7: an epoch that came before must have the digest of the first time; then it is acknowledged again.
void Inbox::compare(size_t in, const End& end) {
  Channel& channel = channels_[in];
  const auto& known = state_.digests[in];
  auto first = known.find(end.epoch);
  RS_CHECK(end.epoch <= std::max(state_.last, empty_through(in)), "only an epoch that was asked for is new");
  // A fresh TRANSPARENT task has no memory of what an earlier life passed on.
  bool differs =
      options_.compares && first != known.end() && first->second != compared_digest(end.digest, end.watermark);
  bool lax = broken(Variant::kNoDigestCompare) || (!options_.remembers && broken(Variant::kTransparentDoesNotCompare));
  if (differs && !lax) {
    stopped_ = true;
    return owner_->inbox_stop(
        make_error(ErrorId::kNondeterminism,
                   absl::StrCat("epoch ", end.epoch.value, " was replayed with different content by task ",
                                channel.spec.from.value)));
  }
  if (end.final) learn_end(in);
  owner_->inbox_send(in, channel.peer, channel.connection, Compared{end.epoch});
}

bool Inbox::complete() const {
  if (!started_ || asking_ || stopped_ || all_final()) return false;
  for (const Channel& channel : channels_) {
    if (!channel.done) return false;
  }
  return true;
}

bool Inbox::all_final() const {
  for (bool final : state_.finals) {
    if (!final) return false;
  }
  return true;
}

// T4: the lowest watermark of each input, in which a final channel holds nothing back.
TimeProgress Inbox::progress_of(const std::vector<bool>& finals, int64_t time_ns) const {
  TimeProgress progress{.left = kEndOfTime, .right = kEndOfTime, .epoch_micros = time_ns / 1000};
  for (size_t in = 0; in < channels_.size(); ++in) {
    if (finals[in]) continue;
    int64_t& side = in < options_.right_from ? progress.left : progress.right;
    const bool takes_highest = broken(Variant::kHighestWatermark) && side != kEndOfTime;
    side = takes_highest ? std::max(side, channels_[in].watermark) : std::min(side, channels_[in].watermark);
  }
  return progress;
}

ClosedEpoch Inbox::close() {
  RS_CHECK(complete() || all_final(), "an epoch closes when all its channels have ended");
  ClosedEpoch closed{.epoch = open(), .final = true};
  std::vector<bool> finals = state_.finals;
  had_input_ = std::ranges::any_of(channels_, [](const Channel& channel) { return channel.got > 0; });
  for (size_t in = 0; in < channels_.size(); ++in) {
    Channel& channel = channels_[in];
    if (channel.final_now) finals[in] = true;
    closed.final = closed.final && finals[in];
    closed.time_ns = std::max(closed.time_ns, channel.time_ns);
    closed.digests.push_back(compared_digest(channel.digest, channel.watermark));
    closed.is_filling |= std::exchange(channel.is_filling, false) && !finals[in];
    if (std::exchange(channel.lacks_input, false) && !finals[in]) closed.lacking_channels.push_back(in);
    channel.got = 0;
    channel.digest = 0;
    channel.final_now = false;
  }
  closed.progress = progress_of(finals, closed.time_ns);
  closed.caught_up_micros = closed.right_caught_up_micros = kEndOfTime;
  std::vector<InputStatus> statuses;
  for (size_t in = 0; in < channels_.size(); ++in) {
    InputStatus status = std::exchange(channels_[in].status, {});
    const int64_t caught_up = std::exchange(channels_[in].caught_up_micros, 0);
    if (finals[in] || channels_[in].watermark == kEndOfTime) continue;
    statuses.push_back(std::move(status));
    closed.caught_up_micros = std::min(closed.caught_up_micros, caught_up);
    if (in >= options_.right_from) closed.right_caught_up_micros = std::min(closed.right_caught_up_micros, caught_up);
  }
  closed.status = merge_statuses(statuses);
  for (Channel& channel : channels_) channel.watermark = kNoWatermark;
  state_.add(closed.epoch, finals, closed.digests, options_.window);
  for (size_t in = 0; in < channels_.size(); ++in) channels_[in].done = is_silent(in);
  for (size_t in = 0; in < channels_.size(); ++in) {
    while (!stopped_ && !channels_[in].early.empty()) {
      Channel& channel = channels_[in];
      const auto* chunk = std::get_if<Data>(&channel.early.front().body);
      Epoch epoch = chunk ? chunk->chunk.epoch : std::get<End>(channel.early.front().body).epoch;
      if (epoch != open() || channel.done) break;
      Message message = std::move(channel.early.front());
      channel.early.pop_front();
      deliver(in, message);
    }
  }
  return closed;
}

void Inbox::durable(Epoch epoch) {
  RS_CHECK(epoch <= state_.last, "only what is closed can be durable");
  if (epoch <= durable_) return;
  durable_ = epoch;
  for (size_t in = 0; in < channels_.size(); ++in) {
    const Channel& channel = channels_[in];
    owner_->inbox_send(in, channel.peer, channel.connection, Ack{epoch});
  }
}

void Inbox::announce(const Deadline& deadline) {
  for (size_t in = 0; in < channels_.size(); ++in) {
    Channel& channel = channels_[in];
    const Deadline next = had_input_ ? earliest(deadline, channel.announced) : deadline;
    if (!channel.welcomed || next == channel.announced) continue;
    if (broken(Variant::kEarlierDeadlineUntold) && channel.announced != kUnknownDeadline) continue;
    channel.announced = next;
    owner_->inbox_send(in, channel.peer, channel.connection, next);
  }
}

void Inbox::handled(size_t in, uint64_t bytes) {
  RS_CHECK(in < channels_.size(), "credit returns on the channel that lent it");
  Channel& channel = channels_[in];
  bytes = std::min(bytes, channel.owed);
  if (broken(Variant::kCreditAtAck) || bytes == 0) return;
  channel.owed -= bytes;
  owner_->inbox_send(in, channel.peer, channel.connection, Credit{bytes});
}

std::vector<Chunk> Inbox::early_chunks() const {
  std::vector<Chunk> chunks;
  for (const Channel& channel : channels_)
    for (const Message& message : channel.early)
      if (const auto* data = std::get_if<Data>(&message.body)) chunks.push_back(data->chunk);
  return chunks;
}

bool Inbox::has_seen_end() const {
  for (size_t in = 0; in < channels_.size(); ++in) {
    const Channel& channel = channels_[in];
    const End* const last = channel.early.empty() ? nullptr : std::get_if<End>(&channel.early.back().body);
    if (!state_.finals[in] && !channel.final_now && (last == nullptr || !last->final)) return false;
  }
  return true;
}

uint64_t Inbox::queued_bytes() const {
  uint64_t bytes = 0;
  for (const Channel& channel : channels_) {
    for (const Message& message : channel.early) {
      if (const auto* data = std::get_if<Data>(&message.body)) bytes += data->chunk.bytes();
    }
  }
  return bytes;
}
}  // namespace rs
