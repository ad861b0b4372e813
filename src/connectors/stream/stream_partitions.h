// The partitions of a stream that is read with clocks: one for each writer and log in its index (T1). It knows which
// partition the next lines belong to, and whether a quiet partition may become idle (T5). This class does no I/O.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/partitions.h"
#include "engine/source/source.h"
#include "storage/protocol.h"

namespace rs {
// A disconnected shipper holds time back for so many times the job's `idle`: an hour by default.
constexpr int64_t kOutageIdles = 60;
// A shipper announces this log in place of those that do not fit into its report. It never has lines.
constexpr std::string_view kFurtherLogs = "(further logs)";

// The stored form of a partition (docs/internals/formats/task-log.md).
struct StreamPartition {
  uint32_t number = 0;  // Split::file. It is at least kFirstNumber, and is never used again.
  std::string label, log;
  int64_t appended_ns = 0;  // The end of the minute of its last known lines. It is 0 or odd if it has had none.
  bool shipper = false;     // Its writer has sent reports, and is expected to send more.
};
struct StreamPartitionList {
  bool complete = false;  // If false, it has only the partitions that are new or have changed.
  uint32_t next_number = 0;
  std::vector<StreamPartition> partitions = {};
};

class StreamPartitions {
 public:
  static constexpr uint32_t kFirstNumber = 2;  // Lower values of Split::file have another meaning in a stream.
  // The index is read ahead of the lines by at least one of these amounts. The partitions found there hold time back
  // before their first line is read, so a backlog is not late merely because it was appended after another one.
  static constexpr uint64_t kAheadBytes = uint64_t{1} << 30;
  static constexpr size_t kAheadRuns = 200'000;

  // `end` is that of a finite input.
  StreamPartitions(const ClockSpec& clock, std::optional<uint64_t> end) : clock_(clock), end_(end) {}
  void restore(const StreamPartitionList& list);
  StreamPartitionList stored(uint64_t acknowledged);  // No split before that offset is read again.
  void require_complete() { cycle_.require_complete(); }

  // The offset from which the index is needed next, or nothing while enough of it is known.
  std::optional<uint64_t> wanted() const;
  // Takes the reply to a request for wanted(). Returns false if it is malformed.
  bool take(const storage::IndexPage& page, uint64_t offset, int64_t now_ns);
  void seek(uint64_t offset);  // The lines before it have been handed out or skipped.

  // Lines of one partition that were appended within the same minute.
  struct Run {
    uint64_t end = 0;
    uint32_t number = 0;
    int64_t appended_ns = 0;           // The end of that minute, so it does not depend on where a split begins.
    int64_t watermark = kNoWatermark;  // What the writer has stated after these lines.
  };
  const Run* next() const;  // Null until enough of the index is known.

  // `is_current` says that the last page still holds, however old it is.
  void list(int64_t now_ns, bool is_current, const std::function<void(const PartitionInfo&)>& each) const;
  // False if lines may have been appended, or wait to be read, of whose logs it has not heard.
  bool knows_logs(int64_t now_ns, bool is_current) const;
  // A job whose results are spread over a stream then holds time back here even before this part has got any.
  void list_reported_results() { lists_reported_results_ = true; }
  bool has_results() const;  // Some partition holds results in event time.
  uint64_t id_of(uint32_t number) const;
  std::string_view name_of(uint32_t number) const;

 private:
  struct Partition {
    StreamPartition stored;
    uint64_t id = 0;
    std::string name = {};
    uint64_t end = 0;  // Of its last known run.
    // What its shipper reported last, and when, by the monotonic clock.
    bool caught_up = false;
    std::optional<int64_t> reported_ns = {};
  };
  Partition& add(StreamPartition stored);
  Partition& partition_of(const std::string& label, const std::string& log);
  bool announces_results(const std::string& label, const storage::IndexPage& page) const;
  void take_reports(const std::vector<storage::ShipperInfo>& shippers, int64_t now_ns);
  bool is_ahead_by(uint64_t factor) const;
  bool knows_all() const { return heard_ns_ && indexed_ >= end_.value_or(stream_end_); }
  PartitionInfo describe(const Partition& partition, bool is_current) const;
  void set_ceiling(const Partition& partition, PartitionInfo* info) const;
  bool is_outage_over(int64_t silent_ns) const;

  const ClockSpec clock_;
  const std::optional<uint64_t> end_;
  std::map<uint32_t, Partition> partitions_;  // By number.
  std::map<uint64_t, uint32_t> numbers_;      // By id.
  uint32_t next_number_ = kFirstNumber;
  std::set<uint32_t> changed_;
  std::map<std::string, int64_t> watermarks_;  // By label: the last one before offset_. They are not stored.
  std::map<std::string, storage::ResultsProgress> results_;  // By label, as of the last page.
  PositionCycle cycle_;
  bool lists_reported_results_ = false;

  std::deque<Run> runs_;  // From offset_ to indexed_.
  uint64_t offset_ = 0, indexed_ = 0, stream_end_ = 0;
  int64_t read_appended_ns_ = 0;     // The append time of the last lines that were handed out.
  std::optional<int64_t> heard_ns_;  // When the last page arrived.
};
}  // namespace rs
