#include "sim/changes/query_steps.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "base/check.h"

namespace rs::sim {
namespace {
using Input = const ModelRows&;

template <bool (*keeps)(const ModelRow&)>
ModelRows rows_that(Input rows, Input) {
  ModelRows kept;
  std::ranges::copy_if(rows, std::back_inserter(kept), keeps);
  return kept;
}
bool has_large_value(const ModelRow& row) { return row.v > 0; }
bool has_divisor(const ModelRow& row) { return (row.v.value_or(0) + row.t) % 7 != 0; }
bool has_digit_one(const ModelRow& row) {
  return std::ranges::any_of(std::array{row.k.value_or(0), row.v.value_or(0), row.t},
                             [](int64_t cell) { return std::to_string(cell).find('1') != std::string::npos; });
}

template <ModelRow (*change)(const ModelRow&)>
ModelRows each_row(Input rows, Input) {
  ModelRows changed;
  std::ranges::transform(rows, std::back_inserter(changed), change);
  return changed;
}
ModelRow keyed_by_value(const ModelRow& row) { return {row.v ? *row.v % 3 : ModelCell(), row.k, row.t}; }
ModelRow looked_up(const ModelRow& row) { return {row.k, row.k == 0 || row.k == 1 ? *row.k + 10 : ModelCell(), row.t}; }

ModelRows unnested(Input rows, Input) {
  ModelRows result;
  for (const ModelRow& row : rows)
    for (const int64_t element : {row.v.value_or(0), row.t}) result.push_back({row.k, element, row.t});
  return result;
}

// ------------------------------------------------------------------------------------------------ groups

template <ModelRows (*result_of)(ModelRows group)>
ModelRows each_key(Input rows, Input) {
  std::map<ModelCell, ModelRows> groups;
  for (const ModelRow& row : rows) groups[row.k].push_back(row);
  ModelRows result;
  for (const auto& [key, group] : groups) std::ranges::copy(result_of(group), std::back_inserter(result));
  return result;
}

template <ModelRows (*result_of)(ModelRows group)>
ModelRows all_keys(Input rows, Input) {
  return result_of(rows);
}

// Returns the values of v that are not null, in ascending order.
std::vector<int64_t> values_of(std::span<const ModelRow> rows) {
  std::vector<int64_t> values;
  for (const ModelRow& row : rows)
    if (row.v) values.push_back(*row.v);
  std::ranges::sort(values);
  return values;
}

ModelCell sum_of_values(std::span<const ModelRow> rows) {
  ModelCell sum;
  for (const ModelRow& row : rows)
    if (row.v) sum = sum.value_or(0) + *row.v;
  return sum;
}

ModelCell least_value(std::span<const ModelRow> rows) {
  const std::vector<int64_t> values = values_of(rows);
  return values.empty() ? ModelCell() : values.front();
}

int64_t latest_time(Input rows) {
  RS_CHECK(!rows.empty(), "a group has rows");
  return std::ranges::max(rows, {}, &ModelRow::t).t;
}

ModelRows sum_and_count(ModelRows rows) { return {{rows[0].k, sum_of_values(rows), std::ssize(rows)}}; }
ModelRows extremes(ModelRows rows) { return {{rows[0].k, least_value(rows), latest_time(rows)}}; }
ModelRows only_count(ModelRows rows) { return {{rows[0].k, 0, std::ssize(rows)}}; }
ModelRows only_latest(ModelRows rows) { return {{rows[0].k, 0, latest_time(rows)}}; }
ModelRows by_average(ModelRows rows) { return {{rows[0].k, sum_of_values(rows), std::ssize(values_of(rows))}}; }
ModelRows of_latest(ModelRows rows) { return {{rows[0].k, latest_time(rows) % 3, 0}}; }

ModelRows distinct_counts(ModelRows rows) {
  const std::vector<int64_t> values = values_of(rows);
  return {{rows[0].k, std::ssize(std::set(values.begin(), values.end())),
           std::ranges::count_if(rows, [](const ModelRow& row) { return row.t > 2; })}};
}

// The variance of n values, times n * (n - 1), is an integer.
ModelRows by_variance(ModelRows rows) {
  int64_t sum = 0, squares = 0;
  for (const ModelRow& row : rows) {
    sum += row.t % 10;
    squares += (row.t % 10) * (row.t % 10);
  }
  return {{rows[0].k, rows.size() < 2 ? ModelCell() : std::ssize(rows) * squares - sum * sum, std::ssize(rows)}};
}

ModelRows grand_totals(ModelRows rows) { return {{least_value(rows), sum_of_values(rows), std::ssize(rows)}}; }
ModelRows count_of_three(ModelRows rows) { return {{0, 0, std::min<int64_t>(3, std::ssize(rows))}}; }

ModelRows distinct_rows(ModelRows rows) {
  const std::set<ModelRow> distinct(rows.begin(), rows.end());
  return {distinct.begin(), distinct.end()};
}

ModelRows distinct_pairs(ModelRows rows) {
  for (ModelRow& row : rows) row.t = 0;
  return distinct_rows(std::move(rows));
}

template <int64_t size, int64_t step>
ModelRows window_sums(ModelRows rows) {
  std::map<int64_t, ModelRows> windows;
  for (const ModelRow& row : rows)
    for (int64_t start = row.t - row.t % step; start + size > row.t; start -= step)
      windows[start + size].push_back(row);
  ModelRows result;
  for (const auto& [end, own] : windows) result.push_back({own[0].k, sum_of_values(own), end});
  return result;
}

// ------------------------------------------------------------------------------------------------ orders

// Null comes last in both directions.
std::pair<bool, int64_t> ascending(const ModelCell& cell) { return {!cell, cell.value_or(0)}; }
std::pair<bool, int64_t> descending(const ModelCell& cell) { return {!cell, -cell.value_or(0)}; }

ModelRows first_rows(ModelRows rows, size_t count) {
  rows.resize(std::min(rows.size(), count));
  return rows;
}

ModelRows latest_two(ModelRows rows) {
  std::ranges::sort(rows, {}, [](const ModelRow& row) { return std::tuple(-row.t, descending(row.v)); });
  return first_rows(std::move(rows), 2);
}

ModelRows least_four(ModelRows rows) {
  std::ranges::sort(rows, {},
                    [](const ModelRow& row) { return std::tuple(ascending(row.v), descending(row.k), -row.t); });
  return first_rows(std::move(rows), 4);
}

ModelRows latest_two_with_ties(ModelRows rows) {
  const int64_t least = latest_two(rows).back().t;
  std::erase_if(rows, [least](const ModelRow& row) { return row.t < least; });
  return rows;
}

// Gives each row of a partition, in the order of t and v, a new v.
template <ModelCell (*value_at)(std::span<const ModelRow> rows, size_t place)>
ModelRows in_time_order(ModelRows rows) {
  std::ranges::sort(rows, {}, [](const ModelRow& row) { return std::tuple(row.t, ascending(row.v)); });
  ModelRows result = rows;
  for (size_t place = 0; place < rows.size(); ++place) result[place].v = value_at(rows, place);
  return result;
}

ModelCell row_number_at(std::span<const ModelRow>, size_t place) { return static_cast<int64_t>(place) + 1; }

ModelCell neighbours_at(std::span<const ModelRow> rows, size_t place) {
  const int64_t before = place > 0 ? rows[place - 1].v.value_or(0) : 0;
  return before - (place + 2 < rows.size() ? rows[place + 2].t : 0);
}

ModelCell least_around(std::span<const ModelRow> rows, size_t place) {
  const size_t begin = place - std::min<size_t>(place, 2);
  return least_value(rows.subspan(begin, std::min(place + 2, rows.size()) - begin));
}

template <int64_t before, int64_t after>
ModelCell sum_in_range(std::span<const ModelRow> rows, size_t place) {
  const auto begin = std::ranges::lower_bound(rows, rows[place].t - before, {}, &ModelRow::t);
  return sum_of_values({begin, std::ranges::upper_bound(rows, rows[place].t + after, {}, &ModelRow::t)});
}
constexpr int64_t kUnboundedRange = int64_t{1} << 40;

ModelRows ranked_by_value(ModelRows rows) {
  ModelRows result = rows;
  for (ModelRow& row : result)
    row.t =
        1 + std::ranges::count_if(rows, [&](const ModelRow& other) { return descending(other.v) < descending(row.v); });
  return result;
}

// ------------------------------------------------------------------------------------------------ two inputs

template <bool outer, int64_t reach>
ModelRows joined_on_key(Input rows, Input other) {
  ModelRows result;
  for (const ModelRow& row : rows) {
    const size_t before = result.size();
    for (const ModelRow& match : other)
      if (row.k && row.k == match.k && std::abs(row.t - match.t) <= reach)
        result.push_back({row.v, match.v, row.t + match.t});
    if (outer && result.size() == before) result.push_back({row.v, std::nullopt, row.t});
  }
  return result;
}

ModelRows joined_with_totals(Input rows, Input other) {
  return joined_on_key<true, kUnboundedRange>(rows, each_key<sum_and_count>(other, other));
}

ModelRows joined_with_itself(Input rows, Input) {
  return joined_on_key<false, kUnboundedRange>(rows, each_key<extremes>(rows, rows));
}

enum class ThirdKey { kFirstKey, kLeftValue, kRightValue };
enum class RangedJoin { kNone, kFirst, kSecond };

// Joins the rows with the other table, and the result with some of the rows again.
template <bool outer, ThirdKey by, RangedJoin ranged = RangedJoin::kNone>
ModelRows joined_twice(Input rows, Input other) {
  ModelRows result;
  for (const ModelRow& row : rows) {
    for (const ModelRow& pair : joined_on_key<outer, kUnboundedRange>({row}, other)) {
      const ModelCell key = by == ThirdKey::kFirstKey ? row.k : by == ThirdKey::kLeftValue ? row.v : pair.v;
      if (ranged == RangedJoin::kFirst && row.t > pair.t - row.t) continue;
      for (const ModelRow& third : rows) {
        if (ranged == RangedJoin::kSecond && !(third.v && *third.v <= row.t && row.t < *third.v + 6)) continue;
        if (key && third.k == key && third.t % 3 != 0) result.push_back({third.v, pair.v, pair.t});
      }
    }
  }
  return result;
}

ModelRows both_inputs(Input rows, Input other) {
  ModelRows result = rows;
  result.insert(result.end(), other.begin(), other.end());
  return result;
}

using enum QueryStep::Trait;
constexpr uint32_t kGroupTraits = kGivesWeights | kNoticesMissing | kUniqueKey;
constexpr uint32_t kOrderTraits = kNeedsWeights | kNoticesMissing;

// PAIRS, RIGHT and ORDER are abbreviations, which changing_query.cc expands.
constexpr QueryStep kQuerySteps[] = {
    {"where v > 0", rows_that<has_large_value>},
    {"grep 1", rows_that<has_digit_one>},
    {"set a = v % 3 | select a as k, k as v, t", each_row<keyed_by_value>},
    {"lookup csv:/in/names.csv on k | set v = w + 0", each_row<looked_up>},
    {"set x = string_split(concat(coalesce(v, 0), ',', t), ',') | unnest x | set v = x::integer", unnested, kCostly},

    {"by k | TASKS stats v=sum(v), t=count()", each_key<sum_and_count>, kGroupTraits},
    {"by k | TASKS stats v=min(v), t=max(t)", each_key<extremes>, kGroupTraits},
    {"by k | TASKS stats v=count_distinct(v), t=count_if(t > 2)", each_key<distinct_counts>, kGroupTraits},
    {"by k | TASKS stats a=avg(v), t=count(v) | set v = round(a * t)::integer", each_key<by_average>, kGroupTraits},
    {"by k | TASKS stats a=variance(t % 10), t=count() | set v = round(a * t * (t - 1))::integer",
     each_key<by_variance>, kGroupTraits},
    {"by k | TASKS stats v=arg_max(t % 3, t) | set t = 0", each_key<of_latest>, kGroupTraits},
    {"by k | TASKS count | set v = 0, t = `count`", each_key<only_count>, kGroupTraits},
    {"by k | TASKS max t | set v = 0, t = max_t", each_key<only_latest>, kGroupTraits},
    {"TASKS stats k=min(v), v=sum(v), t=count()", all_keys<grand_totals>, kGivesWeights},
    {"by k, v | TASKS distinct | set t = 0", all_keys<distinct_pairs>, kNoticesMissing},
    {"TASKS dedup k, v, t", all_keys<distinct_rows>, kNoticesMissing},
    {"TASKS dedup k, v | set t = 0", all_keys<distinct_pairs>, kNoticesMissing},
    {"window 4ms on (epoch_ms(t)) | by k | TASKS stats v=sum(v) | set t = epoch_ms(window_end)",
     each_key<window_sums<4, 4>>, kOrderTraits},
    {"window 6ms every 2ms on (epoch_ms(t)) | by k | TASKS stats v=sum(v) | set t = epoch_ms(window_end)",
     each_key<window_sums<6, 2>>, kOrderTraits | kCostly},
    {"window 4ms on (epoch_ms(t)) delay=1ms idle=off late=update:1h | by k | TASKS stats v=sum(v) | set t = "
     "epoch_ms(window_end)",
     each_key<window_sums<4, 4>>, kClosesWindows},

    {"by k | TASKS top 2 t, v", each_key<latest_two>, kGivesWeights | kNoticesMissing},
    {"by k | TASKS top 2 t ties", each_key<latest_two_with_ties>, kGivesWeights | kNoticesMissing},
    {"TASKS top 4 v asc, k, t", all_keys<least_four>, kGivesWeights | kNoticesMissing},
    {"limit 3 | TASKS stats t=count() | set k = 0, v = 0", all_keys<count_of_three>, kNeedsWeights},

    {"by k | TASKS set v = row_number() over (ORDER)", each_key<in_time_order<row_number_at>>, kOrderTraits},
    {"by k | TASKS set a = lag(v) over (ORDER), b = lead(t, 2) over (ORDER) | set v = coalesce(a, 0) - coalesce(b, 0)",
     each_key<in_time_order<neighbours_at>>, kOrderTraits},
    {"by k | TASKS set v = min(v) over (ORDER rows between 2 preceding and 1 following)",
     each_key<in_time_order<least_around>>, kOrderTraits},
    {"by k | TASKS set v = sum(v) over (order by t range between 3 preceding and 1 following)",
     each_key<in_time_order<sum_in_range<3, 1>>>, kOrderTraits},
    {"by k | TASKS set v = sum(v) over (order by t)", each_key<in_time_order<sum_in_range<kUnboundedRange, 0>>>,
     kOrderTraits | kCostly},
    {"by k | TASKS set v = sum(v) over ()", each_key<in_time_order<sum_in_range<kUnboundedRange, kUnboundedRange>>>,
     kGivesWeights | kNoticesMissing | kCostly},
    {"by k | TASKS set t = rank() over (order by v desc)", each_key<ranked_by_value>,
     kGivesWeights | kNoticesMissing | kCostly},

    {"TASKS join (OTHER | RIGHT) on k | PAIRS", joined_on_key<false, kUnboundedRange>, kNoticesMissing | kCostly},
    {"TASKS join left (OTHER | RIGHT) on k | PAIRS", joined_on_key<true, kUnboundedRange>,
     kGivesWeights | kNoticesMissing | kCostly},
    {"set at = epoch_ms(t) | TASKS join (OTHER | RIGHT) on k within 3ms of at=at2 | PAIRS", joined_on_key<false, 3>,
     kOrderTraits},
    {"set at = epoch_ms(t) | TASKS join left (OTHER | RIGHT) on k within 3ms of at=at2 | PAIRS", joined_on_key<true, 3>,
     kOrderTraits},
    {"TASKS join left (OTHER | by k | TASKS stats v2=sum(v), t2=count()) on k | PAIRS", joined_with_totals,
     kGivesWeights | kNoticesMissing},
    {"tee (by k | TASKS stats v2=min(v), t2=max(t) > result:NAME) | TASKS join result:NAME on k | PAIRS",
     joined_with_itself, kGivesWeights | kNoticesMissing},
    {"TASKS join (OTHER | RIGHT) on k | set t = t * cast(if(t = t2, '1', 'stale') as integer) | PAIRS",
     joined_on_key<false, kUnboundedRange>, kNeedsVersions},
    {"TASKS join left (OTHER | RIGHT) on k | set t = t * cast(if(t = coalesce(t2, t), '1', 'stale') as integer) | "
     "PAIRS",
     joined_on_key<true, kUnboundedRange>, kNeedsVersions},
    {"union (OTHER | select k, v, t)", both_inputs},
};
}  // namespace

std::span<const QueryStep> query_steps() { return kQuerySteps; }

std::span<const QueryStep> chained_joins() {
  using enum ThirdKey;
  static constexpr QueryStep kSteps[] = {
      {"THIRD | TASKS join (OTHER | RIGHT) on k | TASKS join result:NAME on k=k3 | TRIPLES",
       joined_twice<false, kFirstKey>, kCostly},
      {"THIRD | TASKS join (OTHER | RIGHT) on k | TASKS join result:NAME on v=k3 | TRIPLES",
       joined_twice<false, kLeftValue>, kCostly},
      {"THIRD | TASKS join (OTHER | RIGHT) on k | TASKS join result:NAME on v2=k3 | TRIPLES",
       joined_twice<false, kRightValue>, kCostly},
      {"THIRD | TASKS join left (OTHER | RIGHT) on k | TASKS join result:NAME on k=k3 | TRIPLES",
       joined_twice<true, kFirstKey>, kGivesWeights | kCostly},
      {"THIRD | TASKS join left (OTHER | RIGHT) on k | TASKS join result:NAME on v=k3 | TRIPLES",
       joined_twice<true, kLeftValue>, kGivesWeights | kCostly},
      {"THIRD | TASKS join left (OTHER | RIGHT) on k | TASKS join result:NAME on v2=k3 | TRIPLES",
       joined_twice<true, kRightValue>, kGivesWeights | kCostly},
      {"THIRD | TASKS join (OTHER | RIGHT) on k | where t <= t2 + 0 | TASKS join result:NAME on v=k3 | TRIPLES",
       joined_twice<false, kLeftValue, RangedJoin::kFirst>, kCostly},
      {"THIRD | TASKS join left (OTHER | RIGHT) on k | TASKS join result:NAME on k=k3 | where v3 <= t and t < v3 + 6 | "
       "TRIPLES",
       joined_twice<true, kFirstKey, RangedJoin::kSecond>, kGivesWeights | kCostly}};
  return kSteps;
}

const QueryStep& failing_step() {
  static constexpr QueryStep kStep = {"where 6 // ((coalesce(v, 0) + t) % 7) < 100", rows_that<has_divisor>,
                                      kNeedsWeights};
  return kStep;
}
}  // namespace rs::sim
