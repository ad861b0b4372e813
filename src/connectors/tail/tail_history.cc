#include "connectors/tail/tail_history.h"

#include <algorithm>
#include <deque>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/fields.h"
#include "base/hash.h"
#include "connectors/tail/closed_files.h"
#include "connectors/tail/content.h"
#include "connectors/tail/followed_file.h"

namespace rs {
namespace {
constexpr std::string_view kHistoryConfigMark = "THC1", kHistoryPositionMark = "THP1";
constexpr int kMostHistorySearches = 5;  // A rotation that is under way makes a search fail.

// Split::file is an index into the files of all logs, which are in the order in which they were written.
class TailHistory final : public Source {
 public:
  TailHistory(const SourceContext& context, std::vector<LogMark> logs)
      : context_(context), multiline_(Multiline::of(context.graph.source.multiline)), logs_(std::move(logs)) {
    for (const LogMark& log : logs_)
      for (const TailMark& mark : log.files) files_.push_back({log, mark, mark.first_line()});
  }

  SourceTraits traits() const override { return {.sequential = true}; }

  Status restore(std::span<const LoggedSource> records) override {
    if (records.empty()) return Ok();
    const std::string_view position = records.back().record.position;
    std::vector<uint64_t> offsets;
    if (!position.starts_with(kHistoryPositionMark) ||
        !read_fields(position.substr(kHistoryPositionMark.size()), &offsets) || offsets.size() != files_.size())
      return make_error(ErrorId::kStateDamaged, "could not read the saved position in the history of a log");
    for (size_t i = 0; i < files_.size(); ++i) files_[i].next = offsets[i];
    return Ok();
  }

  std::string position() override {
    std::vector<uint64_t> offsets;
    for (const File& file : files_) offsets.push_back(file.next);
    return std::string(kHistoryPositionMark) + write_fields(offsets);
  }

  StatusOr<Offer> poll(const Demand& demand) override {
    for (std::optional<uint32_t> number = next_file(demand); number; number = next_file(demand)) {
      File& file = files_[*number];
      const StatusOr<std::string_view> whole = peek(&file);
      if (absl::IsUnavailable(whole.status())) return Offer{.kind = Offer::Kind::kRetry};
      RS_RETURN_IF_ERROR(whole.status());
      if (whole->empty()) continue;
      const std::string_view lines = first_lines(joined(*whole), demand.lines);
      const uint64_t begin = file.next;
      file.next = std::min(begin + lines.size(), file.mark.read);
      return Offer{Offer::Kind::kSplit, *number, begin, file.next, lines};
    }
    return Offer{.kind = Offer::Kind::kEnd};
  }

  Status read(const Split& split, Purpose /*purpose*/, const Lines& lines) override {
    File& file = files_.at(split.file);
    StatusOr<std::string> text = files_moved();
    for (int searches = 0; absl::IsUnavailable(text.status()) && searches < kMostHistorySearches; ++searches) {
      const Status found = file.open && searches == 0 ? Ok() : find(&file);
      text = !found.ok() ? found : file.open ? file.open->read_again(split.begin, split.end) : std::string();
    }
    RS_RETURN_IF_ERROR(text.status());
    return text->empty() ? Ok() : lines(split.begin, joined(*text));
  }

  // A file stays open until then, because a replay may need it after it has been deleted.
  void acknowledge(const Split& split) override {
    if (File& file = files_.at(split.file); split.end >= file.mark.read) file.open.reset();
  }

  uint64_t partition_of(const Split& split) override { return hash64(name(split.file)); }
  const std::string& name(uint32_t file) override { return files_.at(file).log.name; }
  std::string place(const Split& split, const Fault& fault) override {
    std::optional<FollowedFile>& open = files_.at(split.file).open;
    if (!open || !fault.offset) return Source::place(split, fault);
    const StatusOr<uint64_t> line = open->line_number(*fault.offset);
    return line.ok() ? absl::StrCat(open->mark.path, ":", *line) : Source::place(split, fault);
  }

 private:
  struct File {
    const LogMark& log;
    const TailMark& mark;
    uint64_t next = 0;  // The offset of the next split.
    std::optional<FollowedFile> open = {};
  };

