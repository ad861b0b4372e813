#include "operators/weighted/group_aggregate.h"
#include "operators/aggregate/stats/whole_lists.h"

#include <map>
#include "base/check.h"
#include "operators/aggregate/stats/aggregates.h"
#include "operators/aggregate/stats/big_number.h"
#include "operators/aggregate/stats/removable.h"
#include "operators/aggregate/stats/units.h"
#include "operators/weighted/sender.h"
#include "rows/value/convert.h"
#include "rows/value/typed.h"
#include "rows/vector/packed.h"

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
  // Completes row_, which has the rank of the value so far, with the typed value and the size of that.
  const std::string& end_row(const Value& value) {
    const size_t rank_bytes = row_.size();
    rows::put_typed(value, &row_);
    put_fixed(&row_, static_cast<uint32_t>(row_.size() - rank_bytes));
    return row_;
  }
  static Value value_of(std::string_view row, rows::Arena* arena) {
    return rows::read_typed(arena->copy(typed_value_of(row)), arena).value_or(Value());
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

// If rows are only appended, it keeps nothing but the row of its result.
class GroupExtreme final : public AggregateWithRows {
 public:
  GroupExtreme(AggregateKind kind, size_t number, GroupRows* rows)
      : AggregateWithRows(number, rows),
        is_greatest_(kind == AggregateKind::kMax || kind == AggregateKind::kArgMax),
        has_order_(kind == AggregateKind::kArgMin || kind == AggregateKind::kArgMax),
        keeps_best_(rows->only_appends()) {}

  void read(ByteReader& in) override {
    if (keeps_best_) best_.assign(in.string());
  }
  void write(std::string* out) const override {
    if (keeps_best_) put_string(out, best_);
  }
  bool add(const Value& argument, const Value& order, int64_t weight, rows::Arena*) override {
    if (has_order_ ? rows::is_absent(argument) || rows::is_missing(order) : argument.is_null()) return true;
    const Value value = has_order_ ? argument : stats::extreme_candidate(argument);
    if (value.is_null()) return true;
    rows::put_order_key(has_order_ ? order : value, is_greatest_, &new_row());
    stats::end_extreme_rank(value, has_order_, &row_);
    end_row(value);
    if (!keeps_best_) return rows_.add(row_, weight) >= 0;
    if (best_.empty() || row_ < best_) best_ = row_;
    return true;
  }
  std::optional<Value> result(rows::Arena* arena) override {
    const std::string_view row = keeps_best_ ? best_ : rows_.seek(prefix_).row();
    return row.starts_with(prefix_) ? value_of(row, arena) : Value();
  }

 private:
  const bool is_greatest_, has_order_, keeps_best_;
  std::string best_;
};

// Counts the values of each unit for a GroupExtreme.
class GroupInOneUnit final : public GroupAggregate {
 public:
  GroupInOneUnit(AggregateKind kind, size_t number, GroupRows* rows)
      : extreme_(kind, number, rows), has_order_(kind == AggregateKind::kArgMin || kind == AggregateKind::kArgMax) {}

  void read(ByteReader& in) override {
    extreme_.read(in);
    counts_.clear();
    for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      const auto code = in.fixed<uint8_t>();
      counts_[code] = static_cast<int64_t>(in.varint());
    }
  }
  void write(std::string* out) const override {
    extreme_.write(out);
    put_varint(out, counts_.size());
    for (const auto& [code, count] : counts_) {
      put_fixed(out, code);
      put_varint(out, static_cast<uint64_t>(count));
    }
  }
  bool add(const Value& argument, const Value& order, int64_t weight, rows::Arena* arena) override {
    const uint8_t code = stats::unit_code(has_order_ && !rows::is_absent(argument) ? order : argument);
    if (code != stats::kNoUnit) {
      counts_[code] += weight;
      if (counts_[code] == 0) counts_.erase(code);
    }
    return extreme_.add(argument, order, weight, arena);
  }
  std::optional<Value> result(rows::Arena* arena) override {
    if (counts_.size() > 1 && !counts_.contains(stats::kAmongWords)) return std::nullopt;
    return extreme_.result(arena);
  }

 private:
  GroupExtreme extreme_;
  const bool has_order_;
  std::map<uint8_t, int64_t> counts_;  // By stats::unit_code().
};

// Rows that change have no order, so the list has the least values in ascending order. A later list of the
// stage is ordered by the values of the earlier ones first, so that the values at one position come from one row.
class GroupList final : public AggregateWithRows {
 public:
  GroupList(const Aggregation& spec, size_t number, GroupRows* rows) : AggregateWithRows(number, rows), spec_(spec) {}

  void share_with(const GroupAggregate& earlier) override {
    const auto* const list = dynamic_cast<const GroupList*>(&earlier);
    if (list != nullptr && rows_.pairs_lists()) previous_ = list;
  }
  void read(ByteReader&) override {}
  void write(std::string*) const override {}
  bool add(const Value& value, const Value&, int64_t weight, rows::Arena*) override {
    new_row();
    if (previous_ != nullptr) row_.append(previous_->row_, previous_->prefix_.size());
    if (rows_.pairs_lists()) row_.push_back(rows::is_missing(value) ? '\0' : '\1');
    if (rows::is_missing(value)) return true;
    rows::put_order_key(value, false, &row_);
    return rows_.add(end_row(value), weight) >= 0;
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
    if (stats::is_whole_list(spec_) && values.size() < spec_.limit && !has_room()) return std::nullopt;
    return stats::list_result(
        spec_.kind, spec_.separator, values.size(), [&](size_t i) { return values[i]; }, arena);
  }

