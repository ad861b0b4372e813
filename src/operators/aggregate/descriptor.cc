// The words of the aggregates, after plain lines and after a table.
#include <string>
#include <utility>
#include <vector>

#include "base/rules.h"
#include "engine/task/stateful_operator.h"
#include "operators/aggregate/aggregate.h"
#include "operators/aggregate/stats/plan.h"
#include "operators/descriptor.h"
#include "operators/parse_words.h"
#include "operators/table_columns.h"

namespace rs {
namespace {
class AggregateVerb final : public VerbOf<AggregateSpec> {
 public:
  using VerbOf::VerbOf;
  StoredForm form() const override { return options().form(); }
  OperatorTraits traits() const override {
    OperatorTraits traits = AggregateSpec::kTraits;
    traits.needs_end = is_top();
    if (options().is_total()) traits.one_task = "a total";
    if (is_top()) traits.one_task = "top";
    return traits;
  }

  std::optional<FieldSpec> key() const override { return is_top() ? std::nullopt : std::optional(options().key); }
  VerbPtr with_key(const FieldSpec& key) const override {
    AggregateSpec spec = options();
    spec.key = key;
    return aggregate_verb(std::move(spec));
  }

  std::unique_ptr<Combiner> make_combiner() const override { return rs::make_combiner(options()); }
  std::unique_ptr<AggregateState> make_state() const override { return make_aggregate_state(options()); }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    return make_aggregate_operator(options(), context);
  }

 private:
  bool is_top() const { return options().fold == AggregateSpec::Fold::kTop; }
};

constexpr bool folds_numbers(AggregateSpec::Fold fold) {
  return fold != AggregateSpec::Fold::kCount && fold != AggregateSpec::Fold::kDistinct;
}

VerbPtr with_text_rules(AggregateSpec spec, const VerbCall& call) {
  spec.key.former_rules = spec.field.former_rules = !call.rules->cleans_text;
  spec.former_values = !call.rules->compares_by_value;
  return aggregate_verb(std::move(spec));
}

// The field of count and distinct is the key; that of the others is the number.
StatusOr<ParsedVerb> parse_fold(AggregateSpec::Fold fold, const VerbCall& call) {
  const std::string& verb = call.argv[0];
  if (call.argv.size() > 2 && folds_numbers(fold))
    return wrong_use(verb, "expected at most one field", verb + ", " + verb + " 3, " + verb + " csv:4");
  if (call.argv.size() > 2)
    return wrong_use(verb, "expected at most one field, the key", verb + " csv:3, by 3 | " + verb);
  AggregateSpec spec{fold};
  if (call.argv.size() == 2) {
    RS_ASSIGN_OR_RETURN(field, parse_field(verb, call.argv[1]));
    (folds_numbers(fold) ? spec.field : spec.key) = field;
  }
  return with_text_rules(spec, call);
}

// Without a key, `distinct` compares whole rows, and the others give one number for the table.
StatusOr<VerbPtr> parse_fold_columns(AggregateSpec::Fold fold, const VerbCall& call, TableColumns* table) {
  const std::string& verb = call.argv[0];
  AggregateSpec spec{fold};
  const bool distinct = fold == AggregateSpec::Fold::kDistinct, has_number = folds_numbers(fold);
  StatusOr<std::vector<NamedColumn>> columns = std::vector<NamedColumn>();
  if (has_number || call.argv.size() > 1) columns = table->find_all(call.argv);
  if (!columns.ok()) return columns.status();
  if (has_number && columns->size() > 1) return wrong_use(verb, "expected one column", verb + " amount");
  if (!has_number && !columns->empty() && !table->keys.empty())
    return wrong_use(verb, "its column would be the key, but `by` has already set one", "by city,product | " + verb);
  if (!table->keys.empty() && !table->key_lost_at.empty())
    return wrong_use(verb, "the key set by `by` is lost at `" + table->key_lost_at + "`",
                     table->key_lost_at + " | by COLUMN | " + verb);
  if (has_number) spec.field = table->field_of(columns->front());
  std::vector<NamedColumn> result = std::exchange(table->keys, {});
  if (result.empty()) {
    if (!has_number) result = *columns;
    if (distinct && result.empty()) return with_text_rules(spec, call);
    spec.key = table->key_of(result);
  }
  table->ranked = !distinct && !result.empty();
  if (!distinct) result.push_back({has_number ? verb + "_" + columns->front().name : verb});
  table->become(result, kResultDialect);
  table->aggregated = true;
  return with_text_rules(spec, call);
}

template <AggregateSpec::Fold kFold>
VerbDescriptor describe_fold(const char* name) {
  return {
      .name = name,
      .type = kFold == AggregateSpec::Fold::kDistinct ? VerbType::kDistinct : VerbType::kAggregate,
      .example = {name, "2"},
      .traits = AggregateSpec::kTraits,
      .parse = [](const VerbCall& call) { return parse_fold(kFold, call); },
      .columns = kFold == AggregateSpec::Fold::kDistinct ? ColumnRule::kNames : ColumnRule::kComputes,
      .parse_columns = [](const VerbCall& call, TableColumns* table) { return parse_fold_columns(kFold, call, table); },
      .plan_rows = plan_simple_aggregate,
      .arguments_are_key = kFold == AggregateSpec::Fold::kCount || kFold == AggregateSpec::Fold::kDistinct};
}

StatusOr<ParsedVerb> parse_top(const VerbCall& call) {
  uint32_t limit = 0;
  if (call.argv.size() != 2 || !parse_column(call.argv[1], &limit))
    return wrong_use("top", "expected the number of lines to keep", "top 20");
  return with_text_rules({.fold = AggregateSpec::Fold::kTop, .limit = limit}, call);
}

StatusOr<VerbPtr> parse_top_columns(const VerbCall& call, TableColumns* table) {
  if (!table->ranked)
    return wrong_use("top", "expected per-key results, which it ranks by their last column",
                     "by city | sum amount | top 10");
  table->key_lost_at = call.text;
  RS_ASSIGN_OR_RETURN(top, parse_top(call));
  return std::get<VerbPtr>(top);
}

// True if something follows the number of `top`. A saved job file has both in one word, as in [top, "3 price"].
bool names_column(VerbWords argv, std::string_view) {
  return argv.size() > 2 || (argv.size() == 2 && argv[1].find_first_of(" \t\n") != std::string::npos);
}

VerbPtr read_aggregate_by_value(StructReader& in) {
  AggregateSpec spec;
  in(spec);
  spec.former_values = false;
  return aggregate_verb(std::move(spec));
}
}  // namespace

