// A symmetric hash join. Each epoch takes the rows of one input and then those of the other. A row is paired with the
// stored rows of the other input, and is stored itself only if rows that could match it may still come.
#include <algorithm>
#include <array>
#include <cstdlib>
#include <functional>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "engine/spill/node_table.h"
#include "engine/spill/scratch.h"
#include "engine/task/key_filter.h"
#include "engine/task/stateful_operator.h"
#include "operators/aggregate/faults.h"
#include "operators/join/bucket_index.h"
#include "operators/join/join_state.h"
#include "operators/join/matcher.h"
#include "operators/join/range_index.h"
#include "operators/join/specs.h"
#include "operators/planning/event_time.h"
#include "operators/weighted/operators.h"
#include "operators/weighted/state.h"
#include "operators/window/window_timing.h"
#include "rows/program/lookup_table.h"

namespace rs {
namespace joins {
namespace {
size_t range_index_bytes(const Scratch* scratch) { return scratch == nullptr ? SIZE_MAX : scratch->state_bytes() / 4; }

// Only the leading columns that are integers become known as such.
void add_held_key(const StateStore::Key& key, HeldKeys* keys) {
  keys->hashes.push_back(key.hash);
  keys->are_single_integers &= rows::integer_of_key(key.bytes).has_value();
  for (size_t column = 0;; ++column) {
    const std::optional<int64_t> number =
        rows::integer_of_key(key.bytes.substr(column * rows::kIntegerKeyBytes, rows::kIntegerKeyBytes));
    if (!number) return;
    if (column == keys->integers.size()) keys->integers.emplace_back();
    keys->integers[column].push_back(*number);
  }
}

class JoinOperator final : public StatefulOperator {
 public:
  JoinOperator(const JoinSpec& spec, const StatefulContext& context)
      : spec_(spec),
        right_from_(context.right_from),
        state_(spec, context.scratch),
        out_(context.chain),
        filters_(context.key_filters),
        number_(context.number),
        ranges_{RangeIndex(spec, kLeftSide, range_index_bytes(context.scratch)),
                RangeIndex(spec, kRightSide, range_index_bytes(context.scratch))} {
    if (spec.waits_for_right()) matcher_.emplace(spec, &state_, &ranges_[kRightSide], &out_);
  }

  void chunk(size_t in, Chunk chunk) override {
    RS_CHECK(chunk.kind == PayloadKind::kEntries, "a join gets entries");
    open_[in < right_from_ ? kLeftSide : kRightSide].push_back(std::move(chunk));
  }
  void discard() override { open_ = {}; }
  void seal() override {
    RS_CHECK(phase_ == Phase::kDone, "one epoch at a time");
    closing_ = std::exchange(open_, {});
    for (std::vector<Chunk>& chunks : closing_) sort_by_split(&chunks);
    out_.clear_changes();
    phase_ = Phase::kSealed;
  }
  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    if (phase_ == Phase::kSealed) begin(closed);
    return out_.end_step(advance(), closed.epoch, wake);
  }
  const std::vector<Chunk>& changes() const override { return out_.changes(); }
  AggregateState* state() override { return &state_; }
  Deadline deadline(const TimeProgress&) override {
    return {spec_.follows_epoch_time ? state_.next_due() : kEndOfTime};
  }
  bool finals_follow_from_state() const override { return false; }

 private:
  static constexpr size_t kBatchRows = 64;  // Their buckets are prefetched together.
  static constexpr size_t kMostPublishedKeys = size_t{4} << 20;
  enum class Phase { kSealed, kFirstSide, kSecondSide, kWaitingRows, kExpiry, kDone };

  // A row of the closing epoch. Its key is empty if one of its values is null.
  struct Row {
    uint8_t missed_windows = 0;
    std::string_view key, record;
    JoinRecord read;
    size_t entry_bytes = 0;
    std::array<StateStore::Key, 2> buckets;  // Where its matches are.
    size_t count = 0, own = 0;               // Of these buckets, and the index of the one to which it belongs.
    std::array<std::string, 2> bucket_buffers;
    std::string record_buffer;
  };

