#include "sql/algebra/time_difference.h"

#include <algorithm>

namespace rs::sql {
namespace {
struct ShiftedTime {
  Expr time;
  int64_t micros = 0;
};

ShiftedTime without_interval(const Expr& value) {
  // One word among sampled times makes their column text.
  if (value.is_call("collate") && value.type.is_inferred) return {value.arguments[0]};
  if (!value.is_call("+") && !value.is_call("-")) return {value};
  const std::optional<int64_t> micros = constant_micros(value.arguments[1]);
  constexpr int64_t kLongest = int64_t{1} << 55;
  if (!micros || std::abs(*micros) > kLongest) return {value};
  ShiftedTime inner = without_interval(value.arguments[0]);
  inner.micros += value.is_call("+") ? *micros : -*micros;
  return inner;
}

void note_difference(const Expr& condition, const ColumnSet& left, std::vector<TimeDifference>* differences) {
  const bool is_less = condition.is_call("<") || condition.is_call("<=");
  if (!is_less && !condition.is_call(">") && !condition.is_call(">=")) return;
  const size_t first = uses_any(condition.arguments[0], left) ? 0 : 1;
  const ShiftedTime a = without_interval(condition.arguments[first]),
                    b = without_interval(condition.arguments[1 - first]);
  if (!uses_only(a.time, left) || uses_any(b.time, left) || uses_only(b.time, {})) return;
  auto found =
      std::ranges::find_if(*differences, [&](auto& each) { return each.left == a.time && each.right == b.time; });
  if (found == differences->end()) found = differences->insert(found, {a.time, b.time});
  const int64_t bound = b.micros - a.micros, strict = condition.text.size() == 1 ? 1 : 0;
  if (is_less == (first == 0))
    found->most = std::min(found->most.value_or(INT64_MAX), bound - strict);
  else
    found->least = std::max(found->least.value_or(INT64_MIN), bound + strict);
  found->has_interval |= a.micros != 0 || b.micros != 0;
  found->conditions.push_back(condition);
}
}  // namespace

std::vector<TimeDifference> time_differences(const std::vector<Expr>& conditions, const ColumnSet& left) {
  std::vector<TimeDifference> differences;
  for (const Expr& condition : conditions) note_difference(condition, left, &differences);
  std::erase_if(differences, [](const TimeDifference& each) {
    return !each.least || !each.most || !each.has_interval || *each.least > *each.most;
  });
  return differences;
}
}  // namespace rs::sql
