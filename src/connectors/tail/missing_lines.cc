#include "connectors/tail/missing_lines.h"

#include <algorithm>
#include <functional>

#include "absl/strings/str_cat.h"
#include "connectors/tail/closed_files.h"
#include "connectors/tail/content.h"

namespace rs {
namespace {

// Logs join in batches, and some only when two searches have seen them.
Status open_all_logs(int64_t wall_ns, Tail* tail) {
  constexpr int64_t kPauseNs = 3600 * kSecond;
  for (int64_t now_ns = kPauseNs, quiet_looks = 0; quiet_looks < 2; now_ns += kPauseNs) {
    const size_t before = tail->logs().size();
    RS_RETURN_IF_ERROR(tail->look(now_ns, wall_ns));
    quiet_looks = tail->logs().size() > before ? 0 : quiet_looks + 1;
  }
  return Ok();
}

// Each file on the disk stands for only one that was read, because a program may write the same lines into several.
uint64_t missing_bytes(std::vector<TailMark> marks, std::vector<io::File*> files) {
  std::ranges::sort(marks, std::greater(), &TailMark::read);
  uint64_t bytes = 0;
  for (const TailMark& mark : marks) {
    if (!was_followed(mark) || mark.read <= mark.first_line()) continue;
    const auto found = std::ranges::find_if(files, [&mark](io::File* file) {
      return compare_with_mark(*file, mark).value_or(Likeness::kOther) == Likeness::kSame;
    });
    if (found == files.end())
      bytes += mark.read - mark.first_line();
    else if (mark.stage != TailMark::Stage::kContinued)
      files.erase(found);
  }
  return bytes;
}

// Files are numbered as they appear. Of the first ones, those without text have used up a number too.
bool has_forgotten_files(const Graph& graph, const TailRecord& record) {
  int64_t known = std::ranges::count(graph.files, 0U, &InputFile::head_bytes), numbered = 0;
  for (const LogMark& log : record.logs) {
    known += std::ranges::count_if(log.files, was_followed);
    for (const TailMark& mark : log.files)
      if (mark.number != kClosedFile) numbered = std::max<int64_t>(numbered, mark.number + 1);
  }
  return known < numbered;
}

}  // namespace

StatusOr<std::string> missing_log_lines(const Graph& graph, const std::vector<TailEpoch>& epochs,
                                        io::Directory* directory) {
  const auto ignore = [](const std::string&) {};
  const TailRecord past = Tail(graph, epochs, directory, ignore).close_epoch();
  if (!past.abandoned_log.empty()) return "the log " + past.abandoned_log + " has been removed since the job read it";
  Tail replay(graph, {}, directory, ignore);
  for (const auto& [name, log] : replay.logs())
    if (std::ranges::count(past.logs, name, &LogMark::name) == 0)
      return "the log " + name + " has been removed since the job read it";
  RS_RETURN_IF_ERROR(open_all_logs(past.searched_ns, &replay));
  for (const LogMark& log : past.logs)
    if (const uint64_t bytes = missing_bytes(log.files, replay.open_files(log.name)); bytes > 0)
      return absl::StrCat(bytes, " bytes that the job has read from ", log.name,
                          " have been rotated away, truncated or changed");
  if (!has_forgotten_files(graph, past)) return "";
  return "the job has read files beside " + past.logs.at(0).name + " that were since removed or replaced";
}

}  // namespace rs
