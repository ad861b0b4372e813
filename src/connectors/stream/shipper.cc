#include "connectors/stream/shipper.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/time.h"

namespace rs {
namespace {
constexpr int64_t kShipperReportNs = kSecond;
constexpr int64_t kRefusedReportNs = 60 * kSecond;  // An owner of an earlier release does not know the request.

class ShipperSource final : public Source {
 public:
  ShipperSource(std::unique_ptr<Source> logs, storage::ReportShipper report, const SourceContext& context,
                StorageClient* client)
      : logs_(std::move(logs)), report_(std::move(report)), context_(context), client_(*client) {}

  Status restore(std::span<const LoggedSource> records) override {
    for (const LoggedSource& logged : records)
      for (const Split& split : logged.record.shares[0].splits) offered_ = split.number + 1;
    return logs_->restore(records);
  }

  StatusOr<int64_t> discover() override {
    RS_ASSIGN_OR_RETURN(next_ns, logs_->discover());
    const int64_t now_ns = context_.clock->now_ns();
    if (const auto reply = take_reply<storage::Range>(&reporting_); reply && !reply->ok())
      report_ns_ = now_ns + kRefusedReportNs;
    if (reporting_) return next_ns;
    if (now_ns >= report_ns_) {
      report_.caught_up = std::exchange(caught_up_, false);
      reporting_ = client_.send(report_, context_.woken);
      report_ns_ = now_ns + kShipperReportNs;
    }
    return std::min(next_ns, report_ns_);
  }

  StatusOr<Offer> poll(const Demand& demand) override {
    RS_ASSIGN_OR_RETURN(offer, logs_->poll(demand));
    if (offer.kind == Offer::Kind::kSplit) {
      ++offered_;
    } else if (!goal_ && logs_->is_caught_up()) {
      goal_ = offered_;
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
  void partitions(const std::function<void(const PartitionInfo&)>& each) override { logs_->partitions(each); }
  std::string position() override { return logs_->position(); }
  bool is_complete(std::string_view position) const override { return logs_->is_complete(position); }
  bool fetch(const Split& split) override { return logs_->fetch(split); }
  void release(const Split& split) override { logs_->release(split); }
  Status read(const Split& split, Purpose purpose, const Lines& lines) override {
    return logs_->read(split, purpose, lines);
  }
  Status verify(std::span<const Split> splits) override { return logs_->verify(splits); }
  uint64_t partition_of(const Split& split) override { return logs_->partition_of(split); }
  const std::string& name(uint32_t file) override { return logs_->name(file); }
  std::string place(const Split& split, const Fault& fault) override { return logs_->place(split, fault); }

 private:
  void check_goal() {
    if (!goal_ || acknowledged_ < *goal_) return;
    caught_up_ = true;
    goal_.reset();
  }

  const std::unique_ptr<Source> logs_;
  storage::ReportShipper report_;
  const SourceContext context_;
  StorageClient& client_;
  std::unique_ptr<PendingReply> reporting_;
  int64_t report_ns_ = 0;

  // A busy log always has lines on their way. The shipper has caught up when those that had been offered at a moment
  // when the logs had no more are acknowledged.
  uint64_t offered_ = 0, acknowledged_ = 0;  // Numbers of splits.
  std::optional<uint64_t> goal_;
  bool caught_up_ = false;  // Since the last report.
};
}  // namespace

std::unique_ptr<Source> shipper_source(std::unique_ptr<Source> logs, storage::ReportShipper report,
                                       const SourceContext& context, StorageClient* client) {
  RS_CHECK(logs->traits().sequential && client != nullptr, "the pacer reads the logs, and can reach the stream");
  return std::make_unique<ShipperSource>(std::move(logs), std::move(report), context, client);
}

storage::Target output_stream(const SinkSpecPhysical& sink) {
  ByteReader config(sink.config);
  return {.name = sink.path, .id = take_uuid(&config)};
}
}  // namespace rs
