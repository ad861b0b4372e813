#include "embedded/sink_log.h"

#include <algorithm>
#include <map>
#include <vector>

#include "embedded/journal/segment_reader.h"
#include "embedded/new_layout.h"

namespace rs {
namespace {
struct Records {
  std::map<uint64_t, std::string> by_position;  // what was carried stands twice
  uint64_t before = 0;                          // smaller positions are trimmed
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
      if (entry.kind == journal::Entry::Kind::kRecord) (*tasks)[entry.task].by_position[entry.position] = entry.bytes;
      if (entry.kind == journal::Entry::Kind::kTask) {
        uint64_t& before = (*tasks)[entry.row.task].before;
        before = std::max(before, entry.row.before);
      }
    }
    offset = (*group)->end;
  }
}

std::optional<TaskHistory> sink_history(const std::string& folder, io::Directory* directory) {
  const StatusOr<std::vector<std::string>> names = directory->list(folder);
  if (!names.ok()) return std::nullopt;
  std::map<TaskId, Records> tasks;
  for (const std::string& name : *names) {
    if (const auto number = journal::segment_number(name)) add_segment(folder, *number, directory, &tasks);
  }
  std::erase_if(tasks, [](const auto& task) { return is_added_quarantine_log(task.first); });
  if (tasks.empty()) return std::nullopt;
  LogContents sink;  // planned last
  auto& [by_position, before] = tasks.rbegin()->second;
  for (auto& [position, bytes] : by_position) {
    if (position >= before) sink.records.push_back({position, std::move(bytes)});
  }
  StatusOr<TaskHistory> history = read_history(std::move(sink));
  if (!history.ok()) return std::nullopt;
  return *std::move(history);
}
}  // namespace

uint64_t last_epoch(const std::string& folder, io::Directory* directory) {
  const std::optional<TaskHistory> history = sink_history(folder, directory);
  if (!history) return 0;
  const uint64_t synced = history->synced ? history->synced->inbox.last.value : 0;
  return std::max(synced, history->epochs.empty() ? 0 : history->epochs.back().record.epoch.value);
}

uint64_t synced_length(const std::string& folder, io::Directory* directory) {
  const std::optional<TaskHistory> history = sink_history(folder, directory);
  return history && history->synced ? history->synced->offset : 0;
}

std::optional<FinalRecord> final_result(const std::string& folder, io::Directory* directory) {
  const std::optional<TaskHistory> history = sink_history(folder, directory);
  return history ? history->final : std::nullopt;
}
}  // namespace rs
