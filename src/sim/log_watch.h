// Watches what tasks append to their logs: the commits of a task rise one by one, over all its lives (invariant 6).
#pragma once
#include <functional>
#include <map>
#include <memory>

#include "engine/log/log.h"
#include "sim/invariants.h"

namespace rs::sim {
class CommitWatch {  // of one writer of one log
 public:
  CommitWatch(TaskId task, Verdict* verdict) : task_(task), verdict_(*verdict) {}
  void opened(const LogContents& contents);
  void appended(const std::string& record);
  // If the log is empty, its first commit must follow this epoch.
  void begin_after(Epoch epoch) { last_ = last_.value == 0 ? epoch : last_; }

 private:
  const TaskId task_;
  Verdict& verdict_;
  Epoch last_;
  LogContents snapshot_;  // The records from the start of an unfinished snapshot on.
  size_t channels_ = 0;   // Of the sink records that the log had when it was opened.
};

class LogWatch : public LogStore {
 public:
  LogWatch(LogStore* store, Verdict* verdict) : store_(*store), verdict_(*verdict) {}
  StatusOr<std::unique_ptr<Log>> open(TaskId task, Incarnation writer, LogContents* contents,
                                      std::function<void()> woken) override;
  // If it is set, it is called for each record of a writer that has not been fenced.
  std::function<void(TaskId task, const std::string& record)> on_append;

 private:
  class Watched;

  LogStore& store_;
  Verdict& verdict_;
  std::map<TaskId, CommitWatch> commits_;  // of the present writer
};
}  // namespace rs::sim
