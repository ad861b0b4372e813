#include "sql/optimize/event_order.h"

#include <algorithm>

#include "base/check.h"
#include "sql/bind/binder.h"

namespace rs::sql {
bool follows_event_order(const Relation& over, const PlanBuilder& builder) {
  RS_CHECK(over.kind == Relation::Kind::kOver, "the relation has window functions");
  if (!over.order.empty()) {
    const Expr& first = over.order[0].value;
    const bool is_like_time = first.type == Type::kAny || first.type == Type::kDate || first.type == Type::kTimestamp;
    // Without a declared watermark, a file need not be in any order.
    const bool may_be_time =
        (is_like_time && builder.has_live_source) || (first.is_column() && !builder.facts(first.column).delay.empty());
    if (over.order[0].descending || !may_be_time) return false;
  }
  return std::ranges::none_of(over.calls, [&over](const Call& call) {
    const bool has_frame = !is_ranking_or_offset(call.function) || call.function.ends_with("_value");
    return call.function == "percent_rank" || call.function == "cume_dist" || call.function == "ntile" ||
           (has_frame && (call.frame.ends_with("unbounded following") || (call.frame.empty() && over.order.empty())));
  });
}
}  // namespace rs::sql
