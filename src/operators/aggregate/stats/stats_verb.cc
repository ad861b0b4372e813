#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "format/text/buffer.h"
#include "format/text/field.h"
#include "operators/aggregate/stats/aggregate_table.h"
#include "operators/aggregate/stats/group_key.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/aggregate/stats/results.h"
#include "operators/aggregate/stats/units.h"
#include "operators/aggregate/stats/whole_lists.h"
#include "operators/second_version.h"
#include "rows/value/convert.h"
#include "rows/value/typed.h"
#include "rows/vector/packed.h"

namespace rs {
namespace stats {
namespace {
// The accumulators are numbered in the order of the columns of the result.
class StatsResults final : public GroupResults {
 public:
  StatsResults(const StatsSpec& spec, Accumulators* to) : spec_(spec), packs_(spec.is_bounded) {
    for (const rows::Slot slot : spec.keys) keys_.push_back(to->append(std::make_unique<KeyType>(slot)));
    for (const Aggregation& aggregation : spec.aggregations) {
      const auto make = needs_one_unit(spec, aggregation) ? make_extreme_in_one_unit
                                                          : aggregate_of(aggregation.kind).method.for_groups;
      aggregates_.push_back(to->append(make(aggregation)));
    }
  }

  Status print(std::string_view key, GroupId group, std::vector<std::string_view>* rows) override {
    rows->clear();
    line_.clear();
    arena_.clear();
    std::string_view rest = key;
    for (const KeyType* column : keys_) put(column->take_column(group, &rest, &arena_));
    for (size_t i = 0; i < aggregates_.size(); ++i) {
      const std::optional<rows::Value> value = aggregates_[i]->result(group, &arena_);
      if (!value) return missing_result(spec_.aggregations[i], !keys_.empty(), key);
      put(*value);
    }
    RS_CHECK(!line_.empty(), "a result has a column");
    rows->emplace_back(line_.view().data(), line_.size() - 1);
    return Ok();
  }

 private:
  void put(const rows::Value& value) {
    char* const begin = line_.room(rows::most_typed_bytes(value));
    char* const end = packs_ ? rows::put_packed(value, begin) : rows::put_typed(value, begin);
    *end = '\t';
    line_.added(static_cast<size_t>(end + 1 - begin));
  }

  const StatsSpec& spec_;
  const bool packs_;
  std::vector<const KeyType*> keys_;
  std::vector<const Aggregate*> aggregates_;
  TextBuffer line_;
  rows::Arena arena_;
};

class StatsState final : public GroupState {
 public:
  explicit StatsState(const StatsSpec& spec) : spec_(spec), results_(spec, &accumulators_) {
    reports_only_new_keys_ = spec.aggregations.empty();
  }

 private:
  void print(std::string_view key, GroupId group, aggregate::LineWriter& out) override {
    print_row(results_, key, group, out);
  }

  void print_for_no_input(bool emit_changes, aggregate::LineWriter& out) override {
    if (!spec_.keys.empty()) return;
    RS_CHECK(!spec_.aggregations.empty(), "a result has a column");
    if (spec_.simple_verb && (emit_changes || spec_.aggregations[0].kind != Aggregation::Kind::kCountRows)) return;
    Accumulators empty;
    StatsResults results(spec_, &empty);
    empty.grow(1);
    print_row(results, "", 0, out);
  }

  void print_row(StatsResults& results, std::string_view key, GroupId group, aggregate::LineWriter& out) {
    print_status_.Update(results.print(key, group, &rows_));
    for (const std::string_view row : rows_) out.add(row);
  }

  const StatsSpec& spec_;
  StatsResults results_;
  std::vector<std::string_view> rows_;
};

class StatsVerb final : public VerbOf<StatsSpec> {
 public:
  using VerbOf::VerbOf;
  StoredForm form() const override {
    if (options().is_bounded || options().has_exact_quantile()) return {StatsSpec::kForm.name, 3};
    return form_in_version(StatsSpec::kForm, options().follows_order());
  }
  OperatorTraits traits() const override {
    OperatorTraits traits = StatsSpec::kTraits;
    if (options().keys.empty()) traits.one_task = "a total";
    return traits;
  }

  Status check() const override {
    const StatsSpec& spec = options();
    if ((spec.keys.empty() && spec.aggregations.empty()) ||
        !std::ranges::all_of(spec.aggregations, &Aggregation::is_valid))
      return make_error(ErrorId::kStateDamaged, "the plan of `stats` is invalid");
    return rows::check_program(spec.program, used_slots(spec));
  }

  std::unique_ptr<Combiner> make_combiner() const override {
    const StatsSpec& spec = options();
    const Grouping grouping{spec.program, spec.keys, spec.simple_verb, required_slot(spec), spec.is_bounded};
    Accumulators accumulators;
    make_results(spec, &accumulators);
    return make_group_combiner(grouping, std::move(accumulators));
  }
  std::unique_ptr<AggregateState> make_state() const override { return std::make_unique<StatsState>(options()); }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    return make_group_operator(std::make_unique<StatsState>(options()), context);
  }
};
}  // namespace

std::unique_ptr<GroupResults> make_results(const StatsSpec& spec, Accumulators* to) {
  return std::make_unique<StatsResults>(spec, to);
}

Status mixed_units(bool has_key, std::string_view key) {
  const std::string place = has_key ? absl::StrCat(" for the key \"", shown_line(key), "\"") : "";
  return make_error(ErrorId::kValueType, "an aggregate has received both durations and numbers without a unit" + place,
                    {{"next", "give all values a unit, or convert the durations, as in sum(epoch(took))"}});
}

Status missing_result(const Aggregation& aggregation, bool has_key, std::string_view key) {
  const std::string place = has_key ? absl::StrCat(" for the key \"", shown_line(key), "\"") : "";
  if (is_whole_list(aggregation)) return cut_list(aggregation.limit, place);
  const AggregateFunction& function = aggregate_of(aggregation.kind);
  if (!function.gives(AggregateMethod::Result::kOneValue)) return mixed_units(has_key, key);
  return make_error(
      ErrorId::kValueType,
      absl::StrCat("`", std::string(function.names[0]), "` has received amounts in different units", place),
      {{"next", kAdviceOnUnits}});
}

Status cut_list(int64_t limit, const std::string& place) {
  return make_error(ErrorId::kValueType,
                    absl::StrCat("a list has reached 1 MiB before its limit of ", limit, " values", place),
                    {{"next", "lower the limit, or shorten the values, as in list(left(x, 100), 1000)"}});
}

std::optional<rows::Slot> required_slot(const StatsSpec& spec) {
  if (!spec.simple_verb || spec.aggregations.empty() || spec.aggregations[0].kind == Aggregation::Kind::kCountRows)
    return std::nullopt;
  return spec.aggregations[0].argument;
}
}  // namespace stats

void Aggregation::list_slots(SlotList& f) const {
  if (kind != Kind::kCountRows) f(argument);
  if (is_distinct || aggregate_of(kind).takes(AggregateArguments::Second::kOrder)) f(order);
  f(place);
}

VerbPtr stats_verb(StatsSpec spec) { return make_verb<stats::StatsVerb>(std::move(spec)); }
VerbDecoder stats_decoder() { return decoder_of<stats::StatsVerb>(); }
}  // namespace rs
