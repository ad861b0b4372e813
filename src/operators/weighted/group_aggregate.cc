#include "operators/weighted/group_aggregate.h"

#include "base/check.h"
#include "operators/aggregate/stats/aggregates.h"
#include "operators/aggregate/stats/big_number.h"
#include "operators/aggregate/stats/removable.h"
#include "operators/weighted/sender.h"
#include "rows/value/convert.h"

namespace rs::weighted {
namespace {
using rows::Value;
using AggregateKind = Aggregation::Kind;

// The base of the aggregates that keep each value.
class AggregateWithRows : public GroupAggregate {
 public:
  AggregateWithRows(size_t number, GroupRows* rows) : rows_(*rows) { put_varint(&prefix_, number); }

 protected:
  std::string& new_row() { return row_.assign(prefix_); }
  // Completes row_, which has the rank of the value so far, with the typed value and the size of that, and adds it.
  bool add_ranked(const Value& value, int64_t weight) {
    const size_t rank_bytes = row_.size();
    rows::put_typed(value, &row_);
    put_fixed(&row_, static_cast<uint32_t>(row_.size() - rank_bytes));
    return rows_.add(row_, weight) >= 0;
  }
  static std::string_view typed_value_of(std::string_view row) {
    const auto bytes = ByteReader(row.substr(row.size() - sizeof(uint32_t))).fixed<uint32_t>();
    row.remove_suffix(sizeof bytes);
    RS_CHECK(bytes < row.size(), "the row ends with its value");
    return row.substr(row.size() - bytes);
  }

  GroupRows& rows_;
  std::string prefix_, row_;
};

class GroupExtreme final : public AggregateWithRows {
 public:
  GroupExtreme(AggregateKind kind, size_t number, GroupRows* rows)
      : AggregateWithRows(number, rows),
        is_greatest_(kind == AggregateKind::kMax || kind == AggregateKind::kArgMax),
        has_order_(kind == AggregateKind::kArgMin || kind == AggregateKind::kArgMax) {}

  void read(ByteReader&) override {}
  void write(std::string*) const override {}
  bool add(const Value& argument, const Value& order, int64_t weight, rows::Arena*) override {
    if (has_order_ ? rows::is_absent(argument) || rows::is_missing(order) : argument.is_null()) return true;
    const Value value = has_order_ ? argument : stats::extreme_candidate(argument);
    if (value.is_null()) return true;
    rows::put_order_key(has_order_ ? order : value, is_greatest_, &new_row());
    stats::end_extreme_rank(value, has_order_, &row_);
    return add_ranked(value, weight);
  }
  std::optional<Value> result(rows::Arena* arena) override {
    const std::string_view row = rows_.seek(prefix_).row();
    if (!row.starts_with(prefix_)) return Value();
    return rows::read_typed(arena->copy(typed_value_of(row)), arena).value_or(Value());
  }

 private:
  const bool is_greatest_, has_order_;
};

// Rows that change have no order, so the list has the least values in ascending order.
class GroupList final : public AggregateWithRows {
 public:
  GroupList(const Aggregation& spec, size_t number, GroupRows* rows) : AggregateWithRows(number, rows), spec_(spec) {}

  void read(ByteReader&) override {}
  void write(std::string*) const override {}
  bool add(const Value& value, const Value&, int64_t weight, rows::Arena*) override {
    if (rows::is_missing(value)) return true;
    rows::put_order_key(value, false, &new_row());
    return add_ranked(value, weight);
  }
  std::optional<Value> result(rows::Arena* arena) override {
    std::vector<std::string_view> values;
    size_t bytes = 0;
    const auto has_room = [&] { return values.size() < spec_.limit && bytes < stats::kListBytes; };
    for (OrderedStore::Cursor& at = rows_.seek(prefix_); has_room() && at.row().starts_with(prefix_); at.next()) {
      const std::string_view typed = arena->copy(typed_value_of(at.row()));
      for (int64_t copies = at.count(); copies > 0 && has_room(); --copies, bytes += typed.size())
        values.push_back(typed);
    }
    if (values.empty()) return Value();
    return stats::list_result(
        spec_.kind, spec_.separator, values.size(), [&](size_t i) { return values[i]; }, arena);
  }

