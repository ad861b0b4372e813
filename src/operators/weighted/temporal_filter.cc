// Each row passes the filter during an interval of epoch time, and is stored until that interval ends. Since the epoch
// time never goes back, a row whose interval has ended needs no state, and neither does its deletion. A row that passes
// during several intervals is sent once for each.
//
// A key is the beginning and the end of the interval, followed by the row's line. Its value is the number of copies.
// It is due at the beginning until the row has been emitted, and then at the end.
#include "operators/weighted/temporal_filter.h"

#include <algorithm>
#include <limits>

#include "base/check.h"
#include "operators/weighted/operators.h"
#include "operators/weighted/sender.h"
#include "operators/weighted/weighted_operator.h"
#include "rows/value/convert.h"

namespace rs::weighted {
namespace {
constexpr size_t kLimitBytes = sizeof(int64_t);
constexpr int64_t kAlways = std::numeric_limits<int64_t>::min();  // As the beginning of an interval.

class TemporalSender final : public WeightedSender {
 public:
  explicit TemporalSender(const TemporalFilter& spec)
      : WeightedSender(spec.input.program, {}, spec.input.weight), spec_(spec) {}

 private:
  bool put_row(const rows::RowBatch& batch, uint32_t row, std::string_view* /*key*/, std::string* body) override {
    int64_t begin = kAlways, end = StateStore::kNeverDue;
    for (const TimeLimit& limit : spec_.limits) {
      const rows::Value& value = batch.slots[limit.slot][row];
      if (value.type != rows::Type::kDuration) return false;  // A comparison with null is not true.
      const int64_t time = std::min(value.integer, StateStore::kNeverDue - 1) + (limit.is_after ? 1 : 0);
      if (limit.is_end) end = std::min(end, time);
      if (!limit.is_end) begin = std::max(begin, time);
    }
    const std::string_view line = batch.slots[spec_.input.row][row].text();
    if (spec_.turns.empty()) {
      send_interval(begin, end, line, *body);
      return false;
    }
    find_turns(batch, row);
    for (size_t i = 0; i + 1 < turns_.size(); ++i) {
      const auto [from, outcome] = turns_[i];
      const int64_t until = turns_[i + 1].time;
      if (outcome == Outcome::kDropped) continue;
      const int64_t within = from != kAlways ? from : std::min<int64_t>(until - 1, 0);
      send_interval(std::max(begin, from), std::min(end, until),
                    outcome == Outcome::kFails ? with_failure_time(line, within) : line, *body);
    }
    return false;
  }

  std::string_view with_failure_time(std::string_view line, int64_t micros) {
    size_t at = 0;
    for (uint32_t place = 0; place < spec_.failure_place.value(); ++place) at = line.find('\t', at) + 1;
    rows::put_typed(rows::Value::of(rows::Type::kDuration, micros), &failing_line_.assign(line.substr(0, at)));
    return failing_line_.append(line.substr(at));
  }

  // Afterwards turns_ is in order of time, has only those that change the result, and ends with one that does not pass.
  void find_turns(const rows::RowBatch& batch, uint32_t row) {
    const auto outcome = [&](size_t truth) {
      const rows::Value& value = batch.slots[spec_.truths[truth]][row];
      return value.is_null() ? Outcome::kDropped : value.integer != 0 ? Outcome::kPasses : Outcome::kFails;
    };
    turns_.assign({{kAlways, outcome(0)}, {StateStore::kNeverDue, Outcome::kDropped}});
    for (size_t i = 0; i < spec_.turns.size(); ++i) {
      const rows::Value& time = batch.slots[spec_.turns[i]][row];
      if (time.type == rows::Type::kDuration && time.integer > kAlways && time.integer < StateStore::kNeverDue)
        turns_.push_back({time.integer, outcome(i + 1)});
    }
    std::ranges::sort(turns_, {}, &Turn::time);
    turns_.erase(std::ranges::unique(turns_, {}, &Turn::outcome).begin(), turns_.end());
  }

  void send_interval(int64_t begin, int64_t end, std::string_view line, std::string_view body) {
    if (begin >= end) return;
    key_.clear();
    put_sortable(begin, &key_);
    put_sortable(end, &key_);
    send(key_.append(line), body);
  }

  enum class Outcome : uint8_t { kDropped, kPasses, kFails };
  struct Turn {
    int64_t time = 0;
    Outcome outcome = Outcome::kDropped;  // From then on.
  };
  const TemporalFilter& spec_;
  std::vector<Turn> turns_;
  std::string key_, failing_line_;
};

class TemporalOperator final : public WeightedOperator {
 public:
  explicit TemporalOperator(const StatefulContext& context)
      : WeightedOperator(EpochInput::Order::kAny, context), kept_(state_.values(Values::kCurrent)) {}

  Deadline next_deadline(const TimeProgress&) override { return {kept_.next_due()}; }

 private:
  struct Row {
    explicit Row(std::string_view key)
        : begin(read_sortable(key)), end(read_sortable(key.substr(kLimitBytes))), line(key.substr(2 * kLimitBytes)) {}
    int64_t begin, end;
    std::string_view line;
  };

  static int64_t copies_in(std::string_view value) { return value.empty() ? 0 : read_sortable(value); }
  int64_t now_micros() const { return closed_.time_ns / 1000; }

  // Due rows are handled before the changes, so that a stored row has been emitted exactly if its interval has begun.
  Steps apply_epoch() override {
    while (const std::optional<StateStore::Entry> due = kept_.take_due(now_micros())) {
      const Group key(key_.assign(due->key.bytes), due->key.hash);
      const Row row(key.bytes);
      const int64_t copies = copies_in(due->value);
      const bool was_emitted = due->due == row.end, has_ended = row.end <= now_micros();
      if (was_emitted || !has_ended) emit(row.line, was_emitted ? -copies : copies);
      store(key, has_ended ? 0 : copies, row.end);
      co_await pause();
    }
    co_await update_groups();
  }

  Steps update(Group key) override {
    const int64_t weight = input_.front().weight;
    input_.pop();
    RS_CHECK(!input_.is_in(key), "the changes of a key have been summed");
    const Row row(key.bytes);
    if (row.end <= now_micros()) co_return;
    int64_t copies = copies_in(kept_.get(key).value_or(StateStore::Entry()).value);
    if (__builtin_add_overflow(copies, weight, &copies) || copies < 0) co_return fail_negative_count(row.line);
    const bool passes = row.begin <= now_micros();
    if (passes) emit(row.line, weight);
    store(key, copies, passes ? row.end : row.begin);
  }

  void store(const Group& key, int64_t copies, int64_t due) {
    RS_CHECK(copies == 0 || due > now_micros(), "a stored row changes in a later epoch");
    if (copies == 0) return erase_value(Values::kCurrent, key);
    value_.clear();
    put_sortable(copies, &value_);
    put_value(Values::kCurrent, {key, value_, due});
  }

  StateStore& kept_;
  std::string key_, value_;
};
}  // namespace

std::unique_ptr<Combiner> make_sender(const TemporalFilter& spec) { return std::make_unique<TemporalSender>(spec); }

std::unique_ptr<StatefulOperator> make_operator(const TemporalFilter&, const StatefulContext& context) {
  return std::make_unique<TemporalOperator>(context);
}
}  // namespace rs::weighted
