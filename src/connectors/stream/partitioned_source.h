// The source `stream:` for a stream with several partitions (S9). It reads each with a StreamSource, and the high bits
// of Split::file name the partition. Without clocks the pacer deals ranges of all partitions to all source tasks. With
// clocks each task reads its own partitions in order (E20).
#pragma once
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "connectors/stream/stream_source.h"

namespace rs {
// True if E20 applies to the job. Its source tasks then keep positions in their logs, so this must not change.
bool reads_own_stream_partitions(const Graph& job);

class PartitionedStreamSource final : public Source {
 public:
  PartitionedStreamSource(const SourceContext& context, StorageClient* client);

  SourceTraits traits() const override { return traits_; }
  Status restore(std::span<const LoggedSource> records) override;
  StatusOr<int64_t> discover() override;
  StatusOr<Offer> poll(const Demand& demand) override;
  bool is_caught_up() const override;
  bool is_filled() override;
  bool has_moved() const override;
  void partitions(const std::function<void(const PartitionInfo&)>& each) override;
  bool is_input_done(size_t) const override;
  StatusOr<std::string> history_config(const std::string& oldest) override;
  std::string position() override;
  bool is_complete(std::string_view position) const override;
  void require_complete_position() override { bytes_until_complete_ = 0; }
  void acknowledge(const Split& split) override;

  bool fetch(const Split& split) override { return source_of(split.file).fetch(within_partition(split)); }
  void release(const Split& split) override { source_of(split.file).release(within_partition(split)); }
  Status read(const Split& split, Purpose purpose, const Lines& lines) override {
    return source_of(split.file).read(within_partition(split), purpose, lines);
  }
  Status verify(std::span<const Split> splits) override;
  uint64_t partition_of(const Split& split) override;
  std::string_view partition_name(const Split& split) override;
  const std::string& name(uint32_t file) override { return source_of(file).name(0); }

 private:
  struct Part {
    uint32_t number = 0;
    TaskCounters counters;
    std::unique_ptr<StreamSource> source;
  };

  static Split within_partition(Split split);
  StreamSource& source_of(uint32_t file) const;
  void add_up_counters();

  const SourceContext context_;
  SourceTraits traits_;
  std::deque<Part> all_;
  std::vector<Part*> own_;           // Those that this task enumerates.
  size_t next_ = 0;                  // In own_. Partitions that are equally far behind take turns.
  size_t bytes_until_complete_ = 0;  // So many bytes of positions may follow the last complete one.
  std::deque<std::string> listed_names_;
  std::string split_name_;
};
}  // namespace rs
