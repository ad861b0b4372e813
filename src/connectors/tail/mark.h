// What a state knows of the logs that a job follows, and its encoding (docs/internals/formats/task-log.md).
#pragma once
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace rs {
constexpr size_t kHeadBytes = 4096, kStartBytes = 64, kAnchorBytes = 256, kLastLines = 8;

// One file of a log: how to recognize it, and how far it was read. Offsets count uncompressed bytes.
struct TailMark {
  enum class Stage : uint8_t {
    kCurrent,    // The file behind it has to wait.
    kSucceeded,  // The next file is being read; this one may still get late lines.
    kContinued,  // The same, but the next file is a copy of this one, so it also holds an unfinished last line.
  };
  uint32_t number = 0;  // Split::file; unique among all logs of the job.
  Stage stage = Stage::kCurrent;
  std::string path;  // Where it was last seen. Path, inode and time only guide the search.
  uint64_t inode = 0;
  int64_t mtime_ns = 0;
  uint64_t start = 0;                         // The first byte that is not NUL.
  uint32_t head_bytes = 0, head_crc = 0;      // Of the bytes from `start` on. No bytes: it has no text yet.
  uint32_t start_crc = 0;                     // Of the first kStartBytes of the head, if it has so many.
  uint64_t read = 0;                          // Everything before this offset is in splits.
  uint64_t size = 0;                          // Its text was seen to reach this far.
  uint32_t anchor_bytes = 0, anchor_crc = 0;  // Of the bytes just before `read`.
  std::vector<uint32_t> last_lines;           // The CRCs of sample lines and of the last lines (edits.h).
  // With from=latest, the lines that end at or before this offset are older than the job, and in no split. Once `read`
  // has reached it, it is the start of a line.
  uint64_t skipped = 0;
  bool operator==(const TailMark&) const = default;

  uint64_t first_line() const { return std::max(start, skipped); }  // Where the job's input begins.
};

struct LogMark {
  std::string name;             // The path that is followed.
  std::string target;           // The same with links resolved.
  std::string old_folder;       // Another folder into which it was seen to be rotated.
  int64_t floor_ns = 0;         // Rotated files older than this were read, or are older than the job.
  std::vector<TailMark> files;  // Oldest first.
  bool operator==(const LogMark&) const = default;
};

// A part of the source's record of an epoch.
struct TailRecord {
  // Whether `logs` has all logs. Otherwise it has those that changed since the previous record, and a log that lists no
  // closed files keeps those that it had.
  bool whole = false;
  int64_t searched_ns = 0;  // The wall time of the last search for new logs.
  std::vector<LogMark> logs;
  std::map<uint64_t, std::string> texts;  // The lines of small splits, by split number.
  std::string abandoned_log = {};         // The name of one log that has vanished, and is no longer listed.
  bool operator==(const TailRecord&) const = default;
};

// The position of `tail:` in the record of an epoch.
struct TailPosition {
  std::optional<TailRecord> record = {};
  std::vector<TailMark> former_marks = {};  // What the first release recorded instead.
};
std::string encode_tail_position(const TailRecord& record);
std::optional<TailPosition> decode_tail_position(std::string_view bytes);  // Nothing if it is malformed.
bool is_whole_tail_position(std::string_view bytes);                       // It does not depend on earlier ones.
}  // namespace rs
