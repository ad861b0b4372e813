#include "operators/over/spec.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "operators/aggregate/stats/specs.h"
#include "rows/value/times.h"

namespace rs::over {
namespace {
bool is_valid_bound(const Bound& bound, const OverSpec& spec) {
  return bound.offset >= -kMostOffset && bound.offset <= kMostOffset && bound.scale <= aggregate::kMaxDigits &&
         bound.margin >= 0 && bound.margin <= kMostOffset && (!bound.limit || *bound.limit < spec.inputs.size()) &&
         (!bound.is_range() || (spec.range && spec.order.size() == 1));
}

bool is_valid_call(const WindowCall& call, const OverSpec& spec) {
  const auto exists = [&](const Input& input) { return !input || *input < spec.inputs.size(); };
  if (call.has_aggregate() && call.aggregate() == nullptr) return false;
  if (call.end.limit && !call.start.is_bounded()) return false;
  const bool is_fraction = call.is_quantile();
  return std::ranges::all_of(std::vector{call.value, call.rank, call.fallback, call.filter, spec.range}, exists) &&
         call.number >= (is_fraction ? 0 : 1) && call.number <= (is_fraction ? Aggregation::kWhole : kMostOffset) &&
         is_valid_bound(call.start, spec) && is_valid_bound(call.end, spec);
}

// True if the state of the call holds something for each different value that the key has ever had.
bool keeps_all_values(const WindowCall& call) {
  return !call.start.is_bounded() && (call.is_distinct || call.is_quantile());
}
}  // namespace

bool is_valid(const OverSpec& spec) {
  const bool fits_mode =
      spec.mode == OverSpec::Mode::kEachEpoch || spec.time.has_value() == (spec.mode == OverSpec::Mode::kEventTime);
  return !spec.calls.empty() && fits_mode && (!spec.held_time || *spec.held_time < spec.inputs.size()) &&
         std::ranges::all_of(spec.calls, [&](const WindowCall& call) { return is_valid_call(call, spec); });
}

std::optional<int64_t> wait_micros(const OverSpec& spec) {
  RS_CHECK(!spec.sorts(), "the rows are taken one by one");
  int64_t most = 0;
  for (const WindowCall& call : spec.calls) {
    if (call.needs_row_count() || !call.end.is_bounded()) return std::nullopt;
    if (call.end.offset > 0 && call.end.unit != Bound::Unit::kTime) return std::nullopt;
    most = std::max(most, call.end.offset + call.end.margin);
  }
  return most;
}

std::optional<int64_t> reach_micros(const OverSpec& spec) {
  if (spec.mode != OverSpec::Mode::kEventTime) return std::nullopt;
  int64_t most = 0;
  for (const WindowCall& call : spec.calls) {
    if (!call.has_aggregate() || !call.start.is_bounded()) return std::nullopt;
    if (call.start.offset < 0 && call.start.unit != Bound::Unit::kTime) return std::nullopt;
    most = std::max(most, call.start.margin - call.start.offset);
  }
  return most;
}

std::string describe_state(const OverSpec& spec) {
  if (spec.mode == OverSpec::Mode::kSorted) return "keeps all rows until the input ends";
  if (spec.mode == OverSpec::Mode::kEachEpoch) return "keeps the rows of a window only while it closes";
  if (const std::optional<int64_t> reach = reach_micros(spec)) {
    char text[64];
    const int64_t rounded = (*reach + 1) / 1000 * 1000;  // The frame of moving_sum(x, 5m) is 1us shorter than that.
    return absl::StrCat("keeps the rows of the frames, and forgets a key ",
                        std::string(text, rows::print_duration(rounded, text)), " after its last result");
  }
  if (std::ranges::any_of(spec.calls, [](const WindowCall& call) { return call.start.offset == -kMostOffset; }))
    return "keeps all rows of each key, which grow without bound";
  if (std::ranges::any_of(spec.calls, keeps_all_values))
    return "keeps all different values of each key, which grow without bound";
  if (spec.keys.empty()) return "keeps the rows of moving frames, and running results";
  return "keeps the rows of moving frames and running results for each key, and never forgets a key";
}
}  // namespace rs::over
