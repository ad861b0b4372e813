#include "connectors/stream/shipper.h"

#include <algorithm>
#include <map>
#include <unordered_map>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "base/time.h"
#include "connectors/registry.h"
#include "connectors/stream/stream_partitions.h"

namespace rs {
namespace {
constexpr int64_t kShipperReportNs = kSecond;
constexpr int64_t kRefusedReportNs = 60 * kSecond;  // An owner of an earlier release does not know the request.
constexpr int64_t kNewLogNs =
    60 * kSecond;  // A log stays announced for this long after the shipper has caught up with its input.

class ShipperSource final : public Source {
 public:
  ShipperSource(std::unique_ptr<Source> logs, storage::ReportShipper report, const SourceContext& context,
                StorageClient* client, PartitionPaths paths, ShippedBacklog* backlog)
      : logs_(std::move(logs)),
        report_(std::move(report)),
        context_(context),
        client_(*client),
        backlog_(backlog),
        paths_(std::move(paths)) {
    if (paths_.has_results) add_log(std::string(kResultsName));
    for (uint32_t input = 0; input < context.graph.inputs() && is_finite_; ++input)
      for (const InputFile& file : context.graph.files_of(input))
        if (file.at_start.size > 0) add_partition(input, file.path);
  }

  Status restore(std::span<const LoggedSource> records) override {
    for (const LoggedSource& logged : records)
      for (const SourceShare& share : logged.record.shares)
        for (const Split& split : share.splits) offered_ = std::max(offered_, split.number + 1);
    return logs_->restore(records);
  }

  StatusOr<int64_t> discover() override {
    StatusOr<int64_t> next_ns = logs_->discover();
    if (next_ns.ok()) next_ns = std::min(*next_ns, report());
    if (backlog_ != nullptr) backlog_->is_announced.set(announced_logs_ == found_logs_ || !next_ns.ok() ? 1 : 0);
    return next_ns;
  }

  StatusOr<Offer> poll(const Demand& demand) override {
    if (announced_logs_ < found_logs_ && backlog_ == nullptr && !is_within_batch())
      return Offer{.kind = Offer::Kind::kWait};
    RS_ASSIGN_OR_RETURN(offer, logs_->poll(demand));
    if (offer.kind == Offer::Kind::kSplit) {
      ++offered_;
      if (reporting_ && reporting_->is_repeated()) reporting_.reset();
    } else if (!goal_ && !caught_up_ && has_read_all()) {
      goal_ = offered_;
      goal_epoch_.reset();
      check_goal();
    }
    return offer;
  }

  void acknowledge(const Split& split) override {
    RS_CHECK(split.number < offered_, "the split was offered or restored");
    acknowledged_ = std::max(acknowledged_, split.number + 1);
    check_goal();
    logs_->acknowledge(split);
  }

  SourceTraits traits() const override { return logs_->traits(); }
  SeparateInputs* separate_inputs() override { return logs_->separate_inputs(); }
  void partitions(const std::function<void(const PartitionInfo&)>& each) override { logs_->partitions(each); }
  bool is_caught_up() const override { return logs_->is_caught_up(); }
  bool is_filled() override { return logs_->is_filled(); }
  bool is_current(size_t input) override { return logs_->is_current(input); }
  size_t splits_left(size_t most) const override { return logs_->splits_left(most); }
  bool is_within_batch() const override { return logs_->is_within_batch(); }
  bool has_moved() const override { return logs_->has_moved(); }
  // A report that arrived after the writer was closed would make readers wait for a job that has ended.
  // A backlog waits for the announcements, so they go on during a drain.
  bool is_acknowledging() const override {
    const bool is_awaited = backlog_ != nullptr && backlog_->is_announced.get() == 0;
    return (is_finite_ && reporting_) || is_awaited || logs_->is_acknowledging();
  }
  bool is_input_done(size_t input) const override { return logs_->is_input_done(input); }
  StatusOr<Offer::Kind> skip_recorded() override { return logs_->skip_recorded(); }
  Status refusal(const Split& split) override { return logs_->refusal(split); }
  bool names_lines(const Split& split) override { return logs_->names_lines(split); }
  std::string_view partition_name(const Split& split) override { return logs_->partition_name(split); }
  std::string position() override { return logs_->position(); }
  bool is_complete(std::string_view position) const override { return logs_->is_complete(position); }
  void require_complete_position() override { logs_->require_complete_position(); }
  bool fetch(const Split& split) override { return logs_->fetch(split); }
  void release(const Split& split) override { logs_->release(split); }
  Status read(const Split& split, Purpose purpose, const Lines& lines) override {
    return logs_->read(split, purpose, lines);
  }
  bool offers_text(const Split& split) override { return logs_->offers_text(split); }
  const TypedRows* typed_rows(const Split& split) override { return logs_->typed_rows(split); }
  Status verify(std::span<const Split> splits) override { return logs_->verify(splits); }
  uint64_t partition_of(const Split& split) override { return logs_->partition_of(split); }
  const std::string& name(uint32_t file) override { return logs_->name(file); }
  const std::string& name_of(const Split& split) override { return logs_->name_of(split); }
  uint32_t backfill_of(const Split& split) override { return logs_->backfill_of(split); }
  std::string place(const Split& split, const Fault& fault) override { return logs_->place(split, fault); }

