#include "engine/errors/rejected_rows.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "engine/errors/place.h"
#include "engine/errors/quarantine_row.h"
#include "engine/errors/row_framing.h"
#include "format/table/dialect.h"

namespace rs {
namespace {
using ChunkKey = std::pair<uint64_t, uint64_t>;
ChunkKey chunk_key(const RejectedRecord::Row& row) { return {row.chunk, row.copy}; }
ChunkKey chunk_key(const WrittenChunk& chunk) { return {chunk.whole.digest, chunk.copy}; }

// A row with the bounds of a window is longer than what other errors show of a line.
std::string shown_row(const std::string& line) {
  constexpr size_t kShownRowBytes = 400;
  return line.size() <= kShownRowBytes ? line : line.substr(0, kShownRowBytes) + "...";
}

// A rejected line without its RowFraming.
struct UnframedRow {
  std::string line;
  std::string reason;  // It tells whether the row was to be deleted.
};

UnframedRow unframed_row(const std::string& line, const Status& why) {
  const RowFraming framing = framing_of(why).value_or(RowFraming());
  const size_t bytes = framing.place_bytes + (framing.has_sign ? 1 : 0);
  RS_CHECK(bytes <= line.size(), "the framing is a part of the line");
  const char* const kind = !framing.has_sign ? "" : line[bytes - 1] == '-' ? kRejectedDeletion : kRejectedUpsert;
  return {line.substr(bytes), kind + report_of(why).message};
}

std::string origin_of_row(const Graph& graph, const Chunk& chunk, uint64_t begin) {
  if (!chunk.place)
    return absl::StrCat("task ",
                        absl::StrReplaceAll(graph.tasks[chunk.origin.task.value].name, {{"\t", "\\t"}, {"\n", "\\n"}}),
                        " epoch ", chunk.epoch.value);
  InputPlace place = *chunk.place;
  if (place.exact) place.offset += begin;
  return place_text(place);
}
}  // namespace

std::vector<WrittenChunk> number_copies(std::vector<Chunk> chunks) {
  std::map<uint64_t, uint64_t> seen;
  std::vector<WrittenChunk> numbered;
  for (Chunk& chunk : chunks) {
    const uint64_t copy = seen[chunk.digest]++;
    numbered.push_back({std::move(chunk), copy});
  }
  return numbered;
}

std::vector<const RejectedRecord::Row*> RejectedRows::rows_of(const WrittenChunk& chunk) const {
  std::vector<const RejectedRecord::Row*> rows;
  const auto logged = epochs_.find(chunk.whole.epoch);
  if (logged == epochs_.end()) return rows;
  const auto key_of = [](const RejectedRecord::Row& row) { return chunk_key(row); };
  for (const auto& row : std::ranges::equal_range(logged->second.record.rows, chunk_key(chunk), {}, key_of))
    rows.push_back(&row);
  return rows;
}

// A row that the repair refuses stays as it is, so the sink rejects it again, and it is not lost.
std::string RejectedRows::replacement(const RejectedRecord::Row& row, const Chunk& whole) const {
  if (!row.text.empty()) return "";
  RS_CHECK(repair_ != nullptr, "the task has recovered");
  const std::string line = whole.payload->substr(row.begin, row.size);
  const StatusOr<Chunk> made = repair_->apply(make_chunk(whole.epoch, whole.origin, PayloadKind::kLines, line, 1));
  return made.ok() ? *without_keys(*made).payload : line;
}

StatusOr<RejectedRows::Found> RejectedRows::locate(const Graph& graph, const WrittenChunk& chunk,
                                                   const RejectedRow& row) const {
  RS_ASSIGN_OR_RETURN(whole, loaded(chunk.whole));
  uint64_t begin = row.begin, size = row.size;
  bool was_repaired = false;
  for (const RejectedRecord::Row* omitted : rows_of(chunk)) {
    if (omitted->begin > begin || was_repaired) break;
    const uint64_t replaced = replacement(*omitted, whole).size();
    was_repaired = begin < omitted->begin + replaced;
    begin = was_repaired ? omitted->begin : begin - replaced + omitted->size;
    if (was_repaired) size = omitted->size;
  }
  RS_CHECK(size > 0 && begin + size <= whole.bytes() && (*whole.payload)[begin + size - 1] == '\n',
           "a sink reports complete rows of what it was given");
  Found found{.row = {chunk.whole.digest, chunk.copy, begin, size},
              .line = whole.payload->substr(begin, size - 1),
              .where = origin_of_row(graph, chunk.whole, begin),
              .was_repaired = was_repaired};
  std::ranges::replace(found.line, '\n', kCellBreak);
  return found;
}

void RejectedRows::add(Epoch epoch, std::vector<RejectedRecord::Row> rows) {
  LoggedRejected& logged = epochs_.try_emplace(epoch, LoggedRejected{{epoch}}).first->second;
  const auto place = [](const RejectedRecord::Row& row) { return std::tie(row.chunk, row.copy, row.begin); };
  std::ranges::move(logged.record.rows, std::back_inserter(rows));
  std::ranges::stable_sort(rows, {}, place);
  rows.erase(std::ranges::unique(rows, {}, place).begin(), rows.end());
  logged.record.rows = std::move(rows);
  write_record(&logged);
}

void RejectedRows::keep_only(Epoch epoch, const std::vector<WrittenChunk>& chunks) {
  const auto logged = epochs_.find(epoch);
  if (logged == epochs_.end()) return;
  std::set<ChunkKey> present;
  for (const WrittenChunk& chunk : chunks) present.insert(chunk_key(chunk));
  const auto is_gone = [&](const RejectedRecord::Row& row) { return !present.contains(chunk_key(row)); };
  if (std::erase_if(logged->second.record.rows, is_gone) > 0) write_record(&logged->second);
}

void RejectedRows::write_record(LoggedRejected* logged) {
  RS_CHECK(log_ != nullptr, "the task has recovered");
  SectionWriter writer(log_);
  writer.rejected(logged->record);
  last_position_ = writer.end();
  if (logged->position == 0) logged->position = writer.first_position();
}

bool RejectedRows::is_durable() const {
  return last_position_ == 0 || log_->durable_end() >= last_position_ || broken(Variant::kRejectedRowNotAwaited);
}

StatusOr<Chunk> RejectedRows::remaining(const WrittenChunk& chunk) const {
  const std::vector<const RejectedRecord::Row*> rows = rows_of(chunk);
  if (rows.empty()) return chunk.whole;
  RS_ASSIGN_OR_RETURN(rest, loaded(chunk.whole));
  std::string bytes;
  uint64_t next = 0, added = 0;
  for (const RejectedRecord::Row* row : rows) {
    if (row->begin < next || row->begin > rest.bytes() || row->size > rest.bytes() - row->begin)
      return make_error(ErrorId::kStateDamaged, "the record of a rejected row does not fit its epoch");
    bytes.append(*rest.payload, next, row->begin - next);
    const std::string repaired = replacement(*row, rest);
    added += std::ranges::count(repaired, '\n');
    bytes += repaired;
    next = row->begin + row->size;
  }
  bytes.append(*rest.payload, next);
  rest.tuples = bytes.empty() ? 0 : rest.tuples + added - std::min<uint64_t>(rest.tuples + added - 1, rows.size());
  rest.payload = std::make_shared<const std::string>(std::move(bytes));
  return rest;
}

// Their origin sorts these chunks after those of all other senders.
std::vector<Chunk> RejectedRows::for_quarantine(Epoch epoch, TaskId sink) const {
  std::vector<Chunk> chunks;
  const auto logged = epochs_.find(epoch);
  if (logged == epochs_.end()) return chunks;
  std::vector<RejectedRecord::Row> rows = logged->second.record.rows;
  std::erase_if(rows, [](const RejectedRecord::Row& row) { return row.text.empty(); });
  for (size_t next = 0; next < rows.size();) {
    const size_t first = next;
    std::string payload = rows[next++].text;
    while (next < rows.size() && payload.size() + rows[next].text.size() <= kChunkBytes) payload += rows[next++].text;
    const Origin origin{sink, UINT64_MAX, static_cast<uint32_t>(chunks.size())};
    chunks.push_back(make_chunk(epoch, origin, PayloadKind::kLines, std::move(payload), next - first));
  }
  return chunks;
}

Epoch RejectedRows::none_through(Epoch limit) const {
  return epochs_.empty() ? limit : std::min(limit, Epoch(epochs_.begin()->first.value - 1));
}

void RejectedRows::forget_through(Epoch epoch) { epochs_.erase(epochs_.begin(), epochs_.upper_bound(epoch)); }

uint64_t RejectedRows::first_position() const {
  uint64_t first = UINT64_MAX;
  for (const auto& [epoch, logged] : epochs_) first = std::min(first, logged.position);
  return broken(Variant::kRejectedRowForgotten) ? UINT64_MAX : first;
}

std::string quarantine_text(const RejectedRows::Found& found, const Status& why, std::vector<std::string> key) {
  const UnframedRow row = unframed_row(found.line, why);
  if (std::optional<RowFraming> framing = framing_of(why)) key = std::move(framing->key);
  return quarantine_text({.place = found.where,
                          .code = report_of(why).row->number,
                          .reason = absl::StrReplaceAll(row.reason, {{"\t", " "}, {"\n", " "}}),
                          .line = row.line,
                          .sink_key = std::move(key)});
}

// The server's own "where" refers to a statement that the user has never seen, so it is replaced.
Status rejection_error(const Graph& graph, const RejectedRows::Found& found, const Status& why) {
  const ErrorReport report = report_of(why);
  const UnframedRow row = unframed_row(found.line, why);
  ErrorDetails details = {{"where", found.where}, {"tuple", shown_row(row.line)}};
  std::string next;
  for (const auto& [name, value] : report.details) {
    if (name == "next") next = value + "; or ";
    if (name != "next" && name != "where" && name != "tuple") details.emplace_back(name, value);
  }
  const bool quarantines = std::ranges::any_of(graph.tasks, is_quarantine) && !graph.quarantines_only_late_rows;
  details.emplace_back("next", next + (quarantines ? "upgrade all nodes and resume the job, to quarantine such rows"
                                                   : "add --on-error quarantine to set such rows aside and continue"));
  return make_error(report.row->id, row.reason, details);
}
}  // namespace rs
