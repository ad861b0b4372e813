// `stats` and the simple aggregates on weighted rows. It also takes appended rows if it must keep their values.
//
// A row of the input is one byte for the type of each key, followed by its typed arguments. The value of a group is its
// last result, the number of its rows for each combination of those types, and what its aggregates keep.
#include <algorithm>

#include "base/check.h"
#include "base/variants.h"
#include "operators/aggregate/stats/aggregate_table.h"
#include "operators/aggregate/stats/results.h"
#include "operators/aggregate/stats/units.h"
#include "operators/aggregate/stats/whole_lists.h"
#include "operators/weighted/group_aggregate.h"
#include "operators/weighted/operators.h"
#include "operators/weighted/sender.h"
#include "operators/weighted/weighted_operator.h"
#include "rows/value/convert.h"

namespace rs::weighted {
namespace {
std::vector<rows::Slot> argument_slots(const StatsSpec& spec) {
  std::vector<rows::Slot> slots;
  for (const rows::Slot slot : used_slots(StatsSpec{.aggregations = spec.aggregations}))
    if (std::ranges::count(slots, slot) == 0) slots.push_back(slot);
  return slots;
}

class StatsSender final : public WeightedSender {
 public:
  explicit StatsSender(const WeightedStats& spec)
      : WeightedSender(spec.stats.program, spec.stats.keys, spec.weight, spec.stats.simple_verb),
        keys_(spec.stats.keys),
        arguments_(argument_slots(spec.stats)),
        required_(stats::required_slot(spec.stats)) {}

 private:
  bool put_row(const rows::RowBatch& batch, uint32_t row, std::string_view*, std::string* body) override {
    if (required_ && batch.slots[*required_][row].is_null()) return false;
    for (const rows::Slot key : keys_) body->push_back(static_cast<char>(stats::key_type_of(batch.slots[key][row])));
    put_typed_values(batch, arguments_, row, body);
    return true;
  }

  const std::vector<rows::Slot> keys_, arguments_;
  const std::optional<rows::Slot> required_;
};

class StatsOperator final : public WeightedOperator, private GroupRows {
 public:
  StatsOperator(const WeightedStats& spec, const StatefulContext& context)
      : WeightedOperator(EpochInput::Order::kAny, context),
        spec_(spec.stats),
        marks_empty_groups_(spec.marks_empty_groups),
        only_appends_(!spec.weight),
        pairs_lists_(spec.pairs_lists),
        has_row_without_input_(spec_.keys.empty() && !stats::required_slot(spec_)),
        cursor_(&state_.rows()) {
    const std::vector<rows::Slot> slots = argument_slots(spec_);
    values_.resize(slots.size() + 1);  // The last one stays null.
    const auto value_in = [&](rows::Slot slot) { return &values_[std::ranges::find(slots, slot) - slots.begin()]; };
    for (const Aggregation& each : spec_.aggregations) {
      const auto make = stats::needs_one_unit(spec_, each) ? make_group_extreme_in_one_unit
                                                           : aggregate_of(each.kind).method.for_weights;
      RS_CHECK(make != nullptr, "changing rows have no order");
      const size_t number = aggregates_.size();
      std::unique_ptr<GroupAggregate> aggregate = make(each, number, this);
      if (each.is_distinct)
        aggregate = with_distinct_values(std::move(aggregate), spec_.aggregations.size() + number, this);
      for (const BoundAggregate& earlier : aggregates_) aggregate->share_with(*earlier.aggregate);
      aggregates_.push_back({std::move(aggregate), value_in(each.argument), value_in(each.order)});
    }
  }

 private:
  struct BoundAggregate {
    std::unique_ptr<GroupAggregate> aggregate;
    const rows::Value *value = nullptr, *order = nullptr;
  };
  struct KeyTypes {
    std::string codes;
    int64_t rows = 0;
  };

  int64_t add(std::string_view row, int64_t weight) override { return add_row_unchecked(group_, row, weight); }
  Cursor& seek(std::string_view from) override {
    cursor_.seek(group_, from);
    return cursor_;
  }
  int64_t step_back(std::string* row) override { return state_.rows().step_back(group_, row); }
  bool only_appends() const override { return only_appends_; }
  bool pairs_lists() const override { return pairs_lists_; }

  Steps apply_epoch() override {
    const Group total("");
    if (has_row_without_input_ && input_.empty() && !state_.values(Values::kCurrent).get(total)) return update(total);
    return update_groups();
  }

  Steps update(Group group) override {
    read_group(group);
    for (; input_.is_in(group); input_.pop()) {
      apply(input_.front());
      co_await pause();
    }
    end_group();
  }

