// Window functions on weighted rows, and on live rows that can arrive in any order.
//
// The state has the records of each partition in order. The evaluator of finite input runs over the affected rows
// before and after a change, and the difference is emitted. If all frames are a fixed number of rows, only the
// neighbours of a change are affected. Otherwise the whole partition is evaluated, once for each epoch.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "operators/aggregate/faults.h"
#include "operators/over/partition.h"
#include "operators/over/record.h"
#include "operators/weighted/operators.h"
#include "operators/weighted/sender.h"
#include "operators/weighted/weighted_operator.h"

namespace rs::weighted {
namespace {
// Returns how many rows the frames span on both sides of a row together, or nothing if that is not a small number.
std::optional<int64_t> reach_in_rows(const over::OverSpec& spec) {
  using Kind = over::WindowCall::Kind;
  constexpr int64_t kLongestReach = 10'000;
  int64_t first = 0, last = 0;
  for (const over::WindowCall& call : spec.calls) {
    const bool has_start = call.start.unit == over::Bound::Unit::kRows,
               has_end = call.end.unit == over::Bound::Unit::kRows;
    const bool takes_each_row = !call.skips_nulls && !call.filter;
    const bool is_lag = call.kind == Kind::kFromEnd && has_end && !call.start.is_bounded() && takes_each_row;
    const bool is_lead = call.kind == Kind::kFromStart && has_start && !call.end.is_bounded() && takes_each_row;
    if (!call.has_aggregate() || !((has_start && has_end) || is_lag || is_lead)) return std::nullopt;
    first = std::min(first, is_lag ? call.end.offset - call.number + 1 : call.start.offset);
    last = std::max(last, is_lead ? call.start.offset + call.number - 1 : call.end.offset);
  }
  return last - first <= kLongestReach ? std::optional(last - first) : std::nullopt;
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
        reach_(reach_in_rows(spec_)),
        cursor_(&state_.rows()) {}

 private:
  std::string_view typed_part(std::string_view row) const override {
    return over::read_record(row, spec_).value_or(over::Record()).line;
  }

  Steps update(Group group) override {
    while (input_.is_in(group)) {
      take_neighbouring_changes(group);
      co_await evaluate(group, -1);
      for (const auto& [row, weight] : changes_) add_row(group, row, weight);
      for (; !reach_ && input_.is_in(group); input_.pop()) {
        add_row(group, input_.front().row, input_.front().weight);
        co_await pause();
      }
      co_await evaluate(group, 1);
    }
    co_await emit_differences();
  }

  // Chooses the rows to evaluate. Those near the ends of that range lack a part of their frames, but the changes are
  // not in these frames, so their two results cancel.
  void take_neighbouring_changes(const Group& group) {
    constexpr size_t kMostBytes = size_t{256} << 10;
    changes_.clear();
    first_.clear();
    end_.clear();
    if (!reach_) return;
    first_.assign(input_.front().row);
    for (int64_t rows = 0; rows < *reach_ && state_.rows().step_back(group, &first_) != 0;) ++rows;
    for (size_t bytes = 0; input_.is_in(group) && (end_.empty() || input_.front().row < end_) && bytes < kMostBytes;
         input_.pop()) {
      const Change& change = input_.front();
      changes_.emplace_back(change.row, change.weight);
      bytes += change.row.size();
      cursor_.seek(group, change.row);
      for (int64_t rows = 0; rows <= *reach_ && cursor_.is_valid(); cursor_.next()) ++rows;
      end_.assign(cursor_.row());
    }
    RS_CHECK(!changes_.empty(), "each round takes a change");
  }

  Steps evaluate(Group group, int64_t sign) {
    cursor_.seek(group, first_);
    if (!cursor_.is_valid()) co_return;
    over::Partition partition(spec_, scratch_);
    int64_t pushed = 0;  // The copies of the cursor's row.
    for (int64_t horizon = kNoWatermark;;) {
      const StatusOr<bool> has_result = partition.next(horizon, &work_);
      if (!has_result.ok()) {
        fail(has_result.status());
        co_return;
      }
      if (*has_result) {
        add_difference(work_.text, sign);
      } else if (horizon == kEndOfTime) {
        co_return;
      } else if (!cursor_.is_valid() || (!end_.empty() && cursor_.row() >= end_)) {
        horizon = kEndOfTime;
      } else {
        push_row(&partition, &pushed);
      }
      co_await pause();
    }
  }

  void push_row(over::Partition* partition, int64_t* pushed) {
    RS_CHECK(cursor_.is_valid(), "a row remains");
    const std::optional<over::Record> record = over::read_record(cursor_.row(), spec_);
    record ? partition->push(*record, 0, &work_) : fail(aggregate::malformed_payload());
    if (++*pushed < cursor_.count()) return;
    *pushed = 0;
    cursor_.next();
  }

  const over::OverSpec& spec_;
  const std::optional<int64_t> reach_;
  Cursor cursor_;
  over::Workspace work_;
  std::string first_, end_;  // The rows to evaluate. An empty end is that of the partition.
  std::vector<std::pair<std::string, int64_t>> changes_;
};
}  // namespace

std::unique_ptr<Combiner> make_sender(const WeightedOver& spec) { return std::make_unique<WeightedOverSender>(spec); }

std::unique_ptr<StatefulOperator> make_operator(const WeightedOver& spec, const StatefulContext& context) {
  RS_CHECK(spec.over.mode == over::OverSpec::Mode::kSorted, "the rows are evaluated as those of finite input are");
  return std::make_unique<OverOperator>(spec, context);
}
}  // namespace rs::weighted
