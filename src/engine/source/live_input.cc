#include "engine/source/live_input.h"

#include <algorithm>
#include <cmath>

#include "base/check.h"
#include "format/text/scan.h"

namespace rs {
namespace {
// A source that has to be polled is polled less often the longer it has been silent: every 4 ms after a second.
constexpr int64_t kNapNs = 1'000'000, kLongestNapNs = 20'000'000, kNapsPerSilence = 250;
}  // namespace

// After t seconds exactly floor(t * rate) lines have been allowed, however late each step comes.
uint64_t LiveInput::allowed(int64_t now_ns) {
  if (started_ns_ < 0) started_ns_ = now_ns;
  if (rate_ <= 0) return UINT64_MAX;
  const double due = std::floor(static_cast<double>(now_ns - started_ns_) * 1e-9 * rate_);
  return static_cast<uint64_t>(due) - std::min(taken_, static_cast<uint64_t>(due));
}

LiveInput::Piece LiveInput::pace(const Offer& offer, int64_t now_ns, int64_t wake_ns) {
  if (offer.kind == Offer::Kind::kEnd) return {offer};
  if (offer.kind == Offer::Kind::kSplit) {
    waiting_since_ns_ = -1;
    waits_ = rate_ > 0;
    return {offer};
  }
  waits_ = true;
  if (waiting_since_ns_ < 0) waiting_since_ns_ = now_ns;
  if (wake_ns == 0)
    wake_ns = now_ns + std::clamp((now_ns - waiting_since_ns_) / kNapsPerSilence, kNapNs, kLongestNapNs);
  return {offer, wake_ns};
}

StatusOr<LiveInput::Piece> LiveInput::next(int64_t now_ns, Demand demand) {
  demand.lines = allowed(now_ns);
  if (source_.is_within_batch()) demand.lines = UINT64_MAX;  // The rate makes up for it after the batch (R7).
  if (demand.lines == 0) {
    limit_ = IntakeLimit::kRate;
    const double due_ns = static_cast<double>(taken_ + 1) / rate_ * 1e9;
    return pace({}, now_ns, std::max(started_ns_ + static_cast<int64_t>(std::ceil(due_ns)), now_ns + kNapNs / 2));
  }
  RS_ASSIGN_OR_RETURN(offer, source_.poll(demand));
  RS_CHECK(offer.kind != Offer::Kind::kSplit || offer.lines.ends_with('\n'), "a sequential source offers whole lines");
  const uint64_t lines = rate_ > 0 ? count_newlines(offer.lines) : 0;
  taken_ += lines;
  limit_ = lines >= demand.lines ? IntakeLimit::kRate : IntakeLimit::kNone;
  if (offer.kind == Offer::Kind::kRetry || offer.kind == Offer::Kind::kWait) limit_ = IntakeLimit::kInput;
  return pace(offer, now_ns);
}

StatusOr<LiveInput::Piece> LiveInput::skip_recorded(int64_t now_ns) {
  RS_ASSIGN_OR_RETURN(kind, source_.skip_recorded());
  return pace({.kind = kind}, now_ns);
}
}  // namespace rs
