#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "format/text/field.h"
#include "operators/stats/aggregates.h"
#include "operators/stats/group_key.h"
#include "operators/stats/groups.h"
#include "operators/stats/specs.h"
#include "rows/value/convert.h"

namespace rs {
namespace stats {
namespace {
// The columns of the result. Their accumulators are numbered in this order.
struct ResultColumns {
  std::vector<const KeyType*> keys;
  std::vector<const Aggregate*> aggregates;
};

ResultColumns append_columns(const StatsSpec& spec, Accumulators* to) {
  ResultColumns columns;
  for (const rows::Slot slot : spec.keys) columns.keys.push_back(to->append(std::make_unique<KeyType>(slot)));
  for (const Aggregation& aggregation : spec.aggregations)
    columns.aggregates.push_back(to->append(make_aggregate(aggregation)));
  return columns;
}

class StatsState final : public GroupState {
 public:
  explicit StatsState(const StatsSpec& spec) : spec_(spec), columns_(append_columns(spec, &accumulators_)) {
    reports_only_new_keys_ = spec.aggregations.empty();
  }

 private:
  void print(std::string_view key, GroupId group, aggregate::LineWriter& out) override {
    print_row(columns_, key, group, out);
  }

  void print_for_no_input(bool emit_changes, aggregate::LineWriter& out) override {
    if (!spec_.keys.empty()) return;
    RS_CHECK(!spec_.aggregations.empty(), "a result has a column");
    if (spec_.simple_verb && (emit_changes || spec_.aggregations[0].kind != Aggregation::Kind::kCountRows)) return;
    Accumulators empty;
    const ResultColumns columns = append_columns(spec_, &empty);
    empty.grow(1);
    print_row(columns, "", 0, out);
  }

  void print_row(const ResultColumns& columns, std::string_view key, GroupId group, aggregate::LineWriter& out) {
    line_.clear();
    arena_.clear();
    std::string_view rest = key;
    for (const KeyType* column : columns.keys) {
      rows::put_typed(column->take_column(group, &rest, &arena_), &line_);
      line_ += '\t';
    }
    for (const Aggregate* column : columns.aggregates) {
      const std::optional<rows::Value> value = column->result(group, &arena_);
      if (!value) return report_mixed_units(key);
      rows::put_typed(*value, &line_);
      line_ += '\t';
    }
    RS_CHECK(!line_.empty(), "a result has a column");
    line_.pop_back();
    out.add(line_);
  }

  void report_mixed_units(std::string_view key) {
    const std::string place = spec_.keys.empty() ? "" : absl::StrCat(" for the key \"", shown_line(key), "\"");
    print_status_.Update(
        make_error(ErrorId::kValueType, "an aggregate has received both durations and numbers without a unit" + place,
                   {{"next", "give all values a unit, or convert the durations, as in sum(epoch(took))"}}));
  }

  const StatsSpec& spec_;
  const ResultColumns columns_;
  std::string line_;
  rows::Arena arena_;
};

class StatsVerb final : public VerbOf<StatsSpec> {
 public:
  using VerbOf::VerbOf;
  OperatorTraits traits() const override {
    OperatorTraits traits = StatsSpec::kTraits;
    if (options().keys.empty()) traits.one_task = "a total";
    return traits;
  }

  Status check() const override {
    const StatsSpec& spec = options();
    const auto is_valid = [](const Aggregation& aggregation) { return aggregation.fraction <= Aggregation::kWhole; };
    if ((spec.keys.empty() && spec.aggregations.empty()) || !std::ranges::all_of(spec.aggregations, is_valid))
      return make_error(ErrorId::kStateDamaged, "the plan of `stats` is invalid");
    return rows::check_program(spec.program, used_slots(spec));
  }

  std::unique_ptr<Combiner> make_combiner() const override {
    const StatsSpec& spec = options();
    Grouping grouping{.program = spec.program, .keys = spec.keys, .null_is_empty = spec.simple_verb};
    if (spec.simple_verb && !spec.aggregations.empty() && spec.aggregations[0].kind != Aggregation::Kind::kCountRows)
      grouping.required = spec.aggregations[0].argument;
    Accumulators accumulators;
    append_columns(spec, &accumulators);
    return make_group_combiner(grouping, std::move(accumulators));
  }
  std::unique_ptr<AggregateState> make_state() const override { return std::make_unique<StatsState>(options()); }
  std::unique_ptr<StatefulOperator> make_stateful(bool emit_changes, Chain* chain) const override {
    return make_group_operator(std::make_unique<StatsState>(options()), emit_changes, chain);
  }
};
}  // namespace
}  // namespace stats

std::vector<rows::Slot> used_slots(const StatsSpec& spec) {
  std::vector<rows::Slot> slots = spec.keys;
  for (const Aggregation& aggregation : spec.aggregations)
    slots.insert(slots.end(), {aggregation.argument, aggregation.order});
  return slots;
}

VerbPtr stats_verb(StatsSpec spec) { return make_verb<stats::StatsVerb>(std::move(spec)); }
VerbDecoder stats_decoder() { return decoder_of<stats::StatsVerb>(); }
}  // namespace rs
