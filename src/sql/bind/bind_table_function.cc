// The functions that stand for tables: unnest, range, generate_series, and the time windows.
#include <algorithm>
#include <cctype>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/rules.h"
#include "rows/expr/printer.h"
#include "rows/expr/spellings.h"
#include "rows/value/times.h"
#include "sql/bind/binder.h"
#include "sql/bind/casts.h"
#include "sql/bind/ends.h"
#include "sql/bind/result_types.h"
#include "sql/bind/time_functions.h"
#include "sql/postgres/differences.h"
#include "sql/syntax/unsupported.h"

namespace rs::sql {
namespace {
constexpr std::string_view kWindowForms =
    "write tumble(t, time, INTERVAL '1 minute'), hop(t, time, STEP, SIZE), cumulate(t, time, STEP, SIZE) or "
    "session(t, time, GAP)";

// The value of an option becomes a word of the verb `window`.
bool is_option_word(const std::string& value) {
  const auto is_plain = [](char c) { return std::isalnum(c & 0x7f) != 0 || std::string_view("_+-/:.").find(c) < 6; };
  return !value.empty() && std::ranges::all_of(value, is_plain);
}
}  // namespace

Table Binder::table_function(const TableReference& function, Block* outer) {
  const std::string& name = function.name.text;
  if (function.left != nullptr) {
    Block block{.outer = outer, .table = from(*function.left, outer), .clause = "FROM"};
    const std::vector<Expr> bounds = time_window(function, &block);
    // The bounds of an earlier window give way to the new ones.
    std::erase_if(block.table.columns,
                  [](const NamedColumn& each) { return each.name() == "window_start" || each.name() == "window_end"; });
    for (const Expr& bound : bounds)
      block.table.columns.push_back({function.left->name.text, {builder_.facts(bound.column).name}, bound});
    return std::move(block.table);
  }
  if (const std::string format = format_of_reader(name); !format.empty()) return reader(function, format);
  if (!function.options.empty() && !name.starts_with("read_"))
    builder_.fail(function.options[0].name.at, "`" + name + "` takes no named arguments", "");
  if (name == "range" || name == "generate_series") return range(function, outer);
  Block block{.outer = outer, .table = {builder_.range(1)}, .clause = "FROM"};
  if (name != "unnest") {
    if (const std::string_view advice = advice_for_function(name); !advice.empty())
      builder_.fail(function.name.at, "the table function `" + name + "` is not supported", advice);
    builder_.fail(function.name.at, "the table function `" + name + "` is not supported",
                  name.starts_with("read_")
                      ? "there are read_csv, read_json, read_parquet and read_xlsx; FROM 'file:PATH' gives lines"
                      : "there are unnest, range, generate_series, tumble, hop, cumulate and session");
    return std::move(block.table);
  }
  std::vector<NamedColumn> elements = unnest_columns(function, &block);
  return {block.table.relation, std::move(elements)};
}

std::vector<NamedColumn> Binder::unnest_columns(const TableReference& function, Block* block) {
  const size_t count = function.arguments.size() + (function.has_ordinality ? 1 : 0);
  const uint32_t at = function.name.at;
  if (function.arguments.empty() || function.column_aliases.size() > count) {
    builder_.fail(at, "UNNEST gives one column for each array", "write UNNEST(tags) AS u(tag)");
    return {{.path = {"error"}}};
  }
  std::vector<Expr> lists;
  for (size_t i = 0; count > 1 && i < function.arguments.size(); ++i)
    lists.push_back(list_argument(function.arguments[i], block));
  if (function.has_ordinality) {
    std::vector<Expr> lengths;
    for (const Expr& list : lists) lengths.push_back(bind_function("array_length", {list}, at, &builder_));
    lists.push_back(bind_function("generate_series",
                                  {integer_expr(1), bind_function("greatest", lengths, at, &builder_)}, at, &builder_));
  }
  const std::string& table = function.alias.text;
  std::vector<NamedColumn> columns;
  for (const Expr& element :
       count > 1 ? unnest_together(lists, at, block) : std::vector{unnest(function.arguments[0], at, block)}) {
    const size_t i = columns.size();
    const std::string name = i < function.column_aliases.size() ? function.column_aliases[i].text
                             : i == function.arguments.size()   ? "ordinality"
                             : table.empty() || count > 1       ? "unnest"
                                                                : table;
    builder_.facts(element.column).name = name;
    columns.push_back({table, {name}, element});
  }
  return columns;
}

// With constant bounds and a fixed step, the rows are counted. Otherwise they are the elements of a list.
Table Binder::range(const TableReference& function, Block* outer) {
  const std::string& name = function.name.text;
  const uint32_t at = function.name.at;
  Block block{.outer = outer, .table = {builder_.range(1)}, .clause = "FROM"};
  std::vector<Expr> bounds;
  for (const Syntax& argument : function.arguments) bounds.push_back(expression(argument, &block));
  if (bounds.size() == 1) bounds.insert(bounds.begin(), integer_expr(0));
  if (bounds.size() == 2) bounds.push_back(integer_expr(1));
  if (bounds.size() != 3 || integer_of(bounds[2]) == 0) {
    builder_.fail(at, "expected one to three whole numbers, or two times and an interval",
                  "write range(START, END, STEP)");
    return std::move(block.table);
  }
  if (builder_.dialect == Dialect::kPostgres && bounds[2].has_type(TypeKind::kText))
    bounds[2] = cast_to_type(bounds[2], types::kInterval, at, &builder_);
  adapt_written_literals({bounds.data(), &bounds[1]}, &builder_);
  for (Expr& bound : std::span(bounds).first(2)) {
    if (builder_.dialect == Dialect::kScripts || !bound.has_type(TypeKind::kDate) ||
        bounds[0].has_type(TypeKind::kTimestamp))
      continue;
    bound = cast_to_type(bound, types::kTimestampUtc, at, &builder_);
  }
  const bool has_times = bounds[2].type.is_interval();
  const auto number_in = [&](const Expr& bound) {
    if (!has_times) return integer_of(bound);
    return bound.has_type(TypeKind::kInterval) ? std::nullopt
           : &bound == &bounds[2]
               ? constant_micros(bound)
               : constant_micros(call_expr("-", types::kDuration,
                                           {wrapped("cast_time", bound),
                                            call_expr("cast_time", types::kTimestamp, {text_expr("1970-01-01")})}));
  };
  const std::optional<int64_t> start = number_in(bounds[0]), end = number_in(bounds[1]), step = number_in(bounds[2]);
  if (!start || !end || !step || *step == 0 || (has_times && !builder_.time_zone.empty())) {
    const Expr list = bind_function(name, bounds, at, &builder_);
    const Expr element = builder_.unnest(&block.table.relation, list, element_type(list.type), at);
    return {block.table.relation, {{name, {name}, element}}};
  }
  const int64_t span = (*step > 0 ? *end - *start : *start - *end) - (name == "range" ? 1 : 0);
  Expr number;
  const RelationPtr rows = builder_.range(span < 0 ? 0 : static_cast<uint64_t>(span / std::abs(*step) + 1), &number);
  if (*step != 1) number = call_expr("*", types::kBigint, {number, integer_expr(*step)});
  if (*start != 0) number = call_expr("+", types::kBigint, {number, integer_expr(*start)});
  if (has_times)
    number = call_expr("epoch_us", bounds[0].type.has_zone() ? types::kTimestampUtc : types::kTimestamp, {number});
  std::vector<Output> outputs;
  const auto is_short = [](const Expr& bound) { return bound.has_type(TypeKind::kInt32); };
  if (builder_.dialect == Dialect::kPostgres && name != "range" && std::ranges::all_of(bounds, is_short)) {
    number.type = types::kInteger;
    builder_.has_postgres_types = true;
  }
  number = builder_.define(number, &outputs, name);
  return {builder_.project(rows, std::move(outputs)), {{name, {name}, number}}};
}

// Adds the window to the block's relation, and returns its start and its end.
std::vector<Expr> Binder::time_window(const TableReference& function, Block* block) {
  using enum TimeWindow::Kind;
  const std::string& name = function.name.text;
  Relation windows{.kind = Relation::Kind::kTimeWindow, .at = function.name.at};
  TimeWindow& window = windows.window;
  window.kind = name == "tumble" ? kTumble : name == "hop" ? kHop : name == "cumulate" ? kCumulate : kSession;
  const bool has_step = window.kind == kHop || window.kind == kCumulate;
  std::vector<Expr> bounds = {builder_.new_column("window_start", types::kTimestampUtc),
                              builder_.new_column("window_end", types::kTimestampUtc)};
  for (const Expr& bound : bounds) builder_.facts(bound.column).bounds = window.kind;
  if (window.kind == kCumulate) builder_.facts(bounds[0].column).bounds.reset();  // Several windows share their start.
  window.start = bounds[0].column;
  window.end = bounds[1].column;
  if (function.arguments.size() != (has_step ? 3 : 2)) {
    builder_.fail(function.name.at, "`" + name + "` has the wrong number of arguments", kWindowForms);
    return bounds;
  }
  const Syntax& first = function.arguments[0];
  const bool is_descriptor = first.text == "descriptor" && first.arguments.size() == 1;
  const Expr time = expression(is_descriptor ? first.arguments[0] : first, block);
  if (!builder_.is_processing_time(time)) windows.order = {{time}};
  window.size = window_length(function.arguments.back(), &window.size_micros);
  window.step = window_length(function.arguments[1], &window.step_micros);
  if (has_step && window.step_micros > window.size_micros && window.size_micros > 0)
    builder_.fail(function.arguments[1].begin, "the step is longer than the size, so rows would be left out",
                  "the step comes first: " + name + "(t, time, STEP, SIZE)");
  if (window.kind == kCumulate && window.step_micros > 0 && window.size_micros % window.step_micros != 0)
    builder_.fail(function.arguments[1].begin, "the size of cumulative windows must be a multiple of their step",
                  "choose a step that divides " + window.size);
  for (const Syntax& key : function.partition)
    windows.partition.push_back(builder_.keys().group_key(expression(key, block)));
  for (const auto& [option, given] : function.options) {
    const Expr value = given.kind == Syntax::Kind::kColumn ? text_expr(given.text) : constant(given);
    const std::optional<int64_t> micros = constant_micros(call_expr("cast_duration", types::kDuration, {value}));
    window.options[option.text] = micros ? rows::duration_literal(*micros) : value.text;
    constexpr std::string_view kOptions[] = {"delay", "idle", "zone", "offset", "fill", "for", "late", "emit"};
    if (std::ranges::count(kOptions, std::string_view(option.text)) == 0 ||
        !is_option_word(window.options[option.text]))
      builder_.fail(option.at, "this is not an option of a window",
                    "the options are delay, idle, zone, offset, fill, for, late and emit, as in delay => '5s'");
  }
  if (builder_.rules->has_column_types) {
    for (Expr& bound : bounds) bound.type = builder_.facts(bound.column).type = computed_timestamp(time.type);
    const bool has_days = window.kind != kSession &&
                          (window.kind == kCumulate ? window.size_micros : window.step_micros) % rows::kDayMicros == 0;
    if (has_days && is_instant(time.type) && !builder_.time_zone.empty())
      window.options.try_emplace("zone", builder_.time_zone);
  }
  windows.inputs = {block->table.relation};
  block->table.relation = builder_.make(std::move(windows));
  return bounds;
}

std::string Binder::window_length(const Syntax& length, int64_t* micros) {
  if (is_call_of(length, rows::kMonthsCall)) {
    const Expr product = constant(length.arguments.at(0));
    const std::optional<int64_t> count = product.is_call("*") ? integer_of(product.arguments[0]) : std::nullopt;
    if (count && *count > 0 && *count <= 120) return absl::StrCat(*count * *integer_of(product.arguments[1]), "mo");
  } else {
    const Expr given = constant(length);
    *micros =
        constant_micros(given.has_type(TypeKind::kText) ? call_expr("cast_duration", types::kDuration, {given}) : given)
            .value_or(0);
  }
  if (*micros <= 0) builder_.fail(length.begin, "expected a positive interval", kWindowForms);
  return rows::duration_literal(*micros);
}
}  // namespace rs::sql
