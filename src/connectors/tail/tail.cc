#include "connectors/tail/tail.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "base/variants.h"
#include "connectors/tail/closed_files.h"
#include "connectors/tail/content.h"
#include "connectors/tail/unseen_logs.h"
#include "io/file.h"

namespace rs {
namespace {
// The pauses grow with the number of logs, so that watching takes a small, fixed share of a core.
constexpr int64_t kLookNsPerLog = 200'000, kSearchNs = 200'000'000, kSearchNsPerPath = 1'000'000;
constexpr size_t kJoinsAtOnce = 64;
constexpr int kMatchedSearches = 3;        // One search can miss a file that is being renamed.
constexpr uint64_t kTextShare = 16;        // A record holds lines up to this fraction of a live epoch: 64 KiB.
constexpr size_t kClosedFilesPerMark = 5;  // So many fingerprints take the room of one log's mark.

using LogMarks = std::map<std::string, LogMark>;

// The entry of `logs` of which `path` is typically a rotated file.
template <class Map>
auto find_origin(Map& logs, const std::string& path) {
  return std::ranges::find_if(
      logs, [&](const auto& log) { return rotated_name(path, log.first).value_or(RotatedName{}).typical; });
}

// The logs at the job's first start. Rotated files that a pattern matches are read before their log.
LogMarks first_marks(std::vector<InputFile> files, bool skips_old_lines) {
  std::ranges::stable_sort(files, {}, [](const InputFile& file) { return file.path.size(); });
  LogMarks logs;
  std::set<std::tuple<uint64_t, uint32_t>> seen;
  for (const InputFile& file : files) {
    const io::FileStat& stat = file.at_start;
    if (!seen.emplace(stat.inode, file.head_crc).second) continue;  // A second name of the same file.
    const TailMark mark{.number = static_cast<uint32_t>(seen.size() - 1),
                        .path = file.path,
                        .inode = stat.inode,
                        .mtime_ns = stat.mtime_ns,
                        .head_bytes = file.head_bytes,
                        .head_crc = file.head_crc,
                        .size = file.head_bytes,
                        .skipped = skips_old_lines ? stat.size : 0};
    const auto origin = find_origin(logs, file.path);
    if (origin == logs.end()) {
      // A file that begins with NULs has no head. If it is rotated at once, its time has to count as new.
      const bool unknown = file.head_bytes == 0 && stat.size > 0;
      logs[file.path] = {.name = file.path, .floor_ns = stat.mtime_ns - unknown, .files = {mark}};
      continue;
    }
    const auto age = [&](const TailMark& one) { return FileAge{one.mtime_ns, rotated_name(one.path, origin->first)}; };
    std::vector<TailMark>& marks = origin->second.files;
    marks.insert(std::find_if(marks.begin(), marks.end() - 1,
                              [&](const TailMark& one) { return is_written_after(age(one), age(mark)); }),
                 mark);
  }
  return logs;
}

// Earlier versions followed one log, and recorded the files of an epoch's splits without positions.
void restore_former(const TailEpoch& epoch, LogMark* log) {
  for (TailMark mark : epoch.position.former_marks) {
    for (const Split& split : epoch.splits)
      if (split.file == mark.number) mark.read = mark.size = split.end;
    std::erase_if(log->files, [&](const TailMark& known) { return known.number == mark.number || known.read == 0; });
    for (TailMark& earlier : log->files) earlier.stage = TailMark::Stage::kSucceeded;
    log->floor_ns = mark.mtime_ns;
    log->files.push_back(std::move(mark));
  }
}

// A mark without closed files leaves them as an earlier record had them.
void update_mark(const LogMark& log, LogMark* known) {
  const auto is_closed = [](const TailMark& file) { return file.number == kClosedFile; };
  std::vector<TailMark> closed = std::move(known->files);
  *known = log;
  if (std::ranges::any_of(log.files, is_closed)) return;
  std::erase_if(closed, std::not_fn(is_closed));
  known->files.insert(known->files.begin(), closed.begin(), closed.end());
}

Status explain_file_limit(const Status& status) {
  if (!status.GetPayload(io::kOpenFileLimitPayload).has_value()) return status;
  return make_error(ErrorId::kIo,
                    absl::StrCat("following these logs exceeds the limit on open files: ", status.message()),
                    {{"next", "raise the hard limit (ulimit -Hn) or move finished logs away, then run the job again"}});
}

// The file that holds the splits of `file`: itself, or if it is gone, the copy that replaced it.
FollowedFile& holder_of(FollowedFile& file, FollowedLog& log) {
  if (file.text() || file.mark.stage != TailMark::Stage::kContinued) return file;
  for (FollowedFile& later : log.files())
    if (later.text() && later.mark.number > file.mark.number &&
        compare_with_mark(*later.text(), file.mark).value_or(Likeness::kOther) == Likeness::kSame)
      return later;
  return file;
}
}  // namespace

Status note_head(InputFile* file, io::Directory* directory) {
  const StatusOr<std::unique_ptr<io::File>> opened = directory->open(file->path, io::OpenMode::kRead);
  if (absl::IsNotFound(opened.status())) return Ok();  // It was rotated just now, and is found by its time.
  RS_RETURN_IF_ERROR(opened.status());
  RS_ASSIGN_OR_RETURN(stat, (*opened)->stat());
  RS_ASSIGN_OR_RETURN(head, read_range(**opened, 0, kHeadBytes));
  TailMark mark;
  extend_head(head, &mark);
  *file = {file->path, stat, mark.head_bytes, mark.head_crc};
  return Ok();
}

Status note_end(InputFile* file, io::Directory* directory) {
  const StatusOr<std::unique_ptr<io::File>> opened = directory->open(file->path, io::OpenMode::kRead);
  if (absl::IsNotFound(opened.status())) return Ok();
  RS_RETURN_IF_ERROR(opened.status());
  RS_ASSIGN_OR_RETURN(stat, (*opened)->stat());
  if (!is_same_inode(stat, file->at_start)) return Ok();  // It was rotated just now.
  RS_ASSIGN_OR_RETURN(size, size_of_text(**opened, file->at_start.size));
  file->at_start.size = size;
  return Ok();
}

std::string tail_config(const Settings& settings) {
  const auto until = settings.find("until"), from = settings.find("from");
  const std::string end = until != settings.end() ? until->second : "";
  if (from == settings.end() || from->second != kFromLatest) return end;
  return absl::StrCat(end, end.empty() ? "" : " ", from->second);
}

bool ends_when_idle(const Graph& graph) { return graph.source.config.starts_with(kUntilIdle); }

Tail::Tail(const Graph& graph, const std::vector<TailEpoch>& epochs, io::Directory* directory,
           std::function<void(const std::string&)> note)
    : graph_(graph), context_{directory, graph.read_line_bytes, std::move(note)} {
  context_.multiline = Multiline::of(graph.source.multiline);
  context_.has_table_records = context_.multiline && !check_multiline(graph.source.multiline).ok();
  context_.ends_when_idle = ends_when_idle(graph);
  const bool skips_old_lines = graph.source.config.ends_with(kFromLatest);
  for (const InputFile& file : graph.files)
    if (skips_old_lines && file.head_bytes == 0)
      context_.sizes_of_sparse_files[file.at_start.inode] = file.at_start.size;
  context_.is_open = [this](const io::FileStat& stat) {
    return std::ranges::any_of(logs_, [&](auto& log) {
      return std::ranges::any_of(log.second.files(), [&](const FollowedFile& file) { return file.is(stat); });
    });
  };
  LogMarks marks = first_marks(graph.files, skips_old_lines);
  for (const InputFile& file : graph.files) searched_ns_ = std::max(searched_ns_, file.at_start.mtime_ns);
  std::map<uint32_t, uint64_t> last_splits;
  for (const TailEpoch& epoch : epochs) {
    const std::optional<TailRecord>& record = epoch.position.record;
    for (const Split& split : epoch.splits) {
      last_splits[split.file] = split.number;
      next_split_ = split.number + 1;
      context_.next_number = std::max(context_.next_number, split.file + 1);
    }
    if (!record && !marks.empty()) restore_former(epoch, &marks.begin()->second);
    if (!record || broken(Variant::kTailFromStart)) continue;
    if (record->whole) marks.clear();
    for (const LogMark& log : record->logs) update_mark(log, &marks[log.name]);
    searched_ns_ = record->searched_ns;
    was_stopped_ = true;
    if (record->whole) abandoned_log_ = record->abandoned_log;
  }
  for (const auto& [name, mark] : marks) {
    for (FollowedFile& file : logs_.try_emplace(name, mark, &context_).first->second.files()) {
      context_.next_number = std::max(context_.next_number, file.mark.number + 1);
      if (last_splits.contains(file.mark.number)) file.last_split = last_splits[file.mark.number];
    }
  }
}

// All known files are claimed first. Otherwise one that was renamed to the name of another log would count as new.
Status Tail::look_at_logs() {
  peeked_ = nullptr;
  for (auto& [name, log] : logs_) RS_RETURN_IF_ERROR(log.locate());
  Status all;
  for (auto& [name, log] : logs_) {
    const Status looked = log.look();
    if (!absl::IsUnavailable(looked)) RS_RETURN_IF_ERROR(looked);
    all.Update(looked);
  }
  return all;
}

Status Tail::look(int64_t now_ns, int64_t wall_ns) {
  if (now_ns < next_look_ns_) return Ok();
  context_.now_ns = now_ns;
  next_look_ns_ = now_ns + (std::ssize(logs_) - 1) * kLookNsPerLog;
  Status status = look_at_logs();
  if (status.ok() && graph_.find_logs && now_ns >= next_search_ns_) status = search_for_logs(wall_ns);
  if (!status.ok()) return absl::IsUnavailable(status) ? Ok() : explain_file_limit(status);
  for (auto& [name, log] : logs_) {
    log.close_finished();
    log.look_for_late_lines();
  }
  // A survey lists a directory, so the logs take turns.
  const auto due = std::ranges::find_if(logs_, [](const auto& log) { return log.second.needs_survey(); });
  if (due != logs_.end()) due->second.survey();
  return Ok();
}

// A rotated file belongs to its log. But app-20261218.log beside app.log may be a log of its own: it joins if two
// searches in a row find it unclaimed.
StatusOr<bool> Tail::may_join(const std::string& path, const io::FileStat& stat,
                              const std::set<std::string>& suspects) {
  const auto origin = find_origin(logs_, path);
  if (origin != logs_.end() && !rotated_name(path, origin->first)->inside) return false;
  StatusOr<std::unique_ptr<io::File>> opened = context_.directory->open(path, io::OpenMode::kRead);
  if (!opened.ok()) return origin == logs_.end();
  const std::string target = (*opened)->path().value_or(path);
  if (std::ranges::any_of(logs_, [&](const auto& log) { return log.second.target() == target; })) return false;
  if (origin == logs_.end()) return true;
  FollowedFile file{TailMark{}};
  RS_RETURN_IF_ERROR(file.attach({.path = path, .stat = stat, .text = *std::move(opened)}, context_.now_ns));
  RS_ASSIGN_OR_RETURN(
      copy, file.is_blank() || origin->second.has_read(file) ? true : origin->second.is_copy_of_present(file));
  if (!copy) suspects_.insert(path);
  return !copy && suspects.contains(path);
}

// A copy under a name that is not a rotated one, such as app.log.bak, is a log of its own.
void Tail::warn_of_copy(FollowedLog& joined) {
  if (joined.files().empty() || !joined.files().back().text()) return;
  for (const auto& [name, log] : logs_) {
    if (&log == &joined || !log.starts_like(joined.files().back())) continue;
    context_.note(absl::StrCat(joined.name(), " starts with the same lines as a file of ", name,
                               "; reading it as a separate log, which repeats them"));
    return;
  }
}

// The job does not read these files, because it may have done so under a name that it has since forgotten.
void Tail::warn_of_unseen_logs() {
  for (const std::string& path : find_unseen_logs(graph_.find_logs, searched_ns_, context_.directory))
    if (!logs_.contains(path) && context_.note)
      context_.note(path +
                    " does not exist, but has rotated files that were written while the job was stopped; unless they "
                    "come from a log that the job follows, it has not read their lines");
  was_stopped_ = false;
}

Status Tail::search_for_logs(int64_t wall_ns) {
  if (was_stopped_) warn_of_unseen_logs();
  std::vector<std::string> paths = graph_.find_logs(*context_.directory);
  std::ranges::stable_sort(paths, {},
                           [](const std::string& path) { return path.size(); });  // Rotated names are longer.
  if (next_search_ns_ == 0 && logs_.empty() && paths.empty())
    context_.note("no file matches yet; logs are followed as they appear");
  next_search_ns_ = context_.now_ns + kSearchNs + std::ssize(paths) * kSearchNsPerPath;
  std::map<std::pair<uint64_t, uint64_t>, FollowedFile*> open;
  for (auto& [name, log] : logs_)
    for (FollowedFile& file : log.files())
      if (file.text()) open[{file.device(), file.mark.inode}] = &file;
  const size_t before = logs_.size();
  const std::set<std::string> suspects = std::exchange(suspects_, {});
  for (const std::string& path : paths) {
    const StatusOr<io::FileStat> stat = context_.directory->stat(path);
    if (!stat.ok() || stat->type != io::FileStat::Type::kRegular || without_compression(path) != path) continue;
    if (const auto held = open.find({stat->device, stat->inode}); held != open.end()) {
      held->second->matched = kMatchedSearches;
    } else if (!logs_.contains(path) && !context_.is_open(*stat)) {
      RS_ASSIGN_OR_RETURN(joins, may_join(path, *stat, suspects));
      if (!joins) continue;
      if (logs_.size() == before + kJoinsAtOnce) {  // Each lists its folder. Reading goes on in between.
        next_search_ns_ = context_.now_ns;
        return Ok();
      }
      const LogMark mark{.name = path, .floor_ns = searched_ns_};
      FollowedLog& log = logs_.try_emplace(path, mark, &context_).first->second;
      RS_RETURN_IF_ERROR(log.look());
      warn_of_copy(log);
      // A job that has never seen a log has recorded no time, so no rotated file is known to be older than the job.
      if (searched_ns_ == 0 && log.files().size() > 1)
        context_.note(path + " appeared while the job was stopped; all its rotated files are read too");
    }
  }
  for (const auto& [inode, file] : open) file->matched = std::max(file->matched - 1, 0);
  searched_ns_ = wall_ns;
  std::erase_if(logs_, [this](const auto& log) {
    if (!log.second.is_abandoned()) return false;
    if (graph_.rules().records_abandoned_logs) abandoned_log_ = log.first;
    marks_until_whole_ = 0;
    return true;
  });
  return Ok();
}

StatusOr<std::string_view> Tail::peek(const std::function<int64_t(const std::string& log)>& watermark_of) {
  std::vector<std::tuple<int64_t, bool, FollowedLog*>> behind;  // Logs with equal watermarks take turns.
  for (auto& [name, log] : logs_)
    if (watermark_of && log.is_behind()) behind.emplace_back(watermark_of(name), name <= turn_, &log);
  std::ranges::stable_sort(behind, {}, [](const auto& log) { return std::pair(std::get<0>(log), std::get<1>(log)); });
  for (const auto& [watermark, had_turn, log] : behind) {
    RS_ASSIGN_OR_RETURN(lines, log->peek());
    peeked_ = lines.file;
    if (!peeked_) continue;
    turn_ = log->name();
    return lines.text;
  }
  auto log = logs_.upper_bound(turn_);
  for (size_t left = logs_.size(); left > 0; --left, ++log) {
    if (log == logs_.end()) log = logs_.begin();
    RS_ASSIGN_OR_RETURN(lines, log->second.peek());
    peeked_ = lines.file;
    if (!peeked_) continue;
    turn_ = log->first;
    return lines.text;
  }
  return std::string_view();
}

Split Tail::consume(std::string_view lines, uint64_t number) {
  next_split_ = std::max(next_split_, number);
  RS_CHECK(peeked_ != nullptr, "lines are consumed right after they were peeked");
  Split split{next_split_++, peeked_->mark.number, peeked_->mark.read};
  peeked_->consume(lines, context_.now_ns);
  peeked_->last_split = split.number;
  split.end = peeked_->mark.read;
  RS_CHECK(split.begin < split.end, "a split has bytes");
  logs_.at(turn_).changed = true;
  if (text_bytes_ + lines.size() <= graph_.policy.live_epoch_bytes / kTextShare) {
    text_bytes_ += lines.size();
    texts_[split.number] = lines;
  }
  return split;
}

// Whole records take no more room, in sum, than the records of changes between them.
TailRecord Tail::close_epoch() {
  // An empty epoch counts as a change, so that the log of an idle job with ticks is trimmed too.
  const size_t changes = std::max<size_t>(
      1, static_cast<size_t>(std::ranges::count_if(logs_, [](const auto& log) { return log.second.changed; })));
  TailRecord record{
      .whole = changes >= marks_until_whole_, .searched_ns = searched_ns_, .texts = std::exchange(texts_, {})};
  if (record.whole) record.abandoned_log = abandoned_log_;
  text_bytes_ = 0;
  marks_until_whole_ = record.whole ? 0 : marks_until_whole_ - changes;
  for (auto& [name, log] : logs_) {
    if (std::exchange(log.changed, false) || record.whole) record.logs.push_back(log.mark(record.whole));
    if (record.whole) marks_until_whole_ += 1 + log.closed_files() / kClosedFilesPerMark;
  }
  return record;
}

std::vector<LogMark> Tail::all_marks() {
  require_whole_record();
  std::vector<LogMark> marks;
  marks.reserve(logs_.size());
  for (auto& [name, log] : logs_) marks.push_back(log.mark(true));
  return marks;
}

void Tail::acknowledged(const Split& split) {
  RS_CHECK(split.number < next_split_, "the split was consumed");
  context_.acknowledged_splits = std::max(context_.acknowledged_splits, split.number + 1);
}

std::pair<FollowedLog*, FollowedFile*> Tail::find(uint32_t number) {
  if (peeked_ && peeked_->mark.number == number) return {&logs_.at(turn_), peeked_};
  for (auto& [name, log] : logs_)
    for (FollowedFile& file : log.files())
      if (file.queued && file.mark.number == number) return {&log, &file};
  return {};
}

std::vector<io::File*> Tail::open_files(const std::string& log) {
  std::vector<io::File*> files;
  if (!logs_.contains(log)) return files;
  for (const FollowedFile& file : logs_.at(log).files())
    if (file.queued && file.text()) files.push_back(file.text());
  return files;
}

const std::string& Tail::name(uint32_t file) {
  static const std::string kClosed = "a log";
  const FollowedLog* log = find(file).first;
  return log ? log->name() : kClosed;
}

std::string Tail::place(uint32_t number, uint64_t offset) {
  const auto [log, file] = find(number);
  return log ? log->place(*file, offset) : absl::StrCat(name(number), ", byte ", offset);
}

StatusOr<std::string> Tail::read_again(const Split& split, bool needed) {
  constexpr int kTries = 1000;
  const auto [log, file] = find(split.file);
  if (!file) return make_error(ErrorId::kStateDamaged, "an acknowledged epoch is needed again, but its log is closed");
  StatusOr<std::string> lines = file->text() ? file->read_again(split.begin, split.end) : files_moved();
  for (int i = 0; i < kTries && absl::IsUnavailable(lines.status()); ++i) {
    const Status looked = look_at_logs();
    lines = looked.ok() ? holder_of(*file, *log).read_again(split.begin, split.end) : looked;
  }
  if (!lines.ok() || lines->size() >= split.end - split.begin || !needed) return lines;
  if (std::ranges::none_of(logs_, [](const auto& one) { return one.second.exists(); }))
    return make_error(ErrorId::kInputChanged,
                      absl::StrCat("a file previously read as ", log->name(), " no longer exists"),
                      {{"next", "restore it, or create a new log file to continue without its lines"}});
  if (missed_.insert(split.file).second)
    context_.note(
        absl::StrCat("lines of ", log->name(),
                     " are lost: the job was killed before it committed them, and their file no longer exists"));
  return lines;
}
}  // namespace rs
