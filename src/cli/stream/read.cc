// `rainstorm stream cat` and `tail`. Both print whole lines only.
#include <algorithm>
#include <charconv>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "cli/format.h"
#include "cli/stream/session.h"
#include "storage/partitions.h"
#include "storage/start.h"

namespace rs {
namespace {
// Prints the lines of one partition.
class PartitionPrinter {
 public:
  PartitionPrinter(StreamSession* session, storage::Target target)
      : session_(*session), command_(session->command()), console_(session->console()), target_(std::move(target)) {}

  Status cat(const storage::Start& start, storage::Info info) {
    for (;;) {
      const uint64_t first = start.offset_in(info);
      offset_ = first;
      Status printed = print_until(info.range.end);
      // If retention takes the first line before it is read, the stream simply begins later.
      if (error_id(printed) != ErrorId::kStreamExpired || offset_ != first) return printed;
      RS_ASSIGN_OR_RETURN(later, stat(start.owner_time_ns()));
      info = std::move(later);
    }
  }

  Status tail(const storage::Info& info) {
    RS_ASSIGN_OR_RETURN(lines, wanted_lines());
    RS_ASSIGN_OR_RETURN(start, start_of_last(lines, info));
    offset_ = start;
    return print_retained(info.range.end);
  }

  Status print_retained(uint64_t end) {
    for (;;) {
      Status printed = print_until(end);
      if (error_id(printed) != ErrorId::kStreamExpired) return printed;
      RS_RETURN_IF_ERROR(skip_deleted());
    }
  }

  Status await_lines() {
    RS_ASSIGN_OR_RETURN(range, session_.call<storage::Range>(storage::WatchStream{target_, offset_}));
    return print_retained(range.end);
  }

 private:
  StatusOr<storage::Info> stat(std::optional<int64_t> time_ns = {}) {
    return session_.call<storage::Info>(storage::Stat{target_, time_ns});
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
    session_.warn(absl::StrCat("retention deleted ", count_of(offset_ - from, "byte", "bytes"), " of ",
                               std::string(storage::shown_name(target_.name)), " before they were read (offsets ", from,
                               " to ", offset_, "); continuing at line ", grouped(info.first_line + 1)));
    return Ok();
  }

  StreamSession& session_;
  const ClientCommand& command_;
  const Console& console_;
  const storage::Target target_;
  uint64_t offset_ = 0;     // Of the next read.
  std::string unfinished_;  // The bytes before offset_ that are not printed yet.
};

// A command waits for one request at a time, so it cannot watch several partitions.
Status poll_partitions(StreamSession* session, const storage::Target& stream, std::vector<PartitionPrinter>* printers) {
  constexpr int64_t kPollMs = 200;
  const ApiClient& client = session->client();
  if (client.cancelled() && client.cancelled()()) return absl::CancelledError("cancelled");
  client.backend().nap(kPollMs);
  RS_ASSIGN_OR_RETURN(info, session->call<storage::Info>(storage::Stat{stream}));
  for (size_t i = 0; i < std::min(info.partitions.size(), printers->size()); ++i)
    RS_RETURN_IF_ERROR((*printers)[i].print_retained(info.partitions[i].end));
  return Ok();
}
}  // namespace

Status print_stream(StreamSession* session) {
  const ClientCommand& command = session->command();
  const bool is_cat = command.kind == ClientCommand::Kind::kStreamCat;
  const auto from = command.given.find("--from");
  RS_ASSIGN_OR_RETURN(start, storage::parse_start(from == command.given.end() ? "oldest" : from->second));
  storage::Target stream{.name = command.words[0]};
  RS_ASSIGN_OR_RETURN(whole, session->call<storage::Info>(storage::Stat{stream, start.owner_time_ns()}));
  stream.id = whole.id;
  session->be_patient();
  std::vector<PartitionPrinter> printers;
  for (const auto& [target, info] : storage::partitions_of(stream, whole)) {
    PartitionPrinter& printer = printers.emplace_back(session, target);
    RS_RETURN_IF_ERROR(is_cat ? printer.cat(start, info) : printer.tail(info));
  }
  if (is_cat || command.given.contains("--no-follow")) return Ok();
  while (!session->console().reader_left() && !session->console().out_fault())
    RS_RETURN_IF_ERROR(printers.size() == 1 ? printers[0].await_lines() : poll_partitions(session, stream, &printers));
  return Ok();
}
}  // namespace rs
