// The words of stats. Its aggregates become accumulators, the steps before them compute their arguments, and the steps
// after them compute the expressions over their results.
#include <algorithm>
#include <cmath>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/rules.h"
#include "operators/aggregate/stats/aggregate_table.h"
#include "operators/aggregate/stats/aggregate_type.h"
#include "operators/aggregate/stats/plan.h"
#include "operators/aggregate/stats/specs.h"
#include "operators/aggregate/stats/units.h"
#include "operators/aggregate/stats/whole_lists.h"
#include "operators/parse_words.h"
#include "operators/planning/passed_times.h"
#include "operators/window/plan_groups.h"
#include "rows/expr/caret.h"
#include "rows/value/convert.h"

namespace rs {
namespace {
using rows::expression_error;
using rows::Syntax;
using Kind = Aggregation::Kind;
using Result = AggregateMethod::Result;
using Second = AggregateArguments::Second;
constexpr const char *kSummand = "summand", *kSortable = "sortable";

bool counts_rows(const Syntax& call) {
  return call.text == "count" && !call.distinct &&
         (call.arguments.empty() || (call.arguments.size() == 1 && call.arguments[0].kind == Syntax::Kind::kStar));
}

// Other tools have aggregates under these names.
Status check_name(const Syntax& value) {
  if (value.kind != Syntax::Kind::kCall || rows::is_aggregate_name(value.text)) return Ok();
  const std::string& name = value.text;
  std::string meant;
  if (uint32_t percent = 0; name.size() == 3 && name[0] == 'p' && parse_column(name.substr(1), &percent))
    meant = absl::StrCat("quantile(x, ", percent / 100.0, ")");
  if (name.starts_with("perc")) meant = "quantile(x, 0.95)";
  if (name == "dc" || name == "uniq" || name == "nunique" || name == "distinct_count") meant = "count_distinct(x)";
  if (name == "earliest") meant = "arg_min(x, time), or first(x) in a window";
  if (name == "latest") meant = "arg_max(x, time), or last(x) in a window";
  if (name == "array_agg" || name == "collect_list" || name == "values") meant = "list(x)";
  if (name == "group_concat" || name == "listagg") meant = "string_agg(x, ',')";
  if (name == "average") meant = "avg(x)";
  if (meant.empty()) return Ok();
  return expression_error(value.begin, "there is no aggregate `" + name + "`", "use " + meant);
}

class StatsPlanner {
 public:
  StatsPlanner(const StageContext& stage, RowBuilder* rows) : stage_(stage), rows_(*rows) {}

  StatusOr<PlannedVerb> plan(std::vector<rows::ListItem> items) {
    results_ = rows_.take_keys();
    spec_.keys = stats::slots_of(results_);
    for (rows::ListItem& item : items) {
      if (item.descending) return expression_error(item.begin, "stats does not sort", "add a stage: top 10 COLUMN");
      if (item.value.kind == Syntax::Kind::kColumn && item.value.text == "count" && items.size() == 1)
        item.value.kind = Syntax::Kind::kCall;
      RS_RETURN_IF_ERROR(check_name(item.value));
      for (const Syntax* call : rows::aggregates_in(item.value)) RS_RETURN_IF_ERROR(add_aggregate(*call));
    }
    if (spec_.aggregations.empty()) {
      RS_RETURN_IF_ERROR(
          rows_.compile(items[0].value, stage_.text).status());  // It suggests the name that may be meant.
      return expression_error(items[0].value.begin, "expected an aggregate",
                              "use one such as count(), sum(x) or max(x); rainstorm help expressions lists them");
    }
    share_numbers();
    RS_ASSIGN_OR_RETURN(verb, read_aggregates());
    for (const rows::ListItem& item : items) RS_RETURN_IF_ERROR(add_result(item));
    rows_.select(std::move(results_));
    return std::move(verb);
  }

 private:
  std::string typed(const Syntax& tree) const {
    return std::string(stage_.text.substr(tree.begin, tree.end - tree.begin));
  }

