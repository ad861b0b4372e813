#include "engine/source/pacer.h"

#include <algorithm>

#include "base/check.h"
#include "base/time.h"
#include "base/variants.h"

namespace rs {
namespace {
constexpr uint64_t kMostStretchedSplits = 16384;  // A rate makes up to 2,000 a second, and the record lists them all.
}  // namespace

// Each task that takes its turn with whole epochs needs one to work on, and one that waits.
uint32_t epochs_ahead(const Graph& graph, TaskId task) {
  const auto runs_batches = [](const TaskSpec& later) {
    return later.program && !later.program->framed && !later.program->whole_input;
  };
  if (std::none_of(graph.tasks.begin() + task.value + 1, graph.tasks.end(), runs_batches)) return 0;
  size_t turns = 1;
  for (const TaskSpec& sender : graph.tasks)
    for (const OutputSpec& output : sender.outputs)
      if (output.routing == Routing::kRotate) turns = std::max(turns, output.channels.size());
  return static_cast<uint32_t>(2 * turns);
}

Pacer::Pacer(size_t sources, const SourcePolicy& policy, uint32_t ahead)
    : policy_(policy), ahead_(ahead), retired_(sources) {
  RS_CHECK(ahead != 1, "one epoch is open while another is processed");
  RS_CHECK(sources > 0, "a job has a source");
}

void Pacer::restore(const SourceRecord& record) {
  RS_CHECK(plans_.empty() || record.epoch == open_, "records come in order");
  Plan& plan = plans_[record.epoch];
  plan = {.shares = record.shares, .time_ns = record.time_ns, .closed = true, .durable = true, .final = true};
  for (const SourceShare& share : record.shares) {
    plan.final = plan.final && share.final;
    for (const Split& split : share.splits) next_number_ = std::max(next_number_, split.number + 1);
  }
  plan.shares.resize(retired_.size(), {.final = plan.final});  // An earlier layout may have had other sources.
  for (size_t s = 0; s < retired_.size(); ++s) retired_[s] = retired_[s] || plan.shares[s].final;
  open_ = record.epoch.next();
  last_time_ns_ = record.time_ns;
  input_done_ = ended_ = plan.final;
}

Pacer::Plan& Pacer::opened(int64_t now_ns) {
  auto [it, fresh] = plans_.try_emplace(open_);
  if (fresh) {
    it->second.shares.resize(retired_.size());
    bytes_ = made_ = splits_ = 0;
    full_ = false;
    opened_ns_ = now_ns;
  }
  return it->second;
}

uint64_t Pacer::room(size_t source, int64_t now_ns, bool live) const {
  RS_CHECK(source < retired_.size(), "splits go to sources");
  if (input_done_ || retired_[source] || due(now_ns, live, false)) return 0;
  return first_ ? std::max<uint64_t>(1, std::min(policy_.split_bytes, policy_.first_epoch_bytes)) : policy_.split_bytes;
}

Split Pacer::add(size_t source, const Offer& offer, int64_t now_ns) {
  RS_CHECK(offer.begin < offer.end, "a split has bytes");
  RS_CHECK(!input_done_, "no split follows the end of the input");
  const Split split{next_number_++, offer.file, offer.begin, offer.end};
  opened(now_ns).shares[source].splits.push_back(split);
  bytes_ += split.end - split.begin;
  ++splits_;
  input_done_ = offer.last;
  is_awaited_ |= offer.is_awaited;
  return split;
}

void Pacer::discard_splits(const std::set<uint64_t>& numbers) {
  for (SourceShare& share : plans_.at(open_).shares)
    std::erase_if(share.splits, [&numbers](const Split& split) { return numbers.contains(split.number); });
  ends_after_batch_ = input_done_ = false;
}

void Pacer::end_input() { (is_within_batch_ ? ends_after_batch_ : input_done_) = true; }

void Pacer::set_within_batch(bool is_within) {
  is_within_batch_ = is_within && !input_done_ && plans_.contains(open_) && !broken(Variant::kBatchDivided);
  input_done_ |= ends_after_batch_ && !is_within_batch_;
}

void Pacer::acknowledged(Epoch epoch) {
  unacknowledged_.erase(unacknowledged_.begin(), unacknowledged_.upper_bound(epoch));
}

std::optional<int64_t> Pacer::oldest_epoch_ns() const {
  if (!unacknowledged_.empty()) return unacknowledged_.begin()->second;
  return plans_.contains(open_) ? std::optional(opened_ns_) : std::nullopt;
}

void Pacer::pause(int64_t span_ns, int64_t now_ns) {
  constexpr int64_t kWaivedPauses = 8;
  RS_CHECK(span_ns >= 0, "a pause does not end before it begins");
  paused_until_ns_ = std::clamp(paused_until_ns_, now_ns - kWaivedPauses * span_ns, now_ns) + span_ns;
}

// The open epoch lasts for a fixed share of the time that the unacknowledged ones span. Epochs therefore grow smoothly
// until about `ahead_` of them are in flight. A hard limit on their number would put a whole backlog into one epoch,
// which only one of several tasks could work on.
int64_t Pacer::stretched_until() const {
  if (ahead_ == 0 || unacknowledged_.empty()) return opened_ns_;
  return opened_ns_ + (opened_ns_ - unacknowledged_.begin()->second) / (ahead_ - 1);
}

bool Pacer::due(int64_t now_ns, bool live, bool settled) const {
  if (ended_ || is_within_batch_) return false;
  if (input_done_) return true;
  if (!plans_.contains(open_)) return false;  // nothing in it: an idle job mints none
  if (full_) return true;
  const int64_t age = now_ns < paused_until_ns_ ? -1 : now_ns - opened_ns_;  // A paused epoch closes only by its size.
  uint64_t sources = retired_.size();
  if (now_ns < stretched_until()) {
    return bytes_ >= policy_.epoch_bytes * sources || made_ >= policy_.epoch_made_bytes ||
           splits_ >= kMostStretchedSplits;
  }
  if (is_awaited_ && settled) return true;
  if (live) {
    return bytes_ >= policy_.live_epoch_bytes * sources || age >= policy_.live_max_ns ||
           (settled && age >= policy_.live_min_ns);
  }
  uint64_t enough = first_ ? policy_.first_epoch_bytes : policy_.epoch_bytes;
  return bytes_ >= enough * sources || made_ >= policy_.epoch_made_bytes || age >= policy_.epoch_ns;
}

int64_t Pacer::due_at(bool live) const {
  if (!plans_.contains(open_) || is_within_batch_) return 0;
  return std::max({stretched_until(), paused_until_ns_, opened_ns_ + (live ? policy_.live_min_ns : policy_.epoch_ns)});
}

SourceRecord Pacer::close(int64_t wall_ns, size_t splits_left) {
  Plan& plan = opened(opened_ns_);
  RS_CHECK(!plan.closed && !ended_, "an epoch closes once, and none behind the final one");
  // E18: a source that will get no further split is final now. The pacer is final only at the end of the input.
  const size_t needed = input_done_ ? 0 : splits_left == 0 ? retired_.size() : splits_left;
  for (size_t s = needed; s < retired_.size(); ++s) retired_[s] = true;
  plan.closed = true;
  plan.final = ended_ = input_done_;
  plan.time_ns = last_time_ns_ = std::max(last_time_ns_ + 1, wall_ns);
  for (size_t s = 0; s < retired_.size(); ++s) plan.shares[s].final = retired_[s];
  SourceRecord record{.epoch = open_, .time_ns = plan.time_ns, .shares = plan.shares};
  unacknowledged_[open_] = opened_ns_;
  first_ = is_awaited_ = false;
  open_ = open_.next();
  return record;
}

const Pacer::Plan* Pacer::plan(Epoch epoch) const {
  auto it = plans_.find(epoch);
  return it == plans_.end() ? nullptr : &it->second;
}

void Pacer::forget(Epoch up_to) {
  RS_CHECK(up_to < open_, "the open epoch is not recorded yet");
  plans_.erase(plans_.begin(), plans_.upper_bound(up_to));
}
}  // namespace rs
