#include "engine/time/row_queue.h"

#include <algorithm>
#include <functional>

#include "base/bytes.h"
#include "base/check.h"
#include "base/watermark.h"
#include "engine/log/entries.h"
#include "engine/log/group_payloads.h"

namespace rs {
namespace {
constexpr int kBucketShift = 16;

int64_t time_bucket_of(int64_t time) { return time >> kBucketShift; }

std::string_view bytes_of_bucket(const int64_t& bucket) {
  return {reinterpret_cast<const char*>(&bucket), sizeof bucket};
}
}  // namespace

void put_timed_row_body(const TimedRow& row, std::string* body) {
  put_fixed(body, row.time);
  put_varint(body, row.partition);
  put_varint(body, row.sequence);
  body->append(row.line);
}

void put_timed_row(const TimedRow& row, std::string* payload) {
  std::string body;
  put_timed_row_body(row, &body);
  put_string(payload, row.key);
  put_string(payload, body);
}

std::optional<TimedRow> take_timed_row(std::string_view* payload) {
  ByteReader entry(*payload);
  const std::string_view key = entry.string();
  ByteReader body(entry.string());
  TimedRow row{.time = body.fixed<int64_t>(), .partition = body.varint(), .sequence = body.varint(), .key = key};
  row.line = body.raw(body.remaining());
  if (!entry.ok() || !body.ok() || row.time >= kEndOfTime / 2) return std::nullopt;
  payload->remove_prefix(payload->size() - entry.remaining());
  return row;
}

Status RowQueue::add(int64_t time, std::string_view entry) {
  RS_CHECK(due_.empty(), "no bucket is being read");
  buckets_.append(bytes_of_bucket(time_bucket_of(time)), entry, time + 1);
  return buckets_.make_room();
}

StatusOr<std::optional<TimedRow>> RowQueue::take(int64_t watermark) {
  if (due_.empty()) RS_RETURN_IF_ERROR(open_bucket(watermark));
  std::optional<TimedRow> row;
  if (due_.empty()) return row;
  row = due_.back();
  due_.pop_back();
  return row;
}

// Rows of the bucket that are not due yet go back into the store.
Status RowQueue::open_bucket(int64_t watermark) {
  bucket_.clear();
  const std::optional<StateStore::Entry> entry = buckets_.take_due(watermark);
  if (!entry) return buckets_.make_room();
  bucket_ = entry->value;
  std::string waiting;
  int64_t earliest = kEndOfTime;
  for (std::string_view rest = bucket_; !rest.empty();) {
    const std::string_view before = rest;
    const std::optional<TimedRow> row = take_timed_row(&rest);
    RS_CHECK(row.has_value(), "the queue holds whole rows");
    if (row->time < watermark) {
      due_.push_back(*row);
      continue;
    }
    waiting.append(before.substr(0, before.size() - rest.size()));
    earliest = std::min(earliest, row->time);
  }
  RS_CHECK(!due_.empty(), "a bucket is due when its first row is");
  if (waiting.empty())
    buckets_.erase(entry->key);
  else
    buckets_.put(entry->key, waiting, earliest + 1);
  std::ranges::sort(due_, std::greater());
  return buckets_.make_room();
}

Status RowQueue::drop_before(int64_t watermark) {
  do {
    due_.clear();
    RS_RETURN_IF_ERROR(open_bucket(watermark));
  } while (!due_.empty());
  return Ok();
}

StatusOr<bool> RowQueue::snapshot_step(const AggregateState::Groups& sink) {
  RS_CHECK(due_.empty(), "no bucket is being read");
  GroupPayloads groups(sink);
  return buckets_.scan_step([&](const StateStore::Entry& bucket) {
    for (std::string_view rest = bucket.value; !rest.empty();) {
      const size_t size = aggregate::sized_entry_bytes(rest);
      RS_CHECK(size > 0, "the queue holds whole rows");
      groups.of(aggregate::entry_key(rest))->append(rest.substr(0, size));
      rest.remove_prefix(size);
    }
  });
}
}  // namespace rs
