#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "operators/stats/groups.h"
#include "operators/stats/results.h"
#include "rows/value/convert.h"

namespace rs {
namespace stats {
namespace {
// The lesser of two rows comes first in the result.
struct RankedView {
  std::string_view rank, tie_breaker, line;
  auto operator<=>(const RankedView&) const = default;
  size_t bytes() const { return rank.size() + tie_breaker.size() + line.size(); }
};

class RankedRow {
 public:
  explicit RankedRow(const RankedView& row) : rank_bytes_(row.rank.size()), tie_bytes_(row.tie_breaker.size()) {
    text_.reserve(row.bytes());
    text_.append(row.rank).append(row.tie_breaker).append(row.line);
  }
  RankedView view() const {
    const std::string_view text = text_;
    return {text.substr(0, rank_bytes_), text.substr(rank_bytes_, tie_bytes_), text.substr(rank_bytes_ + tie_bytes_)};
  }
  bool operator<(const RankedRow& other) const { return view() < other.view(); }
  size_t bytes() const { return sizeof(RankedRow) + text_.size(); }

 private:
  std::string text_;
  size_t rank_bytes_, tie_bytes_;
};

struct Leaders {
  std::vector<RankedRow> heap;  // At most `limit` rows, with the last one of the result in front.
  std::vector<RankedRow> ties;  // Further rows with the rank of that one.
};

class TopRows final : public PerGroup<Leaders, Accumulator> {
 public:
  explicit TopRows(const TopSpec& spec) : spec_(spec) { RS_CHECK(spec_.limit > 0, "top keeps a row"); }

  void add(const GroupedRows& in) override {
    for (size_t i = 0; i < in.rows.size(); ++i) {
      const uint32_t row = in.rows[i];
      rank_.clear();
      for (const RankColumn& column : spec_.ranks)
        rows::put_order_key(in.slots[column.slot][row], !column.ascending, &rank_);
      const std::string_view tie_breaker =
          spec_.tie_breaker == spec_.row ? "" : in.slots[spec_.tie_breaker][row].text();
      offer(states_[in.groups[i]], {rank_, tie_breaker, in.slots[spec_.row][row].text()});
    }
  }

  void write(GroupId group, PartWriter& out) const override {
    for (const RankedView& row : sorted(group)) {
      std::string* const part = out.part();
      for (const std::string_view text : {row.rank, row.tie_breaker, row.line}) put_string(part, text);
    }
  }

  bool merge(GroupId group, ByteReader& in) override {
    const RankedView row{in.string(), in.string(), in.string()};
    if (in.ok()) offer(states_[group], row);
    return in.ok();
  }

  std::vector<RankedView> sorted(GroupId group) const {
    const auto& [heap, ties] = states_[group];
    RS_CHECK(ties.empty() || heap.size() == spec_.limit, "ties are the rows beyond the limit");
    std::vector<RankedView> rows;
    rows.reserve(heap.size() + ties.size());
    for (const RankedRow& row : heap) rows.push_back(row.view());
    for (const RankedRow& row : ties) rows.push_back(row.view());
    std::sort(rows.begin(), rows.end());
    return rows;
  }

 private:
  void offer(Leaders& leaders, const RankedView& row) {
    auto& [heap, ties] = leaders;
    const bool is_full = heap.size() == spec_.limit;
    if (is_full) {
      const RankedView last = heap.front().view();
      if (spec_.with_ties && row.rank == last.rank) return keep(row, &ties);
      if (row >= last) return;
    }
    keep(row, &heap);
    std::push_heap(heap.begin(), heap.end());
    if (!is_full) return;
    std::pop_heap(heap.begin(), heap.end());
    ties.push_back(std::move(heap.back()));
    heap.pop_back();
    if (spec_.with_ties && ties.back().view().rank == heap.front().view().rank) return;
    for (const RankedRow& dropped : ties) count_text(dropped.bytes(), 0);
    ties.clear();
  }

  void keep(const RankedView& row, std::vector<RankedRow>* rows) { count_text(0, rows->emplace_back(row).bytes()); }

  const TopSpec& spec_;
  std::string rank_;
};

class TopResults final : public GroupResults {
 public:
  TopResults(const TopSpec& spec, Accumulators* to) : rows_(to->append(std::make_unique<TopRows>(spec))) {}
  Status print(std::string_view, GroupId group, std::vector<std::string_view>* rows) override {
    rows->clear();
    for (const RankedView& row : rows_->sorted(group)) rows->push_back(row.line);
    return Ok();
  }

 private:
  const TopRows* const rows_;
};

class TopState final : public GroupState {
 public:
  explicit TopState(const TopSpec& spec) : rows_(accumulators_.append(std::make_unique<TopRows>(spec))) {}

 private:
  void print(std::string_view, GroupId group, aggregate::LineWriter& out) override {
    for (const RankedView& row : rows_->sorted(group)) out.add(row.line);
  }
  const TopRows* const rows_;
};

class TopVerb final : public VerbOf<TopSpec> {
 public:
  using VerbOf::VerbOf;
  OperatorTraits traits() const override {
    OperatorTraits traits = TopSpec::kTraits;
    if (options().keys.empty()) traits.one_task = "top";
    return traits;
  }

  Status check() const override {
    if (options().limit == 0) return make_error(ErrorId::kStateDamaged, "the plan of `top` has no limit");
    return rows::check_program(options().program, used_slots(options()));
  }

  std::unique_ptr<Combiner> make_combiner() const override {
    Accumulators accumulators;
    accumulators.append(std::make_unique<TopRows>(options()));
    return make_group_combiner({.program = options().program, .keys = options().keys}, std::move(accumulators));
  }
  std::unique_ptr<AggregateState> make_state() const override { return std::make_unique<TopState>(options()); }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    RS_CHECK(!context.emit_changes, "the first rows are known only at the end");
    return make_group_operator(std::make_unique<TopState>(options()), context);
  }
};
}  // namespace

std::unique_ptr<GroupResults> make_results(const TopSpec& spec, Accumulators* to) {
  return std::make_unique<TopResults>(spec, to);
}
}  // namespace stats

std::vector<rows::Slot> used_slots(const TopSpec& spec) {
  std::vector<rows::Slot> slots = spec.keys;
  for (const RankColumn& column : spec.ranks) slots.push_back(column.slot);
  slots.insert(slots.end(), {spec.tie_breaker, spec.row});
  return slots;
}

VerbPtr top_verb(TopSpec spec) { return make_verb<stats::TopVerb>(std::move(spec)); }
VerbDecoder top_decoder() { return decoder_of<stats::TopVerb>(); }
}  // namespace rs
