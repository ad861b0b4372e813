// The source for objects that are read in order: compressed ones, small ones, and those under a followed prefix. A
// split is a run of whole lines in the text of one object. Each object is a partition (T1).
#pragma once
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "connectors/file_filter.h"
#include "connectors/ordered_lines.h"
#include "connectors/replays.h"
#include "connectors/s3/client.h"
#include "connectors/s3/key_pattern.h"
#include "connectors/s3/object_queue.h"
#include "engine/source/source.h"

namespace rs::s3 {
class OrderedSource final : public Source {
 public:
  // Without a config, restore() reports that the state is damaged.
  OrderedSource(const SourceContext& context, const ExternalEnd& end, const ExternalAccess& access,
                std::optional<SourceConfig> config);

  SourceTraits traits() const override { return {.sequential = true, .remote = true}; }
  Status restore(std::span<const LoggedSource> records) override;
  StatusOr<int64_t> discover() override;
  StatusOr<Offer> poll(const Demand& demand) override;
  void partitions(const std::function<void(const PartitionInfo&)>& each) override;
  bool is_input_done(size_t) const override { return !follows_ && queue_.current() == queue_.end(); }
  bool is_current(size_t input) override { return is_input_done(input) || is_filled(); }
  bool is_filled() override { return follows_ && listed_ns_ && queue_.current() == queue_.end(); }
  std::string position() override;
  bool is_complete(std::string_view position) const override { return ObjectQueue::is_complete(position); }
  void require_complete_position() override { queue_.require_complete_position(); }
  void acknowledge(const Split& split) override { queue_.acknowledge(split); }

  bool fetch(const Split& split) override { return replays_.fetch(split); }
  void release(const Split& split) override { replays_.release(split); }
  Status read(const Split& split, Purpose purpose, const Lines& lines) override;
  const std::string& name(uint32_t file) override;

 private:
  void request_page(std::string token);
  Status take_page(Page page);
  std::unique_ptr<OrderedLines> open(const Object* object, uint64_t offset);  // Null if `object` is.
  void open_readers();
  bool skips(const Status& status, uint32_t file);

  const SourceContext context_;
  const bool has_config_, follows_;
  const KeyPattern pattern_;
  const int64_t interval_ns_;
  const std::unique_ptr<const Multiline> multiline_;
  const LineRules rules_;
  const std::string url_;
  FileFilter filter_;
  Client client_;
  ObjectQueue queue_;
  Replays replays_;
  std::deque<std::unique_ptr<OrderedLines>> readers_;  // Of the current object and the next ones.
  std::unique_ptr<OrderedLines> finished_;             // It holds the lines that were offered last.
  std::string name_;

  std::optional<Call<Page>> listing_;
  int64_t listing_began_ns_ = 0, next_listing_ns_ = 0;
  std::optional<int64_t> listed_ns_;  // When the last complete listing began.
  bool has_unrecorded_splits_ = false;
};
}  // namespace rs::s3
