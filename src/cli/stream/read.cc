// `rainstorm stream cat` and `tail`. Both print whole lines only.
#include <algorithm>
#include <charconv>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "cli/format.h"
#include "cli/stream/session.h"
#include "storage/start.h"

namespace rs {
namespace {
class StreamPrinter {
 public:
  explicit StreamPrinter(StreamSession* session)
      : session_(*session),
        command_(session->command()),
        console_(session->console()),
        target_{.name = command_.words[0]} {}

  Status cat() {
    const auto from = command_.given.find("--from");
    RS_ASSIGN_OR_RETURN(start, storage::parse_start(from == command_.given.end() ? "oldest" : from->second));
    for (;;) {
      RS_ASSIGN_OR_RETURN(info, stat(start.owner_time_ns()));
      const uint64_t first = start.offset_in(info);
      offset_ = first;
      Status printed = print_until(info.range.end);
      // If retention takes the first line before it is read, the stream simply begins later.
      if (error_id(printed) != ErrorId::kStreamExpired || offset_ != first) return printed;
    }
  }

  Status tail() {
    RS_ASSIGN_OR_RETURN(lines, wanted_lines());
    RS_ASSIGN_OR_RETURN(info, stat());
    RS_ASSIGN_OR_RETURN(start, start_of_last(lines, info));
    offset_ = start;
    for (uint64_t end = info.range.end;;) {
      const Status printed = print_until(end);
      if (error_id(printed) == ErrorId::kStreamExpired) {
        RS_RETURN_IF_ERROR(skip_deleted());
        continue;
      }
      if (!printed.ok() || command_.given.contains("--no-follow") || console_.reader_left() || console_.out_fault())
        return printed;
      RS_ASSIGN_OR_RETURN(range, session_.call<storage::Range>(storage::WatchStream{target_, offset_}));
      end = range.end;
    }
  }

 private:
  StatusOr<storage::Info> stat(std::optional<int64_t> time_ns = {}) {
    RS_ASSIGN_OR_RETURN(info, session_.call<storage::Info>(storage::Stat{target_, time_ns}));
    target_.id = info.id;
    session_.be_patient();
    return std::move(info);
  }

  StatusOr<std::string> read(uint64_t offset, uint64_t end) {
    RS_CHECK(offset < end, "something is read");
    const auto length = static_cast<uint32_t>(std::min<uint64_t>(end - offset, storage::kMaxTextBytes));
    RS_ASSIGN_OR_RETURN(bytes, session_.call<storage::Bytes>(storage::Read{target_, offset, length}));
    if (bytes.text.empty()) return make_error(ErrorId::kApiAnswer, "the stream ends before its reported end");
    return std::move(bytes.text);
  }

  StatusOr<uint64_t> wanted_lines() const {
    const std::string& text = command_.lines;
    uint64_t lines = 10;
    const auto parsed = std::from_chars(text.data(), text.data() + text.size(), lines);
    if (!command_.given.contains("--lines") || (parsed.ec == std::errc() && parsed.ptr == text.data() + text.size()))
      return lines;
    return make_error(ErrorId::kBadValue, "--lines " + text + ": not a number", {{"next", "-n 100"}});
  }

  // Searches backward for the newline before the last `lines` lines.
  StatusOr<uint64_t> start_of_last(uint64_t lines, const storage::Info& info) {
    constexpr uint64_t kWindowBytes = uint64_t{256} << 10;
    const uint64_t first = info.range.first;
    if (lines == 0) return info.range.end;
    if (lines >= info.end_line - info.first_line) return first;
    for (uint64_t end = info.range.end; end > first;) {
      const uint64_t from = end - std::min(end - first, kWindowBytes);
      std::string window;
      while (from + window.size() < end) {
        const StatusOr<std::string> more = read(from + window.size(), end);
        if (error_id(more.status()) == ErrorId::kStreamExpired) return first;  // Printing reports the gap.
        RS_RETURN_IF_ERROR(more.status());
        window += *more;
      }
      for (size_t at = window.size(); at > 0; --at)
        if (window[at - 1] == '\n' && lines-- == 0) return from + at;
      end = from;
    }
    return first;
  }

  Status print_until(uint64_t end) {
    while (offset_ < end && !console_.out_fault()) {
      RS_ASSIGN_OR_RETURN(text, read(offset_, end));
      offset_ += text.size();
      const size_t whole = text.rfind('\n') + 1;  // Zero if there is no newline.
      if (whole > 0) {
        console_.out(std::exchange(unfinished_, ""));
        console_.out(std::string_view(text).substr(0, whole));
      }
      unfinished_.append(text, whole);
    }
    return Ok();
  }

  Status skip_deleted() {
    RS_ASSIGN_OR_RETURN(info, stat());
    if (info.range.first <= offset_) return Ok();
    const uint64_t from = offset_ - std::exchange(unfinished_, "").size();
    offset_ = info.range.first;
    session_.warn(absl::StrCat("retention deleted ", count_of(offset_ - from, "byte", "bytes"), " of ", target_.name,
                               " before they were read (offsets ", from, " to ", offset_, "); continuing at line ",
                               grouped(info.first_line + 1)));
    return Ok();
  }

  StreamSession& session_;
  const ClientCommand& command_;
  const Console& console_;
  storage::Target target_;
  uint64_t offset_ = 0;     // Of the next read.
  std::string unfinished_;  // The bytes before offset_ that are not printed yet.
};
}  // namespace

Status print_stream(StreamSession* session) {
  StreamPrinter printer(session);
  return session->command().kind == ClientCommand::Kind::kStreamCat ? printer.cat() : printer.tail();
}
}  // namespace rs
