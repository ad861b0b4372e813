// Window functions on weighted rows, and on live rows that can arrive in any order.
//
// The state has the records of each partition in order. Two evaluators of finite input run side by side, one over the
// old rows and one over the new ones, and the difference of their results is emitted. They begin shortly before a
// change, and stop once their states are equivalent, because no later result can differ then.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "operators/aggregate/faults.h"
#include "operators/over/partition.h"
#include "operators/over/record.h"
#include "operators/weighted/bookmarks.h"
#include "operators/weighted/operators.h"
#include "operators/weighted/sender.h"
#include "operators/weighted/stored_rows.h"
#include "operators/weighted/weighted_operator.h"

namespace rs::weighted {
namespace {
// Returns how many rows the frames span on both sides of a row together, or nothing if that is not a small number.
std::optional<int64_t> reach_in_rows(const over::OverSpec& spec) {
  using Kind = over::WindowCall::Kind;
  constexpr int64_t kLongestReach = 100;
  int64_t first = 0, last = 0;
  for (const over::WindowCall& call : spec.calls) {
    const bool has_start = call.start.unit == over::Bound::Unit::kRows,
               has_end = call.end.unit == over::Bound::Unit::kRows;
    const bool takes_each_row = !call.skips_nulls && !call.filter;
    const bool is_lag = call.kind == Kind::kFromEnd && has_end && !call.start.is_bounded() && takes_each_row;
    const bool is_lead = call.kind == Kind::kFromStart && has_start && !call.end.is_bounded() && takes_each_row;
    if (!call.has_aggregate() || !((has_start && has_end) || is_lag || is_lead)) return std::nullopt;
    // See FrameAggregate::follows_from_rows().
    if (call.is_distinct && !call.aggregate()->gives(AggregateMethod::Result::kCount)) return std::nullopt;
    first = std::min(first, is_lag ? call.end.offset - call.number + 1 : call.start.offset);
    last = std::max(last, is_lead ? call.start.offset + call.number - 1 : call.end.offset);
  }
  return last - first <= kLongestReach ? std::optional(last - first) : std::nullopt;
}

bool waits_for_all_rows(const over::WindowCall& call) {
  return call.needs_row_count() || (!call.end.is_bounded() && call.kind != over::WindowCall::Kind::kFromStart);
}

// A total is one value of the whole partition, such as its maximum, which most changes leave as it is.
bool is_total(const over::WindowCall& call) {
  return waits_for_all_rows(call) && call.has_aggregate() && !call.start.is_bounded() &&
         call.aggregate()->gives(AggregateMethod::Result::kOneValue);
}

// Returns the spec with running aggregates in place of its totals, or nothing if rows would still wait for all others.
std::optional<over::OverSpec> with_running_totals(over::OverSpec spec) {
  for (over::WindowCall& call : spec.calls)
    if (is_total(call)) call.end = {over::Bound::Unit::kRows};
  return std::ranges::any_of(spec.calls, waits_for_all_rows) ? std::nullopt : std::optional(std::move(spec));
}

class WeightedOverSender final : public WeightedSender {
 public:
  explicit WeightedOverSender(const WeightedOver& spec)
      : WeightedSender(spec.over.program, spec.over.keys, spec.weight), writer_(spec.over) {}
  void begin(Epoch epoch, const Origin& origin) override { writer_.begin(epoch, origin); }

 private:
  bool put_row(const rows::RowBatch& batch, uint32_t row, std::string_view*, std::string* body) override {
    writer_.put(batch, row, body);
    return true;
  }

  over::RecordWriter writer_;
};

class OverOperator final : public WeightedOperator {
 public:
  OverOperator(const WeightedOver& spec, const StatefulContext& context)
      : WeightedOperator(EpochInput::Order::kRows, context),
        spec_(spec.over),
        running_spec_(with_running_totals(spec_)),
        has_totals_(running_spec_ && std::ranges::any_of(spec_.calls, is_total)),
        reach_(reach_in_rows(spec_)),
        cursor_(&state_.rows()),
        bookmarks_(context.scratch) {}

