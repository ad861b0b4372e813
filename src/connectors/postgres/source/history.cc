#include "connectors/postgres/source/history.h"

#include <string>

#include "base/fields.h"

namespace rs::postgres {
TableVersion pack_history(const History& history) {
  TableVersion packed;
  for (const char byte : write_fields(history)) packed.columns.push_back(static_cast<unsigned char>(byte));
  return packed;
}

bool unpack_history(const TableVersion& packed, History* history) {
  std::string bytes;
  for (const uint32_t byte : packed.columns) {
    if (byte > UINT8_MAX) return false;
    bytes.push_back(static_cast<char>(byte));
  }
  return packed.files.empty() && read_fields(bytes, history);
}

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
    if (message.kind != Kind::kKeepalive || is_in_transaction_ || message.lsn < end) return Verdict::kOpen;
  }
  if (!last_) return Verdict::kSame;
  return seen_ == (last_->lsn >= start_ ? *last_ : CommitMark()) ? Verdict::kSame : Verdict::kDiverged;
}
}  // namespace rs::postgres
