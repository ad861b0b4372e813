// The words of `pivot`. With a list of values it is a `stats` with one aggregate for each. Without one it is a `stats`
// with the name of the column as a further key, whose results a PivotSpec turns into records.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "operators/aggregate/stats/plan.h"
#include "operators/parse_words.h"
#include "operators/project/reshape/clauses.h"
#include "operators/project/reshape/pivot_verb.h"
#include "operators/project/reshape/reshape.h"
#include "rows/expr/caret.h"

namespace rs::reshape {
namespace {
constexpr const char* kPivotForms = "by city | pivot month using sum(amount), or pivot month in (jan, feb)";

// Each part has the offsets of the stage's arguments.
struct PivotWords {
  std::string column;
  std::optional<std::string> values;
  std::string aggregate;
};

PivotWords split_pivot(std::string_view arguments) {
  PivotWords words{std::string(arguments), {}, {}};
  words.aggregate = cut_clause("using", &words.column).value_or("count()");
  words.values = cut_clause("in", &words.column);
  return words;
}

StatusOr<rows::ListItem> single_item(const std::string& text, const char* expected) {
  if (has_no_words(text)) return rows::with_offset(wrong_use("pivot", expected, kPivotForms), text.size());
  RS_ASSIGN_OR_RETURN(items, parse_items(text, false));
  if (items.size() > 1) return rows::with_offset(wrong_use("pivot", expected, kPivotForms), items[1].begin);
  return items[0];
}

class PivotPlanner {
 public:
  PivotPlanner(const VerbCall& call, RowBuilder* rows)
      : words_(split_pivot(call.arguments)), stage_(call.context), rows_(*rows) {}

  StatusOr<PlannedVerb> plan() {
    RS_ASSIGN_OR_RETURN(item, single_item(words_.column, "expected one column, whose values become columns"));
    RS_ASSIGN_OR_RETURN(aggregate, single_item(words_.aggregate, "expected one aggregate"));
    call_ = std::move(aggregate.value);
    if (call_.kind != rows::Syntax::Kind::kCall || !rows::is_aggregate_name(call_.text))
      return rows::expression_error(call_.begin, "expected one aggregate",
                                    "use one such as count(), sum(x) or max(x), and compute with its results in `set`");
    RS_ASSIGN_OR_RETURN(column, rows_.compile_item(item, words_.column));
    if (std::ranges::count(rows_.keys(), column.name, &RowColumn::name) > 0)
      return rows::expression_error(item.begin, "`" + column.name + "` is also a key", "remove it from `by`");
    using Kind = rows::Node::Kind;
    const rows::Slot text = rows_.apply("cast_text", column);
    label_ = {.name = column.name, .type = rows::Type::kText};
    label_.slot = rows_.compute({{{.kind = Kind::kColumn, .text = column.name, .slot = text},
                                  text_constant("null").nodes.at(0),
                                  {.kind = Kind::kCoalesce, .arguments = {0, 1}}}});
    return words_.values ? plan_listed(*words_.values) : plan_open();
  }

 private:
  StatusOr<PlannedVerb> stats(const std::string& text) {
    return parse_then_plan<parse_list_arguments, plan_stats>({.argv = {}, .arguments = text, .context = stage_},
                                                             &rows_);
  }

  StatusOr<PlannedVerb> plan_open() {
    if (rows_.window() || rows_.expiry_micros())
      return wrong_use("pivot", "after `window` or `expire`, it needs a list of the values",
                       "pivot month in (jan, feb) using sum(amount)");
    rows_.forget_time_marks();
    PivotSpec spec{.column = label_.name};
    std::vector<RowColumn> keys = rows_.take_keys();
    for (const RowColumn& key : keys) spec.key_names.push_back(key.name);
    keys.push_back({.name = "pivot column", .slot = label_.slot});
    rows_.set_keys(std::move(keys));
    RS_ASSIGN_OR_RETURN(planned, stats(words_.aggregate));
    const StatsSpec* const cells = options_of<StatsSpec>(*planned.verb);
    RS_CHECK(cells != nullptr, "an aggregate without time is a StatsSpec");
    spec.cells = *cells;
    spec.cells.is_bounded = false;  // The stored form of a pivot lacks it.
    spec.counts = rows_.columns().back().type == rows::Type::kInteger;
    rows_.read_source({}, {}, {});
    planned.verb = pivot_verb(std::move(spec));
    return planned;
  }

  static StatusOr<std::vector<rows::ListItem>> parse_values(std::string* text) {
    const size_t open = text->find_first_not_of(" \t\r\n"), close = text->find_last_not_of(" \t\r\n");
    if (open == text->npos || (*text)[open] != '(' || (*text)[close] != ')')
      return rows::expression_error(std::min(open, text->size()), "expected a list of values in parentheses",
                                    "write: in (jan, feb)");
    (*text)[open] = (*text)[close] = ' ';
    RS_ASSIGN_OR_RETURN(items, parse_items(*text, true));
    if (items.size() <= kMaxPivotColumns) return items;
    return rows::expression_error(items[kMaxPivotColumns].begin,
                                  absl::StrCat("`pivot` makes at most ", kMaxPivotColumns, " columns"),
                                  "list fewer values");
  }

