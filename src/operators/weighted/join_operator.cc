// Inner and left joins of weighted rows.
//
// The rows of both inputs with one key are one group. A stored row is its side, its time if the join has `within`, and
// its typed values. Each change is paired with the other side as that is at the moment, deletions first (R2).
#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "operators/over/row_buffer.h"
#include "operators/weighted/operators.h"
#include "operators/weighted/sender.h"
#include "operators/weighted/weighted_operator.h"
#include "rows/program/lookup_table.h"

namespace rs::weighted {
namespace {
constexpr char kLeftRow = 'L', kRightRow = 'R';

class WeightedJoinSender final : public WeightedSender {
 public:
  explicit WeightedJoinSender(const WeightedJoinInput& spec)
      : WeightedSender(spec.input.program, {}, spec.weight), spec_(spec.input), is_right_(spec.is_right) {}

 private:
  // A row that can match nothing gets the empty key.
  bool put_row(const rows::RowBatch& batch, uint32_t row, std::string_view* key, std::string* body) override {
    key_.clear();
    const rows::Value time = spec_.time ? batch.slots[*spec_.time][row] : rows::Value::of_time(0);
    const auto put_key = [&](rows::Slot slot) { return rows::put_lookup_key(batch.slots[slot][row], &key_); };
    const bool can_match = !time.is_null() && std::ranges::all_of(spec_.keys, put_key);
    if (!can_match && !spec_.keeps_null_keys) return false;
    *key = can_match ? std::string_view(key_) : "";
    body->push_back(is_right_ ? kRightRow : kLeftRow);
    if (spec_.is_timed) put_sortable(time.is_null() ? 0 : time.integer, body);
    put_typed_values(batch, spec_.carried, row, body);
    return true;
  }

  const JoinInputSpec& spec_;
  const bool is_right_;
  std::string key_;
};

class WeightedJoinOperator final : public WeightedOperator {
 public:
  WeightedJoinOperator(const JoinSpec& spec, const StatefulContext& context)
      : WeightedOperator(EpochInput::Order::kAny, context),
        spec_(spec),
        values_offset_(spec.within_micros ? 1 + sizeof(int64_t) : 1),
        right_nulls_(spec.right_values - 1, '\t'),
        matches_(&state_.rows()),
        probe_(&state_.rows()),
        insertions_(context.scratch, 1) {}

 private:
  std::string_view typed_part(std::string_view row) const override { return row.substr(values_offset_); }

  Steps update(Group group) override {
    RS_CHECK(insertions_.first() == insertions_.end(), "the insertions of the previous key have been applied");
    for (; input_.is_in(group); input_.pop()) {
      const Change& change = input_.front();
      if (group.bytes.empty()) {
        emit(pair_of(typed_part(change.row), right_nulls_), change.weight);
      } else if (change.weight < 0 || broken(Variant::kJoinInsertsFirst)) {
        co_await apply(group, change.row, change.weight);
      } else {
        row_.clear();
        put_fixed(&row_, change.weight);
        insertions_.push(row_.append(change.row));
      }
      co_await pause();
    }
    for (uint64_t i = insertions_.first(); i < insertions_.end(); ++i) {
      const std::string_view stored = insertions_.at(i);
      if (stored.empty()) break;
      co_await apply(group, stored.substr(sizeof(int64_t)), ByteReader(stored).fixed<int64_t>());
      co_await pause();
    }
    fail(insertions_.status());
    insertions_.drop_before(insertions_.end());
    if (spec_.marks_matches()) co_await emit_differences();
  }

  // Rows without a match are collected as differences, because one may lose its last match and gain another.
  Steps apply(Group group, std::string_view row, int64_t weight) {
    RS_CHECK(row.size() >= values_offset_, "a row begins with its side and its time");
    const bool is_left = row[0] == kLeftRow;
    if (weight < 0) add_row(group, row, weight);
    bool has_match = false, is_only_match = false;
    for (seek_matches(group, row, &matches_); is_match(row, matches_); matches_.next()) {
      const std::string_view own = typed_part(row), other = typed_part(matches_.row());
      int64_t product = 0;
      if (__builtin_mul_overflow(weight, matches_.count(), &product))
        fail(make_error(ErrorId::kValueType, "a joined row would have more than 2^63 copies"));
      emit(is_left ? pair_of(own, other) : pair_of(other, own), product);
      if (spec_.marks_matches() && !is_left && (!has_match || spec_.within_micros)) {
        seek_matches(group, matches_.row(), &probe_);
        is_only_match = !is_match(matches_.row(), probe_);
      }
      if (is_only_match)
        add_difference(pair_of(other, right_nulls_), weight < 0 ? matches_.count() : -matches_.count());
      has_match = true;
      co_await pause();
    }
    if (spec_.marks_matches() && is_left && !has_match) add_difference(pair_of(typed_part(row), right_nulls_), weight);
    if (weight > 0) add_row(group, row, weight);
  }

  void seek_matches(const Group& group, std::string_view row, Cursor* cursor) {
    from_.assign(1, row[0] == kLeftRow ? kRightRow : kLeftRow);
    if (spec_.within_micros) put_sortable(read_sortable(row.substr(1)) - *spec_.within_micros, &from_);
    cursor->seek(group, from_);
  }

  bool is_match(std::string_view row, const Cursor& cursor) const {
    if (!cursor.is_valid() || cursor.row()[0] == row[0]) return false;
    return !spec_.within_micros ||
           read_sortable(cursor.row().substr(1)) <= read_sortable(row.substr(1)) + *spec_.within_micros;
  }

  std::string_view pair_of(std::string_view left, std::string_view right) {
    line_.clear();
    line_.append(left).push_back('\t');
    line_.append(right).push_back('\t');
    return line_.view();
  }

  const JoinSpec& spec_;
  const size_t values_offset_;
  const std::string right_nulls_;
  Cursor matches_, probe_;
  over::RowBuffer insertions_;  // Those of the present group, each after its weight.
  std::string row_, from_;
  TextBuffer line_;
};
}  // namespace

std::unique_ptr<Combiner> make_sender(const WeightedJoinInput& spec) {
  return std::make_unique<WeightedJoinSender>(spec);
}

std::unique_ptr<StatefulOperator> make_operator(const JoinSpec& spec, const StatefulContext& context) {
  RS_CHECK(spec.has_weights && !spec.windows && !spec.follows_epoch_time, "the join needs no watermark");
  return std::make_unique<WeightedJoinOperator>(spec, context);
}
}  // namespace rs::weighted
