// The interface through which a task keeps its log (design.md E4, E9, E11). The engine knows no journal and no
// HyDFS: node implements this over a local journal, over nothing (`run` without --state), and over HyDFS.
//
// A record is opaque bytes (docs/internals/formats/task-log.md), at most kMaxRecordBytes; the task frames what is
// larger. "Appended" and "durable" are different acts: append returns at once, durable_end() tells later. Threads: a
// Log belongs to its task's thread; the store may be used by all.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "engine/log/stored_bytes.h"

namespace rs {
constexpr size_t kMaxRecordBytes = (2u << 20) + (64u << 10);

struct LogRecord {
  uint64_t position = 0;  // 1, 2, 3, ...; never reused within a task
  std::string bytes;
  StoredPtr stored = {};  // Set instead of `bytes` if the store has left the record on disk. Valid until it is trimmed.
};

class Log {
 public:
  virtual ~Log() = default;
  virtual uint64_t append(std::string record) = 0;  // its position
  virtual uint64_t durable_end() = 0;               // all records at positions <= this are durable
  virtual Status status() = 0;  // kUnavailable: not open yet. Others are final: kResourceExhausted (no space),
                                // kInternal (EIO), kFailedPrecondition (fenced by a newer writer)
  virtual void trim(uint64_t before) = 0;  // records at positions < before are not needed any more; they may
                                           // be found all the same
  virtual uint64_t live_bytes() = 0;       // of this task's untrimmed records: when to take a snapshot
  virtual bool wants_snapshot() = 0;       // the store asks for one: old records hold a segment
  virtual bool keeps_records() const { return true; }  // If false, large sections need not be written at all.
};

class Spool;

struct LogContents {
  std::vector<LogRecord> records;  // all untrimmed ones, ascending, without a gap; all durable (E11)
  // The caller of open() sets these. With the first, the store may leave a large log on disk (LogRecord::stored). A
  // store behind a network needs the second for that.
  bool may_stay_on_disk = false;
  Spool* spool = nullptr;
  bool skips_records = false;  // The caller knows what the log holds, so `records` may stay empty.
};

class LogStore {
 public:
  virtual ~LogStore() = default;
  // Opens the log of `task` as its only writer; an older Log object of the same task is fenced from here on.
  // kDataLoss: a bad record with good ones behind it, or a position is missing.
  // A store behind a network returns before it has asked: status() is kUnavailable until the log is open, and the call
  // that first says otherwise has filled `contents`, which must live until then.
  // `woken` is called, from any thread, when durable_end or status changed; it must only wake the task's loop.
  virtual StatusOr<std::unique_ptr<Log>> open(TaskId task, Incarnation writer, LogContents* contents,
                                              std::function<void()> woken) = 0;
};
}  // namespace rs
