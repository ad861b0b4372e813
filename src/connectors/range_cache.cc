#include "connectors/range_cache.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/source/source.h"

namespace rs {
namespace {
constexpr size_t kRequestsAtOnce = 8;
constexpr uint64_t kPieceBytes = storage::kMaxTextBytes;
}  // namespace

void RangeCache::hold(Key key, uint64_t from, uint64_t upto) {
  RS_CHECK(from <= upto, "a range does not end before it begins");
  auto& held = held_[key];
  held = {from, std::max(held.second, upto)};
}

void RangeCache::release(Key key) {
  if (held_.erase(key) > 0) evict();
  clear_error();  // It may concern this holder alone. If it concerns others, their requests fail again.
}

void RangeCache::clear_error() {
  if (status_.ok()) return;
  std::erase_if(pieces_, [](const auto& piece) { return !piece.second.pending && piece.second.bytes.empty(); });
  status_ = Ok();
}

void RangeCache::evict() {
  for (auto next = pieces_.begin(); next != pieces_.end();) {
    const auto piece = next++;
    const bool is_held = std::ranges::any_of(held_, [&](const auto& holder) {
      return holder.second.first < piece->second.end && piece->first < holder.second.second;
    });
    if (is_held) continue;
    if (piece->second.pending) --requests_;
    client_.recycle(std::move(piece->second.bytes));
    pieces_.erase(piece);
  }
}

// A reply may be shorter than its request. The rest is requested again by whoever needs it.
void RangeCache::collect() {
  for (auto& [begin, piece] : pieces_) {
    std::optional<StatusOr<storage::Bytes>> reply = take_reply<storage::Bytes>(&piece.pending);
    if (!reply) continue;
    --requests_;
    if (!reply->ok()) {
      status_.Update(reply->status());
    } else if ((*reply)->text.empty() || (*reply)->text.size() > piece.end - begin) {
      status_.Update(make_error(ErrorId::kInputChanged, target_.name + " was truncated while it was being read"));
    } else {
      piece.bytes = std::move((*reply)->text);
      piece.end = begin + piece.bytes.size();
    }
  }
}

// Returns null if too many requests are in flight; the next reply wakes the task. Requests end at multiples of
// kPieceBytes, as the entries of an uploaded file do. A replica reads and checks whole entries, so a request across two
// of them would have each read twice.
const RangeCache::Piece* RangeCache::find_or_request(uint64_t offset, uint64_t upto) {
  const auto next = pieces_.upper_bound(offset);
  if (next != pieces_.begin() && std::prev(next)->second.end > offset) return &std::prev(next)->second;
  if (requests_ >= kRequestsAtOnce) return nullptr;
  const uint64_t border = (offset / kPieceBytes + 1) * kPieceBytes;
  const uint64_t end = std::min({upto, border, next == pieces_.end() ? upto : next->first});
  RS_CHECK(end > offset, "each request asks for something");
  ++requests_;
  Piece& piece = pieces_[offset];
  piece.end = end;
  piece.pending = client_.send(storage::Read{target_, offset, static_cast<uint32_t>(end - offset)}, woken_);
  return &piece;
}

bool RangeCache::fetch(uint64_t from, uint64_t upto) {
  collect();
  if (!status_.ok()) return true;
  bool all = true;
  for (uint64_t at = from; at < upto;) {
    const Piece* piece = find_or_request(at, upto);
    if (piece == nullptr) return false;
    all = all && !piece->pending;
    at = piece->end;
  }
  return all;
}

bool RangeCache::fetch_some(uint64_t offset, uint64_t ahead) {
  collect();
  if (!status_.ok()) return true;
  const Piece* piece = find_or_request(offset, offset + ahead);
  return piece != nullptr && !piece->pending;
}

std::string_view RangeCache::bytes_at(uint64_t offset) const {
  const auto next = pieces_.upper_bound(offset);
  if (next == pieces_.begin()) return {};
  const auto& [begin, piece] = *std::prev(next);
  return std::string_view(piece.bytes).substr(std::min<uint64_t>(offset - begin, piece.bytes.size()));
}

uint64_t RangeCache::find_newline(uint64_t from, uint64_t upto) const {
  while (from < upto) {
    const std::string_view bytes = bytes_at(from).substr(0, upto - from);
    RS_CHECK(!bytes.empty(), "the range was fetched");
    if (const size_t newline = bytes.find('\n'); newline != std::string_view::npos) return from + newline;
    from += bytes.size();
  }
  return upto;
}

void RangeCache::copy(uint64_t from, uint64_t upto, std::string* to) const {
  to->clear();
  while (from < upto) {
    const std::string_view bytes = bytes_at(from).substr(0, upto - from);
    RS_CHECK(!bytes.empty(), "the range was fetched");
    to->append(bytes);
    from += bytes.size();
  }
}

uint64_t RangeCache::held_bytes() const {
  uint64_t bytes = 0;
  for (const auto& [begin, piece] : pieces_) bytes += piece.bytes.size();
  return bytes;
}

StatusOr<RangeCache::Lines> RangeCache::lines_from(uint64_t offset, uint64_t end, size_t max_line_bytes,
                                                   std::string* buffer, const Multiline* records, bool quiet) {
  RS_CHECK(offset < end, "there is something to read");
  for (uint64_t length = kReadBytes;; length *= 2) {
    const uint64_t upto = std::min(end, offset + length);
    const uint64_t ahead = std::min(end, (upto / kPieceBytes + 3) * kPieceBytes);
    if (length == kReadBytes) hold(kSequentialReader, offset, end);
    evict();
    fetch(offset, ahead);
    if (!fetch(offset, upto)) return Lines{};
    RS_RETURN_IF_ERROR(status_);
    if (find_newline(offset, upto) - offset > max_line_bytes)
      return line_too_long(absl::StrCat(target_.name, ", byte ", offset), max_line_bytes);
    copy(offset, upto, buffer);
    const size_t whole =
        records != nullptr ? records->complete_bytes(*buffer, quiet && upto == end) : buffer->rfind('\n') + 1;
    if (whole == 0 && buffer->size() > max_line_bytes + Multiline::kHeadBytes)
      return record_too_long(absl::StrCat(target_.name, ", byte ", offset), max_line_bytes);
    if (whole > 0 || upto == end) return Lines{true, std::string_view(*buffer).substr(0, whole)};
  }
}
}  // namespace rs