  // Of the first unread files of the logs, it takes the one whose log has the lowest watermark.
  std::optional<uint32_t> next_file(const Demand& demand) const {
    std::optional<std::pair<int64_t, uint32_t>> best;
    const LogMark* seen = nullptr;
    for (uint32_t number = 0; number < files_.size(); ++number) {
      const File& file = files_[number];
      if (file.next >= file.mark.read || std::exchange(seen, &file.log) == &file.log) continue;
      if (!demand.watermark_of) return number;
      const std::pair rank(demand.watermark_of(0, hash64(file.log.name)), number);
      best = std::min(best.value_or(rank), rank);
    }
    return best ? std::optional(best->second) : std::nullopt;
  }

  StatusOr<std::optional<FoundFile>> search(const File& file) const {
    if (StatusOr<std::unique_ptr<io::File>> named = context_.directory->open(file.log.name, io::OpenMode::kRead);
        named.ok() && compare_with_mark(**named, file.mark).value_or(Likeness::kOther) == Likeness::kSame) {
      RS_ASSIGN_OR_RETURN(stat, (*named)->stat());
      return FoundFile{.path = file.log.name, .stat = stat, .text = *std::move(named)};
    }
    const LogSearch::IsOpen is_open = [](const io::FileStat&) { return false; };
    return LogSearch(file.log, context_.directory, is_open).find(file.mark);
  }

  // Leaves the file closed if it is gone.
  Status find(File* file) const {
    file->open.reset();
    RS_ASSIGN_OR_RETURN(found, search(*file));
    return found ? file->open.emplace(file->mark).attach(*std::move(found), context_.clock->now_ns()) : Ok();
  }

  // Returns the lines from file->next on. If there are none, it moves that offset to the end of the file. An open file
  // may have been truncated after a copy of it was made, so it is searched for once more.
  StatusOr<std::string_view> peek(File* file) {
    for (bool is_fresh = false; !is_fresh;) {
      is_fresh = !file->open;
      if (is_fresh) RS_RETURN_IF_ERROR(find(file));
      if (!file->open) break;
      TailMark& mark = file->open->mark;
      mark.read = file->next;
      mark.anchor_bytes = 0;
      const StatusOr<std::string_view> lines = file->open->peek({.finish = true,
                                                                 .max_line_bytes = context_.graph.read_line_bytes,
                                                                 .records = multiline_.get(),
                                                                 .quiet = true},
                                                                &buffer_);
      if (absl::IsOutOfRange(lines.status())) return line_too_long(mark.path, context_.graph.read_line_bytes);
      RS_RETURN_IF_ERROR(lines.status());
      file->next = std::min(mark.read, file->mark.read);  // It skips a run of NULs.
      if (file->next == file->mark.read) return "";
      if (!lines->empty()) return up_to(*lines, file->mark.read - file->next);
      file->open.reset();
    }
    context_.note(absl::StrCat("a backfill lacks ", file->mark.read - file->next, " bytes of ", file->log.name,
                               ", which have been rotated away, truncated or changed"));
    file->next = file->mark.read;
    return "";
  }

  // The job may have taken an unfinished line as it was, when its file was rotated.
  std::string_view up_to(std::string_view lines, uint64_t bytes) {
    if (lines.size() <= bytes || lines[bytes - 1] == '\n') return lines.substr(0, bytes);
    buffer_[bytes] = '\n';
    return {buffer_.data(), bytes + 1};
  }

  std::string_view joined(std::string_view lines) {
    if (!multiline_) return lines;
    joined_ = lines;
    multiline_->join(joined_, true);
    return joined_;
  }

  const SourceContext context_;
  const std::unique_ptr<const Multiline> multiline_;
  const std::vector<LogMark> logs_;
  std::deque<File> files_;
  std::string buffer_, joined_;
};
}  // namespace

// The file after a continued one is a copy of it, and so has all its lines.
std::string tail_history_config(std::vector<LogMark> logs) {
  for (LogMark& log : logs)
    std::erase_if(log.files, [](const TailMark& mark) {
      return !was_followed(mark) || mark.read <= mark.first_line() || mark.stage == TailMark::Stage::kContinued;
    });
  return std::string(kHistoryConfigMark) + encode_tail_position({.whole = true, .logs = std::move(logs)});
}

std::unique_ptr<Source> open_tail_history(const SourceContext& context) {
  const std::string_view config = context.graph.source.config;
  if (!config.starts_with(kHistoryConfigMark)) return nullptr;
  const TailPosition position = decode_tail_position(config.substr(kHistoryConfigMark.size())).value_or(TailPosition());
  return std::make_unique<TailHistory>(context, position.record.value_or(TailRecord()).logs);
}
}  // namespace rs
