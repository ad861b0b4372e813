// S7: the requests that read a stream.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "storage/start.h"
#include "streams/stream.h"

namespace rs::streams {
const Bounds& Stream::oldest_bounds() const {
  if (!archive_.segments().empty()) return archive_.segments().front().bounds;
  const auto found = std::ranges::find_if(journals_, [](const Journal& j) { return j.bounds().bytes() > 0; });
  return (found == journals_.end() ? journals_.back() : *found).bounds();
}

storage::Range Stream::range() const {
  const storage::Retention& retention = committed_.retention;
  const uint64_t first = oldest_bounds().first, end = committed_.end;
  RS_CHECK(first <= end, "only committed lines are deleted");
  uint64_t expiring = first;
  if (retention.bytes > 0) expiring = std::max(expiring, end - std::min(end, retention.bytes / 4 * 3));
  if (retention.age_ns > 0) {
    const int64_t before_ns = deps_.clock.wall_ns() - retention.age_ns / 4 * 3;
    const std::deque<Segment>& segments = archive_.segments();
    const auto young =
        std::ranges::partition_point(segments, [&](const Segment& s) { return s.bounds.newest_ns < before_ns; });
    if (young != segments.begin()) expiring = std::max(expiring, std::prev(young)->bounds.end);
  }
  return {first, end, expiring};
}

storage::Info Stream::info() const {
  storage::Info info{.id = identity_.id,
                     .range = range(),
                     .retention = committed_.retention,
                     .first_line = oldest_bounds().first_line,
                     .end_line = committed_.end_line,
                     .offset_at_time = committed_.end};
  if (info.range.first < info.range.end) {
    info.oldest_ns = oldest_bounds().oldest_ns;
    info.newest_ns = committed_.newest_ns;
  }
  if (partitions_ > 1) info.partitions.resize(partitions_);
  return info;
}

void Stream::stat(const storage::Stat& request, const Responder& to) {
  storage::Info facts = info();
  if (request.with_writers) facts.writers = ledger_->partitions();
  if (!request.time_ns) return to.answer(std::move(facts));
  const int64_t time_ns = *request.time_ns + (*request.time_ns < 0 ? deps_.clock.wall_ns() : 0);
  const std::deque<Segment>& segments = archive_.segments();
  const auto segment =
      std::ranges::partition_point(segments, [&](const Segment& s) { return s.bounds.newest_ns < time_ns; });
  if (segment == segments.end()) {
    for (const Journal& journal : journals_)
      facts.offset_at_time = std::min(facts.offset_at_time, journal.index().offset_at(time_ns).value_or(UINT64_MAX));
    return to.answer(std::move(facts));
  }
  const Bounds bounds = segment->bounds;
  facts.offset_at_time = bounds.first;
  if (bounds.oldest_ns >= time_ns) return to.answer(std::move(facts));
  load_index(*segment, to, [=](const Index& index) mutable {
    facts.offset_at_time = std::clamp(index.offset_at(time_ns).value_or(bounds.end), bounds.first, bounds.end);
    to.answer(std::move(facts));
  });
}

// If the index cannot be read, this answers the request itself.
void Stream::load_index(const Segment& segment, const Responder& to, std::function<void(const Index&)> loaded) {
  files_.read(
      segment.file, segment.bounds.bytes(), UINT64_MAX,
      [this, to, loaded = std::move(loaded)](const StatusOr<std::string>& bytes) {
        if (!bytes.ok()) {
          fail(bytes.status());
          return to.moved();
        }
        if (const std::optional<Index> index = decode_index(*bytes)) return loaded(*index);
        to.answer(make_error(ErrorId::kStreamDamaged, "an index of the stream " + identity_.name + " is malformed"));
      });
}

// A page holds the runs of one segment or journal.
void Stream::read_index(uint64_t offset, bool with_details, const Responder& to) {
  storage::IndexPage page{.range = range(), .shippers = shippers_.list(deps_.clock.now_ns())};
  if (with_details) shippers_.add_details(deps_.clock.now_ns(), &page);
  if (offset < page.range.first || offset >= page.range.end) return to.answer(std::move(page));
  const std::deque<Segment>& segments = archive_.segments();
  const auto segment = std::ranges::partition_point(segments, [&](const Segment& s) { return s.bounds.end <= offset; });
  if (segment != segments.end()) {
    return load_index(*segment, to, [=, end = segment->bounds.end](const Index& index) mutable {
      index.fill_page(offset, end, &page);
      if (!with_details) page.watermarks_ns.clear();
      to.answer(std::move(page));
    });
  }
  const auto journal = std::ranges::find_if(journals_, [&](const Journal& j) { return j.bounds().end > offset; });
  RS_CHECK(journal != journals_.end(), "the journals cover everything after the segments");
  journal->index().fill_page(offset, std::min(journal->bounds().end, committed_.end), &page);
  if (!with_details) page.watermarks_ns.clear();
  to.answer(std::move(page));
}

void Stream::read(const storage::Read& request, const Responder& to) {
  const uint64_t first = oldest_bounds().first, end = committed_.end;
  if (request.offset < first)
    return to.answer(
        make_error(ErrorId::kStreamExpired,
                   absl::StrCat("retention has deleted the bytes from offset ", request.offset, " to ", first,
                                " of the stream ", identity_.name),
                   {{"name", identity_.name}, {"retention", storage::retention_text(committed_.retention)}}));
  if (request.offset >= end && !to.confirmed) return to.ask_for_confirmation();
  if (request.offset > end)
    return to.answer(make_error(ErrorId::kApiRequest, absl::StrCat("the stream ", identity_.name, " ends at offset ",
                                                                   end, ", before ", request.offset)));
  if (request.offset < journals_.front().bounds().first) return read_segment(request, to);
  const size_t length = std::min<uint64_t>(request.length, end - request.offset);
  std::string text;
  text.reserve(length);
  for (const Journal& journal : journals_)
    if (text.size() < length) journal.read(request.offset + text.size(), length - text.size(), &text);
  RS_CHECK(text.size() == length, "the journals cover everything after the segments");
  to.answer(storage::Bytes{std::move(text)});
}

// The client reads the bytes itself, from its own replica if it has one.
void Stream::read_segment(const storage::Read& request, const Responder& to) {
  const std::deque<Segment>& segments = archive_.segments();
  const auto segment =
      std::ranges::partition_point(segments, [&](const Segment& s) { return s.bounds.end <= request.offset; });
  RS_CHECK(segment != segments.end() && segment->bounds.first <= request.offset, "segments leave no gap");
  if (files_.table().is_deleted(segment->file)) {
    fail(absl::NotFoundError("a segment was deleted by another node"));
    return to.moved();
  }
  to.done({.kind = hydfs::Reply::Kind::kFiles,
           .index = files_.commit(),
           .offset = request.offset - segment->bounds.first,
           .size = std::min<uint64_t>(request.length, segment->bounds.end - request.offset),
           .files = {{.id = segment->file}}});
}

int64_t Stream::answer_watches() {
  int64_t next_ns = kNever;
  std::erase_if(watches_, [&](const Watch& watch) {
    if (committed_.end <= watch.end && deps_.clock.now_ns() < watch.until_ns) {
      next_ns = std::min(next_ns, watch.until_ns);
      return false;
    }
    if (committed_.end < watch.end && !watch.to.confirmed) {
      watch.to.ask_for_confirmation();  // The reader has seen more than this node has.
    } else if (watch.wants_index) {
      read_index(watch.end, watch.with_details, watch.to);
    } else {
      watch.to.answer(range());
    }
    return true;
  });
  return next_ns;
}
}  // namespace rs::streams
