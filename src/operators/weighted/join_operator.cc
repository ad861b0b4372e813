// Inner and left joins of weighted rows.
//
// The rows of both inputs with one key are one group. The changes of many groups are gathered before any is applied, so
// that the rows of an unstored input (join_inputs.h) are found for all of them at once. Each change is paired with the
// other side as that is at the moment, deletions first (R2). A row that expires is stored a second time, after a
// further letter and the time of its expiry. With a range, a change meets only some rows of the other side
// (ranged_rows.h).
#include <algorithm>
#include <array>
#include <optional>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "operators/aggregate/stats/big_number.h"
#include "operators/over/row_buffer.h"
#include "operators/weighted/join_inputs.h"
#include "operators/weighted/join_rows.h"
#include "operators/weighted/operators.h"
#include "operators/weighted/ranged_rows.h"
#include "rows/program/lookup_table.h"
#include "rows/value/times.h"

namespace rs::weighted {
namespace {
constexpr char kExpiringRow = 'T';

bool is_true(const rows::Value& value) { return value.type == rows::Type::kBoolean && value.integer != 0; }

class WeightedJoinSender final : public WeightedSender {
 public:
  explicit WeightedJoinSender(const WeightedJoinInput& spec)
      : WeightedSender(spec.input.program, {}, spec.weight), spec_(spec.input), side_(spec) {
    if (spec_.passes_null_times) pass_null_times();
  }

  void flush(const std::vector<uint32_t>& owner, std::vector<std::string>* payloads) override {
    WeightedSender::flush(owner, payloads);
    if (highest_version_ == kNoWatermark) return;
    std::string body = {static_cast<char>(stats::zigzag(1)), kRightRow};
    put_sortable(std::exchange(highest_version_, kNoWatermark), &body);
    for (std::string& payload : *payloads) {
      put_string(&payload, "");
      put_string(&payload, body);
    }
  }

 private:
  bool put_version(const rows::RowBatch& batch, uint32_t row, const rows::Value& time, std::string* body) {
    const bool ends = side_.ends && is_true(batch.slots[*side_.ends][row]);
    if (time.is_null() && !(ends && side_.deletes)) return false;
    if (!time.is_null()) highest_version_ = std::max(highest_version_, time.integer);
    body->push_back(kRightRow);
    // A stated time comes from another clock than those of the rows, so it does not count as the table's progress.
    if (ends && side_.deleted_at && !batch.slots[*side_.deleted_at][row].is_null()) {
      put_sortable(batch.slots[*side_.deleted_at][row].integer, body);
      body->push_back(kStatedDeletion);
    } else {
      put_sortable(time.is_null() ? kEndOfTime : time.integer, body);
      body->push_back(!ends ? kValidVersion : side_.deletes ? kDeletingVersion : kEndingVersion);
    }
    put_typed_values(batch, spec_.carried, row, body);
    return true;
  }

  // A row that can match nothing gets the empty key.
  bool put_row(const rows::RowBatch& batch, uint32_t row, std::string_view* key, std::string* body) override {
    key_.clear();
    const rows::Value time = spec_.time ? batch.slots[*spec_.time][row] : rows::Value::of_time(0);
    const auto put_key = [&](rows::Slot slot) { return rows::put_lookup_key(batch.slots[slot][row], &key_); };
    if (side_.has_versions) {
      const bool has_key = std::ranges::all_of(spec_.keys, put_key);
      *key = key_;
      return has_key && put_version(batch, row, time, body);
    }
    const bool can_match = !time.is_null() && rows::is_valid_time(time.integer + spec_.shift_micros) &&
                           std::ranges::all_of(spec_.keys, put_key);
    if (!can_match && !spec_.keeps_null_keys) return false;
    *key = can_match ? std::string_view(key_) : "";
    body->push_back(side_.is_right ? kRightRow : kLeftRow);
    if (spec_.is_timed) put_sortable(time.is_null() ? 0 : time.integer + spec_.shift_micros, body);
    put_typed_values(batch, spec_.carried, row, body);
    return true;
  }

