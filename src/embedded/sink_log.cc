#include "embedded/sink_log.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>
#include <vector>

#include "embedded/journal/segment_reader.h"
#include "embedded/linked_log.h"
#include "embedded/new_layout.h"

namespace rs {
namespace {
constexpr size_t kLoadedRecordBytes = 16u << 10;  // A longer record stays on disk, since a journal may be very large.

class RecordInSegment final : public StoredBytes {
 public:
  RecordInSegment(io::Directory* directory, std::string path, uint64_t offset, size_t size)
      : StoredBytes(size), directory_(*directory), path_(std::move(path)), offset_(offset) {}
  StatusOr<std::shared_ptr<const std::string>> read() const override {
    RS_ASSIGN_OR_RETURN(file, directory_.open(path_, io::OpenMode::kRead));
    std::string bytes(size(), '\0');
    RS_RETURN_IF_ERROR(journal::fill(file.get(), offset_, bytes).status());
    return std::make_shared<const std::string>(std::move(bytes));
  }

 private:
  io::Directory& directory_;
  const std::string path_;
  const uint64_t offset_;
};

struct Records {
  std::map<uint64_t, LogRecord> by_position;  // what was carried stands twice
  uint64_t before = 0;                        // smaller positions are trimmed
};

void add_segment(const std::string& folder, uint64_t number, io::Directory* directory,
                 std::map<TaskId, Records>* tasks) {
  auto segment = journal::SegmentReader::open(*directory, folder, number);
  if (!segment.ok()) return;
  for (uint64_t offset = journal::kHeaderBytes;;) {
    const auto group = segment->group(offset);
    if (!group.ok() || !group->has_value()) return;
    journal::EntryReader entries((*group)->payload);
    for (journal::Entry entry; entries.next(&entry);) {
      if (entry.kind == journal::Entry::Kind::kRecord) {
        LogRecord& record = (*tasks)[entry.task].by_position[entry.position] = {.position = entry.position};
        const auto in_group = static_cast<uint64_t>(entry.bytes.data() - (*group)->payload.data());
        if (entry.bytes.size() <= kLoadedRecordBytes)
          record.bytes = entry.bytes;
        else
          record.stored = std::make_shared<RecordInSegment>(
              directory, segment->path(), offset + journal::kGroupHeaderBytes + in_group, entry.bytes.size());
      }
      if (entry.kind == journal::Entry::Kind::kTask) {
        uint64_t& before = (*tasks)[entry.row.task].before;
        before = std::max(before, entry.row.before);
      }
    }
    offset = (*group)->end;
  }
}

// Without a number, it reads the log that has the highest one.
std::optional<TaskHistory> peek_at_task(const std::string& folder, std::optional<uint32_t> log,
                                        io::Directory* directory) {
  const StatusOr<std::vector<std::string>> names = directory->list(folder);
  if (!names.ok()) return std::nullopt;
  std::map<TaskId, Records> tasks;
  for (const std::string& name : *names) {
    if (const auto number = journal::segment_number(name)) add_segment(folder, *number, directory, &tasks);
  }
  std::erase_if(tasks, [&log](const auto& task) {
    const auto& [by_position, before] = task.second;  // The log of a fill that was given up has been trimmed whole.
    return is_added_quarantine_log(task.first) ||
           (!log && before > 0 && by_position.lower_bound(before) == by_position.end());
  });
  if (tasks.empty() || (log && !tasks.contains(TaskId(*log)))) return std::nullopt;
  LogContents sink;  // planned last
  for (std::optional<TaskId> next = log ? TaskId(*log) : tasks.rbegin()->first; next;) {
    auto [by_position, before] = std::exchange(tasks[*next], {});
    by_position.erase(by_position.begin(), by_position.lower_bound(before));
    next = by_position.empty() ? std::nullopt : predecessor_in(by_position.begin()->second.bytes);
    if (next) by_position.erase(by_position.begin());
    sink.records.insert_range(sink.records.begin(), by_position | std::views::values | std::views::as_rvalue);
  }
  StatusOr<TaskHistory> history = read_history(std::move(sink));
  if (!history.ok()) return std::nullopt;
  return *std::move(history);
}
}  // namespace

std::optional<TaskHistory> peek_at_log(const std::string& folder, uint32_t log, io::Directory* directory) {
  return peek_at_task(folder, log == 0 ? std::nullopt : std::optional(log), directory);
}

std::vector<LoggedSource> peek_at_pacer(const std::string& folder, io::Directory* directory) {
  std::optional<TaskHistory> history = peek_at_task(folder, 0, directory);
  return history ? std::move(history->sources) : std::vector<LoggedSource>();
}

uint64_t last_epoch(const std::string& folder, io::Directory* directory) {
  const std::optional<TaskHistory> history = peek_at_log(folder, 0, directory);
  if (!history) return 0;
  const uint64_t synced = history->synced ? history->synced->inbox.last.value : 0;
  return std::max(synced, history->epochs.empty() ? 0 : history->epochs.back().record.epoch.value);
}

uint64_t synced_length(const std::string& folder, uint32_t log, io::Directory* directory) {
  const std::optional<TaskHistory> history = peek_at_log(folder, log, directory);
  return history && history->synced ? history->synced->offset : 0;
}

std::optional<FinalRecord> final_result(const std::string& folder, uint32_t log, io::Directory* directory) {
  const std::optional<TaskHistory> history = peek_at_log(folder, log, directory);
  return history ? history->final : std::nullopt;
}
}  // namespace rs
