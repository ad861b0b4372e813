// The words of dedup, top and the simple aggregates. Those of stats are in plan_stats.cc.
#include <limits>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/rules.h"
#include "operators/aggregate/stats/aggregate_table.h"
#include "operators/aggregate/stats/plan.h"
#include "operators/aggregate/stats/specs.h"
#include "operators/aggregate/stats/units.h"
#include "operators/join/dedup_within.h"
#include "operators/parse_words.h"
#include "operators/planning/event_time.h"
#include "operators/second_version.h"
#include "operators/window/plan_groups.h"
#include "re2/re2.h"
#include "rows/expr/caret.h"

namespace rs {
namespace stats {
std::vector<rows::Slot> slots_of(const std::vector<RowColumn>& columns) {
  std::vector<rows::Slot> slots;
  slots.reserve(columns.size());
  for (const RowColumn& column : columns) slots.push_back(column.slot);
  return slots;
}

bool is_numeric(std::optional<rows::Type> type) {
  return type == rows::Type::kInteger || type == rows::Type::kDecimal || type == rows::Type::kFloat;
}

rows::Slot converted(const RowColumn& column, const char* function, RowBuilder* rows) {
  const std::string_view name = function;
  if (is_numeric(column.type) && name != "listed_value") return column.slot;
  if (rows->is_blob(column.declared) && (name == "sortable" || name == "ordered")) return rows->ordered_slot(column);
  return rows->apply(function, column);
}

rows::Slot aggregated(const RowColumn& column, const char* function, RowBuilder* rows) {
  const std::string_view name = function;
  const bool may_have_units = !is_numeric(column.type) && column.type != rows::Type::kTime &&
                              (column.declared == nullptr || column.declared->kind == DataType::Kind::kAny ||
                               column.declared->kind == DataType::Kind::kText);
  if (!rows->rules->rejects_ambiguous_rows || !may_have_units || (name != "sortable" && name != "ordered"))
    return converted(column, function, rows);
  return rows->apply(name == "sortable" ? kSortableInOneUnit : kOrderedInOneUnit, column);
}
}  // namespace stats

namespace {
constexpr const char* kTopExamples = "top 10, top 10 bytes, top 3 level asc, ms ties";

// Removes a final word that matches `pattern`, and returns the offset of its one group, or nullopt.
std::optional<size_t> cut_option(const char* pattern, std::string* text, std::string* value) {
  const RE2 option(absl::StrCat("(?i)((?:^|\\s)", pattern, "\\s*)$"), RE2::Latin1);
  re2::StringPiece whole, found;
  if (!RE2::PartialMatch(*text, option, &whole, &found)) return std::nullopt;
  value->assign(found.data(), found.size());
  const auto offset = static_cast<size_t>(found.data() - text->data());
  text->resize(text->size() - whole.size());
  return offset;
}

StatusOr<std::vector<rows::ListItem>> parse_columns_of(const std::string& text, const char* example) {
  if (has_no_words(text)) return std::vector<rows::ListItem>();
  size_t end = 0;
  RS_ASSIGN_OR_RETURN(items, rows::parse_list(text, &end));
  if (end < text.size())
    return rows::expression_error(end, "expected a comma or the end of the stage", absl::StrCat("write: ", example));
  for (const rows::ListItem& item : items)
    if (item.name)
      return rows::expression_error(item.begin, "unknown option `" + *item.name + "`",
                                    absl::StrCat("write: ", example));
  return items;
}

Status lacks_top_limit() { return wrong_use("top", "expected the number of rows to keep", kTopExamples); }

// What `top N` ranks by if it names no column.
StatusOr<rows::Slot> default_rank(RowBuilder* rows) {
  if (rows->is_plain()) {
    const rows::Expression last_field = rows::call_expression(
        "split_part", {rows::column_expression(rows->line(), "line"), text_constant("\t"), integer_constant(-1)});
    return stats::converted({"the text after the last tab", rows->compute(last_field)}, "number", rows);
  }
  if (!rows->facts.ranked)
    return wrong_use("top", "expected per-key results, which it ranks by their last column, or a column to rank by",
                     "by city | sum amount | top 10, or top 10 amount");
  RS_CHECK(!rows->columns().empty(), "results have columns");
  return stats::converted(rows->columns().back(), "sortable", rows);
}

Aggregation simple_aggregation(const std::string& verb, const RowColumn& column, RowBuilder* rows) {
  using enum Aggregation::Kind;
  if (verb == "min" || verb == "max") return {verb == "min" ? kMin : kMax, stats::aggregated(column, "ordered", rows)};
  RS_CHECK(verb == "sum" || verb == "avg", "the other simple aggregates take no number");
  return {verb == "sum" ? kSum : kDecimalAverage, stats::converted(column, "number", rows)};
}

StatusOr<PlannedVerb> plan_dedup(const VerbCall& call, RowBuilder* rows) {
  if (has_within_clause(call.arguments)) return plan_dedup_within(call, rows);
  constexpr const char* kExamples = "dedup, dedup id, dedup user, day keep=last";
  std::string text(call.arguments), keep = "first";
  const std::optional<size_t> keep_at = cut_option("keep\\s*=\\s*(\\w*)", &text, &keep);
  if (keep_at && keep != "first" && keep != "last")
    return rows::expression_error(*keep_at, "expected first or last", "write keep=first or keep=last");
  RS_ASSIGN_OR_RETURN(items, parse_columns_of(text, kExamples));
  DedupSpec spec{.keys = stats::slots_of(rows->take_keys()), .keep_last = keep == "last"};
  for (const rows::ListItem& item : items) {
    if (item.descending)
      return rows::expression_error(item.begin, "dedup does not sort",
                                    "remove asc or desc; keep=last keeps the last row");
    RS_ASSIGN_OR_RETURN(column, rows->compile_item(item, text));
    spec.keys.push_back(column.slot);
  }
  return finish_dedup(std::move(spec), call.context, rows);
}
}  // namespace

StatusOr<PlannedVerb> plan_simple_aggregate(const VerbCall& call, RowBuilder* rows) {
  const std::string& verb = call.argv[0];
  const bool takes_number = verb != "count" && verb != "distinct";
  const bool takes_line = takes_number && call.argv.size() == 1 && rows->is_plain();
  const bool has_names = call.argv.size() > 1 || (takes_number && !takes_line);
  RS_ASSIGN_OR_RETURN(names, has_names ? rows->names_in(call.argv) : std::vector<std::string>());
  RS_ASSIGN_OR_RETURN(named, takes_line ? rows->columns() : rows->find_all(names));
  if (takes_number && named.size() > 1) return wrong_use(verb, "expected one column", verb + " amount");
  if (!takes_number && !named.empty() && !rows->keys().empty())
    return wrong_use(verb, "its column would be the key, but `by` has already set one", "by city,product | " + verb);

  std::vector<RowColumn> columns = takes_number || named.empty() ? rows->take_keys() : named;
  // As without `expire`, plain lines are their own keys. In a window, users expect the number of all lines.
  if (verb == "count" && columns.empty() && rows->is_plain() && rows->expiry_micros()) columns = rows->columns();
  StatsSpec spec{.keys = stats::slots_of(columns), .simple_verb = true};
  if (takes_number) {
    spec.aggregations = {simple_aggregation(verb, named.front(), rows)};
    columns.push_back({.name = verb + "_" + named.front().name});
    columns.back().declared =
        stats::declared_result(aggregate_of(spec.aggregations[0].kind), named.front().declared, *rows->rules);
  } else if (verb == "count") {
    spec.aggregations.emplace_back();
    columns.push_back({.name = verb, .type = rows::Type::kInteger});
  }
  if (columns.empty()) return finish_dedup({}, call.context, rows);  // `distinct` without a key compares whole rows.
  return finish_stats(std::move(spec), std::move(columns), call.context, rows);
}

StatusOr<TopArguments> parse_top_arguments(const VerbCall& call, const RowScope& rows) {
  uint32_t limit = 0;
  if (!call.as_typed && call.argv.size() == 2 && parse_column(call.argv[1], &limit))
    return TopArguments{.limit = limit};
  const StageWord number = next_stage_word(call.arguments, 0);
  if (!parse_column(std::string(number.text), &limit)) return lacks_top_limit();
  const std::string text = StageWord{call.arguments.substr(number.end()), number.end()}.at_its_offset();
  std::string word, without_ties = text;
  const bool ends_in_ties = cut_option("(?:with\\s+)?(ties)", &without_ties, &word).has_value();
  const bool needs_column = has_no_words(without_ties) ? rows.has_column(word) : without_ties.ends_with(',');
  const bool has_ties = ends_in_ties && !needs_column;
  RS_ASSIGN_OR_RETURN(items, parse_columns_of(has_ties ? without_ties : text, kTopExamples));
  return TopArguments{std::move(items), limit, has_ties};
}

StatusOr<PlannedVerb> plan_top(const TopArguments& top, const StageContext& stage, RowBuilder* rows) {
  const uint64_t limit = top.limit.value_or(0);
  if (limit == 0 || limit > std::numeric_limits<uint32_t>::max()) return lacks_top_limit();
  TopSpec spec{.limit = static_cast<uint32_t>(limit)};
  spec.with_ties = top.has_ties;
  for (const rows::ListItem& item : top.items) {
    RS_ASSIGN_OR_RETURN(column, rows->compile_item(item, stage.text));
    spec.ranks.push_back({stats::converted(column, "sortable", rows), !item.descending.value_or(true)});
  }
  if (top.items.empty()) {
    RS_ASSIGN_OR_RETURN(slot, default_rank(rows));
    spec.ranks.push_back({slot});
  }
  spec.keys = stats::slots_of(rows->take_keys());
  return finish_top(std::move(spec), stage, rows);
}

OperatorDescriptor describe_stats() {
  return {.verbs = {{.name = "stats",
                     .type = VerbType::kAggregate,
                     .example = {"stats", "n = count()"},
                     .traits = StatsSpec::kTraits,
                     .columns = ColumnRule::kComputes,
                     .plan_rows = parse_then_plan<parse_list_arguments, plan_stats>,
                     .reads_text = true,
                     .yields_to_program = true,
                     .added_results = added_aggregates},
                    {.name = "dedup",
                     .type = VerbType::kDedup,
                     .example = {"dedup", "line"},
                     .traits = DedupSpec::kTraits,
                     .plan_rows = plan_dedup,
                     .reads_text = true,
                     .yields_to_program = true}},
          .help = {{"top N a, b asc",
                    "the N rows with the greatest a, then the least b; of each\nkey after `by`. A final `ties` also "
                    "keeps equal rows"},
                   {"stats a=AGG, ...",
                    "one row of aggregates for each key, such as\nstats n=count(), p95=quantile(ms, 0.95)"},
                   {"dedup [a, b]",
                    "the first row for each value of these columns, or each\nrow once; with keep=last, the last one. "
                    "With `within 1h\nof TIME`, a key is remembered only for that long"}},
          .decoders = {stats_decoder(), second_version_of(stats_decoder()), in_version(3, stats_decoder()),
                       top_decoder(), dedup_decoder()}};
}
}  // namespace rs
