// One log: the files that have stood under one name, oldest first. Each is opened as soon as it appears, however far
// the reader is behind, and closed when it is read, acknowledged, quiet and succeeded by another.
// followed_log.cc keeps the list of files in step with the disk; succession.cc reads them in turn.
#pragma once
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/time.h"
#include "connectors/tail/followed_file.h"

namespace rs {
// What all logs of a job share.
struct TailContext {
  io::Directory* directory = nullptr;
  size_t max_line_bytes = 0;
  std::function<void(const std::string&)> note;  // Tells the user.
  LogSearch::IsOpen is_open;                     // Whether any log has this file open.
  std::unique_ptr<const Multiline> multiline = nullptr;
  bool has_table_records = false;  // `multiline` finds the records of a table, and is not a rule of the user.
  // With from=latest, the first sizes of the files that had no head because they began with NULs, by inode.
  std::map<uint64_t, uint64_t> sizes_of_sparse_files = {};
  bool ends_when_idle = false;  // The source has until=idle.
  int64_t now_ns = 0;
  uint32_t next_number = 0;          // For the next new file.
  uint64_t acknowledged_splits = 0;  // No split below this number is needed again.
  std::string buffer;
};

class FollowedLog {
 public:
  FollowedLog(LogMark mark, TailContext* context);
  const std::string& name() const { return log_.name; }
  const std::string& target() const { return log_.target; }
  std::list<FollowedFile>& files() { return files_; }
  bool exists() const { return exists_; }  // A file had the name at the last look.

  // Both fail with kUnavailable while a rotation is under way, and are called again later.
  Status locate();  // Opens the known files wherever they are now.
  Status look();    // The same, and notices writes, truncation and new files.

  struct Lines {
    FollowedFile* file = nullptr;  // Null: there are none now.
    std::string_view text;         // In the context's buffer.
  };
  StatusOr<Lines> peek();
  bool is_behind() const;         // It may have lines that have not been read.
  bool has_unread_bytes() const;  // The same, but an unfinished line or record counts too.
  void close_finished();
  void look_for_late_lines();  // Opens the last closed file again if it has grown. A failure is ignored.
  bool is_abandoned() const;   // The name has long been gone, and no file is needed any more.
  std::string place(FollowedFile& file, uint64_t offset) const;
  // Whether `other` only repeats the beginning of the present file, as it does between copy and truncation.
  StatusOr<bool> is_copy_of_present(FollowedFile& other);
  bool has_read(FollowedFile& other);           // Whether `other` is a complete copy of one of its rotated files.
  bool starts_like(FollowedFile& other) const;  // Whether `other` begins with all that was read of one of its files.

  // Once after each start, takes the fingerprints of old rotated files. It lists the log's directory.
  bool needs_survey() const { return !surveyed_ && !queue_due_; }
  void survey();

  // Unless `whole` is set, the mark lists the closed files only if they have changed since the last call.
  LogMark mark(bool whole);
  size_t closed_files() const { return log_.files.size(); }
  bool changed = true;  // Since its mark was last recorded.

 private:
  using Files = std::list<FollowedFile>;
  static constexpr int64_t kQuietNs = kSecond;  // A writer may go on in a renamed file for a moment.

  LogSearch search() const { return {log_, context_.directory, context_.is_open}; }
  bool has_name(const FollowedFile& file) const;
  StatusOr<std::optional<FoundFile>> open_name();
  Status locate(FollowedFile& file);
  Status attach(FollowedFile& file, FoundFile found);
  Status check_for_copy(FollowedFile& file);
  Status refresh_files();
  Status look_at_name();
  void remember_folder(const std::string& path);
  void remember_path(FollowedFile& file);
  Status ignore_rotated();
  StatusOr<bool> is_known(FollowedFile& other);
  StatusOr<Files> find_missed(FollowedFile* newest);
  Status queue_files();

  bool is_quiet(const FollowedFile& file, int64_t for_ns) const { return context_.now_ns - file.changed_ns >= for_ns; }
  bool is_finished(const FollowedFile& file) const;
  StatusOr<std::string_view> read(FollowedFile& file);
  StatusOr<bool> was_rotated(FollowedFile& file);
  StatusOr<bool> hand_over(FollowedFile& file, FollowedFile& next);
  StatusOr<TailMark::Stage> compare_with_next(FollowedFile& file, FollowedFile& next);
  void find_last_closed();
  void note_once(const std::string& text);

  TailContext& context_;
  LogMark log_;  // Its files are the closed ones (closed_files.h).
  Files files_;
  FollowedFile* present_ = nullptr;  // The one that has the name.
  std::string next_target_;          // Where a link leads now; the old target's folder is searched once more.
  bool exists_ = false, surveyed_ = false, closed_changed_ = false;
  bool queue_due_ = true;                    // Files may have been rotated unseen.
  int64_t looked_ns_ = -1, opened_ns_ = -1;  // The last look, and the last one at which the name led to an open file.
  std::string last_note_;
  std::string closed_path_;       // Of the last closed file, while it may still grow.
  int64_t closed_looked_ns_ = 0;  // The last look at that path.
};
}  // namespace rs