  // The rows of the first side must be stored for those of the second, so it is the one that has to be kept anyway.
  void begin(const ClosedEpoch& closed) {
    watermarks_ = state_.watermarks_of(closed.progress);
    epoch_micros_ = closed.progress.epoch_micros;
    const auto cost_of = [&](size_t side) {
      size_t bytes = 0;
      for (const Chunk& chunk : closing_[side]) bytes += chunk.bytes();
      return watermarks_[1 - side] == kEndOfTime ? bytes : 0;
    };
    const bool has_only_left_ended = watermarks_[kLeftSide] == kEndOfTime && watermarks_[kRightSide] != kEndOfTime;
    const bool takes_left_first = matcher_ ? has_only_left_ended : cost_of(kLeftSide) < cost_of(kRightSide);
    enter(Phase::kFirstSide, takes_left_first ? kLeftSide : kRightSide);
  }

  void enter(Phase phase, size_t side) {
    phase_ = phase;
    side_ = side;
    next_chunk_ = page_ = 0;
    index_.clear();
    if (!closing_[side].empty()) ranges_[side].clear();
  }

  StatusOr<bool> advance() {
    while (phase_ == Phase::kFirstSide || phase_ == Phase::kSecondSide) {
      if (out_.is_step_full()) return false;
      const bool has_more = !rest_.empty() || next_chunk_ < closing_[side_].size();
      if (matcher_ && (has_more ? matcher_->is_full() : !matcher_->empty())) {
        RS_RETURN_IF_ERROR(matcher_->run().status());
      } else if (!rest_.empty()) {
        RS_RETURN_IF_ERROR(only_probes() ? probe_batch() : take_batch());
      } else if (next_chunk_ < closing_[side_].size()) {
        rest_ = *closing_[side_][next_chunk_++].payload;
      } else if (!closing_[side_].empty() && ++page_ < passes()) {
        next_chunk_ = 0;
        index_.clear();
      } else {
        closing_[side_].clear();
        enter(phase_ == Phase::kFirstSide ? Phase::kSecondSide : Phase::kWaitingRows, 1 - side_);
      }
    }
    if (phase_ == Phase::kWaitingRows) {
      RS_ASSIGN_OR_RETURN(are_decided, decide_waiting_rows());
      if (!are_decided) return false;
      phase_ = Phase::kExpiry;
    }
    RS_CHECK(phase_ == Phase::kExpiry, "the epoch has been sealed");
    RS_ASSIGN_OR_RETURN(done, state_.expire(watermarks_, &out_));
    if (!done) return false;
    for (const size_t side : {kLeftSide, kRightSide}) {
      publish_keys_for(side);
      if (watermarks_[side] == kEndOfTime) ranges_[1 - side].clear();
    }
    phase_ = Phase::kDone;
    return true;
  }

  // The rows of the epoch pass once for each page of the other side, so that each page is read from the disk only once.
  uint32_t passes() { return spec_.windows || matcher_ ? 1 : state_.pages(1 - side_).most_pages(); }

  bool has_all_rows(size_t side) const { return watermarks_[side] == kEndOfTime && closing_[side].empty(); }

  // The stored left rows are decided in the epoch in which the right input ends.
  StatusOr<bool> decide_waiting_rows() {
    while (matcher_ && watermarks_[kRightSide] == kEndOfTime) {
      RS_ASSIGN_OR_RETURN(is_idle, matcher_->run());
      if (!is_idle) return false;
      if (std::exchange(has_scanned_left_, false)) break;
      RS_ASSIGN_OR_RETURN(is_last, state_.scan_left_step(std::bind_front(&Matcher::add_copies, &*matcher_)));
      has_scanned_left_ = is_last;
    }
    return true;
  }

  // Once the other input has ended, its stored keys are the only ones that a row of this side can match.
  void publish_keys_for(size_t side) {
    if (filters_[side] == nullptr || watermarks_[1 - side] != kEndOfTime) return;
    KeyFilter* const filter = std::exchange(filters_[side], nullptr);
    if (spec_.is_timed() || watermarks_[side] == kEndOfTime || (emits_unmatched(spec_.type) && side == kLeftSide))
      return;
    const StateStore& others = state_.store(1 - side);
    if (others.has_spilled() || others.keys() > kMostPublishedKeys) return;
    HeldKeys keys;
    others.visit_keys([&keys](const StateStore::Key& key) { add_held_key(key, &keys); });
    filter->publish(number_, std::move(keys));
  }

