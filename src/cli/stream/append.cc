// `rainstorm stream append`: commits the lines of its input as they come, as a temporary writer.
#include <memory>
#include <span>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "cli/format.h"
#include "cli/json.h"
#include "cli/stream/session.h"
#include "codecs/packed_file.h"
#include "storage/partitions.h"
#include "streams/journal.h"
#include "streams/parts.h"

namespace rs {
namespace {
class StreamAppender {
 public:
  explicit StreamAppender(StreamSession* session)
      : session_(*session),
        command_(session->command()),
        backend_(session->client().backend()),
        target_{.name = command_.words[0]} {}

  Status run(const std::function<bool()>& interrupted) {
    RS_RETURN_IF_ERROR(open_input());
    RS_ASSIGN_OR_RETURN(info, session_.call<storage::Info>(storage::Stat{target_}));
    const std::vector<storage::Partition> partitions = storage::partitions_of(target_, info);
    const auto producer = command_.given.find("--producer");
    const std::string key = producer == command_.given.end() ? absl::StrCat(backend_.random()) : producer->second;
    target_ = partitions[storage::partition_for(key, partitions.size())].target;
    session_.be_patient();
    Status status;
    while (status.ok() && input_ != nullptr) status = pass_on(interrupted);
    if (status.ok()) {
      report();
      return status;
    }
    if (absl::IsCancelled(status)) {
      session_.warn(absl::StrCat("interrupted; committed: ", committed_text(), doubt_text("; in doubt: ")));
      return status;
    }
    ErrorReport error = report_of(status);
    error.details.emplace_back("committed", committed_text());
    if (doubtful_lines_ > 0) error.details.emplace_back("in doubt", doubt_text(""));
    return make_error(error.row->id, error.message, error.details);
  }

 private:
  Status unreadable(const Status& why) const {
    RS_CHECK(!why.ok(), "only a failed open or read is reported");
    if (error_id(why) == ErrorId::kInputKind)  // Its advice is meant for `run`.
      return make_error(
          ErrorId::kInputKind, report_of(why).message,
          {{"next", "convert it to plain text, and pipe that into rainstorm stream append " + command_.words[0]}});
    if (error_id(why)) return why;
    const ErrorId id = absl::IsNotFound(why)           ? ErrorId::kNoInput
                       : absl::IsPermissionDenied(why) ? ErrorId::kInputDenied
                                                       : ErrorId::kInputUnread;
    return make_error(id, "could not read " + input_name_ + ": " + std::string(why.message()));
  }

  Status open_input() {
    if (command_.words.size() == 1 || command_.words[1] == "-") {
      input_ = as_text(backend_.std_in(), input_name_);
      return Ok();
    }
    input_name_ = command_.words[1];
    const std::string path =
        input_name_.starts_with('/') ? input_name_ : session_.console().working_directory + "/" + input_name_;
    const io::FileStat::Type type = backend_.directory->stat(path).value_or(io::FileStat()).type;
    if (type == io::FileStat::Type::kDirectory) return make_error(ErrorId::kInputKind, input_name_ + " is a directory");
    StatusOr<std::unique_ptr<io::File>> file = backend_.directory->open(path, io::OpenMode::kRead);
    if (!file.ok()) return unreadable(file.status());
    input_ = type == io::FileStat::Type::kRegular ? as_text(*std::move(file), input_name_) : *std::move(file);
    return Ok();
  }

  // Commits the whole lines that have arrived. After an interrupt an unfinished line is dropped.
  Status pass_on(const std::function<bool()>& interrupted) {
    constexpr int64_t kWaitMs = 100;
    const size_t searched = buffer_.size();
    RS_RETURN_IF_ERROR(fill());
    const bool stops = interrupted();
    if (input_ == nullptr && !stops && !buffer_.empty() && !buffer_.ends_with('\n')) buffer_ += '\n';
    const size_t newline = std::string_view(buffer_).substr(searched).rfind('\n');
    if (newline != std::string_view::npos) {
      RS_RETURN_IF_ERROR(commit(std::string_view(buffer_).substr(0, searched + newline + 1)));
      buffer_.erase(0, searched + newline + 1);
      if (input_ != nullptr && !stops) pause_after(searched + newline + 1);
    }
    if (stops) return absl::CancelledError("interrupted");
    if (buffer_.size() > storage::kMaxAppendBytes) return streams::append_too_large();
    if (input_ != nullptr && newline == std::string_view::npos) input_->await_data(kWaitMs);
    return Ok();
  }

  // Each append costs three syncs, so a steady trickle is collected for a moment. The first few lines after a quiet
  // time are not delayed.
  void pause_after(size_t bytes) {
    constexpr int64_t kPauseMs = 100, kWaivedPauses = 8, kWorthwhileBytes = 16384;
    const int64_t now_ms = backend_.now_ms(), missing = kWorthwhileBytes - static_cast<int64_t>(bytes);
    if (missing <= 0) return;
    paused_until_ms_ =
        std::max(paused_until_ms_, now_ms - kWaivedPauses * kPauseMs) + kPauseMs * missing / kWorthwhileBytes;
    if (paused_until_ms_ > now_ms) backend_.nap(paused_until_ms_ - now_ms);
  }

