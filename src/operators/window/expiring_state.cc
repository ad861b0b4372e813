// An aggregate without windows that forgets a key when it has had no row for some time of the epochs (E16).
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "engine/spill/state_store.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/window/stored_groups.h"
#include "operators/window/timed_state.h"

namespace rs::window {
namespace {
// The time of every row if only final values are emitted. Those must not depend on how long the job takes.
constexpr int64_t kFarFuture = int64_t{1} << 58;

bool keeps_first_rows(const TimedSpec& spec) {
  const auto* dedup = std::get_if<DedupSpec>(&spec.inner);
  return dedup != nullptr && !dedup->keep_last;
}

struct ChangedRow {
  std::string order, line;
};

class ExpiringState final : public TimedState {
 public:
  ExpiringState(const TimedSpec& spec, Scratch* scratch)
      : span_micros_(spec.timing.span_micros),
        keeps_only_keys_(keeps_first_rows(spec)),
        store_(std::make_unique<StateStore>(scratch)),
        groups_(spec, scratch) {
    RS_CHECK(span_micros_ > 0 && !std::holds_alternative<TopSpec>(spec.inner), "the plan has been checked");
    const auto* aggregate = std::get_if<StatsSpec>(&spec.inner);
    reports_only_new_keys_ = keeps_only_keys_ || (aggregate != nullptr && aggregate->aggregations.empty());
  }

  Status fold(std::string_view payload) override { return apply({&payload, 1}, nullptr); }

  // Folds the payloads, and appends the rows of the keys that they change to *changed, unless that is null.
  Status apply(std::span<const std::string_view> payloads, std::vector<ChangedRow>* changed) {
    constexpr size_t kKeysBetweenSpills = 1024;
    std::vector<TimedEntry> entries;
    for (const std::string_view payload : payloads) RS_RETURN_IF_ERROR(read_payload(payload, &entries));
    const auto order_of = [](const TimedEntry& entry) { return std::pair(entry.key, entry.interval.last); };
    std::sort(entries.begin(), entries.end(), [&](const auto& a, const auto& b) { return order_of(a) < order_of(b); });
    for (size_t begin = 0, end = 0, keys = 1; begin < entries.size(); begin = end, ++keys) {
      while (end < entries.size() && order_of(entries[end]) == order_of(entries[begin])) ++end;
      RS_RETURN_IF_ERROR(update(std::span(entries).subspan(begin, end - begin), changed));
      if (keys % kKeysBetweenSpills == 0) RS_RETURN_IF_ERROR(store_->make_room());
    }
    return store_->make_room();
  }

  Status restore_progress(const TimeProgress& progress) override {
    for (size_t keys = 1; const std::optional<StateStore::Entry> key = store_->take_due(progress.epoch_micros);
         ++keys) {
      for (const TimedEntry& entry : entries_of(*key)) groups_.release(entry.parts);
      store_->erase(key->key);
      if (keys % 4096 == 0) RS_RETURN_IF_ERROR(store_->make_room());
    }
    return store_->make_room();
  }

  StatusOr<bool> finals_step(const Lines& sink) override {
    aggregate::LineWriter out(sink);
    Status status;
    RS_ASSIGN_OR_RETURN(done, store_->scan_step([&](const StateStore::Entry& key) { status.Update(print(key, out)); }));
    RS_RETURN_IF_ERROR(status);
    return done;
  }

  int64_t next_expiry() const { return store_->next_due(); }
  size_t keys() const override { return store_->keys(); }
  size_t bytes() const override { return store_->bytes(); }

 private:
  void share_entries(TimedState* empty) override {
    auto& copy = dynamic_cast<ExpiringState&>(*empty);
    store_->share_with(copy.store_.get());
    groups_.share_with(&copy.groups_);
  }

  StatusOr<bool> scan_step(const Visit& visit) const override {
    const auto visit_key = [&](const StateStore::Entry& key) {
      for (const TimedEntry& entry : entries_of(key)) groups_.visit(entry, visit);
    };
    return groups_.scan_step([&] { return store_->scan_step(visit_key); }, visit);
  }

  std::span<const TimedEntry> entries_of(const StateStore::Entry& key) const {
    stored_.clear();
    read_stored_entries(key.key.bytes, key.value, &stored_);
    RS_CHECK(!stored_.empty(), "a key has at least the time of its last row");
    return stored_;
  }

  void collect(std::span<const TimedEntry> entries) {
    for (const TimedEntry& entry : entries) parts_.push_back(entry.parts);
  }