VerbPtr aggregate_verb(AggregateSpec spec) { return make_verb<AggregateVerb>(std::move(spec)); }

OperatorDescriptor describe_aggregate() {
  using enum AggregateSpec::Fold;
  return {.verbs = {describe_fold<kCount>("count"),
                    describe_fold<kDistinct>("distinct"),
                    describe_fold<kSum>("sum"),
                    describe_fold<kAverage>("avg"),
                    describe_fold<kMin>("min"),
                    describe_fold<kMax>("max"),
                    {.name = "top",
                     .type = VerbType::kTop,
                     .example = {"top", "3"},
                     .traits = AggregateSpec::kTraits,
                     .parse = parse_top,
                     .columns = ColumnRule::kKeeps,
                     .parse_columns = parse_top_columns,
                     .plan_rows = parse_then_plan<parse_top_arguments, plan_top>,
                     .reads_text = true,
                     .is_new_spelling = names_column}},
          .help = {{"count", "the number of lines for each key"},
                   {"distinct", "each key once"},
                   {"sum|avg|min|max [F]",
                    "of the number in field F (as for `by`) or in the whole\nline. Arithmetic is exact; avg has up to "
                    "six more decimal\nplaces than its input"},
                   {"top N", "the N lines with the largest number after their last\ntab, largest first"}},
          .decoders = {decoder_of<AggregateVerb>(), {AggregateSpec::kFormByValue, read_aggregate_by_value}}};
}
}  // namespace rs
