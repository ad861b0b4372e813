// Reads an input whose earlier rows some outputs need (design.md V8). The connector of the input rests at its position,
// while a second, finite one reads the history up to there. The first one goes on when all of that is acknowledged.
#pragma once
#include <map>
#include <memory>
#include <set>

#include "engine/metrics.h"
#include "engine/source/source.h"

namespace rs {
const Backfill* backfill_of_input(const SourceContext& context);  // It is null if the input has never had one.
std::string live_position(const std::string& position);           // Returns that of the input's own connector.

class BackfillSource final : public Source {
 public:
  using Open = std::function<std::unique_ptr<Source>(const SourceContext&)>;
  BackfillSource(const SourceContext& context, Open open);  // REQUIRES: backfill_of_input() is not null.

  SourceTraits traits() const override { return live_->traits(); }
  Status restore(std::span<const LoggedSource> records) override;
  StatusOr<int64_t> discover() override;
  StatusOr<Offer> poll(const Demand& demand) override;
  bool is_caught_up() const override { return is_live() && live_->is_caught_up(); }
  bool is_input_done(size_t input) const override;
  bool is_filled() override { return is_live() && live_->is_filled(); }
  bool is_current(size_t input) override { return is_live() && live_->is_current(input); }
  bool has_moved() const override { return is_live() && live_->has_moved(); }
  bool is_acknowledging() const override { return live_->is_acknowledging(); }
  void partitions(const std::function<void(const PartitionInfo&)>& each) override;
  std::string position() override;
  bool is_complete(std::string_view position) const override;
  void require_complete_position() override;
  void acknowledge(const Split& split) override;

  bool fetch(const Split& split) override { return is_gone(split) || source_of(split).fetch(split); }
  void release(const Split& split) override { source_of(split).release(split); }
  Status read(const Split& split, Purpose purpose, const Lines& lines) override {
    return is_gone(split) ? Ok() : source_of(split).read(split, purpose, lines);
  }
  bool offers_text(const Split& split) override { return source_of(split).offers_text(split); }
  const TypedRows* typed_rows(const Split& split) override { return source_of(split).typed_rows(split); }
  Status refusal(const Split& split) override { return source_of(split).refusal(split); }
  Status verify(std::span<const Split> splits) override { return present().verify(splits); }
  uint64_t partition_of(const Split& split) override { return source_of(split).partition_of(split); }
  std::string_view partition_name(const Split& split) override { return source_of(split).partition_name(split); }
  const std::string& name(uint32_t file) override { return present().name(file); }
  std::string place(const Split& split, const Fault& fault) override { return source_of(split).place(split, fault); }
  bool names_lines(const Split& split) override { return source_of(split).names_lines(split); }
  uint32_t backfill_of(const Split& split) override;

 private:
  struct History {
    uint32_t id = 0;
    Graph graph;
    TaskCounters counters;
    std::unique_ptr<Source> source;
    bool has_ended = false;
  };

  bool is_live() const { return history_ == nullptr && due_.empty(); }
  Source& present() const { return history_ != nullptr ? *history_->source : *live_; }
  Source& source_of(const Split& split) { return backfill_of(split) != 0 ? present() : *live_; }
  // True for a split of a backfill that has ended. Only its lines could be counted again.
  bool is_gone(const Split& split) {
    return backfill_of(split) != 0 && (!history_ || backfill_of(split) != history_->id);
  }
  void open_history(uint32_t id, std::string config);
  Status advance();
  void wake_at_end();

  SourceContext context_;
  const Open open_;
  const Backfill& backfill_;
  const std::unique_ptr<Source> live_;
  std::set<uint32_t> due_;  // The backfills that have an output and have not begun.
  uint32_t begun_ = 0;      // The last one that has.
  std::unique_ptr<History> history_;
  std::map<uint64_t, uint32_t> history_splits_;  // The backfill of each split that is not acknowledged, by its number.
  uint64_t next_number_ = 0;
};
}  // namespace rs
