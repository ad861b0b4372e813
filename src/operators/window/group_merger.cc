#include "operators/window/group_merger.h"

#include <utility>

#include "base/check.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/aggregate/stats/row_place.h"

namespace rs::window {
namespace {
using stats::GroupId;
using stats::RowPlace;

struct OrderedRow {
  std::optional<RowPlace> order;
  std::string line;
};

// The first or last row of each group.
class OuterRows final : public stats::PerGroup<OrderedRow, stats::Accumulator> {
 public:
  OuterRows(const DedupSpec& dedup, const std::vector<rows::Slot>& order) : dedup_(dedup), order_(order) {}

  void add(const stats::GroupedRows& in) override {
    for (size_t i = 0; i < in.rows.size(); ++i)
      offer(states_[in.groups[i]], stats::place_of(in, i, order_), in.slots[dedup_.row][in.rows[i]].text());
  }
  void write(GroupId group, stats::PartWriter& out) const override {
    const auto& [order, line] = states_[group];
    if (!order) return;
    std::string* const part = out.part();
    for (const uint64_t number : *order) put_varint(part, number);
    put_string(part, line);
  }
  bool merge(GroupId group, ByteReader& in) override {
    RowPlace order;
    for (uint64_t& number : order) number = in.varint();
    const std::string_view line = in.string();
    if (in.ok()) offer(states_[group], order, line);
    return in.ok();
  }
  const OrderedRow& row(GroupId group) const { return states_[group]; }

 private:
  void offer(OrderedRow& kept, const RowPlace& order, std::string_view line) {
    if (kept.order && (dedup_.keep_last ? order <= *kept.order : order >= *kept.order)) return;
    count_text(kept.line.size(), line.size());
    kept.order = order;
    kept.line = line;
  }

  const DedupSpec& dedup_;
  const std::vector<rows::Slot>& order_;
};

class DedupResults final : public stats::GroupResults {
 public:
  explicit DedupResults(const OuterRows* rows) : rows_(rows) {}
  Status print(std::string_view, GroupId group, std::vector<std::string_view>* rows) override {
    const OrderedRow& row = rows_->row(group);
    rows->assign(row.order ? 1 : 0, row.line);
    return Ok();
  }
  std::string_view input_order(GroupId group) const override {
    big_endian_ = rows_->row(group).order.value_or(RowPlace());
    for (uint64_t& number : big_endian_) number = __builtin_bswap64(number);
    return {reinterpret_cast<const char*>(big_endian_.data()), sizeof big_endian_};
  }

 private:
  const OuterRows* const rows_;
  mutable RowPlace big_endian_ = {};
};
}  // namespace

std::unique_ptr<stats::GroupResults> make_timed_results(const TimedSpec& spec, stats::Accumulators* to) {
  if (const auto* aggregate = std::get_if<StatsSpec>(&spec.inner)) return stats::make_results(*aggregate, to);
  if (const auto* top = std::get_if<TopSpec>(&spec.inner)) return stats::make_results(*top, to);
  return std::make_unique<DedupResults>(
      to->append(std::make_unique<OuterRows>(std::get<DedupSpec>(spec.inner), spec.order)));
}

GroupMerger::GroupMerger(const TimedSpec& spec, Scratch* scratch)
    : runs_(scratch, spill::RunSet::Use::kScans), results_(make_timed_results(spec, &accumulators_)) {
  for (size_t index = 0; index < accumulators_.size(); ++index)
    if (accumulators_.keeper(index) != nullptr) scratch_ = scratch;
}

void GroupMerger::begin() {
  constexpr size_t kBatchBytes = size_t{64} << 10;
  if (++group_ >= groups_ || merged_bytes_ >= kBatchBytes) start_batch();
  if (has_spilled()) runs_.clear();
}

void GroupMerger::start_batch() {
  constexpr GroupId kBatchGroups = 128;
  accumulators_.clear();
  accumulators_.grow(kBatchGroups);
  groups_ = kBatchGroups;
  group_ = 0;
  merged_bytes_ = 0;
}

Status GroupMerger::merge(std::string_view parts) {
  RS_CHECK(group_ < groups_, "a group has begun");
  merged_bytes_ += parts.size();
  if (!accumulators_.merge(group_, parts)) return aggregate::malformed_payload();
  return is_large(scratch_) ? spill() : Ok();
}

// The bytes of the parts are known without a call, and the accumulators need at most a few times as many.
bool GroupMerger::is_large(const Scratch* scratch) const {
  constexpr uint64_t kGroupsInBudget = 8, kMostGrowth = 8;
  const uint64_t most = scratch != nullptr ? scratch->state_bytes() / kGroupsInBudget : UINT64_MAX;
  return merged_bytes_ > most / kMostGrowth && accumulators_.bytes() > most;
}

Status GroupMerger::spill() {
  return runs_.add(1, [this](spill::SortedRun& run) {
    stats::ValueRecords(&accumulators_).write(0, "", group_, run);
    start_batch();
  });
}

std::span<const std::string_view> GroupMerger::parts() {
  RS_CHECK(runs_.empty(), "the whole group is in memory");
  entries_.clear();
  views_.clear();
  accumulators_.write("", group_, writer_, &entries_);
  for (std::string_view rest = entries_; !rest.empty();) {
    const std::optional<stats::GroupEntry> entry = stats::take_entry(&rest);
    RS_CHECK(entry.has_value(), "the accumulators have just written it");
    views_.push_back(entry->body);
  }
  return views_;
}

Status GroupMerger::visit_parts(const Visit& visit) {
  if (!has_spilled()) {
    for (const std::string_view piece : parts()) RS_RETURN_IF_ERROR(visit(piece));
    return Ok();
  }
  RS_RETURN_IF_ERROR(spill());
  spill::Merger records(runs_.runs());
  std::string piece;
  while (const spill::Record* const record = records.next()) {
    const stats::ValueRecords::Name name = stats::ValueRecords::name_of(record->key);
    entries_.clear();
    stats::ValueRecords::put_entry(name, record->value, &entries_);
    std::string_view entries = name.keeper ? entries_ : record->value;
    while (const std::optional<stats::GroupEntry> entry = stats::take_entry(&entries)) {
      if (piece.size() >= stats::PartWriter::kEntryBytes) RS_RETURN_IF_ERROR(visit(std::exchange(piece, {})));
      piece += entry->body;
    }
  }
  RS_RETURN_IF_ERROR(records.status());
  return visit(piece);
}

StatusOr<std::span<const std::string_view>> GroupMerger::rows(std::string_view key) {
  if (runs_.empty()) {
    RS_RETURN_IF_ERROR(results_->print(key, group_, &views_));
    return std::span<const std::string_view>(views_);
  }
  RS_RETURN_IF_ERROR(spill());
  Status status;
  const auto merge_entries = [&](GroupId group, std::string_view entries) {
    while (const std::optional<stats::GroupEntry> entry = stats::take_entry(&entries))
      RS_CHECK(accumulators_.merge(group, entry->body), "the accumulators have written the parts");
  };
  {
    spill::Merger records(runs_.runs());
    stats::ValueRecords(&accumulators_).read(records, merge_entries, [&](std::string_view, GroupId group) {
      status = results_->print(key, group, &views_);
    });
    status.Update(records.status());
  }
  runs_.clear();
  groups_ = 0;
  RS_RETURN_IF_ERROR(status);
  return std::span<const std::string_view>(views_);
}
}  // namespace rs::window