  Status add_aggregate(const Syntax& call) {
    if (!numbers_.emplace(typed(call), spec_.aggregations.size()).second) return Ok();
    if (counts_rows(call)) {
      spec_.aggregations.emplace_back();
      aggregates_.push_back({.type = rows::Type::kInteger});
      return Ok();
    }
    const AggregateFunction* const function = aggregate_named(call.text);
    RS_CHECK(function != nullptr, "each aggregate that the parser knows has a row");
    const size_t wanted = function->arguments.least();
    const bool has_limit = function->arguments.has_limit() && call.arguments.size() == wanted + 1;
    const std::string usage = absl::StrCat("write: ", call.text, "(", function->arguments.usage, ")");
    if (call.arguments.size() != wanted && !has_limit)
      return expression_error(call.begin, call.text + (wanted == 1 ? " takes one argument" : " takes two arguments"),
                              usage);
    const bool counts_distinct = call.distinct && function->kind == Kind::kCount;
    if (call.distinct && !counts_distinct && (function->takes(Second::kOrder) || !can_keep_values(stage_, rows_)))
      return expression_error(call.begin, "only count takes distinct", "remove the repeated rows first: dedup COLUMN");

    Aggregation aggregation{.kind = counts_distinct ? Kind::kCountDistinct : function->kind,
                            .is_distinct = call.distinct && !counts_distinct && function->kind != Kind::kMin &&
                                           function->kind != Kind::kMax};
    RS_RETURN_IF_ERROR(check_not_literal(call, call.arguments[0]));
    const bool lists_floats = function->kind == Kind::kList && rows_.rules->keeps_exact_floats;
    RS_ASSIGN_OR_RETURN(value,
                        argument(call.arguments[0], lists_floats ? "listed_value" : function->arguments.conversion));
    aggregation.argument = value;
    if (function->takes(Second::kOrder)) {
      RS_RETURN_IF_ERROR(check_not_literal(call, call.arguments[1]));
      RS_ASSIGN_OR_RETURN(order, argument(call.arguments[1], kSortable));
      aggregation.order = order;
    }
    if (function->gives(Result::kQuantile)) aggregation.fraction = Aggregation::kWhole / 2;
    if (function->takes(Second::kFraction)) {
      RS_ASSIGN_OR_RETURN(parts, fraction(call.arguments[1], usage));
      aggregation.fraction = parts;
    }
    if (function->arguments.has_limit()) RS_RETURN_IF_ERROR(read_list_options(call, has_limit, usage, &aggregation));
    const RowColumn& input = columns_[typed(call.arguments[0])];
    if (aggregation.is_distinct) aggregation.order = input.slot;
    if (function->gives(Result::kOneValue) && is_event_time(input)) event_times_.push_back(spec_.aggregations.size());
    aggregates_.push_back({.declared = stats::declared_result(*function, input.declared, *rows_.rules)});
    if (function->gives(Result::kCount)) aggregates_.back().type = rows::Type::kInteger;
    spec_.aggregations.push_back(aggregation);
    return Ok();
  }

  // True if each of its values is the time of one of the rows in their window (T7).
  bool is_event_time(const RowColumn& argument) const {
    const std::optional<PendingWindow>& window = rows_.window();
    return rows_.rules->has_times_within_windows && window && window->time == argument.slot && window->row_count == 0 &&
           !window->fill.is_on();
  }

  Status read_list_options(const Syntax& call, bool has_limit, const std::string& usage, Aggregation* list) {
    constexpr size_t kLongestSeparator = 100;
    if (aggregate_of(list->kind).takes(Second::kSeparatorAndLimit)) {
      const Syntax& separator = call.arguments[1];
      if (separator.kind != Syntax::Kind::kLiteral || separator.type != rows::Type::kText ||
          separator.text.size() > kLongestSeparator)
        return expression_error(
            separator.begin, absl::StrCat("expected a separator of at most ", kLongestSeparator, " bytes, in quotes"),
            usage);
      list->separator = separator.text;
    }
    const uint32_t most = most_list_values(*rows_.rules);
    list->limit = Aggregation::kDefaultValues;
    if (!has_limit) {
      rows_.notes.push_back(absl::StrCat("`", call.text, "` keeps only the first ", list->limit,
                                         " values of each key; choose a limit of up to ", most,
                                         " with a further argument"));
      return Ok();
    }
    // SQL, whose stages have labels, checks the size of its lists itself.
    if (rows_.rules->refuses_misleading_jobs && rows_.labels == nullptr) stats::require_whole_list(list);
    const Syntax& limit = call.arguments.back();
    const bool is_number = limit.kind == Syntax::Kind::kLiteral && limit.type == rows::Type::kDecimal;
    if (is_number && parse_column(limit.text, &list->limit) && list->limit <= most && list->is_valid()) return Ok();
    return expression_error(limit.begin, absl::StrCat("expected a limit of 1 to ", most, " values"), usage);
  }

