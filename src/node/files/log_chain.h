// The log of one task as a chain of files, so that trimming frees space though files only grow. Why a fenced writer can
// append nothing to any of them: docs/internals/design/hydfs.md#the-log-of-a-task. What is in them:
// docs/internals/formats/hydfs-log.md.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "engine/log/log.h"
#include "node/files/deps.h"

namespace rs::files {
struct LogChainOptions {
  std::string name;  // of the root; the other files' begin so
  Incarnation writer;
  uint64_t segment_bytes = uint64_t{16} << 20;  // a file that has so many gets a successor
  uint64_t segment_records = 4096;  // Likewise: each record costs every replica memory until its file is deleted.
  bool skips_records = false;       // LogEvents::opened gets none of them.
};

struct LogEvents {                                        // what a log tells its owner, who must not end it meanwhile
  std::function<void(LogContents, uint64_t end)> opened;  // all that is in it, up to this position, is durable
  std::function<void(uint64_t end)> durable;              // up to this position
  std::function<void(const Status&)> failed;              // once, and nothing comes behind it: as Log::status() has it
  // If it is set, it gets the first records of a large log, and `opened` only the rest. When it returns false, reading
  // pauses until read_on().
  std::function<bool(LogContents)> partly_read = nullptr;
};

struct LogFile {
  std::string name;
  Uuid id;
  uint64_t first = 1;  // The position of its first record.
};

struct LogExtent {
  std::vector<LogFile> files;
  uint64_t needed = 1, end = 1;  // The position of the first record that is not trimmed, and that after the last one.
};

class LogChain {
 public:
  LogChain(const Deps& deps, LogChainOptions options, LogEvents events);
  using TakeExtents = std::function<void(const std::vector<LogExtent>&)>;
  // Fences and reads. If the log is new and `inherit` is set, it first takes over the files of the logs that this
  // finds, and so has all their records, in order (V11). All but the first of those logs must be untrimmed.
  void begin(std::function<void(TakeExtents)> inherit = nullptr);
  void seal(std::function<void(LogExtent)> done);  // Instead of begin(): fences, and tells what the log has for good.
  // Instead of begin(): fences, and deletes the log for good, except for the files that another has `taken_over`.
  void remove(std::function<void()> done, bool taken_over = false);
  // Instead of begin(): tells the files and the first position that is needed. If the options name the task's present
  // incarnation, this fences nobody.
  void list(std::function<void(std::vector<LogFile>, uint64_t needed)> done);
  // Instead of begin(), for a log that does not exist yet: makes it consist of these files, which hold the records
  // before `end`. It then owns them, and deletes them like its other files.
  void adopt(std::vector<LogFile> files, uint64_t end, std::function<void()> done);
  void append(std::string record);  // at the position behind the last one; also before it is open
  void trim(uint64_t before);
  size_t adopted_files() const { return adopted_.size(); }
  void read_on();  // Does nothing unless reading has paused.

 private:
  struct Segment {
    Uuid file;
    uint64_t first = 1;  // position of its first record
  };
  std::unique_ptr<hydfs::Writer> writer_of(const std::string& name, const Uuid& file);
  std::string name_of(const Uuid& file) const;
  void open_root(std::function<void()> then);
  std::vector<LogFile> files() const;
  void take_over(const std::vector<LogExtent>& logs);
  Uuid first_file() const;
  Uuid next_file() const;
  std::string encode() const;
  bool decode(std::string_view note);
  void save(std::function<void()> then);
  void extend();
  void open_last();
  void read(size_t segment);
  Status take_records(size_t segment, std::string_view content);
  void pump();
  void remove_doomed();
  void remove_file(const std::string& name, const Uuid& file, std::function<void()> done);
  void make_and_remove(const Uuid& file, std::function<void()> done);
  void moved();
  void fail(const Status& why);
  void fail_as_writer(const Status& why);

  const Deps& deps_;
  const LogChainOptions options_;
  const LogEvents events_;
  bool failed_ = false, is_new_ = false;  // A new log has no note in its root.
  Calls calls_;
  std::vector<Segment> segments_;        // the last one is written to
  std::set<Uuid> doomed_;                // trimmed: to be deleted
  std::map<Uuid, std::string> adopted_;  // The names of the files that were made elsewhere.
  uint64_t needed_ = 1;                  // position of the first record that is not trimmed
  std::unique_ptr<hydfs::Writer> root_, last_;
  bool ready_ = false;         // the last one is open, and the log was read
  uint64_t last_records_ = 0;  // in the last one, when it was opened
  LogContents contents_;       // while it is read
  bool read_ = false;
  std::optional<size_t> paused_;  // The segment with which reading continues.
  std::string content_;
  std::optional<hydfs::LogIndex> token_;
  std::deque<std::string> queue_;  // not yet given to a file
  uint64_t given_ = 0;             // position of the last record that was
  uint64_t bytes_ = 0;             // in the last file
  size_t under_way_ = 0;
};
}  // namespace rs::files