  // True if the rows of this side change no state. That holds for nearly all rows of the larger of two finite inputs.
  bool only_probes() const {
    return !spec_.is_timed() && !matcher_ && page_ == 0 && has_all_rows(1 - side_) &&
           (!spec_.marks_matches() || side_ == kLeftSide);
  }

  // Does what take_batch() would, and looks up adjacent rows with the same key only once.
  [[gnu::flatten]] Status probe_batch() {
    std::array<StateStore::Key, kBatchRows> keys;
    std::array<const char*, kBatchRows> ends = {};  // Of the last entry with each key.
    size_t count = 0;
    for (std::string_view rest = rest_; count < kBatchRows && !rest.empty();) {
      const size_t bytes = aggregate::sized_entry_bytes(rest);
      if (bytes == 0) return aggregate::malformed_payload();
      const std::string_view key = aggregate::entry_key(rest);
      if (count == 0 || !spill::is_same_key(key, keys[count - 1].bytes)) keys[count++] = key;
      rest.remove_prefix(bytes);
      ends[count - 1] = rest.data();
    }
    StateStore& others = state_.store(1 - side_);
    others.prefetch({keys.data(), count});
    for (size_t i = 0; i < count && !out_.is_step_full(); ++i) {
      const std::optional<StateStore::Entry> found = others.get(keys[i]);
      RS_CHECK(!found || !keys[i].bytes.empty(), "a row with a null key is never stored");
      while (rest_.data() != ends[i] && !out_.is_step_full()) {
        take_record(&rest_, false);  // The key is framed as a record is.
        const std::string_view own = take_record(&rest_, false).values;
        if (!found && spec_.marks_matches()) state_.emit_unmatched(own, &out_);
        if (found) emit_pairs(own, *found);
      }
    }
    return state_.make_room();
  }

  void emit_pair(std::string_view own, std::string_view other) {
    state_.emit_pair(side_ == kLeftSide ? own : other, side_ == kLeftSide ? other : own, &out_);
  }

  // Pairs a row with one page of a bucket whose rows have no times.
  void emit_pairs(std::string_view own, const StateStore::Entry& page) {
    if (SortedBucket* const sorted = spec_.inequalities.empty() ? nullptr : ranges_[1 - side_].sorted(page, page_)) {
      in_range_.clear();
      sorted->find(own, &in_range_);
      for (const std::string_view other : in_range_) emit_pair(own, other);
      return;
    }
    for (std::string_view records = page.value; !records.empty();) emit_pair(own, take_record(&records, false).values);
  }

  [[gnu::flatten]] Status take_batch() {
    std::array<StateStore::Key, 2 * kBatchRows> buckets;
    size_t rows = 0, count = 0;
    for (std::string_view rest = rest_; rows < kBatchRows && !rest.empty(); ++rows) {
      Row& row = rows_[rows];
      if (!read_row(rest, &row)) return aggregate::malformed_payload();
      rest.remove_prefix(row.entry_bytes);
      for (size_t i = 0; i < row.count; ++i) buckets[count++] = row.buckets[i];
    }
    if (!matcher_ || side_ == kRightSide) state_.store(1 - side_).prefetch({buckets.data(), count});
    if (watermarks_[1 - side_] != kEndOfTime) state_.store(side_).prefetch({buckets.data(), count});
    if (spec_.marks_matches()) state_.store(kMarks).prefetch({buckets.data(), count});
    for (size_t i = 0; i < rows && !out_.is_step_full(); ++i) {
      if (spec_.windows)
        add_to_windows(rows_[i]);
      else if (matcher_)
        collect_row(rows_[i]);
      else
        join_row(rows_[i]);
      rest_.remove_prefix(rows_[i].entry_bytes);
      if (page_ > 0) RS_RETURN_IF_ERROR(state_.make_room_on(1 - side_));
    }
    return state_.make_room();
  }

