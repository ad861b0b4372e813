#include "operators/window/timed_combiner.h"

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/check.h"
#include "operators/aggregate/stats/group_combiner.h"
#include "operators/aggregate/stats/top_rows.h"
#include "operators/window/group_merger.h"
#include "operators/window/timed_entry.h"
#include "rows/value/convert.h"

namespace rs::window {
namespace {
using stats::GroupId;

// Divides the rows of each key by time. Rows mostly come in the order of their times, so a row usually belongs to the
// group of its key's previous row, or to a new one.
class TimeDivider final : public stats::GroupDivider {
 public:
  explicit TimeDivider(const TimedSpec& spec)
      : spec_(spec), missed_(rows::missed_windows_slot(spec.program())), assigner_(spec.timing.windows) {}

  size_t divide(const rows::RowBatch& batch, rows::Selected selected, std::span<GroupId> groups) override {
    RS_CHECK(groups_.size() + selected.size() < kNoGroup, "a group's number has 32 bits");
    const rows::Value* const times = spec_.time ? batch.slots[*spec_.time].data() : nullptr;
    const rows::Value* const missed = missed_ ? batch.slots[*missed_].data() : nullptr;
    for (size_t i = 0; i < selected.size(); ++i) {
      const GroupId key = groups[i];
      if (key == keys_.size()) keys_.emplace_back();
      const int64_t time = times == nullptr ? 0 : micros_of(times[selected[i]]);
      if (missed != nullptr && missed[selected[i]].integer > 0)
        groups[i] = rest_of_pane(key, time, missed[selected[i]].integer);
      else
        groups[i] = spec_.timing.kind == Timing::Kind::kSessions ? session_of(key, time) : pane_of(key, time);
    }
    return groups_.size();
  }

  void write(std::string_view key, GroupId number, const stats::Accumulators& accumulators, std::string* out) override {
    for (GroupId group = keys_[number].newest; group != kNoGroup; group = groups_[group].older) {
      prefix_.clear();
      put_interval(groups_[group].interval, &prefix_);
      writer_.set_prefix(prefix_);
      accumulators.write(key, group, writer_, out);
    }
  }

  void clear() override {
    keys_.clear();
    groups_.clear();
    index_.clear();
    indexed_ = 0;
    rests_.clear();
  }
  size_t bytes() const override {
    return keys_.capacity() * sizeof(KeyGroups) + groups_.capacity() * sizeof(Group) +
           index_.capacity() * sizeof(Index::value_type) + rests_.capacity() * sizeof(Rests::value_type);
  }

 private:
  static constexpr GroupId kNoGroup = std::numeric_limits<GroupId>::max();
  static constexpr int64_t kNoPane = std::numeric_limits<int64_t>::min();

  struct Group {
    Interval interval;
    GroupId key = 0, older = kNoGroup;  // The groups of a key form a list.
  };
  struct KeyGroups {
    int64_t last_pane = kNoPane, highest_pane = kNoPane;
    GroupId last = kNoGroup, newest = kNoGroup;
  };
  using Index = absl::flat_hash_map<std::pair<GroupId, int64_t>, GroupId>;
  using Rests = absl::flat_hash_map<std::tuple<GroupId, int64_t, int64_t>, GroupId>;  // By key and interval.

  // Each pane has another first or last window than the one before it, so this number identifies it and keeps its
  // order.
  static int64_t number_of(Interval pane) { return pane.first + pane.last; }

  // Only the bound of an inherited window can be anything but a time, such as the null of a left join.
  static int64_t micros_of(const rows::Value& value) {
    if (value.type == rows::Type::kTime) return value.integer;
    const std::optional<rows::Value> time = rows::as_time(value);
    return time && !time->is_null() ? time->integer : -kMaxIntervalBound / 4;
  }

  GroupId add_group(GroupId key, Interval interval) {
    groups_.push_back({interval, key, keys_[key].newest});
    keys_[key].newest = static_cast<GroupId>(groups_.size() - 1);
    return keys_[key].newest;
  }

  GroupId pane_of(GroupId key, int64_t time) {
    Interval interval{time, time};
    if (spec_.time && spec_.timing.kind == Timing::Kind::kFixed) {
      const rows::Pane& pane = assigner_.pane_of(time);
      interval = {pane.first_window, pane.last_window};
    }
    KeyGroups& known = keys_[key];
    const int64_t pane = number_of(interval);
    if (pane == known.last_pane) return known.last;
    known.last = pane > known.highest_pane ? add_group(key, interval) : earlier_pane(key, interval);
    known.last_pane = pane;
    known.highest_pane = std::max(known.highest_pane, pane);
    return known.last;
  }

  // The index is built only if rows go back to earlier panes.
  GroupId earlier_pane(GroupId key, Interval interval) {
    for (; indexed_ < groups_.size(); ++indexed_) {
      const Group& group = groups_[indexed_];
      if (group.key == kNoGroup) continue;
      const bool is_new = index_.try_emplace({group.key, number_of(group.interval)}, indexed_).second;
      RS_CHECK(is_new, "a key has one group for each pane");
    }
    const auto found = index_.find({key, number_of(interval)});
    return found != index_.end() ? found->second : add_group(key, interval);
  }

  // The windows that a late row has not missed need not be those of any pane, so their group stays out of the index.
  GroupId rest_of_pane(GroupId key, int64_t time, int64_t missed) {
    const rows::Pane& pane = assigner_.pane_of(time);
    const Interval rest{pane.first_window + missed, pane.last_window};
    const auto [found, is_new] = rests_.try_emplace({key, rest.first, rest.last});
    if (is_new) {
      found->second = add_group(key, rest);
      groups_.back().key = kNoGroup;
    }
    return found->second;
  }

  // A row extends the newest part of its key if it can. The receiver joins the parts that overlap.
  GroupId session_of(GroupId key, int64_t time) {
    const GroupId newest = keys_[key].newest;
    if (newest == kNoGroup) return add_group(key, {time, time});
    Interval& interval = groups_[newest].interval;
    const int64_t gap = spec_.timing.span_micros;
    if (time >= interval.last + gap || time + gap <= interval.first) return add_group(key, {time, time});
    interval = {std::min(interval.first, time), std::max(interval.last, time)};
    return newest;
  }

  const TimedSpec& spec_;
  const std::optional<rows::Slot> missed_;
  rows::WindowAssigner assigner_;
  std::vector<KeyGroups> keys_;
  std::vector<Group> groups_;
  Index index_;
  GroupId indexed_ = 0;  // The index covers the groups before this one.
  Rests rests_;
  stats::PartWriter writer_;
  std::string prefix_;
};
}  // namespace

std::unique_ptr<Combiner> make_timed_combiner(const TimedSpec& spec) {
  stats::Accumulators accumulators;
  if (const auto* top = std::get_if<TopSpec>(&spec.inner)) {
    const rows::Program& program = accumulators.append(std::make_unique<stats::TopRows>(*top))->program();
    return make_group_combiner({.program = program, .keys = spec.keys()}, std::move(accumulators),
                               std::make_unique<TimeDivider>(spec));
  }
  stats::Grouping grouping{.program = spec.program(), .keys = spec.keys()};
  if (const auto* aggregate = std::get_if<StatsSpec>(&spec.inner)) {
    grouping.null_is_empty = aggregate->simple_verb;
    grouping.required = stats::required_slot(*aggregate);
  }
  make_timed_results(spec, &accumulators);
  return make_group_combiner(grouping, std::move(accumulators), std::make_unique<TimeDivider>(spec));
}
}  // namespace rs::window
