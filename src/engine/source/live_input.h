// Polls a sequential source for the pacer: enforces --rate, and decides how long to sleep when there is no input.
#pragma once
#include <cstdint>

#include "engine/source/source.h"
#include "engine/symptoms.h"

namespace rs {
class LiveInput {
 public:
  struct Piece {
    Offer offer;
    int64_t wake_ns = 0;  // For Offer::Kind::kRetry: when to poll again.
  };

  LiveInput(SplitEnumerator* source, double rate) : source_(*source), rate_(rate) {}
  StatusOr<Piece> next(int64_t now_ns, Demand demand = {});  // It sets Demand::lines.
  StatusOr<Piece> skip_recorded(int64_t now_ns);  // As SplitEnumerator::skip_recorded; the rate does not apply.
  bool waits() const { return waits_; }           // True while it waits for input or for the rate (E1).
  IntakeLimit limit() const { return limit_; }    // What the last call of next() ran into.

 private:
  uint64_t allowed(int64_t now_ns);
  Piece pace(const Offer& offer, int64_t now_ns, int64_t wake_ns = 0);

  SplitEnumerator& source_;
  const double rate_;
  bool waits_ = false;
  IntakeLimit limit_ = IntakeLimit::kNone;
  int64_t started_ns_ = -1, waiting_since_ns_ = -1;
  uint64_t taken_ = 0;  // Lines since started_ns_.
};
}  // namespace rs