  bool read_row(std::string_view payload, Row* row) {
    const char* const end = payload.data() + payload.size();
    uint64_t key_bytes = 0;
    const char* const key = aggregate::get_varint(payload.data(), end, &key_bytes);
    if (key == nullptr || key_bytes > static_cast<size_t>(end - key)) return false;
    row->key = {key, key_bytes};
    row->record = {key + key_bytes, checked_record_bytes({key + key_bytes, end}, spec_.is_timed())};
    if (row->record.empty()) return false;
    row->entry_bytes = static_cast<size_t>(row->record.end() - payload.begin());
    std::string_view records = row->record;
    row->read = take_record(&records, spec_.is_timed());
    if (spec_.follows_epoch_time) {
      row->read.time = epoch_micros_;
      row->record = timed_record(epoch_micros_, row->read.values, &row->record_buffer);
    }
    if (spec_.windows && spec_.windows->takes_late_rows) {
      if (row->read.values.empty()) return false;
      row->missed_windows = static_cast<uint8_t>(row->read.values.back());
      row->read.values.remove_suffix(1);
      row->record = timed_record(row->read.time, row->read.values, &row->record_buffer);
    }
    choose_buckets(row);
    return true;
  }

  void choose_buckets(Row* row) const {
    row->count = spec_.windows || row->key.empty() ? 0 : 1;
    if (row->count == 0) return;
    if (!spec_.within_micros) {
      row->buckets[0] = row->key;
      return;
    }
    const int64_t first = state_.span_of(row->read.time - *spec_.within_micros);
    row->count = static_cast<size_t>(state_.span_of(row->read.time + *spec_.within_micros) - first) + 1;
    row->own = static_cast<size_t>(state_.span_of(row->read.time) - first);
    RS_CHECK(row->count <= row->buckets.size(), "the matches of a row lie in two buckets");
    for (size_t i = 0; i < row->count; ++i)
      row->buckets[i] = state_.bucket(row->key, first + static_cast<int64_t>(i), &row->bucket_buffers[i]);
  }

  void add_to_windows(const Row& row) {
    const rows::Pane pane = state_.windows().pane_of(row.read.time);
    for (int64_t window = pane.first_window + row.missed_windows; window <= pane.last_window; ++window)
      keep(side_, state_.bucket(row.key, window, &buffer_), row.record, true);
  }

  // Without a condition, one right row of each key tells all.
  void collect_row(const Row& row) {
    if (side_ == kLeftSide) {
      if (row.key.empty() || has_all_rows(kRightSide)) return matcher_.value().add(row.key, row.read.values);
      return keep(kLeftSide, row.buckets[0], row.record, true);
    }
    if (row.key.empty() || (has_all_rows(kLeftSide) && !state_.store(kLeftSide).get(row.buckets[0]))) return;
    if (!spec_.condition && state_.store(kRightSide).get(row.buckets[0])) return;
    const bool is_open = watermarks_[kRightSide] != kEndOfTime && !broken(Variant::kSemiJoinForgetsRight);
    keep(kRightSide, row.buckets[0], row.record, is_open || watermarks_[kLeftSide] != kEndOfTime);
  }

  void join_row(const Row& row) {
    const int64_t watermark = watermarks_[1 - side_];
    const bool outlasts_epoch =
        spec_.within_micros ? row.read.time + *spec_.within_micros >= watermark : watermark != kEndOfTime;
    // A key is on the first page if it is on any, but the times of a match may be on a later one only.
    const bool may_match_later = spec_.within_micros && spec_.marks_matches() && side_ == kLeftSide && passes() > 1;
    const bool is_kept = row.count > 0 && (outlasts_epoch || !closing_[1 - side_].empty() || may_match_later);
    std::optional<int64_t> match_time;
    for (size_t i = 0; i < row.count; ++i) {
      const std::optional<int64_t> found = emit_matches(row, row.buckets[i]);
      if (found) match_time = found;
      if (found && spec_.marks_matches() && side_ == kRightSide) mark(row.buckets[i], row.read.time);
    }
    if (is_kept && page_ == 0) keep(side_, row.buckets[row.own], row.record, outlasts_epoch);
    if (!spec_.marks_matches() || side_ != kLeftSide) return;
    if (is_kept && match_time) mark(row.buckets[row.own], *match_time);
    if (!is_kept && !match_time && page_ == 0) state_.emit_unmatched(row.read.values, &out_);
  }

