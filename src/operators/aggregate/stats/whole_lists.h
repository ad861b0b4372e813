// Lists that fail when they reach kListBytes before their limit, instead of leaving out the remaining values.
#pragma once
#include <string>
#include <string_view>

#include "base/status.h"
#include "operators/aggregate/stats/specs.h"

namespace rs::stats {
// For a list, `fraction` is the part of its limit that it must be able to hold: all of it, or none.
inline void require_whole_list(Aggregation* list) { list->fraction = Aggregation::kWhole; }
inline bool is_whole_list(const Aggregation& aggregation) {
  const bool is_list =
      aggregation.kind == Aggregation::Kind::kList || aggregation.kind == Aggregation::Kind::kJoinedText;
  return is_list && aggregation.fraction == Aggregation::kWhole;
}

// The error for an aggregate that has no result.
Status missing_result(const Aggregation& aggregation, bool has_key, std::string_view key);
Status cut_list(int64_t limit, const std::string& place);  // `place` ends the message.

// The over::WindowCall::Kind of such a list or string_agg.
constexpr uint8_t kWholeListFrame = 25, kWholeTextFrame = 26;
}  // namespace rs::stats