 private:
  enum class Start : uint8_t {
    kFirstRow,    // The evaluators run over the whole partition.
    kNeighbours,  // The first rows lack a part of their frames, but no change is in these, so their results cancel.
    kBookmark,
  };
  struct Evaluators {
    over::Partition before, after;
  };
  struct Copies {
    int64_t before = 0, after = 0;
  };

  std::string_view typed_part(std::string_view row) const override {
    return over::read_record(row, spec_).value_or(over::Record()).line;
  }

  Steps update(Group group) override {
    if (has_totals_)
      co_await update_with_totals(group);
    else
      co_await apply_changes(group, reach_ ? Start::kNeighbours : running_spec_ ? Start::kBookmark : Start::kFirstRow);
    co_await emit_differences();
  }

  // The changes are applied as if the totals stayed the same. If they do not, a further pass replaces them in all rows.
  // That pass also gives a large partition its first bookmarks. A small one is cheaper without any.
  Steps update_with_totals(Group group) {
    constexpr uint64_t kFewRows = 64;
    const Bookmarks::Totals totals = bookmarks_.totals(group);
    before_.fixed_results = after_.fixed_results = totals;
    rows_taken_ = 0;
    co_await apply_changes(group, totals.empty() ? Start::kFirstRow : Start::kBookmark);
    after_.fixed_results = bookmarks_.totals(group);
    if (totals.empty() ? rows_taken_ > kFewRows : after_.fixed_results != totals)
      co_await evaluate(group, Start::kBookmark, "");
    fail(bookmarks_.make_room());
  }

  Steps apply_changes(Group group, Start start) {
    while (input_.is_in(group)) {
      co_await evaluate(group, start, input_.front().row);
      co_await pause();
    }
  }

  // Applies the changes that it meets on its way. The first of them is not before `from`.
  Steps evaluate(Group group, Start start, std::string_view from) {
    const over::OverSpec& spec = start == Start::kBookmark && running_spec_ ? *running_spec_ : spec_;
    StoredRows stored(spec, &state_.rows(), group, scratch_);
    over::EarlierRows* const earlier = start == Start::kBookmark ? &stored : nullptr;
    Evaluators both{{spec, scratch_, earlier}, {spec, scratch_, earlier}};
    if (!succeeds(seek(group, start, from, &both))) co_return;
    next_comparison_bytes_ = UINT64_MAX;
    while (cursor_.is_valid() || input_.is_in(group)) {
      const Copies copies = take_row(group);
      const std::optional<over::Record> record = over::read_record(row_, spec_);
      if (!record) co_return fail(aggregate::malformed_payload());
      for (int64_t copy = 0; copy < std::max(copies.before, copies.after); ++copy) {
        if (copy < copies.before) both.before.push(*record, 0, &before_);
        if (copy < copies.after) both.after.push(*record, 0, &after_);
        while (take_results(&both, kNoWatermark)) co_await pause();
        co_await pause();
      }
      if (start == Start::kBookmark) fail(bookmarks_.pass(row_, copies.after > 0 ? &both.after : nullptr));
      if (start != Start::kFirstRow && can_stop(group, start, &both)) co_return;
    }
    while (take_results(&both, kEndOfTime)) co_await pause();
    if (start == Start::kBookmark && has_totals_) keep_totals(group, &both.after);
  }

  Status seek(const Group& group, Start start, std::string_view from, Evaluators* both) {
    row_.assign(start == Start::kFirstRow ? "" : from);
    for (int64_t rows = 0; rows < reach_.value_or(0) && state_.rows().step_back(group, &row_) != 0;) ++rows;
    if (start == Start::kBookmark) RS_RETURN_IF_ERROR(bookmarks_.resume(group, &row_, {&both->before, &both->after}));
    cursor_.seek(group, row_);
    return Ok();
  }

