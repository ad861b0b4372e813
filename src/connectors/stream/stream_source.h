// The source `stream:` (docs/internals/design/hydfs.md#streams). The pacer watches where the stream ends and deals
// ranges of offsets to all source tasks. A line belongs to the range in which it starts. Under a rate or with clocks
// the pacer reads in order, and with clocks each split lies within one partition (stream_partitions.h).
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "connectors/range_cache.h"
#include "connectors/stream/append_ends.h"
#include "connectors/stream/stream_partitions.h"
#include "connectors/watch_timer.h"
#include "engine/source/source.h"

namespace rs {
// The part of a stream that a job reads, fixed when the job first starts (S8). Both offsets are line boundaries.
struct StreamExtent {
  Uuid id;
  uint64_t begin = 0;
  std::optional<uint64_t> end = {};  // None: the job never ends.
};
std::string encode_extent(const StreamExtent& extent);
std::optional<StreamExtent> decode_extent(std::string_view bytes);
// Of a stream with several partitions. The id of each extent is that of the whole stream.
std::string encode_extents(std::vector<StreamExtent> extents);
std::vector<StreamExtent> decode_extents(std::string_view bytes);  // Empty for any other config.

// The offset at which the next split begins (docs/internals/formats/task-log.md).
struct StreamPosition {
  uint64_t offset = 0;
  bool at_line = true;  // A line is known to begin there.
};
std::string encode_position(const StreamPosition& position);
std::optional<StreamPosition> decode_stream_position(std::string_view bytes);

class StreamSource final : public Source {
 public:
  StreamSource(const SourceContext& context, StorageClient* client);
  // Reads one partition of a stream that has several.
  StreamSource(const SourceContext& context, StorageClient* client, const storage::Target& target, StreamExtent extent);

  SourceTraits traits() const override {
    return {.sequential = context_.graph.policy.rate > 0 || context_.sequential || partitions_ || records_,
            .remote = true};
  }
  Status restore(std::span<const LoggedSource> records) override;
  StatusOr<int64_t> discover() override;
  StatusOr<Offer> poll(const Demand& demand) override;
  bool is_caught_up() const override { return !extent_.end && next_.offset >= known_end_; }
  bool is_filled() override { return !extent_.end && first_end_ && next_.offset >= *first_end_; }
  bool is_within_batch() const override { return appends_ && appends_->is_within_append(next_.offset); }
  bool has_moved() const override { return has_news_of_results_; }
  void partitions(const std::function<void(const PartitionInfo&)>& each) override;
  bool is_input_done(size_t) const override { return extent_.end && next_.offset >= *extent_.end; }
  std::string position() override;
  bool is_complete(std::string_view position) const override;
  void require_complete_position() override;
  void acknowledge(const Split& split) override;
  StatusOr<std::string> history_config(const std::string& oldest) override;
  // Returns the offset of the next line, or nothing while the rest of the last one is being fetched.
  StatusOr<std::optional<uint64_t>> next_line();

  bool fetch(const Split& split) override;
  void release(const Split& split) override { cache_.release({split.begin, split.end}); }
  Status read(const Split& split, Purpose purpose, const Lines& lines) override;
  Status verify(std::span<const Split> splits) override;
  uint64_t partition_of(const Split& split) override { return partitions_ ? partitions_->id_of(split.file) : 0; }
  std::string_view partition_name(const Split& split) override {
    return partitions_ ? partitions_->name_of(split.file) : name_;
  }
  const std::string& name(uint32_t) override { return name_; }

  // With clocks: the log of the next lines, and whether there may be logs that partitions() does not list.
  std::optional<uint64_t> next_log() const;
  bool may_have_unknown_logs() const { return !partitions_.value().knows_logs(context_.clock->now_ns(), is_resting()); }

 private:
  // Split::file tells whether the byte before the split is needed to find its first line. Retention may have deleted
  // that byte while all of the split is still there. With clocks every split starts at a line, and Split::file is the
  // number of its partition.
  enum SplitStart : uint32_t { kAtLine, kInsideLine };

  static uint64_t first_needed(const Split& split) { return split.begin - (split.file == kInsideLine ? 1 : 0); }
  std::optional<StreamPosition> restore_positions(std::span<const LoggedSource> records);
  StatusOr<int64_t> discover_partitions();
  int64_t watch(storage::Request request, bool is_caught_up);
  bool is_resting() const;
  uint64_t ceilings_digest() const;
  Status take_range(const storage::Range& range);
  void report_lag();
  StatusOr<Offer> read_in_order(uint64_t lines, uint64_t limit);
  Offer await_rest_of_record();
  std::optional<uint64_t> fetch_last_line(const Split& split);
  Status cache_status() const;

  // With SourceBinding::skip_missing.
  bool knows_retention();
  bool meets_deleted_bytes();
  Split retained_part(const Split& split) const;
  void skip_deleted(uint64_t first);
  void count_skipped(uint64_t from, uint64_t upto);
  void report_skipped();

  const SourceContext context_;
  StorageClient& client_;
  const StreamExtent extent_;
  const storage::Target target_;
  const std::string name_;
  RangeCache cache_;
  std::string buffer_;
  std::optional<StreamPartitions> partitions_;  // Only with clocks.
  uint64_t index_offset_ = 0;                   // Of the request in watching_, if that is for the index.
  bool asks_for_details_ = false;               // Until an older node refuses.
  bool has_news_of_results_ = false;            // An epoch has to pass their progress on, even without lines.

  // The whole lines that were fetched for reading in order, and the offset of the first one.
  std::string ordered_;
  uint64_t ordered_offset_ = 0;

  // Only for a table whose records span lines. Each split then holds whole records, and is one block.
  const std::unique_ptr<const Multiline> records_ = Multiline::of(context_.graph.source.multiline);
  std::string joined_, offered_;  // ordered_ and the last split, with one line for each record.
  uint64_t unfinished_end_ = 0;   // The stream ended here within a record,
  int64_t quiet_ns_ = 0;          // whose lines are passed on as they are from this time on.

  std::optional<AppendEnds> appends_;  // Only with SourceBinding::keeps_appends_whole.
  std::optional<uint64_t> first_end_;  // As the first watch reported it.

  StreamPosition next_;
  uint64_t known_end_ = 0, acknowledged_ = 0;
  storage::Range range_;  // As the last watch reported it.
  bool warned_ = false;
  std::unique_ptr<PendingReply> watching_;
  WatchTimer timer_{context_.schedule};
  std::optional<uint64_t> known_;   // storage::news_digest() of the last reply to a watch, if that had no lines.
  int64_t repeated_until_ns_ = 0;   // Zero unless the watch in flight is being repeated for a resting job.
  uint64_t recorded_ceilings_ = 0;  // ceilings_digest() as of the last position.

  uint64_t retained_from_ = 0;  // Learned after a read has failed. A line begins there.
  std::unique_ptr<PendingReply> asking_retention_;
  Status retention_status_;
  uint64_t unreported_bytes_ = 0, unreported_from_ = UINT64_MAX, unreported_upto_ = 0;  // Skipped input.
};
}  // namespace rs