  const JoinInputSpec& spec_;
  const WeightedJoinInput& side_;
  int64_t highest_version_ = kNoWatermark;  // Since the last flush.
  std::string key_;
};

class WeightedJoinOperator final : public OrderedJoin {
 public:
  WeightedJoinOperator(const JoinSpec& spec, const StatefulContext& context)
      : OrderedJoin(spec, EpochInput::Order::kAny, context),
        inputs_(spec, context, &state_.rows()),
        matches_{Cursor(&inputs_.rows(kLeftSide)), Cursor(&inputs_.rows(kRightSide))},
        expiring_(&state_.rows()),
        ranged_(inputs_.ranged()),
        in_range_{RangeCursor(&inputs_.rows(kLeftSide)), RangeCursor(&inputs_.rows(kRightSide))},
        changes_(context.scratch, 1) {
    state_.keep_rows_in(ranged_);
  }

  JoinInputs& inputs() { return inputs_; }
  Deadline next_deadline(const TimeProgress&) override { return {state_.values(Values::kCurrent).next_due()}; }

 private:
  struct KeptChange {
    std::string row;
    int64_t weight = 0;
  };

  // Its changes are those in changes_ from `begin` up to `end`. The arrays are by side.
  struct ChangedGroup {
    std::string key;
    uint64_t hash = 0, begin = 0, end = 0;
    std::array<bool, 2> has_changes = {};
    std::array<bool, 2> has_new_rows = {};  // They have just been found, so they already include the changes.
  };

  Steps apply_epoch() override {
    while (const std::optional<Group> key = take_due(Values::kCurrent, now_micros())) {
      co_await forget_expired_rows(*key);
      co_await pause();
    }
    co_await update_groups();
    co_await apply_gathered();
  }

  void note_expiry(const Group& key, std::string_view row, int64_t copies) {
    const int64_t expiry = now_micros() + spec_.expiry_micros;
    add_row(key, start_of(kExpiringRow, expiry).append(row), copies);
    lower_due(Values::kCurrent, key, expiry);
  }

  // The pairs of a forgotten row stay in the result.
  Steps forget_expired_rows(Group key) {
    for (expiring_.seek(key, {&kExpiringRow, 1}); expiring_.is_valid() && time_of(expiring_.row()) <= now_micros();
         expiring_.next()) {
      const std::string_view row = expiring_.row().substr(kTimedBytes);
      add_row(key, expiring_.row(), -expiring_.count());
      add_row(key, ranged_ != nullptr ? ranged_->kept(row) : row, -expiring_.count());
      if (row[0] == kRightRow && leaves_unmatched_rows(key)) {
        add_row(key, row, expiring_.count());
        note_expiry(key, row, expiring_.count());
      }
      co_await pause();
    }
    expiring_.seek(key, {&kExpiringRow, 1});
    set_due(Values::kCurrent, key, expiring_.is_valid() ? std::optional(time_of(expiring_.row())) : std::nullopt);
  }

  // Left rows without a right one would seem to have been emitted with nulls, so the last right row outlasts them.
  bool leaves_unmatched_rows(const Group& key) {
    if (!spec_.marks_matches()) return false;
    Cursor& probe = matches_[kRightSide];
    probe.seek(key, {&kRightRow, 1});
    if (is_on(kRightRow, probe)) return false;
    probe.seek(key, "");
    return is_on(kLeftRow, probe);
  }