 private:
  // Returns when it wants the next call, or kNever.
  int64_t report() {
    const int64_t now_ns = context_.clock->now_ns();
    if (backlog_ != nullptr && reporting_ && now_ns >= report_ns_) withdraw_caught_up();
    if (const auto reply = take_reply<storage::Range>(&reporting_)) take_outcome(reply->status(), now_ns);
    find_new_logs();
    check_goal();
    if (reporting_ && reporting_->is_repeated() && (rest_ns(now_ns) < 0 || !logs_are_complete())) reporting_.reset();
    if (reporting_) return backlog_ != nullptr && report_.caught_up ? std::max(report_ns_, now_ns) : kNever;
    if (now_ns >= report_ns_ || reported_logs_ < found_logs_) send_report(now_ns);
    return report_ns_;
  }

  // A report is overdue. Rows may gather in the backlog until it arrives, and it must not overtake them.
  void withdraw_caught_up() {
    if (report_.caught_up) reporting_.reset();
    caught_up_ = false;
    goal_.reset();
  }

  void add_log(const std::string& name) {
    found_logs_ += new_until_ns_.emplace(storage::stored_log_name(name), kNever).second ? 1 : 0;
  }
  void add_partition(uint32_t input, std::string_view name) {
    if (!paths_.suffixes.contains(input)) return;
    for (const std::string& suffix : paths_.suffixes.at(input))
      add_log(carried_name(input, name) + (names_results(name) ? "" : suffix));
  }

  void find_new_logs() {
    if (paths_.suffixes.empty() || !logs_->traits().sequential) return;
    ++listings_;
    awaits_shipper_ = false;
    logs_->partitions([&](const PartitionInfo& partition) {
      awaits_shipper_ |= partition.state == PartitionState::kDisconnected;
      if (partition.id != kUnlistedPartitions && known_.insert_or_assign(partition.id, listings_).second)
        add_partition(partition.input, partition.name);
    });
  }

  void send_report(int64_t now_ns) {
    RS_CHECK(!reporting_ && announced_logs_ == reported_logs_, "one report is in flight at a time");
    report_ns_ = now_ns + kShipperReportNs;
    // Readers then see an outage too, and each waits for as long as its own `idle` says.
    if (awaits_shipper_ && !report_.temporary && reported_logs_ == found_logs_) return;
    std::erase_if(known_, [this](const auto& partition) { return partition.second != listings_; });
    std::erase_if(new_until_ns_, [now_ns](const auto& log) { return log.second <= now_ns; });
    report_.caught_up = std::exchange(caught_up_, false);
    if (reported_logs_ < found_logs_) {  // The new logs have not been read yet.
      report_.caught_up = false;
      goal_.reset();
    }
    report_.new_logs.clear();
    for (size_t bytes = storage::span_cost({std::string(kFurtherLogs)}); auto& [name, until_ns] : new_until_ns_) {
      if (report_.caught_up) until_ns = std::min(until_ns, now_ns + kNewLogNs);
      bytes += storage::span_cost({name});
      if (bytes <= storage::kMaxNewLogBytes) report_.new_logs.push_back(name);
    }
    if (report_.new_logs.size() < new_until_ns_.size()) report_.new_logs.emplace_back(kFurtherLogs);
    int64_t span_ns = report_.caught_up ? rest_ns(now_ns) : 0;
    for (const auto& [name, until_ns] : new_until_ns_) span_ns = std::min(span_ns, until_ns - now_ns);
    reporting_ = span_ns > kShipperReportNs && logs_are_complete()
                     ? client_.send_repeatedly(report_, {span_ns}, context_.woken)
                     : client_.send(report_, context_.woken);
    reported_logs_ = found_logs_;
  }