  // Elsewhere "bytes" and 10 name columns. Here they would be constants, and give a plausible but wrong result.
  Status check_not_literal(const Syntax& call, const Syntax& value) const {
    if (value.kind != Syntax::Kind::kLiteral) return Ok();
    if (value.type == rows::Type::kText)
      return expression_error(value.begin, "this is a text, not a column",
                              "put the name of a column in backticks: `" + value.text + "`");
    const bool counts = value.text == "1" && !call.distinct && (call.text == "count" || call.text == "sum");
    if (value.type != rows::Type::kDecimal || counts) return Ok();
    return expression_error(value.begin, "this is a number, not a column",
                            rows_.is_plain() ? absl::StrCat("for that field of the line, write field(", value.text, ")")
                                             : "write the name of a column");
  }

  StatusOr<rows::Slot> argument(const Syntax& tree, const char* conversion) {
    if (tree.kind == Syntax::Kind::kStar)
      return expression_error(tree.begin, "only count takes *", "write the name of a column");
    const std::string text = typed(tree);
    if (!columns_.contains(text)) {
      RS_ASSIGN_OR_RETURN(column, rows_.compile(tree, stage_.text));
      columns_[text] = column;
    }
    const RowColumn& column = columns_[text];
    if (conversion == nullptr) return column.slot;
    const auto [known, is_new] = conversions_.try_emplace({conversion, column.slot});
    if (!is_new) return known->second;
    if (known->first.first != "cast_boolean")
      known->second = stats::aggregated(column, conversion, &rows_);
    else if (column.type == rows::Type::kBoolean)
      known->second = column.slot;
    else
      known->second = rows_.compute(rows::call_expression(conversion, {rows::column_expression(column.slot, text)}));
    return known->second;
  }

  StatusOr<uint32_t> fraction(const Syntax& tree, const std::string& usage) {
    RS_ASSIGN_OR_RETURN(bound, rows::bind_expression(tree, stage_.text, rows_.scope()));
    rows::Arena arena;
    const std::optional<rows::Value> constant = rows::plain_constant(bound.expression, &arena);
    const double fraction = constant && constant->is_number() ? rows::to_double(*constant) : -1;
    if (!(fraction >= 0 && fraction <= 1)) return expression_error(tree.begin, "expected a number from 0 to 1", usage);
    return static_cast<uint32_t>(std::llround(fraction * Aggregation::kWhole));
  }

  // A column that is summed anyway holds only numbers or durations, so min and max need not read its text again.
  void share_numbers() {
    for (const auto& [from, sortable] : conversions_) {
      const auto summand = conversions_.find({kSummand, from.second});
      if (from.first != kSortable || summand == conversions_.end()) continue;
      for (Aggregation& aggregation : spec_.aggregations)
        if (aggregation.argument == sortable && (aggregation.kind == Kind::kMin || aggregation.kind == Kind::kMax))
          aggregation.argument = summand->second;
    }
  }

  StatusOr<PlannedVerb> read_aggregates() {
    std::vector<RowColumn> columns = results_;
    columns.insert(columns.end(), aggregates_.begin(), aggregates_.end());
    const std::ptrdiff_t count = std::ssize(spec_.aggregations);
    RS_ASSIGN_OR_RETURN(verb, finish_stats(std::move(spec_), std::move(columns), stage_, &rows_));
    const auto first_aggregate = rows_.columns().end() - count;
    results_.assign(rows_.columns().begin(), first_aggregate);
    aggregates_.assign(first_aggregate, rows_.columns().end());
    const int64_t lag = rows_.rules->holds_watermarks ? kAmongTimes : kWithinWindow;
    for (const size_t number : event_times_) rows_.set_lag(aggregates_[number].slot, lag);
    return std::move(verb);
  }

  // Outside an aggregate, a name is that of a key or of an earlier result.
  StatusOr<rows::BoundColumn> earlier_result(const Syntax& column) const {
    auto found = std::ranges::find(results_, column.text, &RowColumn::name);
    if (found == results_.end())
      found = std::ranges::find_if(
          results_, [&](const RowColumn& result) { return absl::EqualsIgnoreCase(result.name, column.text); });
    if (found != results_.end()) return rows::BoundColumn{found->slot, found->type};
    const std::string name = typed(column);
    return expression_error(column.begin, "`" + column.text + "` is neither a key nor inside an aggregate",
                            name == "count"
                                ? "write: count()"
                                : absl::StrCat("add it to `by`, or use an aggregate such as max(", name, ")"));
  }

