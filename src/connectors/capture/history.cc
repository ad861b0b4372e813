#include "connectors/capture/history.h"

namespace rs::postgres {
Overlap::Verdict Overlap::take(const StreamMessage& message) {
  using Kind = StreamMessage::Kind;
  const bool is_unfinished = last_ && last_->lsn >= position_;  // The job has read a part of it, so it must come next.
  if (message.kind == Kind::kBegin) {
    is_in_transaction_ = true;
    if (message.lsn < position_ || is_unfinished) seen_ = {message.lsn, message.time};
    if (message.lsn < position_) return Verdict::kOpen;
  } else {
    if (message.kind == Kind::kCommit) is_in_transaction_ = false;
    const Lsn end = is_unfinished ? last_->lsn + 1 : position_;
    // The place of a logical message is that of its end.
    const bool is_beyond = message.kind == Kind::kKeepalive ? message.lsn >= end
                                                            : message.kind == Kind::kMessage && message.lsn > position_;
    if (is_in_transaction_ || !is_beyond) return Verdict::kOpen;
  }
  if (!last_) return Verdict::kSame;
  return seen_ == (last_->lsn >= start_ ? *last_ : CommitMark()) ? Verdict::kSame : Verdict::kDiverged;
}
}  // namespace rs::postgres