  // Returns the time of a match, if there is one.
  std::optional<int64_t> emit_matches(const Row& row, const StateStore::Key& bucket) {
    BucketPages& pages = state_.pages(1 - side_);
    StateStore& others = page_ == 0 ? state_.store(1 - side_) : pages.store();
    const std::optional<StateStore::Key> page = page_ == 0 ? bucket : pages.later_key(bucket.bytes, page_);
    std::optional<int64_t> time;
    if (!page) return time;
    if (const std::optional<int64_t> within = spec_.within_micros) {
      for (const JoinRecord& other : index_.find(&others, *page, row.read.time - *within, row.read.time + *within)) {
        emit_pair(row.read.values, other.values);
        time = other.time;
      }
    } else if (const std::optional<StateStore::Entry> entry = others.get(*page)) {
      emit_pairs(row.read.values, *entry);
      time = 0;
    }
    return time;
  }

  void mark(const StateStore::Key& bucket, int64_t time) {
    if (!state_.add_mark(bucket, time) || watermarks_[kRightSide] == kEndOfTime) return;
    const std::string_view record = spec_.within_micros ? timed_record(time, "", &buffer_) : kUntimedMark;
    state_.put_entry(kMarks, bucket.bytes, record, out_.entry());
  }

  // What the same epoch deletes again need not be logged.
  void keep(size_t part, const StateStore::Key& bucket, std::string_view record, bool outlasts_epoch) {
    state_.add(part, bucket, record);
    if (outlasts_epoch) state_.put_entry(part, bucket.bytes, record, out_.entry());
  }

  const JoinSpec& spec_;
  const size_t right_from_;
  JoinState state_;
  EpochOutput out_;
  std::array<KeyFilter*, 2> filters_;  // By side. Each is null once it has been dealt with.
  const uint32_t number_;
  std::array<std::vector<Chunk>, 2> open_;
  std::array<RangeIndex, 2> ranges_;  // By side.
  std::vector<std::string_view> in_range_;
  std::optional<Matcher> matcher_;  // Only a join that waits for its right input has one.
  bool has_scanned_left_ = false;   // It has been given the last of the stored left rows.

  // The closing epoch.
  std::array<std::vector<Chunk>, 2> closing_;  // A side is cleared when all its rows have been taken.
  JoinState::Watermarks watermarks_ = {};
  int64_t epoch_micros_ = 0;
  Phase phase_ = Phase::kDone;
  size_t side_ = kLeftSide, next_chunk_ = 0;
  uint32_t page_ = 0;      // Of the buckets of the other side.
  std::string_view rest_;  // Of the chunk before next_chunk_.
  BucketIndex index_;      // Of the other side.
  std::array<Row, kBatchRows> rows_;
  std::string buffer_;
};

bool has_valid_range(const JoinSpec& spec) {
  if (!spec.range) return !spec.has_flag || spec.may_have_range();
  const auto& [left, right] = spec.range->sides;
  return spec.may_have_range() && (left.lower || left.upper) && left.lower.has_value() == right.upper.has_value() &&
         left.upper.has_value() == right.lower.has_value() &&
         (!spec.range->unused_side || (spec.has_flag && *spec.range->unused_side <= kRightSide));
}
}  // namespace
}  // namespace joins

OperatorTraits JoinVerb::traits() const {
  OperatorTraits traits = spec.has_weights ? weighted::kWeightedTraits : JoinSpec::kTraits;
  traits.awaits_table = spec.as_of != AsOf::kNo && !spec.has_weights;
  traits.has_timers = traits.awaits_table || spec.expiry_micros > 0;
  return traits;
}

VerbDecoder weighted_join_decoder() {
  return {JoinVerb::kWeightedForm, [](StructReader& in) {
            JoinSpec spec{.has_weights = true};
            in(spec);
            return make_verb<JoinVerb>(std::move(spec));
          }};
}

void JoinVerb::write_options(StructWriter& out) const { out(JoinSpec(spec)); }

