#include "connectors/mysql/log_progress.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/variants.h"

namespace rs::mysql {
uint64_t place_time(uint64_t unix_micros) { return unix_micros - static_cast<uint64_t>(postgres::unix_micros(0)); }

LogProgress::LogProgress(postgres::ReadPosition* position)
    : position_(*position), has_started_(position->lsn != 0), taken_(std::from_range, position->gtids.taken) {
  const std::optional<GtidSet> finished = GtidSet::parse(position->gtids.finished),
                               last = GtidSet::parse(position->gtids.last);
  is_sound_ = finished && last && last->size() <= 1;
  if (!is_sound_) return;
  finished_ = *finished;
  last_ = last->only();
}

// The time of the last transaction is not known until the stream has repeated it.
void LogProgress::start_after(GtidSet finished, const LogState& log) {
  finished_ = std::move(finished);
  last_ = finished_.last_of(log.server_uuid);
  taken_.clear();
  position_.lsn = std::max(position_.lsn, finished_.size()) + 1;
  position_.held_until = 0;
  position_.history.last.reset();
  has_started_ = true;
}

void LogProgress::store() {
  position_.gtids = {finished_.text(), last_ ? last_->text() : "", {std::from_range, taken_}};
}

GtidSet LogProgress::begun() const {
  GtidSet all = finished_;
  if (last_) all.add(*last_);
  return all;
}

GtidSet LogProgress::start_stream(const LogState& log) {
  GtidSet skipped = finished_;
  if (last_ && !log.purged.contains(*last_)) skipped.remove(*last_);
  return skipped;
}

LogProgress::Verdict LogProgress::begin(const Gtid& gtid, uint64_t micros) {
  const uint64_t time = place_time(micros);
  std::optional<postgres::CommitMark>& mark = position_.history.last;
  const bool is_last = gtid == last_;
  if (is_last ? mark && mark->time != time && !broken(Variant::kMysqlTrustsGtids) : has_unfinished())
    return Verdict::kDiverged;
  const bool is_repeated = finished_.contains(gtid);
  if (is_last || !is_repeated) mark = {position_.lsn, time};
  if (is_repeated) return Verdict::kRepeated;
  if (broken(Variant::kMysqlRepeatsChanges)) taken_.clear();
  last_ = gtid;
  absl::StrAppend(&last_text_.assign(gtid.source), ":", gtid.number);
  sent_.clear();
  position_.held_until = position_.lsn + 1;
  place_ = {.commit = position_.lsn, .transaction = gtid.number, .time = time, .gtid = last_text_};
  return Verdict::kNew;
}

void LogProgress::commit() {
  finished_.add(last_.value());
  taken_.clear();
  ++position_.lsn;
}

bool LogProgress::was_taken(uint32_t oid) {
  ++place_.number;
  return ++sent_[oid] <= taken_[oid];
}
}  // namespace rs::mysql
