#include "rows/expr/spellings.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/suggest.h"
#include "rows/expr/syntax.h"

namespace rs::rows {
namespace {
constexpr std::pair<std::string_view, std::string_view> kCastTargets[] = {
    {"integer", "integer"},   {"int", "integer"},     {"bigint", "integer"}, {"smallint", "integer"},
    {"tinyint", "integer"},   {"hugeint", "integer"}, {"long", "integer"},   {"int4", "integer"},
    {"int8", "integer"},      {"int32", "integer"},   {"int64", "integer"},  {"double", "float"},
    {"float", "float"},       {"real", "float"},      {"float8", "float"},   {"decimal", "decimal"},
    {"numeric", "decimal"},   {"text", "text"},       {"varchar", "text"},   {"string", "text"},
    {"boolean", "boolean"},   {"bool", "boolean"},    {"timestamp", "time"}, {"timestamptz", "time"},
    {"datetime", "time"},     {"time", "time"},       {"date", "date"},      {"interval", "duration"},
    {"duration", "duration"}, {"json", "json"},       {"char", "text"},      {"character", "text"},
    {"int2", "integer"},      {"float4", "float"}};

constexpr std::pair<std::string_view, IntervalUnit> kIntervalUnits[] = {
    {"microsecond", {.suffix = "us"}}, {"millisecond", {.suffix = "ms"}}, {"second", {.suffix = "s"}},
    {"minute", {.suffix = "m"}},       {"hour", {.suffix = "h"}},         {"day", {.suffix = "d"}},
    {"week", {.suffix = "w"}},         {"month", {.months = 1}},          {"quarter", {.months = 3}},
    {"year", {.months = 12}}};

constexpr std::string_view kAggregateNames[] = {"approx_count_distinct",
                                                "approx_distinct",
                                                "approx_quantile",
                                                "arg_max",
                                                "arg_min",
                                                "argmax",
                                                "argmin",
                                                "avg",
                                                "count",
                                                "count_distinct",
                                                "count_if",
                                                "countif",
                                                "covariance",
                                                "first",
                                                "fourth_moment",
                                                "last",
                                                "list",
                                                "max",
                                                "max_by",
                                                "mean",
                                                "median",
                                                "min",
                                                "min_by",
                                                "quantile",
                                                "quantile_cont",
                                                "quantile_disc",
                                                "stddev",
                                                "stddev_pop",
                                                "stddev_samp",
                                                "string_agg",
                                                "sum",
                                                "third_moment",
                                                "value_above",
                                                "value_below",
                                                "value_reaching",
                                                "var_pop",
                                                "var_samp",
                                                "variance"};
}  // namespace

std::string_view cast_target(std::string_view type) {
  for (const auto& [name, target] : kCastTargets)
    if (name == type) return target;
  return {};
}

std::string_view nearest_type_name(std::string_view type) {
  RS_CHECK(cast_target(type).empty(), "only an unknown type needs a suggestion");
  std::vector<std::string_view> names;
  for (const auto& row : kCastTargets) names.push_back(row.first);
  return nearest(type, names);
}

std::optional<IntervalUnit> interval_unit(std::string_view word) {
  if (word.ends_with('s')) word.remove_suffix(1);
  for (const auto& [name, unit] : kIntervalUnits)
    if (name == word) return unit;
  return std::nullopt;
}

bool is_unrepeatable(std::string_view function) {
  constexpr std::string_view kNames[] = {"now",    "today", "current_date", "current_time",   "current_timestamp",
                                         "random", "rand",  "uuid",         "gen_random_uuid"};
  return std::ranges::count(kNames, function) > 0;
}

std::span<const std::string_view> aggregate_names() { return kAggregateNames; }

bool is_aggregate_name(std::string_view name) { return std::ranges::count(kAggregateNames, name) > 0; }
}  // namespace rs::rows