  Steps update(Group group) override {
    constexpr size_t kMostGroups = 512, kMostKeyBytes = size_t{256} << 10;
    ChangedGroup changed{std::string(group.bytes), group.hash, changes_.end()};
    for (; input_.is_in(group); input_.pop()) {
      const Change& change = input_.front();
      if (group.bytes.empty()) {
        emit(pair_of(typed_part(change.row), right_nulls_), change.weight);
      } else {
        row_.clear();
        put_fixed(&row_, change.weight);
        changes_.push(row_.append(change.row));
        changed.has_changes.at(side_of_row(change.row)) = true;
      }
      co_await pause();
    }
    changed.end = changes_.end();
    gathered_.push_back(std::move(changed));
    gathered_key_bytes_ += group.bytes.size();
    if (gathered_.size() == kMostGroups || gathered_key_bytes_ >= kMostKeyBytes) co_await apply_gathered();
  }

  // The result has no weight after an error, and is valid until the next call.
  Change change_at(uint64_t index) {
    const std::string_view stored = changes_.at(index);
    if (stored.empty()) return {};
    return {.row = stored.substr(sizeof(int64_t)), .weight = ByteReader(stored).fixed<int64_t>()};
  }

  Steps apply_gathered() {
    inputs_.begin_reading();
    for (const size_t side : {kLeftSide, kRightSide}) {
      for (ChangedGroup& changed : gathered_) {
        if (!changed.has_changes.at(1 - side) || inputs_.stores(side)) continue;
        changed.has_new_rows.at(side) = ranged_ != nullptr || inputs_.request(side, {changed.key, changed.hash});
        if (ranged_ != nullptr) co_await request_ranges(changed, side);
      }
      co_await inputs_.load(side, pause());
    }
    for (const ChangedGroup& changed : gathered_) co_await apply_changes(changed);
    inputs_.end_reading();
    for (const size_t side : {kLeftSide, kRightSide}) fail(inputs_.rows(side).make_room());
    fail(changes_.status());
    changes_.drop_before(changes_.end());
    gathered_.clear();
    gathered_key_bytes_ = 0;
  }

  // Asks for the rows of one side that apply_changes() will pair with the changes of the other.
  Steps request_ranges(const ChangedGroup& changed, size_t side) {
    const Group group(changed.key, changed.hash);
    for (uint64_t i = changed.begin; i < changed.end; ++i) {
      const Change change = change_at(i);
      if (change.weight == 0) break;
      if (side_of_row(change.row) != side && !take_limit(change))
        inputs_.request_range(group, ranged_->kept(change.row));
      if (inputs_.has_many_requests(side)) co_await inputs_.load(side, pause());
      co_await pause();
    }
    for (size_t i = 0; i < limits_.size(); ++i)
      if (limits_[i].weight != 0) inputs_.request_range(group, limits_[i].row, replaced_limit(i));
    limits_[0].weight = limits_[1].weight = 0;
  }

  // R11: the rows that were found are first taken back to what they were before the epoch.
  Steps apply_changes(const ChangedGroup& changed) {
    const Group group(changed.key, changed.hash);
    for (const size_t side : {kLeftSide, kRightSide})
      has_group_.at(side) = changed.has_changes.at(side) &&
                            (ranged_ != nullptr ? changed.has_new_rows.at(side) : inputs_.has(side, group));
    const bool takes_back = changed.has_changes[kLeftSide] && changed.has_changes[kRightSide] &&
                            changed.has_new_rows != std::array{false, false} && !broken(Variant::kJoinFindsNewRows);
    for (uint64_t i = changed.begin; takes_back && i < changed.end; ++i) {
      const Change change = change_at(i);
      if (change.weight != 0 && changed.has_new_rows.at(side_of_row(change.row)))
        keep(group, ranged_ != nullptr ? ranged_->kept(change.row) : change.row, -change.weight);
      co_await pause();
    }
    uint64_t inserted_limit = changed.end;
    const auto comes_first = [](const Change& change) {
      return change.weight < 0 || broken(Variant::kJoinInsertsFirst);
    };
    for (uint64_t i = changed.begin; i < changed.end; ++i) {
      const Change change = change_at(i);
      if (change.weight == 0) break;
      if (take_limit(change)) {
        if (change.weight > 0) inserted_limit = i;
      } else if (comes_first(change)) {
        co_await apply(group, change.row, change.weight);
      }
      co_await pause();
    }
    if (limits_[0].weight != 0 || limits_[1].weight != 0) co_await move_limit(group);
    for (uint64_t i = changed.begin; i < changed.end; ++i) {
      const Change change = change_at(i);
      if (change.weight == 0) break;
      if (!comes_first(change) && i != inserted_limit) co_await apply(group, change.row, change.weight);
      co_await pause();
    }
    if (spec_.marks_matches()) co_await emit_differences();
  }