  // Reads about one request's worth, or until the input pauses. A producer that has just filled its pipe gets a
  // millisecond to fill it again, so that it is not limited to one pipeful per commit.
  Status fill() {
    constexpr size_t kPipefulBytes = size_t{32} << 10;
    size_t room = storage::kMaxTextBytes - buffer_.size() % storage::kMaxTextBytes;
    for (size_t burst = 0; room > 0 && input_ != nullptr;) {
      const StatusOr<io::ReadResult> got = input_->read(offset_, std::span(piece_).first(room));
      if (!got.ok()) return unreadable(got.status());
      if (got->kind == io::ReadResult::Kind::kEof) input_ = nullptr;
      if (got->kind == io::ReadResult::Kind::kWait) {
        if (std::exchange(burst, 0) < kPipefulBytes) break;
        input_->await_data(1);
      }
      RS_CHECK(got->size <= room, "a read stays within its buffer");
      buffer_.append(piece_, 0, got->size);
      offset_ += got->size;
      burst += got->size;
      room -= got->size;
    }
    return Ok();
  }

  // A stream forgets a temporary writer after a day, so a long silence is followed by a new one.
  Status open_writer_if_needed() {
    constexpr int64_t kRenewMs = int64_t{3600} * 1000;
    if (writer_.id != Uuid() && backend_.now_ms() - active_ms_ < kRenewMs) return Ok();
    writer_ = {session_.new_id(), 1};
    sequence_ = 0;
    const auto producer = command_.given.find("--producer");
    const std::string label = producer == command_.given.end() ? "stream append" : producer->second;
    const storage::OpenWriter open{target_, writer_, label.substr(0, storage::kMaxLabelBytes), true};
    return session_.call<storage::WriterState>(open).status();
  }

  Status commit(std::string_view text) {
    using Outcome = storage::Appended::Outcome;
    RS_CHECK(text.ends_with('\n'), "only whole lines are appended");
    RS_RETURN_IF_ERROR(open_writer_if_needed());
    active_ms_ = backend_.now_ms();
    ++sequence_;
    for (uint32_t part = 0;;) {
      const std::string_view rest = text.substr(part * storage::kMaxTextBytes);
      const bool last = rest.size() <= storage::kMaxTextBytes;
      if (last) doubtful_lines_ = streams::count_lines(text);
      const storage::Append append{
          target_, writer_, sequence_, {}, part, last, std::string(rest.substr(0, storage::kMaxTextBytes))};
      RS_ASSIGN_OR_RETURN(answer, session_.call<storage::Appended>(append));
      if (answer.outcome == Outcome::kCommitted) break;
      part = answer.outcome == Outcome::kStaged && !last ? part + 1 : 0;
    }
    lines_ += std::exchange(doubtful_lines_, 0);
    bytes_ += text.size();
    return Ok();
  }

  std::string committed_text() const {
    if (lines_ == 0) return "nothing";
    return absl::StrCat("the first ", count_of(lines_, "line", "lines"), " (", count_of(bytes_, "byte", "bytes"),
                        ") of ", input_name_);
  }

  std::string doubt_text(const char* before) const {
    if (doubtful_lines_ == 0) return "";
    return absl::StrCat(before, "the next ", count_of(doubtful_lines_, "line", "lines"), ", all or none");
  }

  void report() const {
    const Console& console = session_.console();
    if (command_.json)
      return console.out(
          JsonObject().text("name", command_.words[0]).number("lines", lines_).number("bytes", bytes_).str() + "\n");
    if (!command_.quiet)
      console.out(absl::StrCat("appended ", count_of(lines_, "line", "lines"), " to ", command_.words[0], ": ",
                               count_of(bytes_, "byte", "bytes"), "\n"));
  }

  StreamSession& session_;
  const ClientCommand& command_;
  const ClientBackend& backend_;
  storage::Target target_;
  std::string input_name_ = "standard input";
  std::unique_ptr<io::File> input_;  // Null after its end.
  uint64_t offset_ = 0;
  std::string buffer_;  // Between two passes it holds no newline.
  std::string piece_ = std::string(storage::kMaxTextBytes, '\0');
  storage::WriterId writer_;
  uint64_t sequence_ = 0;
  int64_t active_ms_ = 0;
  int64_t paused_until_ms_ = 0;
  uint64_t lines_ = 0, bytes_ = 0, doubtful_lines_ = 0;
};
}  // namespace

// The first interrupt stops the reading, and lets the lines that were read commit. The second one ends the command.
Status append_to_stream(StreamSession* session, const std::function<bool()>& cancelled) {
  const std::function<int()>& interrupts = session->client().backend().interrupts;
  const int before = interrupts();
  session->client().set_cancelled([&interrupts, before] { return interrupts() > before + 1; });
  return StreamAppender(session).run([&] { return interrupts() > before || (cancelled && cancelled()); });
}
}  // namespace rs
