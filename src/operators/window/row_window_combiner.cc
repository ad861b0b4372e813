#include <limits>
#include <utility>

#include "base/check.h"
#include "operators/aggregate/payload.h"
#include "operators/aggregate/stats/group_combiner.h"
#include "operators/aggregate/stats/row_place.h"
#include "operators/window/group_merger.h"
#include "operators/window/row_windows.h"
#include "operators/window/timed_entry.h"

namespace rs::window {
namespace {
// Remembers the place of the one row of each group. It has no parts.
class PlacesOfRows final : public stats::PerGroup<stats::RowPlace, stats::Accumulator> {
 public:
  explicit PlacesOfRows(const std::vector<rows::Slot>& slots) : slots_(slots) {}
  void add(const stats::GroupedRows& in) override {
    for (size_t i = 0; i < in.rows.size(); ++i) states_[in.groups[i]] = stats::place_of(in, i, slots_);
  }
  void write(stats::GroupId, stats::PartWriter&) const override {}
  bool merge(stats::GroupId, ByteReader&) override { return false; }
  const stats::RowPlace& of(stats::GroupId group) const { return states_[group]; }

 private:
  const std::vector<rows::Slot>& slots_;
};

// Makes each row a group.
class RowDivider final : public stats::GroupDivider {
 public:
  RowDivider(const PlacesOfRows* places, bool has_time) : places_(*places), has_time_(has_time) {}

  size_t divide(const rows::RowBatch&, rows::Selected, std::span<stats::GroupId> groups) override {
    RS_CHECK(older_.size() + groups.size() < kNoRow, "a group's number has 32 bits");
    for (stats::GroupId& group : groups) {
      if (group == newest_.size()) newest_.push_back(kNoRow);
      const auto row = static_cast<stats::GroupId>(older_.size());
      older_.push_back(std::exchange(newest_[group], row));
      group = row;
    }
    return older_.size();
  }

  void write(std::string_view key, stats::GroupId number, const stats::Accumulators& accumulators,
             std::string* out) override {
    for (stats::GroupId row = newest_[number]; row != kNoRow; row = older_[row]) {
      const stats::RowPlace& place = places_.of(row);
      order_.clear();
      for (const uint64_t each : std::span(place).subspan(1)) aggregate::put_ordered(each, &order_);
      body_.clear();
      put_string(&body_, order_);
      // The receiver counts entries, so the pieces of a large row are joined again.
      pieces_.clear();
      accumulators.write("", row, writer_, &pieces_);
      for (std::string_view rest = pieces_; !rest.empty();) {
        const std::optional<stats::GroupEntry> piece = stats::take_entry(&rest);
        RS_CHECK(piece.has_value(), "the accumulators have just written it");
        body_ += piece->body;
      }
      const int64_t time = has_time_ ? static_cast<int64_t>(place[0] - stats::kTimeSignBit) : 0;
      put_timed_entry({key, {time, time}, body_}, out);
    }
  }

  void clear() override {
    newest_.clear();
    older_.clear();
  }
  size_t bytes() const override { return (newest_.capacity() + older_.capacity()) * sizeof(stats::GroupId); }

 private:
  static constexpr stats::GroupId kNoRow = std::numeric_limits<stats::GroupId>::max();

  const PlacesOfRows& places_;
  const bool has_time_;
  std::vector<stats::GroupId> newest_, older_;  // The rows of a key form a list. These are indexed by key and by row.
  stats::PartWriter writer_;
  std::string order_, body_, pieces_;
};
}  // namespace

std::unique_ptr<Combiner> make_row_window_combiner(const TimedSpec& spec) {
  const auto& aggregate = std::get<StatsSpec>(spec.inner);
  stats::Accumulators accumulators;
  make_timed_results(spec, &accumulators);
  const PlacesOfRows* const places = accumulators.append(std::make_unique<PlacesOfRows>(spec.order));
  return make_group_combiner(
      {aggregate.program, aggregate.keys, aggregate.simple_verb, stats::required_slot(aggregate)},
      std::move(accumulators), std::make_unique<RowDivider>(places, spec.time.has_value()));
}
}  // namespace rs::window
