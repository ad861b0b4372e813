#include "operators/join/join_state.h"

#include <algorithm>
#include <cstdlib>

#include "base/bytes.h"
#include "base/variants.h"
#include "engine/log/group_payloads.h"
#include "operators/aggregate/faults.h"
#include "rows/value/convert.h"
#include "rows/value/times.h"

namespace rs::joins {
namespace {
constexpr size_t kNumberBytes = sizeof(int64_t);
// The first and last windows of the calendar are cut to the years that a time can have.
constexpr int64_t kFirstBound = -719'528 * rows::kDayMicros, kLastBound = 2'932'897 * rows::kDayMicros - 1;
static_assert(rows::is_valid_time(kFirstBound) && rows::is_valid_time(kLastBound));

int64_t number_of_bucket(std::string_view bucket) {
  RS_CHECK(bucket.size() >= kNumberBytes, "the bucket ends with its number");
  return ByteReader(bucket.substr(bucket.size() - kNumberBytes)).fixed<int64_t>();
}

bool are_whole_records(std::string_view records, bool is_timed) {
  for (size_t size = 0; !records.empty(); records.remove_prefix(size)) {
    size = checked_record_bytes(records, is_timed);
    if (size == 0) return false;
  }
  return true;
}
}  // namespace

std::string_view timed_record(int64_t time, std::string_view values, std::string* buffer) {
  buffer->clear();
  put_varint(buffer, sizeof time + values.size());
  put_fixed(buffer, time);
  return buffer->append(values);
}

size_t checked_record_bytes(std::string_view records, bool is_timed) {
  const char* const end = records.data() + records.size();
  uint64_t size = 0;
  const char* const at = aggregate::get_varint(records.data(), end, &size);
  if (at == nullptr || size > static_cast<size_t>(end - at)) return 0;
  if (is_timed && (size < kNumberBytes || !rows::is_valid_time(ByteReader({at, size}).fixed<int64_t>()))) return 0;
  return static_cast<size_t>(at - records.data()) + size;
}

JoinState::JoinState(const JoinSpec& spec, Scratch* scratch)
    : spec_(spec),
      is_timed_(spec.is_timed()),
      span_micros_(2 * spec.within_micros.value_or(0) + 1),
      right_nulls_(spec.right_values - 1, '\t'),
      stores_{StateStore(scratch), StateStore(scratch), StateStore(scratch)},
      pages_{BucketPages(scratch), BucketPages(scratch)} {
  if (spec.windows) windows_.emplace(*spec.windows);
}

size_t JoinState::bytes() const {
  size_t bytes = 0;
  for (size_t index = 0; index < kStores; ++index) bytes += store_at(index).bytes();
  return bytes;
}

int64_t JoinState::next_due() const {
  int64_t due = StateStore::kNeverDue;
  for (size_t index = 0; index < kStores; ++index) due = std::min(due, store_at(index).next_due());
  return due;
}

JoinState::Watermarks JoinState::watermarks_of(const TimeProgress& progress) const {
  Watermarks watermarks = {held_back(progress.left, -spec_.shift_micros), progress.right};
  for (int64_t& watermark : watermarks)
    if (spec_.follows_epoch_time && watermark != kEndOfTime) watermark = progress.epoch_micros;
  return watermarks;
}

int64_t JoinState::span_of(int64_t time) const { return time / span_micros_ - (time % span_micros_ < 0 ? 1 : 0); }

StateStore::Key JoinState::bucket(std::string_view key, int64_t number, std::string* buffer) const {
  if (!is_timed_) return key;
  buffer->assign(key);
  put_fixed(buffer, number);
  return std::string_view(*buffer);
}

std::string_view JoinState::key_of(std::string_view bucket) const {
  return bucket.substr(0, bucket.size() - (is_timed_ ? kNumberBytes : 0));
}

// The left rows of a left join expire one by one, because that is visible. Other buckets expire with their last time.
int64_t JoinState::due_of(size_t part, std::string_view bucket, std::string_view records) const {
  if (!is_timed_) return StateStore::kNeverDue;
  if (windows_) return windows_->window_end(number_of_bucket(bucket));
  int64_t time = (number_of_bucket(bucket) + 1) * span_micros_ - 1;
  while (part == kLeftSide && spec_.marks_matches() && !records.empty())
    time = std::min(time, take_record(&records, true).time);
  return time + *spec_.within_micros + 1;
}

void JoinState::add(size_t part, const StateStore::Key& bucket, std::string_view records) {
  if (part != kMarks) return pages_[part].append(&stores_[part], bucket, records, due_of(part, bucket.bytes, records));
  while (!records.empty()) add_mark(bucket, take_record(&records, is_timed_).time);
}

bool JoinState::add_mark(const StateStore::Key& bucket, int64_t time) {
  const std::optional<StateStore::Entry> marks = stores_[kMarks].get(bucket);
  if (!spec_.within_micros) {
    if (!marks) stores_[kMarks].put(bucket, kUntimedMark);
    return !marks;
  }
  const int64_t middle = number_of_bucket(bucket.bytes) * span_micros_ + *spec_.within_micros;
  std::string kept, buffer;
  for (std::string_view rest = marks ? marks->value : ""; !rest.empty();) {
    const int64_t other = take_record(&rest, true).time;
    if ((other <= middle) != (time <= middle))
      kept += timed_record(other, "", &buffer);
    else if (std::abs(other - middle) <= std::abs(time - middle))
      return false;
  }
  stores_[kMarks].put(bucket, kept += timed_record(time, "", &buffer), due_of(kMarks, bucket.bytes, ""));
  return true;
}

Status JoinState::make_room() {
  for (const size_t side : {kLeftSide, kRightSide}) RS_RETURN_IF_ERROR(make_room_on(side));
  return stores_[kMarks].make_room();
}

Status JoinState::make_room_on(size_t side) {
  RS_RETURN_IF_ERROR(stores_[side].make_room());
  return pages_[side].store().make_room();
}

void JoinState::put_entry(size_t part, std::string_view bucket, std::string_view records, std::string* payload) const {
  const std::string_view key = key_of(bucket), number = bucket.substr(key.size());
  put_string(payload, key);
  put_varint(payload, 1 + number.size() + records.size());
  payload->append(1, static_cast<char>(part)).append(number).append(records);
}

Status JoinState::fold(std::string_view payload) {
  std::string buffer;
  for (ByteReader entries(payload); !entries.done();) {
    const std::string_view key = entries.string();
    ByteReader body(entries.string());
    const size_t part = body.fixed<uint8_t>();
    const int64_t number = is_timed_ ? body.fixed<int64_t>() : 0;
    const std::string_view records = body.raw(body.remaining());
    const int64_t most = kEndOfTime / 2 / span_micros_;
    if (!entries.ok() || !body.ok() || part > kMarks || number < -most || number > most || records.empty() ||
        !are_whole_records(records, is_timed_))
      return aggregate::malformed_payload();
    add(part, bucket(key, number, &buffer), records);
    RS_RETURN_IF_ERROR(make_room());
  }
  return Ok();
}

StatusOr<bool> JoinState::visit_step(const Groups& sink) const {
  GroupPayloads groups(sink);
  const auto put_bucket = [&](const StateStore::Entry& bucket) {
    if (snapshot_store_ == kMarks && broken(Variant::kJoinForgetsMatches)) return;
    const bool is_later_page = snapshot_store_ > kMarks;
    const std::string_view name = is_later_page ? BucketPages::bucket_of(bucket.key.bytes) : bucket.key.bytes;
    std::string* const payload = groups.of(key_of(name));
    const auto record_bytes = [&](std::string_view rest) { return checked_record_bytes(rest, is_timed_); };
    for (std::string_view rest = bucket.value; !rest.empty();) {
      const size_t size = aggregate::first_entries(rest, kChunkBytes, record_bytes).bytes;
      put_entry(snapshot_store_ % stores_.size(), name, rest.substr(0, size), payload);
      rest.remove_prefix(size);
    }
  };
  RS_ASSIGN_OR_RETURN(done, store_at(snapshot_store_).scan_step(put_bucket));
  if (done) snapshot_store_ = (snapshot_store_ + 1) % kStores;
  return done && snapshot_store_ == 0;
}

bool JoinState::share_with(AggregateState* empty) {
  auto& copy = dynamic_cast<JoinState&>(*empty);
  for (size_t index = 0; index < kStores; ++index) store_at(index).share_with(&copy.store_at(index));
  return true;
}

Status JoinState::restore_progress(const TimeProgress& progress) {
  RS_ASSIGN_OR_RETURN(done, expire(watermarks_of(progress), nullptr));
  RS_CHECK(done, "only output fills a step");
  return Ok();
}

StatusOr<bool> JoinState::expire(const Watermarks& watermarks, EpochOutput* out) {
  if (!is_timed_) return expire_at_end(watermarks, out);
  const int64_t lowest = std::min(watermarks[kLeftSide], watermarks[kRightSide]);
  const Watermarks limits = windows_ ? Watermarks{lowest, lowest} : watermarks;
  if (windows_ ? out != nullptr : spec_.marks_matches()) {
    RS_ASSIGN_OR_RETURN(done, windows_ ? close_windows(lowest, out) : expire_left_rows(limits[kRightSide], out));
    if (!done) return false;
  }
  RS_RETURN_IF_ERROR(erase_due(kLeftSide, limits[kRightSide]));
  RS_RETURN_IF_ERROR(erase_due(kMarks, limits[kRightSide]));
  RS_RETURN_IF_ERROR(erase_due(kRightSide, limits[kLeftSide]));
  return true;
}

Status JoinState::erase_due(size_t part, int64_t watermark) {
  StateStore& store = stores_[part];
  if (watermark == kEndOfTime) part == kMarks ? store.clear() : clear_side(part);
  for (bool is_done = false; !is_done;) {
    if (part == kMarks) {
      const std::optional<StateStore::Entry> marks = store.take_due(watermark);
      if (marks) store.erase(marks->key);
      is_done = !marks;
    } else {
      const std::optional<BucketPages::DuePage> page = pages_[part].take_due(&store, watermark);
      if (page) pages_[part].shrink(&store, *page, "", StateStore::kNeverDue);
      is_done = !page;
    }
    RS_RETURN_IF_ERROR(part == kMarks ? store.make_room() : make_room_on(part));
  }
  return Ok();
}

void JoinState::clear_side(size_t side) {
  stores_[side].clear();
  pages_[side].clear();
}

StatusOr<bool> JoinState::scan_left_step(
    const std::function<void(std::string_view bucket, std::string_view records)>& visit) {
  StateStore& store = has_scanned_first_pages_ ? pages_[kLeftSide].store() : stores_[kLeftSide];
  RS_ASSIGN_OR_RETURN(done, store.scan_step([&](const StateStore::Entry& page) {
    visit(has_scanned_first_pages_ ? BucketPages::bucket_of(page.key.bytes) : page.key.bytes, page.value);
  }));
  if (done) has_scanned_first_pages_ = !has_scanned_first_pages_ && pages_[kLeftSide].most_pages() > 1;
  return done && !has_scanned_first_pages_;
}

StatusOr<bool> JoinState::expire_at_end(const Watermarks& watermarks, EpochOutput* out) {
  const bool has_right_ended = watermarks[kRightSide] == kEndOfTime;
  if (has_right_ended && spec_.marks_matches() && out != nullptr) {
    RS_ASSIGN_OR_RETURN(done, scan_left_step([&](std::string_view bucket, std::string_view records) {
                          if (stores_[kMarks].get(bucket)) return;
                          while (!records.empty()) emit_unmatched(take_record(&records, false).values, out);
                        }));
    RS_RETURN_IF_ERROR(stores_[kMarks].make_room());
    if (!done) return false;
  }
  if (has_right_ended) {
    clear_side(kLeftSide);
    stores_[kMarks].clear();
  }
  if (watermarks[kLeftSide] == kEndOfTime && (has_right_ended || !spec_.waits_for_right())) clear_side(kRightSide);
  return true;
}

StatusOr<bool> JoinState::expire_left_rows(int64_t watermark, EpochOutput* out) {
  while (out == nullptr || !out->is_step_full()) {
    const std::optional<BucketPages::DuePage> page = pages_[kLeftSide].take_due(&stores_[kLeftSide], watermark);
    if (page) expire_left_page(*page, watermark, out);
    RS_RETURN_IF_ERROR(make_room());
    if (!page) return true;
  }
  return false;
}

void JoinState::expire_left_page(const BucketPages::DuePage& page, int64_t watermark, EpochOutput* out) {
  const int64_t within = *spec_.within_micros;
  std::vector<int64_t> marks;
  if (const std::optional<StateStore::Entry> found = stores_[kMarks].get(page.bucket))
    for (std::string_view rest = found->value; !rest.empty();) marks.push_back(take_record(&rest, true).time);
  std::ranges::sort(marks);
  std::string kept;
  for (std::string_view rest = page.entry.value; !rest.empty();) {
    const char* const begin = rest.data();
    const JoinRecord row = take_record(&rest, true);
    if (row.time + within >= watermark) {
      kept.append(begin, rest.data());
      continue;
    }
    const auto mark = std::ranges::lower_bound(marks, row.time - within);
    if (out != nullptr && (mark == marks.end() || *mark > row.time + within)) emit_unmatched(row.values, out);
  }
  pages_[kLeftSide].shrink(&stores_[kLeftSide], page, kept, due_of(kLeftSide, page.bucket, kept));
}

StatusOr<bool> JoinState::close_windows(int64_t watermark, EpochOutput* out) {
  while (!out->is_step_full()) {
    if (unpaired_.empty()) {
      const bool has_turned = turn_window_page();
      const std::optional<StateStore::Entry> left = has_turned ? std::nullopt : stores_[kLeftSide].take_due(watermark);
      if (left) open_window_bucket({*left, left->key.bytes});
      RS_RETURN_IF_ERROR(make_room());
      if (!has_turned && !left) return true;
      continue;
    }
    const JoinRecord left = take_record(&unpaired_, true);
    if (right_records_.empty()) emit_unmatched(left.values, out);
    for (std::string_view rest = right_records_; !rest.empty();)
      emit_pair(left.values, take_record(&rest, true).values, out);
  }
  return false;
}

void JoinState::open_window_bucket(const BucketPages::DuePage& left) {
  RS_CHECK(unpaired_.empty(), "the previous bucket has been emitted");
  const std::optional<StateStore::Entry> right = stores_[kRightSide].get(left.entry.key);
  if (right || spec_.marks_matches()) {
    const int64_t window = number_of_bucket(left.bucket);
    bounds_.clear();
    for (const int64_t bound : {windows_->window_start(window), windows_->window_end(window)}) {
      rows::put_typed(rows::Value::of_time(std::clamp(bound, kFirstBound, kLastBound)), &bounds_);
      bounds_ += '\t';
    }
    window_bucket_ = left.bucket;
    window_pages_ = {};
    left_records_ = left.entry.value;
    right_records_ = right ? right->value : "";
    unpaired_ = left_records_;
  }
  pages_[kLeftSide].shrink(&stores_[kLeftSide], left, "", StateStore::kNeverDue);
}

// Moves on to the next two pages of the open bucket that have not been paired. Returns false if there are none.
bool JoinState::turn_window_page() {
  if (window_bucket_.empty()) return false;
  auto& [left_page, right_page] = window_pages_;
  if (const std::optional<StateStore::Entry> right = pages_[kRightSide].later_page(window_bucket_, ++right_page)) {
    right_records_ = right->value;
  } else if (const std::optional<StateStore::Entry> left = pages_[kLeftSide].later_page(window_bucket_, ++left_page)) {
    left_records_ = left->value;
    const std::optional<StateStore::Entry> first = stores_[kRightSide].get(std::string_view(window_bucket_));
    right_records_ = first ? first->value : "";
    right_page = 0;
  } else {
    window_bucket_.clear();
    return false;
  }
  unpaired_ = left_records_;
  return true;
}
}  // namespace rs::joins
