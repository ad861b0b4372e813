#include "hydfs/operations.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/log.h"
#include "base/time.h"

namespace rs::hydfs {
namespace {
constexpr uint64_t kASecond = 50;     // operations that are logged one by one
constexpr size_t kMostStaged = 1000;  // sessions whose parts are added up

// Jobs and streams write their own files all the time.
bool is_internal_file(std::string_view name) {
  return name.starts_with(".jobs/") || name.starts_with(".streams/") || name.starts_with(".stream-data/");
}

// Empty: no operation of a user.
std::string_view name_of(const EntryHead& head) {
  switch (head.kind) {
    case EntryKind::kCreate:
      return "create";
    case EntryKind::kAppend:
      return "append";
    case EntryKind::kCommitStage:
      return head.name.empty() ? "append" : "create";
    case EntryKind::kDelete:
      return "delete";
    default:
      return "";
  }
}
}  // namespace

bool OperationLog::may_log(int64_t now_ns) {
  step(now_ns);
  if (lines_ < kASecond) return ++lines_, true;
  ++left_out_;
  return false;
}

void OperationLog::step(int64_t now_ns) {
  if (now_ns - second_ns_ < kSecond) return;
  if (left_out_ > 0) log_event(LogLevel::kInfo, "too many operations; logging a sample", {{"left-out", left_out_}});
  second_ns_ = now_ns;
  lines_ = left_out_ = 0;
}

void OperationLog::received(GroupId group, const EntryHead& head, Replica* replica, int64_t now_ns) {
  RS_CHECK(replica != nullptr && head.at.index.value > 0, "an entry of a log");
  if (!log_enabled(LogLevel::kInfo) || replica->row().source != Uuid()) return;
  if (replica->table().is_of_job(head)) return;  // A sink appends with every epoch.
  if (head.kind == EntryKind::kStage && staged_.size() < kMostStaged) staged_[head.writer] += head.length;
  if (head.kind == EntryKind::kExpire) staged_.erase(head.writer);
  const std::string_view what = name_of(head);
  if (what.empty()) return;
  const auto staged = staged_.find(head.writer);
  const uint64_t bytes = head.kind == EntryKind::kCommitStage && staged != staged_.end() ? staged->second : head.length;
  if (head.kind == EntryKind::kCommitStage) staged_.erase(head.writer);
  const FileRow* file = replica->table().find(head.file);
  const std::string& name = file != nullptr && !file->name.empty() ? file->name : head.name;
  if (is_internal_file(name) || !may_log(now_ns)) return;
  Operation operation{head.at, std::string(what), name, head.writer == Uuid() ? "none" : uuid_text(head.writer), bytes};
  if (operation.file.empty()) operation.file = uuid_text(head.file);
  log_event(LogLevel::kInfo, absl::StrCat(operation.what, " received"),
            {{"file", operation.file}, {"bytes", bytes}, {"writer", operation.writer}, {"group", group.value}});
  open_[group].push_back(std::move(operation));
}

void OperationLog::look(GroupId group, const Replica& replica) {
  const auto copied = sources_.find(group);
  const Uuid source = replica.row().source;
  if (source != (copied == sources_.end() ? Uuid() : copied->second)) {
    log_event(LogLevel::kInfo, source == Uuid() ? "group copy finished" : "group copy started",
              {{"group", group.value}, {"entries", replica.log().end().value}});
    if (source == Uuid())
      sources_.erase(group);
    else
      sources_[group] = source;
  }
  const auto open = open_.find(group);
  if (open == open_.end()) return;
  std::deque<Operation>& operations = open->second;
  for (; !operations.empty() && operations.front().at.index <= replica.commit(); operations.pop_front()) {
    const Operation& done = operations.front();
    if (replica.log().position(done.at.index) != done.at) continue;  // it was cut: another took its place
    log_event(LogLevel::kInfo, absl::StrCat(done.what, " done"),
              {{"file", done.file}, {"bytes", done.bytes}, {"writer", done.writer}, {"group", group.value}});
  }
  if (operations.empty()) open_.erase(open);
}
}  // namespace rs::hydfs
