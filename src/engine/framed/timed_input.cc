#include "engine/framed/timed_input.h"

#include <charconv>
#include <utility>

#include "base/check.h"
#include "engine/framed/records.h"
#include "engine/log/entries.h"

namespace rs::framed {
namespace {
constexpr size_t kChunksOfSlice = 8;

template <class Int>
bool take_number(std::string_view* text, Int* number) {
  const char* const end = text->data() + text->size();
  const auto [after, error] = std::from_chars(text->data(), end, *number);
  if (error != std::errc() || after == end || *after != ' ') return false;
  text->remove_prefix(static_cast<size_t>(after - text->data()) + 1);
  return true;
}

// After its key, the entry of a line has the length of its body where that of a key has flags, which are smaller.
bool is_waiting_line(std::string_view payload) {
  ByteReader in(payload);
  in.string();
  return in.fixed<uint8_t>() >= kShortestTimedRowBody;
}
}  // namespace

TimedRow parse_timed_line(std::string_view line) {
  TimedRow row{.line = line};
  int64_t partition = 0;  // A row program writes the id as a signed number.
  const bool has_numbers =
      take_number(&row.line, &row.time) && take_number(&row.line, &partition) && take_number(&row.line, &row.sequence);
  row.partition = static_cast<uint64_t>(partition);
  return has_numbers ? row : TimedRow{.line = line};
}

int64_t floor_to_ms(int64_t micros) { return micros / 1000 - (micros % 1000 < 0 ? 1 : 0); }

size_t TimedState::entry_bytes(std::string_view payload) const {
  return is_waiting_line(payload) ? aggregate::sized_entry_bytes(payload) : keyed_.entry_bytes(payload);
}

Status TimedState::fold(std::string_view payload) {
  while (!payload.empty()) {
    std::string_view entry = payload.substr(0, entry_bytes(payload));
    const std::string_view whole = entry;
    payload.remove_prefix(entry.size());
    if (!entry.empty() && !is_waiting_line(entry)) {
      RS_RETURN_IF_ERROR(keyed_.fold(entry));
      continue;
    }
    const std::optional<TimedRow> row = take_timed_row(&entry);
    if (!row) return absl::DataLossError("the state of an operator is malformed");
    RS_RETURN_IF_ERROR(waiting_.add(row->time, whole));
  }
  return Ok();
}

StatusOr<bool> TimedState::snapshot_step(const Groups& sink) {
  RS_ASSIGN_OR_RETURN(done, has_visited_lines_ ? keyed_.snapshot_step(sink) : waiting_.snapshot_step(sink));
  return done && std::exchange(has_visited_lines_, !has_visited_lines_);
}

bool TimedState::share_with(AggregateState* empty) {
  auto& copy = dynamic_cast<TimedState&>(*empty);
  waiting_.share_with(&copy.waiting_);
  return keyed_.share_with(&copy.keyed_);
}

void TimedState::snapshot(const Groups& sink) const {
  StatusOr<bool> done = false;
  while (done.ok() && !*done) done = waiting_.snapshot_step(sink);
  RS_CHECK(done.ok(), "only a state in memory is visited in one step");
  keyed_.snapshot(sink);
}

Status TimedState::add(const Chunk& chunk, int64_t watermark, std::string* log,
                       const std::function<bool(const TimedRow&)>& drops) {
  Status status;
  std::string entry;
  for_each_tuple(chunk, [&](std::string_view key, std::string_view line) {
    TimedRow row = parse_timed_line(line);
    if (drops && drops(row)) return;
    row.line = line;
    row.key = key;
    entry.clear();
    put_timed_row(row, &entry);
    if (row.time >= watermark) log->append(entry);
    if (status.ok()) status = waiting_.add(row.time, entry);
  });
  return status;
}

StatusOr<TimedState::Slice> TimedState::take_slice(Epoch epoch, int64_t watermark) {
  Slice slice;
  std::string payload;
  uint64_t tuples = 0;
  while (!slice.is_last && slice.chunks.size() < kChunksOfSlice) {
    RS_ASSIGN_OR_RETURN(row, waiting_.take(watermark));
    slice.is_last = !row;
    if (row) {
      put_string(&payload, row->key);
      put_string(&payload, row->line);
      slice.last_micros = row->time;
      ++tuples;
    }
    if (payload.size() >= kChunkBytes || (slice.is_last && tuples > 0))
      slice.chunks.push_back(
          make_chunk(epoch, {}, PayloadKind::kKeyed, std::exchange(payload, {}), std::exchange(tuples, 0)));
  }
  RS_CHECK(payload.empty(), "a slice ends with a chunk");
  return slice;
}
}  // namespace rs::framed