 private:
  const Aggregation& spec_;
};

class GroupDistinct final : public AggregateWithRows {
 public:
  using AggregateWithRows::AggregateWithRows;
  void read(ByteReader& in) override { count_ = static_cast<int64_t>(in.varint()); }
  void write(std::string* out) const override { put_varint(out, static_cast<uint64_t>(count_)); }
  bool add(const Value& value, const Value&, int64_t weight, rows::Arena* arena) override {
    if (rows::is_missing(value)) return true;
    const int64_t copies = rows_.add(new_row().append(rows::to_text(value, arena)), weight);
    count_ += (copies != 0 ? 1 : 0) - (copies != weight ? 1 : 0);
    return copies >= 0;
  }
  std::optional<Value> result(rows::Arena*) override { return Value::of_integer(count_); }

 private:
  int64_t count_ = 0;
};

// It remembers where the last result was, and how many values lie before that. A row moves it by at most one place.
class GroupQuantile final : public AggregateWithRows {
 public:
  GroupQuantile(const Aggregation& spec, size_t number, GroupRows* rows)
      : AggregateWithRows(number, rows), spec_(spec) {}

  void read(ByteReader& in) override {
    units_.read(in);
    total_ = in.varint();
    below_ = in.varint();
    place_ = stats::unzigzag(in.varint());
  }
  void write(std::string* out) const override {
    units_.write(out);
    for (const uint64_t number : {total_, below_, stats::zigzag(place_)}) put_varint(out, number);
  }
  bool add(const Value& value, const Value&, int64_t weight, rows::Arena*) override {
    const Value number = units_.count(value, weight);
    if (number.is_null()) return true;
    const int64_t code = stats::code_of(rows::to_double(number));
    total_ += static_cast<uint64_t>(weight);
    if (code < place_) below_ += static_cast<uint64_t>(weight);
    put_sortable(code, &new_row());
    return rows_.add(row_, weight) >= 0;
  }
  std::optional<Value> result(rows::Arena*) override {
    if (total_ == 0) return Value();
    return units_.apply(
        stats::quantile_result(spec_.kind, spec_.fraction, total_, [this](uint64_t rank) { return value_at(rank); }));
  }

 private:
  double value_at(uint64_t rank) {
    RS_CHECK(rank < total_, "the rank is that of a value");
    put_sortable(place_, &new_row());
    while (rank < below_) {
      const int64_t count = rows_.step_back(&row_);
      if (count <= 0 || !row_.starts_with(prefix_)) return 0;  // The disk has failed, and the job stops.
      below_ -= static_cast<uint64_t>(count);
    }
    OrderedStore::Cursor& cursor = rows_.seek(row_);
    for (; cursor.row().starts_with(prefix_) && rank >= below_ + static_cast<uint64_t>(cursor.count()); cursor.next())
      below_ += static_cast<uint64_t>(cursor.count());
    if (cursor.row().starts_with(prefix_)) place_ = read_sortable(cursor.row().substr(prefix_.size()));
    return stats::real_of(place_);
  }

  const Aggregation& spec_;
  stats::UnitCounts units_;
  uint64_t total_ = 0, below_ = 0;
  int64_t place_ = 0;
};
}  // namespace

std::unique_ptr<GroupAggregate> make_group_extreme(const Aggregation& aggregation, size_t number, GroupRows* rows) {
  return std::make_unique<GroupExtreme>(aggregation.kind, number, rows);
}
std::unique_ptr<GroupAggregate> make_group_list(const Aggregation& aggregation, size_t number, GroupRows* rows) {
  return std::make_unique<GroupList>(aggregation, number, rows);
}
std::unique_ptr<GroupAggregate> make_group_distinct(const Aggregation&, size_t number, GroupRows* rows) {
  return std::make_unique<GroupDistinct>(number, rows);
}
std::unique_ptr<GroupAggregate> make_group_quantile(const Aggregation& aggregation, size_t number, GroupRows* rows) {
  return std::make_unique<GroupQuantile>(aggregation, number, rows);
}
}  // namespace rs::weighted
