// The source `tail:`: follows logs through rotation and restarts, and finds those that join (docs/connectors/logs.md,
// docs/internals/design/files.md#following-logs). It belongs to the pacer's thread, and never waits.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/tail/followed_log.h"
#include "engine/graph.h"

namespace rs {
constexpr std::string_view kUntilIdle = "idle", kFromLatest = "latest";  // The values of until= and from=.
// The `config` of the source: those of these two values that it has, in this order, with a space between them.
std::string tail_config(const Settings& settings);
bool ends_when_idle(const Graph& graph);

// Fills in the head of a file that a job is to follow, so that it is recognized before any epoch is recorded.
Status note_head(InputFile* file, io::Directory* directory);
// After note_head(), for from=latest: sets the size of the file to the end of its text, where the job is to begin.
Status note_end(InputFile* file, io::Directory* directory);

struct TailEpoch {  // What the log of the source holds of an epoch.
  std::vector<Split> splits;
  TailPosition position;
};

class Tail {
 public:
  // `epochs` are in order. `note` tells the user.
  Tail(const Graph& graph, const std::vector<TailEpoch>& epochs, io::Directory* directory,
       std::function<void(const std::string&)> note);
  Tail(const Tail&) = delete;

  // Looks at the disk. It is called also while nothing is read: a file that is open can't be taken away.
  Status look(int64_t now_ns, int64_t wall_ns);

  // Whole lines of the next log in turn that has any, or nothing. They are valid until the next peek.
  // With `watermark_of`, the log with the lowest watermark comes first.
  StatusOr<std::string_view> peek(const std::function<int64_t(const std::string& log)>& watermark_of = nullptr);
  // Takes the first lines of the last peek. The split has at least this number.
  Split consume(std::string_view lines, uint64_t number = 0);
  void require_whole_record() { marks_until_whole_ = 0; }
  TailRecord close_epoch();               // The positions behind all that was consumed.
  std::vector<LogMark> all_marks();       // The same for all logs, at any time. The next record is then whole.
  void acknowledged(const Split& split);  // It and all before it are never read again.

  // The lines of a recorded split, as far as they still exist. If they are `needed`, a loss is reported.
  StatusOr<std::string> read_again(const Split& split, bool needed);

  const std::map<std::string, FollowedLog>& logs() const { return logs_; }
  std::vector<io::File*> open_files(const std::string& log);  // Those that are read, or wait for their turn.
  const std::string& name(uint32_t file);                     // Of its log.
  std::string place(uint32_t file, uint64_t offset);

 private:
  using Logs = std::map<std::string, FollowedLog>;
  std::pair<FollowedLog*, FollowedFile*> find(uint32_t file);
  Status look_at_logs();
  void warn_of_unseen_logs();
  Status search_for_logs(int64_t wall_ns);
  void warn_of_copy(FollowedLog& joined);
  StatusOr<bool> may_join(const std::string& path, const io::FileStat& stat, const std::set<std::string>& suspects);

  const Graph& graph_;
  TailContext context_;
  Logs logs_;
  std::string turn_;                // The log that was read last.
  FollowedFile* peeked_ = nullptr;  // Null after a look.
  uint64_t next_split_ = 0;
  int64_t next_look_ns_ = 0, next_search_ns_ = 0;
  int64_t searched_ns_ = 0;                // Wall time.
  bool was_stopped_ = false;               // That search was made by an earlier run.
  std::set<std::string> suspects_;         // Files with rotated names that no log had claimed at the last search.
  size_t marks_until_whole_ = 0;           // So many marks may be recorded before a record has all logs again.
  std::map<uint64_t, std::string> texts_;  // Of the open epoch.
  std::string abandoned_log_;              // See TailRecord.
  size_t text_bytes_ = 0;
  std::set<uint32_t> missed_;  // Files that were reported as gone when they were needed again.
};
}  // namespace rs