  // The arguments that differ from row to row. The others, such as the fraction of a quantile, stay text.
  Status compile_arguments() {
    for (const rows::Syntax& argument : call_.arguments) {
      const bool is_constant = rows::columns_in(argument).empty() && argument.kind != rows::Syntax::Kind::kCall;
      if (argument.kind == rows::Syntax::Kind::kStar && call_.text == "count" && call_.arguments.size() == 1) break;
      if (is_constant && arguments_.empty())
        return rows::expression_error(argument.begin, "expected a column", "put its name in backticks, not in quotes");
      if (is_constant || !constants_.empty()) {
        absl::StrAppend(&constants_, ", ", words_.aggregate.substr(argument.begin, argument.end - argument.begin));
        continue;
      }
      RS_ASSIGN_OR_RETURN(column, rows_.compile(argument, words_.aggregate));
      arguments_.push_back(std::move(column));
    }
    if (arguments_.empty() && call_.text == "count") arguments_.push_back(label_);
    return Ok();
  }

  // Returns a call of the aggregate whose arguments are null unless the row has this value. Aggregates skip nulls.
  std::string aggregate_for(const std::string& value, size_t number) {
    using Kind = rows::Node::Kind;
    const rows::Slot matches = rows_.compute(rows::call_expression("=", {column_value(label_), text_constant(value)}));
    std::string call = absl::StrCat("`pivot ", number, "`=", call_.text, call_.distinct ? "(distinct " : "(");
    for (size_t i = 0; i < arguments_.size(); ++i) {
      RowColumn argument = arguments_[i];
      argument.slot = rows_.compute({{{.kind = Kind::kColumn, .text = label_.name, .slot = matches},
                                      {.kind = Kind::kColumn, .text = argument.name, .slot = argument.slot},
                                      {.kind = Kind::kCase, .arguments = {0, 1}}}});
      // Messages about a bad value show this name.
      const bool is_readable = argument.name.size() < 24 && argument.name.find('`') == std::string::npos;
      argument.name = absl::StrCat(is_readable ? argument.name : "argument", " #", number * arguments_.size() + i + 1);
      rows_.set(argument);
      absl::StrAppend(&call, i > 0 ? ",`" : "`", argument.name, "`");
    }
    return absl::StrCat(call, constants_, ")");
  }

  StatusOr<PlannedVerb> plan_listed(std::string text) {
    RS_ASSIGN_OR_RETURN(items, parse_values(&text));
    RS_RETURN_IF_ERROR(compile_arguments());
    std::vector<std::string> names;
    std::string calls;
    for (const rows::ListItem& item : items) {
      const std::string value = name_in(item, text), name = item.name.value_or(value);
      if (std::ranges::count(names, name) + std::ranges::count(rows_.keys(), name, &RowColumn::name) > 0)
        return rows::expression_error(item.begin, "the result already has a column `" + name + "`",
                                      "remove this value, or give its column another name: VALUE as NAME");
      absl::StrAppend(&calls, names.empty() ? "" : ",", aggregate_for(value, names.size()));
      names.push_back(name);
    }
    StatusOr<PlannedVerb> verb = stats(calls);
    rows_.notes.erase(std::unique(rows_.notes.begin(), rows_.notes.end()), rows_.notes.end());
    if (const std::optional<rows::PlacedError> error = verb.ok() ? std::nullopt : rows::placed_error(verb.status()))
      return rows::expression_error(call_.begin, error->message, error->next);
    RS_RETURN_IF_ERROR(verb.status());
    std::vector<RowColumn> columns = rows_.columns();
    RS_CHECK(columns.size() >= names.size(), "the results follow the keys");
    for (size_t i = 0; i < names.size(); ++i) columns[columns.size() - names.size() + i].name = names[i];
    rows_.select(std::move(columns));
    return verb;
  }

  const PivotWords words_;
  const StageContext stage_;
  RowBuilder& rows_;
  rows::Syntax call_;
  RowColumn label_;  // The name of the column to which a row contributes.
  std::vector<RowColumn> arguments_;
  std::string constants_;
};
}  // namespace

StatusOr<PlannedVerb> plan_pivot(const VerbCall& call, RowBuilder* rows) { return PivotPlanner(call, rows).plan(); }

StatusOr<std::vector<std::string>> names_in_pivot(VerbWords argv) {
  const PivotWords words = split_pivot(argv.size() > 1 ? argv[1] : "");
  std::vector<std::string> names;
  for (const std::string* text : {&words.column, &words.aggregate}) {
    RS_ASSIGN_OR_RETURN(tree, rows::parse_expression(*text));
    for (const rows::Syntax* column : rows::columns_in(tree)) names.push_back(column->text);
  }
  return names;
}
}  // namespace rs::reshape