  // An unstored input needs its own change only if the key is cached. With a range, the count of a row that was not
  // found is wrong, but no change of this group matches that row.
  void keep(const Group& group, std::string_view row, int64_t weight) {
    const size_t side = side_of_row(row);
    if (inputs_.stores(side)) return add_row(group, row, weight);
    if (has_group_.at(side) && inputs_.add_cached(group, row, weight) < 0 && ranged_ == nullptr)
      fail_negative_count(typed_part(row));
  }

  // Returns true if it has put the change into limits_.
  bool take_limit(const Change& change) {
    KeptChange& limit = limits_[change.weight < 0 ? 0 : 1];
    if (limit.weight != 0 || !spec_.range || spec_.range->unused_side != side_of_row(change.row)) return false;
    limit = {std::string(ranged_->kept(change.row)), change.weight};
    return true;
  }

  // Returns the other limit if one takes the place of the other, or else an empty text.
  std::string_view replaced_limit(size_t limit) const {
    return limits_[0].weight + limits_[1].weight == 0 ? std::string_view(limits_.at(1 - limit).row) : "";
  }

  // The other side does not change between the two, so the pairs that both would emit alike cancel each other.
  Steps move_limit(Group group) {
    for (size_t i = 0; i < limits_.size(); ++i)
      if (limits_[i].weight != 0) co_await apply_in_range(group, limits_[i].row, limits_[i].weight, replaced_limit(i));
    limits_[0].weight = limits_[1].weight = 0;
  }

  Steps apply(Group group, std::string_view row, int64_t weight) {
    RS_CHECK(row.size() >= (spec_.within_micros ? kTimedBytes : 1), "a row begins with its side and its time");
    return ranged_ != nullptr ? apply_in_range(group, kept_.assign(ranged_->kept(row)), weight, "")
                              : apply_to_all(group, row, weight);
  }

  // It leaves out the rows that certainly match both `kept` and `other`, unless that is empty.
  Steps apply_in_range(Group group, std::string_view kept, int64_t weight, std::string_view other) {
    const RangeSearch search = ranged_->search_for(kept, other);
    const std::string_view row = search.place.rest;
    const bool is_left = row[0] == kLeftRow;
    RangeCursor& matches = in_range_.at(1 - side_of_row(row));
    keep(group, kept, weight);
    for (matches.seek(group, search); matches.is_valid(); matches.next()) {
      if (matches.match() != RangeMatch::kNever) {
        const std::string_view own = typed_part(row), found = typed_part(matches.rest());
        emit_pair({is_left ? own : found, is_left ? found : own}, copies_of_pair(weight, matches.count()),
                  matches.match() == RangeMatch::kCertain ? spec_.range.value().unused_side : std::nullopt);
      }
      co_await pause();
    }
    if (spec_.expires[is_left ? kLeftSide : kRightSide]) note_expiry(group, row, weight);
  }

  int64_t copies_of_pair(int64_t weight, int64_t count) {
    int64_t product = 0;
    if (__builtin_mul_overflow(weight, count, &product))
      fail(make_error(ErrorId::kValueType, "a joined row would have more than 2^63 copies"));
    return product;
  }

