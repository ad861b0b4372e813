#include "sim/log_watch.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "engine/log/task_log.h"

namespace rs::sim {
class LogWatch::Watched : public Log {
 public:
  Watched(LogWatch* watch, TaskId task, std::unique_ptr<Log> log) : watch_(*watch), task_(task), log_(std::move(log)) {}
  uint64_t append(std::string record) override {
    if (log_->status().ok()) watch_.commits_.at(task_).appended(record);
    if (log_->status().ok() && watch_.on_append) watch_.on_append(task_, record);
    return log_->append(std::move(record));
  }
  uint64_t durable_end() override { return log_->durable_end(); }
  Status status() override { return log_->status(); }
  void trim(uint64_t before) override { log_->trim(before); }
  uint64_t live_bytes() override { return log_->live_bytes(); }
  bool wants_snapshot() override { return log_->wants_snapshot(); }

 private:
  LogWatch& watch_;
  TaskId task_;
  std::unique_ptr<Log> log_;
};

StatusOr<std::unique_ptr<Log>> LogWatch::open(TaskId task, Incarnation writer, LogContents* contents,
                                              std::function<void()> woken) {
  contents->skips_records = false;  // The next commit is compared with them.
  StatusOr<std::unique_ptr<Log>> log = store_.open(task, writer, contents, std::move(woken));
  if (!log.ok()) return log;
  commits_.try_emplace(task, task, &verdict_).first->second.opened(*contents);
  return std::make_unique<Watched>(this, task, *std::move(log));
}

void CommitWatch::opened(const LogContents& contents) {
  last_ = Epoch(0);
  channels_ = 0;
  snapshot_ = {};
  const StatusOr<TaskHistory> history = read_history(contents);
  if (!history.ok()) return;
  for (const LoggedEpoch& epoch : history->epochs) last_ = std::max(last_, epoch.record.epoch);
  for (const LoggedSource& source : history->sources) last_ = std::max(last_, source.record.epoch);
  if (history->snapshot) last_ = std::max(last_, history->snapshot->record.epoch);
  if (history->synced) last_ = std::max(last_, history->synced->inbox.last);
  if (history->synced) channels_ = history->synced->inbox.finals.size();
  if (!history->epochs.empty()) channels_ = history->epochs.back().record.finals.size();
}

void CommitWatch::appended(const std::string& record) {
  constexpr char kSnapshotBegin = 9;  // See docs/internals/formats/task-log.md.
  RS_CHECK(!record.empty(), "a record has a section");
  StatusOr<TaskHistory> history = read_history({.records = {{1, record}}});
  if (record[0] == kSnapshotBegin) snapshot_ = {};
  if (record[0] == kSnapshotBegin || !snapshot_.records.empty())
    snapshot_.records.push_back({snapshot_.records.size() + 1, record});
  // The end of a snapshot can be read only together with its other sections. The epochs between those were checked.
  if (!history.ok() && !snapshot_.records.empty()) {
    history = read_history(snapshot_);
    if (history.ok()) history->epochs.clear();
  }
  if (history.ok() && history->snapshot) snapshot_ = {};
  if (!history.ok()) return verdict_.breach(Invariant::kOneByOne, std::string(history.status().message()));
  const auto commits = [&](Epoch epoch) {
    if (epoch.value == 0) return;
    if (epoch != last_.next()) {
      verdict_.breach(Invariant::kOneByOne,
                      absl::StrCat("task ", task_.value, " commits epoch ", epoch.value, " after epoch ", last_.value));
    }
    last_ = epoch;
  };
  // A quarantine that gains a channel continues from the epoch of the record that says so (E21).
  if (history->synced && channels_ > 0 && history->synced->inbox.finals.size() > channels_) {
    channels_ = history->synced->inbox.finals.size();
    last_ = history->synced->inbox.last;
  }
  // In a later layout of a job a log begins with what other tasks had.
  if (history->snapshot && history->epochs.empty() && last_.value == 0) last_ = history->snapshot->record.epoch;
  for (const LoggedEpoch& epoch : history->epochs) commits(epoch.record.epoch);
  for (const LoggedSource& source : history->sources) commits(source.record.epoch);
}
}  // namespace rs::sim