  std::string default_name(const Syntax& value) const {
    if (value.kind != Syntax::Kind::kCall || !rows::is_aggregate_name(value.text)) return typed(value);
    if (counts_rows(value)) return "count";
    if (value.arguments.size() != 1 || value.arguments[0].kind != Syntax::Kind::kColumn) return typed(value);
    return absl::StrCat(value.text, value.distinct ? "_distinct_" : "_", value.arguments[0].text);
  }

  Status add_result(const rows::ListItem& item) {
    // Jobs of every revision have had all functions here, so only the rules of ValueRules follow the job.
    const Rules rules{.has_infinite_times = rows_.rules->has_infinite_times,
                      .keeps_exact_floats = rows_.rules->keeps_exact_floats,
                      .compares_missing_words = rows_.rules->compares_missing_words};
    const rows::Scope scope{
        .column = [this](const Syntax& column) { return earlier_result(column); },
        .line = [&item]() -> StatusOr<rows::Slot> {
          return expression_error(item.value.begin, "field() must be inside an aggregate", "write: max(field(3))");
        },
        .aggregate = [this](const Syntax& call) -> StatusOr<rows::BoundColumn> {
          const auto number = numbers_.find(typed(call));
          RS_CHECK(number != numbers_.end(), "each aggregate of the stage has been planned");
          return rows::BoundColumn{aggregates_[number->second].slot, aggregates_[number->second].type};
        },
        .rules = &rules};
    RS_ASSIGN_OR_RETURN(bound, rows::bind_expression(item.value, stage_.text, scope));
    const std::string name = item.name.value_or(default_name(item.value));
    if (std::ranges::count(results_, name, &RowColumn::name) > 0)
      return expression_error(item.begin, "the result already has a column `" + name + "`",
                              "remove this one, or give it another name: NAME = " + typed(item.value));
    results_.push_back({name, rows_.compute(std::move(bound.expression)), bound.type});
    const auto number = numbers_.find(typed(item.value));
    if (item.value.kind == Syntax::Kind::kCall && number != numbers_.end())
      results_.back().declared = aggregates_[number->second].declared;
    return Ok();
  }

  const StageContext stage_;
  RowBuilder& rows_;
  StatsSpec spec_;
  std::map<std::string, size_t> numbers_;     // Of the aggregations, by the text of their calls.
  std::map<std::string, RowColumn> columns_;  // The arguments, by their text.
  std::map<std::pair<std::string, rows::Slot>, rows::Slot> conversions_;  // By function and input.
  std::vector<RowColumn> aggregates_;                                     // One for each aggregation.
  std::vector<size_t> event_times_;  // The aggregations that pick a time of their window.
  std::vector<RowColumn> results_;   // The keys, and the results so far.
};
}  // namespace

StatusOr<PlannedVerb> plan_stats(ListArguments list, const StageContext& stage, RowBuilder* rows) {
  if (list.items.empty())
    return wrong_use("stats", "expected a list of aggregates", "stats n=count(), total=sum(bytes)");
  return StatsPlanner(stage, rows).plan(std::move(list.items));
}

bool has_ordered_aggregate(const VerbCall& stats) {
  const auto follows_order = [](const Syntax* call) {
    const AggregateFunction* const function = aggregate_named(call->text);
    return function != nullptr && function->method.follows_order;
  };
  return std::ranges::any_of(items_of(stats).value_or(std::vector<rows::ListItem>()), [&](const rows::ListItem& item) {
    return std::ranges::any_of(rows::aggregates_in(item.value), follows_order);
  });
}

// The state of an aggregate is stored under its number, so the old ones must keep their numbers.
StatusOr<std::vector<std::string>> added_aggregates(std::string_view before, std::string_view after) {
  const auto calls_in = [](std::string_view text) {
    std::vector<std::string> calls;
    for (const rows::ListItem& item : rows::parse_list(text).value_or(std::vector<rows::ListItem>())) {
      if (item.value.kind == Syntax::Kind::kColumn && item.value.text == "count" && calls.empty())
        calls.emplace_back("count()");
      for (const Syntax* call : rows::aggregates_in(item.value))
        if (const std::string typed(text.substr(call->begin, call->end - call->begin));
            std::ranges::count(calls, typed) == 0)
          calls.push_back(typed);
    }
    return calls;
  };
  const std::vector<std::string> old_calls = calls_in(before), calls = calls_in(after);
  const auto [lost, added] = std::ranges::mismatch(old_calls, calls);
  if (lost == old_calls.end()) return std::vector(added, calls.end());
  return absl::FailedPreconditionError(
      absl::StrCat("it must keep ", *lost, " in its place, and new aggregates go last"));
}
}  // namespace rs