  // The entries have the same key and time.
  Status update(std::span<const TimedEntry> entries, std::vector<ChangedRow>* changed) {
    const StateStore::Key key(entries[0].key);
    const Interval time = entries[0].interval;
    const std::optional<StateStore::Entry> old = store_->get(key);
    const bool is_new = !old || entries_of(*old)[0].interval.last + span_micros_ <= time.last;
    parts_.clear();
    if (!is_new) collect(stored_);
    for (size_t i = 0; old && is_new && i < stored_.size(); ++i) groups_.release(stored_[i].parts);
    collect(entries);
    value_.clear();
    if (keeps_only_keys_) {
      put_timed_entry({"", time, ""}, &value_);
    } else {
      RS_ASSIGN_OR_RETURN(compacted, groups_.compact(parts_));
      for (const std::string_view parts : compacted) put_timed_entry({"", time, parts}, &value_);
    }
    store_->put(key, value_, time.last == kFarFuture ? StateStore::kNeverDue : time.last + span_micros_);
    if (changed == nullptr || (reports_only_new_keys_ && !is_new)) return Ok();
    RS_ASSIGN_OR_RETURN(rows,
                        keeps_only_keys_ ? groups_.rows(key.bytes, parts_) : groups_.rows_of_compacted(key.bytes));
    for (const std::string_view row : rows) changed->push_back({std::string(groups_.input_order()), std::string(row)});
    return Ok();
  }

  Status print(const StateStore::Entry& key, aggregate::LineWriter& out) {
    parts_.clear();
    collect(entries_of(key));
    RS_ASSIGN_OR_RETURN(rows, groups_.rows(key.key.bytes, parts_));
    for (const std::string_view row : rows) out.add(row);
    return Ok();
  }

  const int64_t span_micros_;
  const bool keeps_only_keys_;
  bool reports_only_new_keys_ = false;
  const std::unique_ptr<StateStore> store_;
  mutable StoredGroups groups_;
  std::vector<std::string_view> parts_;
  mutable std::vector<TimedEntry> stored_;
  std::string value_;
};

class ExpiringOperator final : public stats::EpochOperator {
 public:
  ExpiringOperator(const TimedSpec& spec, const StatefulContext& context)
      : EpochOperator(context.chain),
        expires_(context.emit_changes),
        emits_changes_(context.emit_changes || keeps_first_rows(spec)),
        state_(spec, context.scratch) {}

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    Status emitted;
    const AggregateState::Lines sink = emitter(&emitted);
    if (!std::exchange(is_emitting_, true)) RS_RETURN_IF_ERROR(apply(closed, sink));
    RS_ASSIGN_OR_RETURN(done, closed.final && !emits_changes_ ? state_.finals_step(sink) : true);
    RS_RETURN_IF_ERROR(emitted);
    is_emitting_ = !done;
    if (!done) *wake = {io::Wake::Kind::kAgain};
    return done;
  }

  AggregateState* state() override { return &state_; }
  Deadline deadline(const TimeProgress&) override { return {state_.next_expiry()}; }
  bool finals_follow_from_state() const override { return false; }

 private:
  Status apply(const ClosedEpoch& closed, const AggregateState::Lines& sink) {
    const int64_t time = expires_ ? closed.progress.epoch_micros : kFarFuture;
    RS_RETURN_IF_ERROR(stamp_chunks({time, time}, &closing_));
    std::vector<std::string_view> payloads;
    payloads.reserve(closing_.size());
    for (const Chunk& chunk : closing_) payloads.emplace_back(*chunk.payload);
    std::vector<ChangedRow> changed;
    RS_RETURN_IF_ERROR(state_.apply(payloads, emits_changes_ ? &changed : nullptr));
    if (!changed.empty()) {
      std::ranges::stable_sort(changed, {}, &ChangedRow::order);
      aggregate::LineWriter out(sink);
      for (const ChangedRow& row : changed) out.add(row.line);
    }
    return state_.restore_progress(closed.progress);
  }

  const bool expires_, emits_changes_;
  ExpiringState state_;
  bool is_emitting_ = false;  // run() has folded the closing epoch.
};
}  // namespace

std::unique_ptr<AggregateState> make_expiring_state(const TimedSpec& spec, Scratch* scratch) {
  return std::make_unique<ExpiringState>(spec, scratch);
}

std::unique_ptr<StatefulOperator> make_expiring_operator(const TimedSpec& spec, const StatefulContext& context) {
  return std::make_unique<ExpiringOperator>(spec, context);
}
}  // namespace rs::window