  // Returns how long the job will rest with nothing new to report (E22). It is negative if the job does not rest.
  int64_t rest_ns(int64_t now_ns) const {
    if (context_.schedule == nullptr || acknowledged_ < offered_ || reported_logs_ < found_logs_) return -1;
    return context_.schedule->rests_until_ns - now_ns;
  }

  bool logs_are_complete() {
    if (!logs_->is_caught_up()) return false;
    bool waits = false;
    logs_->partitions([&](const PartitionInfo& partition) {
      waits |= partition.state == PartitionState::kBehind || partition.state == PartitionState::kDisconnected;
    });
    return !waits;
  }

  void take_outcome(const Status& outcome, int64_t now_ns) {
    announced_logs_ = reported_logs_;
    report_ns_ = std::max(report_ns_, now_ns + kMillisecond);  // The task can finish between two reports.
    if (error_id(outcome) == ErrorId::kApiRequest && !report_.new_logs.empty()) {
      paths_ = {};  // The owner is of an earlier release.
      new_until_ns_.clear();
      awaits_shipper_ = false;
      report_ns_ = now_ns;
    } else if (!outcome.ok()) {
      report_ns_ = now_ns + kRefusedReportNs;
    }
  }

  // A job between two streams is behind as long as a shipper of its input is, and has caught up again only
  // when each of those has reported again.
  bool has_read_all() {
    if (!logs_are_complete()) return false;
    int64_t known_ns = kNever;
    logs_->partitions([&](const PartitionInfo& partition) { known_ns = std::min(known_ns, partition.caught_up_ns); });
    if (known_ns < next_known_ns_) return false;
    if (known_ns != kNever) next_known_ns_ = known_ns + kShipperReportNs / 4;
    return true;
  }

  void check_goal() {
    if (!goal_ || acknowledged_ < *goal_) return;
    if (backlog_ != nullptr) {
      if (!goal_epoch_ && backlog_->after_logged.get() != 0) goal_epoch_ = backlog_->after_logged.get() - 1;
      if (!goal_epoch_ || backlog_->delivered.get() < *goal_epoch_) return;
    }
    caught_up_ = true;
    goal_.reset();
  }

  const std::unique_ptr<Source> logs_;
  storage::ReportShipper report_;
  const SourceContext context_;
  StorageClient& client_;
  ShippedBacklog* const backlog_;
  const bool is_finite_ = !has_endless_input(context_.graph);
  std::unique_ptr<PendingReply> reporting_;
  int64_t report_ns_ = 0;

  PartitionPaths paths_;
  uint64_t listings_ = 0;
  std::unordered_map<uint64_t, uint64_t> known_;  // The last listing that had each partition, by its id.
  bool awaits_shipper_ = false;                   // A shipper of this job's input is disconnected.
  std::map<std::string, int64_t> new_until_ns_;   // The logs that it announces.
  // How many logs it has found, sent in a report, and had confirmed.
  uint64_t found_logs_ = 0, reported_logs_ = 0, announced_logs_ = 0;

  // A busy log always has lines on their way. The shipper has caught up when those that had been offered at a moment
  // when the logs had no more are acknowledged.
  uint64_t offered_ = 0, acknowledged_ = 0;  // Numbers of splits.
  std::optional<uint64_t> goal_;
  std::optional<uint64_t> goal_epoch_;  // A backlog acknowledges early, so it must also have delivered this epoch.
  int64_t next_known_ns_ = INT64_MIN;
  bool caught_up_ = false;  // Since the last report.
};
}  // namespace

bool reports_to_streams(const Graph& graph, const SourceTraits& source) {
  if (!graph.rules().streams_carry_progress)
    return graph.inputs() == 1 && graph.source.endless && find_source(graph.source.connector)->names_logs;
  if (has_endless_input(graph)) return graph.sources.size() == 1 && source.sequential;
  return graph.inputs() > 1 || graph.files.size() > 1 || graph.source.connector == kStreamSource.scheme;
}

std::unique_ptr<Source> shipper_source(std::unique_ptr<Source> logs, storage::ReportShipper report,
                                       const SourceContext& context, StorageClient* client, PartitionPaths paths,
                                       ShippedBacklog* backlog) {
  RS_CHECK(client != nullptr, "the pacer can reach the stream");
  return std::make_unique<ShipperSource>(std::move(logs), std::move(report), context, client, std::move(paths),
                                         backlog);
}
}  // namespace rs