  // See JoinRange::unused_side.
  void emit_pair(std::array<std::string_view, 2> values, int64_t weight, std::optional<uint32_t> null_side = {}) {
    if (null_side) values.at(*null_side) = nulls_.assign(std::ranges::count(values.at(*null_side), '\t'), '\t');
    const std::string_view pair = pair_of(values[kLeftSide], values[kRightSide]);
    emit(spec_.has_flag ? std::string_view(flagged_.assign(pair).append(null_side ? "\t" : "b:1\t")) : pair, weight);
  }

  // Rows without a match are collected as differences, because one may lose its last match and gain another.
  Steps apply_to_all(Group group, std::string_view row, int64_t weight) {
    const bool is_left = row[0] == kLeftRow;
    Cursor &matches = matches_.at(1 - side_of_row(row)), &probe = matches_.at(side_of_row(row));
    if (weight < 0) keep(group, row, weight);
    bool has_match = false, is_only_match = false;
    for (seek_matches(group, row, &matches); is_match(row, matches); matches.next()) {
      const std::string_view own = typed_part(row), other = typed_part(matches.row());
      emit_pair({is_left ? own : other, is_left ? other : own}, copies_of_pair(weight, matches.count()));
      if (spec_.marks_matches() && !is_left && (!has_match || spec_.within_micros)) {
        seek_matches(group, matches.row(), &probe);
        is_only_match = !is_match(matches.row(), probe);
      }
      if (is_only_match) add_difference(pair_of(other, right_nulls_), weight < 0 ? matches.count() : -matches.count());
      has_match = true;
      co_await pause();
    }
    if (spec_.marks_matches() && is_left && !has_match) add_difference(pair_of(typed_part(row), right_nulls_), weight);
    if (weight > 0) keep(group, row, weight);
    if (spec_.expires[is_left ? kLeftSide : kRightSide]) note_expiry(group, row, weight);
  }

  void seek_matches(const Group& group, std::string_view row, Cursor* cursor) {
    from_.assign(1, row[0] == kLeftRow ? kRightRow : kLeftRow);
    if (spec_.within_micros) put_sortable(read_sortable(row.substr(1)) - *spec_.within_micros, &from_);
    cursor->seek(group, from_);
  }

  bool is_match(std::string_view row, const Cursor& cursor) const {
    if (!is_on(row[0] == kLeftRow ? kRightRow : kLeftRow, cursor)) return false;
    return !spec_.within_micros ||
           read_sortable(cursor.row().substr(1)) <= read_sortable(row.substr(1)) + *spec_.within_micros;
  }

  JoinInputs inputs_;
  std::array<Cursor, 2> matches_;  // By the side that they read.
  Cursor expiring_;
  RangedRows* const ranged_;             // It is null without a range.
  std::array<RangeCursor, 2> in_range_;  // By the side that they read.
  // The first deletion and the first insertion of the unused side. They follow all other deletions of the group, and
  // precede its other insertions.
  std::array<KeptChange, 2> limits_;
  std::vector<ChangedGroup> gathered_;
  size_t gathered_key_bytes_ = 0;
  over::RowBuffer changes_;             // Each row follows its weight.
  std::array<bool, 2> has_group_ = {};  // By side: see JoinInputs::has(). It is set only for a side that changes.
  std::string row_, from_, kept_, nulls_, flagged_;
};
}  // namespace

std::unique_ptr<Combiner> make_sender(const WeightedJoinInput& spec) {
  return std::make_unique<WeightedJoinSender>(spec);
}

JoinInputs& inputs_of_join(StatefulOperator* join) { return dynamic_cast<WeightedJoinOperator&>(*join).inputs(); }

std::unique_ptr<StatefulOperator> make_operator(const JoinSpec& spec, const StatefulContext& context) {
  RS_CHECK(spec.has_ordered_state() && !spec.windows, "other joins have buckets");
  if (spec.as_of != AsOf::kNo)
    return spec.has_weights ? make_changing_asof_join(spec, context) : make_temporal_join(spec, context);
  if (!spec.has_weights) return make_span_join(spec, context);
  return std::make_unique<WeightedJoinOperator>(spec, context);
}
}  // namespace rs::weighted