Status JoinVerb::check() const {
  for (size_t side = kLeftSide; spec.range && side <= kRightSide; ++side)
    RS_RETURN_IF_ERROR(rows::check_program(spec.range->sides[side].program, spec.range->sides[side].slots()));
  const int64_t within = spec.within_micros.value_or(0);
  const bool has_valid_windows = !spec.windows || (spec.windows->is_valid() && !spec.within_micros);
  const bool needs_watermark = spec.windows || spec.follows_epoch_time;
  const bool has_valid_shift = spec.shift_micros >= -kMaxSpanMicros && spec.shift_micros <= kMaxSpanMicros;
  const size_t most_inequalities =
      spec.marks_matches() || spec.is_timed() || spec.has_ordered_state() ? 0 : kMostJoinInequalities;
  const bool may_wait = spec.type != JoinType::kInner && !spec.is_timed() && !spec.has_weights;
  const auto is_span = [](int64_t micros) { return micros >= 0 && micros <= kMaxSpanMicros; };
  const bool has_valid_options = is_span(spec.table_delay_micros) && is_span(spec.table_idle_micros) &&
                                 is_span(spec.expiry_micros) && !(spec.has_ordered_state() && spec.windows) &&
                                 !(spec.as_of != AsOf::kNo && (spec.is_timed() || spec.tests_matches())) &&
                                 !(spec.has_weights && (spec.tests_matches() || spec.as_of == AsOf::kNow));
  if (spec.condition) RS_RETURN_IF_ERROR(rows::check_program(*spec.condition, {}));
  if (has_valid_windows && has_valid_shift && has_valid_options && joins::has_valid_range(spec) &&
      (may_wait || !spec.waits_for_right()) && spec.inequalities.size() <= most_inequalities &&
      !(spec.has_weights && needs_watermark) && within >= 0 && within <= kMaxSpanMicros && spec.right_values > 0 &&
      spec.right_values <= rows::kMaxSlots && (spec.is_timed() || !spec.follows_epoch_time))
    return Ok();
  return make_error(ErrorId::kStateDamaged, "a join of the stored plan is malformed");
}

VerbFacts JoinVerb::facts() const {
  const char* const of_lookups = spec.as_of == AsOf::kNow ? kLooksUpPresentRows : nullptr;
  return {.expiry_micros = spec.expiry_micros,
          .unrepeatable = spec.is_timed() && spec.follows_epoch_time ? kInProcessingTime : of_lookups};
}

std::string JoinVerb::computation() const {
  if (spec.version() < 6 && !spec.has_weights) return "";
  JoinSpec fixed = spec;  // How long it waits and keeps its rows, and how it finds them, does not change their form.
  fixed.range.reset();
  fixed.has_flag = false;
  fixed.table_delay_micros = fixed.table_idle_micros = 0;
  fixed.expiry_micros = std::min<int64_t>(spec.expiry_micros, 1);
  return std::string(form().name) + write_fields(std::move(fixed));
}

const char* JoinVerb::why_not_continued(const Verb& next) const {
  if (spec.stored_form == dynamic_cast<const JoinVerb&>(next).spec.stored_form) return nullptr;
  return "has stored only the columns that the job uses, so the job cannot use other ones";
}

ResultTiming JoinVerb::timing() const {
  if (spec.has_weights) return {};
  if (has_versions(spec.as_of)) return {ResultTiming::Kind::kEventTime};
  if (!spec.is_timed()) return {ResultTiming::Kind::kAtOnce};
  if (spec.follows_epoch_time) return {};
  if (spec.windows) return window_timing(*spec.windows);
  const int64_t within = spec.within_micros.value_or(0), wait = within + spec.shift_micros;
  const int64_t reach = within + std::abs(spec.shift_micros);
  return {.kind = ResultTiming::Kind::kEventTime,
          .completed_at = [this,
                           wait](int64_t time) { return emits_unmatched(spec.type) ? time + wait + 1 : kNoWatermark; },
          .oldest_after = [reach](int64_t watermark) { return watermark - reach; }};
}

std::unique_ptr<AggregateState> JoinVerb::make_state() const {
  if (spec.has_ordered_state()) return std::make_unique<weighted::WeightedState>(nullptr);
  return std::make_unique<joins::JoinState>(spec, nullptr);
}

std::unique_ptr<StatefulOperator> JoinVerb::make_stateful(const StatefulContext& context) const {
  RS_CHECK(context.right_from != SIZE_MAX, "the task has a right input");
  if (spec.has_ordered_state()) return weighted::make_operator(spec, context);
  return std::make_unique<joins::JoinOperator>(spec, context);
}
}  // namespace rs