 private:
  const Aggregation& spec_;
  const GroupList* previous_ = nullptr;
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

// It keeps the values themselves, and moves from its last result as GroupQuantile does. Quantiles of the same argument
// share the rows of the first of them.
class GroupExactQuantile final : public AggregateWithRows {
 public:
  GroupExactQuantile(const Aggregation& spec, size_t number, GroupRows* rows)
      : AggregateWithRows(number, rows), spec_(spec) {}

  void share_with(const GroupAggregate& earlier) override {
    const auto* const other = dynamic_cast<const GroupExactQuantile*>(&earlier);
    if (other == nullptr || other->spec_.argument != spec_.argument) return;
    owner_ = other->owner_;
    prefix_ = other->prefix_;
  }
  void read(ByteReader& in) override {
    total_ = in.varint();
    below_ = in.varint();
    place_.assign(prefix_).append(in.string());
    changes_ = 0;
  }
  void write(std::string* out) const override {
    put_varint(out, total_);
    put_varint(out, below_);
    put_string(out, std::string_view(place_).substr(prefix_.size()));
  }
  bool add(const Value& value, const Value&, int64_t weight, rows::Arena* arena) override {
    if (rows::is_missing(value)) return true;
    const bool exists = owner_ != this || add_value(value, weight, arena);
    total_ += static_cast<uint64_t>(weight);
    if (owner_->row_ < place_) below_ += static_cast<uint64_t>(weight);
    if (++changes_ % kChangesBetweenMoves == 0) move_to_result();
    return exists;
  }
  std::optional<Value> result(rows::Arena* arena) override {
    return move_to_result() ? value_of(place_, arena) : Value();
  }

 private:
  // The store cannot spill during a move, so a large epoch makes many short ones.
  static constexpr uint64_t kChangesBetweenMoves = 256;

  bool add_value(const Value& value, int64_t weight, rows::Arena* arena) {
    char* const begin = arena->reserve(rows::most_typed_bytes(value));
    const std::string_view cell(begin, rows::put_packed(value, begin));
    stats::put_quantile_rank(value, cell, &new_row());
    put_fixed(&row_, static_cast<uint32_t>(cell.size()));
    return rows_.add(row_, weight) >= 0;
  }

  // Returns false if there is no value, or if the job is about to stop for a failed disk or a negative count.
  bool move_to_result() {
    if (static_cast<int64_t>(total_) > 0 && move_to(stats::rank_of_quantile(spec_, total_))) return true;
    below_ = 0;
    place_ = prefix_;
    return false;
  }

  bool move_to(uint64_t rank) {
    while (rank < below_) {
      const int64_t count = rows_.step_back(&place_);
      if (count <= 0 || !place_.starts_with(prefix_)) return false;
      below_ -= static_cast<uint64_t>(count);
    }
    OrderedStore::Cursor& cursor = rows_.seek(place_);
    for (; cursor.row().starts_with(prefix_) && rank >= below_ + static_cast<uint64_t>(cursor.count()); cursor.next())
      below_ += static_cast<uint64_t>(cursor.count());
    return place_.assign(cursor.row()).starts_with(prefix_);
  }

  const Aggregation& spec_;
  const GroupExactQuantile* owner_ = this;
  uint64_t total_ = 0, below_ = 0;  // All values, and those whose rows are less than place_.
  std::string place_;
  uint64_t changes_ = 0;
};

// A row is the text that tells values apart, and a typed value. If several have one text, the least of them counts.
class GroupDistinctValues final : public AggregateWithRows {
 public:
  GroupDistinctValues(std::unique_ptr<GroupAggregate> inner, size_t number, GroupRows* rows)
      : AggregateWithRows(number, rows), inner_(std::move(inner)) {}

  void read(ByteReader& in) override { inner_->read(in); }
  void write(std::string* out) const override { inner_->write(out); }
  bool add(const Value& value, const Value& identity, int64_t weight, rows::Arena* arena) override {
    if (value.is_null()) return true;
    put_string(&new_row(), rows::to_text(identity, arena));
    const size_t text_bytes = row_.size();
    const int64_t copies = rows_.add(end_row(value), weight);
    if (copies < 0 || (copies != 0 && copies != weight)) return copies >= 0;
    const int64_t sign = copies > 0 ? 1 : -1;
    const std::string_view text = std::string_view(row_).substr(0, text_bytes);
    OrderedStore::Cursor& other = rows_.seek(text);
    if (other.row() == row_) other.next();
    if (!other.row().starts_with(text)) return inner_->add(value, {}, sign, arena);
    if (other.row() < row_) return true;
    return inner_->add(value_of(other.row(), arena), {}, -sign, arena) && inner_->add(value, {}, sign, arena);
  }
  std::optional<Value> result(rows::Arena* arena) override { return inner_->result(arena); }

 private:
  const std::unique_ptr<GroupAggregate> inner_;
};
}  // namespace

std::unique_ptr<GroupAggregate> make_group_extreme(const Aggregation& aggregation, size_t number, GroupRows* rows) {
  return std::make_unique<GroupExtreme>(aggregation.kind, number, rows);
}
std::unique_ptr<GroupAggregate> make_group_extreme_in_one_unit(const Aggregation& aggregation, size_t number,
                                                               GroupRows* rows) {
  return std::make_unique<GroupInOneUnit>(aggregation.kind, number, rows);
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
std::unique_ptr<GroupAggregate> make_group_exact_quantile(const Aggregation& aggregation, size_t number,
                                                          GroupRows* rows) {
  return std::make_unique<GroupExactQuantile>(aggregation, number, rows);
}
std::unique_ptr<GroupAggregate> with_distinct_values(std::unique_ptr<GroupAggregate> inner, size_t number,
                                                     GroupRows* rows) {
  return std::make_unique<GroupDistinctValues>(std::move(inner), number, rows);
}
}  // namespace rs::weighted
