// The source `kafka://` (docs/internals/design/connectors.md#reading-kafka). Each source task reads its own partitions
// (E20). Split::file is the number of the partition (catalog.h), and the task's position says which offsets each split
// stands for.
#pragma once
#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "connectors/external/client_queue.h"
#include "connectors/kafka/fetcher.h"
#include "connectors/kafka/lag_monitor.h"
#include "connectors/kafka/message_rows.h"
#include "connectors/kafka/split_store.h"
#include "engine/source/source.h"

namespace rs {
class KafkaSource final : public Source {
 public:
  KafkaSource(const SourceContext& context, const ExternalEnd& end, const ExternalAccess& access);

  SourceTraits traits() const override { return {.sequential = true, .partitioned = true}; }
  bool names_lines(const Split&) override { return true; }
  Status restore(std::span<const LoggedSource> records) override;
  StatusOr<int64_t> discover() override;
  StatusOr<Offer> poll(const Demand& demand) override;
  bool is_caught_up() const override;
  bool is_filled() override;
  bool has_moved() const override { return moved_; }
  bool is_acknowledging() const override { return is_input_done(0) && !lag_committed_; }
  void partitions(const std::function<void(const PartitionInfo&)>& each) override;
  StatusOr<std::string> history_config(const std::string& oldest) override;
  bool is_input_done(size_t) const override { return is_finite() && unfinished_ == 0 && ready_.empty(); }
  std::string position() override;
  void acknowledge(const Split& split) override;

  bool fetch(const Split& split) override { return splits_.fetch(split); }
  void release(const Split& split) override { splits_.release(split); }
  Status read(const Split& split, Purpose purpose, const Lines& lines) override;
  bool offers_text(const Split&) override { return !rows_; }
  const TypedRows* typed_rows(const Split&) override { return rows_ && rows_->has_vectors() ? &*rows_ : nullptr; }
  Status refusal(const Split& split) override;
  const std::string& name(uint32_t file) override { return partition(file).name; }
  std::string place(const Split& split, const Fault& fault) override;

 private:
  struct Partition {
    std::string name;
    std::deque<KafkaRun> runs = {};            // Fetched, and not handed out yet.
    int64_t fetched = 0, recorded = 0;         // The offset after those runs, and the offset in the last position.
    uint64_t bytes = 0;                        // Handed out in all incarnations.
    int64_t end = 0;                           // As far as it is known.
    std::optional<int64_t> end_ns = {};        // When that was the end.
    std::optional<int64_t> first_end = {};     // The first end that it has heard of since its start or an outage.
    bool exhausted = false;                    // The last fetch found no further readable message.
    std::optional<KafkaWitness> witness = {};  // The last message before `fetched`, if it is known.
    int64_t offset() const { return runs.empty() ? fetched : runs.front().first; }
  };
  enum Waiter : size_t { kFetching, kReplaying, kMonitoring, kWaiters };

  bool is_finite() const { return reading_.catalog.is_finite(); }
  Partition& partition(uint32_t number);
  Backoff::Waits waits_of(Waiter waiter);
  Status keep_fetching();
  void take_fetched(KafkaFetched fetched);
  void take_ends(const KafkaLagMonitor::Ends& ends);
  void measure_backlog();
  uint32_t next_partition(const Demand& demand) const;
  int64_t acknowledged_offset(uint32_t number) const;
  KafkaOffsets acknowledged_offsets() const;

  const SourceContext context_;
  const ExternalEnd end_;
  const ExternalAccess access_;
  KafkaReading reading_;                      // Its catalog follows that of the fetcher.
  std::array<std::string, kWaiters> causes_;  // Why each part waits for the server.
  KafkaSplitStore splits_;
  std::optional<KafkaMessageRows> rows_;  // It is set if the lines may be kept messages.
  KafkaLagMonitor monitor_;
  Backoff backoff_;
  std::optional<ClientQueue<KafkaFetcher>> queue_;  // Opened by restore().
  Pending<StatusOr<KafkaFetched>> fetching_;

  std::map<uint32_t, Partition> partitions_;
  std::set<uint32_t> ready_;  // The partitions that have runs.
  uint32_t last_offered_ = 0;
  int64_t seek_topics_ns_ = 0;  // When the cluster is next asked for new topics.
  size_t unfinished_ = 0;       // Of a finite input: the partitions that have not been fetched to their end.
  uint64_t ready_bytes_ = 0;
  uint64_t sample_bytes_ = 0, sample_lines_ = 0;  // Of all that was fetched, to estimate the lag in bytes.
  bool caught_up_ = true, moved_ = false, lag_committed_ = false;
};
}  // namespace rs
