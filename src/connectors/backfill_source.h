// Reads an input whose earlier rows some outputs need (design.md V8). A second, finite connector reads the history up
// to the position at which the input's own one stood. That one goes on meanwhile if all those outputs take their rows
// in any order, and otherwise rests until the history is acknowledged.
#pragma once
#include <map>
#include <memory>
#include <vector>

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
  bool is_current(size_t input) override { return takes_live_rows() && live_->is_current(input); }
  bool has_moved() const override { return takes_live_rows() && live_->has_moved(); }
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
  Status verify(std::span<const Split> splits) override;
  uint64_t partition_of(const Split& split) override { return source_of(split).partition_of(split); }
  std::string_view partition_name(const Split& split) override { return source_of(split).partition_name(split); }
  const std::string& name(uint32_t file) override { return live_->name(file); }
  const std::string& name_of(const Split& split) override { return source_of(split).name_of(split); }
  std::string place(const Split& split, const Fault& fault) override { return source_of(split).place(split, fault); }
  bool names_lines(const Split& split) override { return source_of(split).names_lines(split); }
  uint32_t backfill_of(const Split& split) override;

  bool mixes_rows() const { return !is_live() && takes_live_rows(); }  // Those of a backfill with live ones.
  void hold_live_rows() { holds_live_rows_ = true; }                   // They then wait for each backfill.

 private:
  struct History {
    uint32_t id = 0;
    Graph graph;
    TaskCounters counters;
    std::unique_ptr<Source> source;
    bool has_ended = false;
    bool takes_any_order = false;
    bool has_met_live_rows = false;
    bool has_turn = false;  // The last split was a live one.
  };
  struct Due {  // A backfill that has an output and has not begun.
    bool takes_any_order = true;
    std::string config = {};  // That of its source, which fixes its end. It is empty until the live connector knows it.
  };
  struct HistorySplit {
    uint32_t backfill = 0;
    uint64_t bytes = 0;
  };

  bool is_live() const { return history_ == nullptr && due_.empty(); }
  bool takes_live_rows() const;
  Source& present() const { return history_ != nullptr ? *history_->source : *live_; }
  Source& source_of(const Split& split) { return backfill_of(split) != 0 ? present() : *live_; }
  // True for a split of a backfill that has ended. Only its lines could be counted again.
  bool is_gone(const Split& split) {
    return backfill_of(split) != 0 && (!history_ || backfill_of(split) != history_->id);
  }
  void open_history(uint32_t id, Due due);
  StatusOr<Offer> poll_live(const Demand& demand);
  StatusOr<Offer> poll_history(const Demand& demand);
  Status advance();
  void wake_at_end();

  SourceContext context_;
  const Open open_;
  const Backfill& backfill_;
  const std::unique_ptr<Source> live_;
  std::map<uint32_t, Due> due_;
  uint32_t begun_ = 0;  // The last backfill that has begun.
  std::unique_ptr<History> history_;
  std::map<uint64_t, HistorySplit> history_splits_;  // Those that are not acknowledged, by their numbers.
  std::vector<uint64_t> live_splits_;                // The numbers of those in the open epoch.
  uint64_t next_number_ = 0;
  bool holds_live_rows_ = false;
};
}  // namespace rs