  // Moves the next row of the state or of the input to row_, and applies its change.
  Copies take_row(const Group& group) {
    const bool is_changed = input_.is_in(group) && (!cursor_.is_valid() || input_.front().row <= cursor_.row());
    row_.assign(is_changed ? input_.front().row : cursor_.row());
    ++rows_taken_;
    unchanged_bytes_ += row_.size();
    Copies copies;
    if (cursor_.is_valid() && cursor_.row() == row_) {
      copies.before = copies.after = cursor_.count();
      cursor_.next();
    }
    if (!is_changed) return copies;
    copies.after += input_.front().weight;
    add_row(group, row_, input_.front().weight);
    input_.pop();
    unchanged_bytes_ = next_comparison_bytes_ = 0;
    return copies;
  }

  // Takes a result from each evaluator that has one. Returns false if neither has.
  bool take_results(Evaluators* both, int64_t horizon) {
    const StatusOr<bool> has_old = both->before.next(horizon, &before_), has_new = both->after.next(horizon, &after_);
    if (!succeeds(has_new.status()) || !succeeds(has_old.status())) return false;
    if (*has_old && *has_new && before_.text == after_.text) return true;
    if (*has_old) add_difference(before_.text, -1);
    if (*has_new) add_difference(after_.text, 1);
    return *has_old || *has_new;
  }

  // True if no later result differs, and the next change can be reached without the rows in between. The states are
  // compared at doubling distances from the last change, and only after rows that have cost about as much.
  bool can_stop(const Group& group, Start start, Evaluators* both) {
    constexpr uint64_t kRowCost = 8;  // Evaluating a byte of a row costs as much as comparing so many.
    if (unchanged_bytes_ <= next_comparison_bytes_) return false;
    if (start == Start::kBookmark && input_.is_in(group) && !bookmarks_.has_one_before(input_.front().row))
      return false;
    const uint64_t most_bytes = std::min(unchanged_bytes_ * kRowCost, bookmarks_.most_bytes());
    for (const over::Partition* const each : {&both->before, &both->after})
      if (!each->follows_from_rows() || each->signature_bytes() > most_bytes) return false;
    next_comparison_bytes_ = 2 * unchanged_bytes_;
    before_.text.clear();
    after_.text.clear();
    over::PieceWriter old_signature(&before_.text), new_signature(&after_.text);
    fail(both->before.write_signature(&old_signature));
    fail(both->after.write_signature(&new_signature));
    return before_.text == after_.text;
  }

  void keep_totals(const Group& group, over::Partition* finished) {
    cursor_.seek(group, "");
    Bookmarks::Totals totals(cursor_.is_valid() ? spec_.calls.size() : 0);
    for (size_t call = 0; call < totals.size(); ++call)
      if (is_total(spec_.calls[call])) totals[call] = finished->last_result(call, &after_);
    bookmarks_.put_totals(group, totals);
  }

  bool succeeds(const Status& status) {
    if (!status.ok()) fail(status);
    return status.ok();
  }

  const over::OverSpec& spec_;
  const std::optional<over::OverSpec> running_spec_;  // The evaluators that use bookmarks run this.
  const bool has_totals_;
  const std::optional<int64_t> reach_;
  Cursor cursor_;
  Bookmarks bookmarks_;
  over::Workspace before_, after_;
  std::string row_;
  uint64_t rows_taken_ = 0;
  uint64_t unchanged_bytes_ = 0, next_comparison_bytes_ = 0;  // Both count the rows after the last change.
};
}  // namespace

std::unique_ptr<Combiner> make_sender(const WeightedOver& spec) { return std::make_unique<WeightedOverSender>(spec); }

std::unique_ptr<StatefulOperator> make_operator(const WeightedOver& spec, const StatefulContext& context) {
  RS_CHECK(spec.over.mode == over::OverSpec::Mode::kSorted, "the rows are evaluated as those of finite input are");
  return std::make_unique<OverOperator>(spec, context);
}
}  // namespace rs::weighted