  void read_group(const Group& group) {
    group_ = group;
    const std::optional<StateStore::Entry> stored = state_.values(Values::kCurrent).get(group);
    ByteReader in(stored ? stored->value : "");
    old_line_.assign(in.string());
    types_.resize(std::min<uint64_t>(in.varint(), in.remaining()));
    for (KeyTypes& types : types_) {
      types.codes.assign(in.raw(spec_.keys.size()));
      types.rows = static_cast<int64_t>(in.varint());
    }
    for (const BoundAggregate& each : aggregates_) each.aggregate->read(in);
    RS_CHECK(in.done() && (in.ok() || !stored), "the value of a group was written by end_group()");
  }

  void apply(const Change& change) {
    const std::string_view codes = change.row.substr(0, spec_.keys.size()), typed = change.row.substr(codes.size());
    auto types = std::ranges::find(types_, codes, &KeyTypes::codes);
    if (types == types_.end()) types = types_.insert(types, {std::string(codes)});
    bool exists = !__builtin_add_overflow(types->rows, change.weight, &types->rows) && types->rows >= 0;
    arena_.clear();
    size_t begin = 0;
    for (rows::Value& value : std::span(values_).first(values_.size() - 1)) {
      const size_t end = std::min(typed.find('\t', begin), typed.size());
      value = rows::read_typed(typed.substr(begin, end - begin), &arena_).value_or(rows::Value());
      begin = std::min(end + 1, typed.size());
    }
    for (const BoundAggregate& each : aggregates_)
      exists &= each.aggregate->add(*each.value, *each.order, change.weight, &arena_);
    if (exists) return;
    put_key_columns();
    fail_negative_count(line_.append(typed));
  }

  // Starts line_. If a key has several types, the one that is nearest to text wins.
  void put_key_columns() {
    line_.clear();
    std::string_view key = group_.bytes;
    for (size_t column = 0; column < spec_.keys.size(); ++column) {
      uint8_t code = 0;
      for (const KeyTypes& types : types_) code = std::max(code, static_cast<uint8_t>(types.codes[column]));
      rows::put_typed(stats::take_key_column(code, &key, &arena_), &line_);
      line_ += '\t';
    }
  }

  void put_results() {
    arena_.clear();
    put_key_columns();
    for (size_t i = 0; i < aggregates_.size(); ++i) {
      const std::optional<rows::Value> value = aggregates_[i].aggregate->result(&arena_);
      if (!value) return fail(stats::missing_result(spec_.aggregations[i], !spec_.keys.empty(), group_.bytes));
      rows::put_typed(*value, &line_);
      line_ += '\t';
    }
  }

  void end_group() {
    const auto is_gone = [](const KeyTypes& types) { return types.rows <= 0; };
    if (std::ranges::all_of(types_, is_gone) && !has_row_without_input_) return remove_group();
    std::erase_if(types_, is_gone);
    put_results();
    if (line_ != old_line_) {
      if (!old_line_.empty()) emit(old_line_, -1);
      emit(line_, 1);
    }
    stored_.clear();
    put_string(&stored_, line_);
    put_varint(&stored_, types_.size());
    for (const KeyTypes& types : types_) put_varint(&stored_.append(types.codes), static_cast<uint64_t>(types.rows));
    for (const BoundAggregate& each : aggregates_) each.aggregate->write(&stored_);
    put_value(Values::kCurrent, {group_, stored_});
  }

  void remove_group() {
    if (!old_line_.empty() && !broken(Variant::kEmptyGroupStays)) emit(old_line_, -1);
    erase_value(Values::kCurrent, group_);
    if (!marks_empty_groups_) return;
    put_results();
    emit(line_, 0);
  }

  const StatsSpec& spec_;
  const bool marks_empty_groups_, only_appends_, pairs_lists_, has_row_without_input_;
  std::vector<rows::Value> values_;  // The arguments of the present change.
  std::vector<BoundAggregate> aggregates_;
  Cursor cursor_;
  rows::Arena arena_;

  // The present group.
  Group group_;
  std::vector<KeyTypes> types_;
  std::string old_line_, line_, stored_;
};
}  // namespace

std::unique_ptr<Combiner> make_sender(const WeightedStats& spec) { return std::make_unique<StatsSender>(spec); }

std::unique_ptr<StatefulOperator> make_operator(const WeightedStats& spec, const StatefulContext& context) {
  return std::make_unique<StatsOperator>(spec, context);
}
}  // namespace rs::weighted
