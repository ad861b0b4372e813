// value_below, value_above and value_reaching, from which SQL makes its exact quantiles.
#include <algorithm>
#include <bit>
#include <string>
#include <vector>

#include "base/check.h"
#include "operators/aggregate/stats/aggregates.h"
#include "operators/aggregate/stats/value_keeper.h"
#include "rows/value/convert.h"
#include "rows/value/typed.h"
#include "rows/vector/packed.h"

namespace rs::stats {
namespace {
template <class Visit>
void for_each_cell(std::string_view cells, Visit visit) {
  while (!cells.empty()) {
    const size_t tab = std::min(cells.find('\t'), cells.size());
    visit(cells.substr(0, tab));
    cells.remove_prefix(std::min(tab + 1, cells.size()));
  }
}

struct GroupValues {
  std::string cells;  // Each is followed by a tab.
  uint64_t count = 0;
};

struct RankedCell {
  std::string rank;  // See put_quantile_rank().
  std::string_view cell;
  bool operator<(const RankedCell& other) const { return rank < other.rank; }
};

// Quantiles of the same argument share their values, which the first of them keeps.
class ExactQuantile final : public PerGroup<GroupValues, ValueKeeper> {
 public:
  explicit ExactQuantile(const Aggregation& aggregation) : spec_(aggregation), wanted_{aggregation} {}

  void share_with(ValueKeeper* earlier) override {
    auto* const other = dynamic_cast<ExactQuantile*>(earlier);
    if (other == nullptr || owner_ != this || other->spec_.argument != spec_.argument) return;
    owner_ = other;
    number_ = other->wanted_.size();
    other->wanted_.push_back(spec_);
  }

  void add(const GroupedRows& in) override {
    if (owner_ != this) return;
    const bool has_words = in.slots.vector(spec_.argument).has_words();
    encoder_.begin_batch(in.slots, {&spec_.argument, 1}, in.rows);
    for (size_t i = 0; i < in.rows.size(); ++i) {
      if (!has_words && rows::is_missing(in.slots[spec_.argument][in.rows[i]])) continue;
      char* const begin = in.arena->reserve(encoder_.most_bytes(in.rows[i]));
      if (char* const end = encoder_.put(in.rows[i], begin); end != begin) append(in.groups[i], {begin, end}, 1);
    }
  }

  void write(GroupId group, PartWriter& out) const override {
    constexpr size_t kPartBytes = 4096;
    for (std::string_view rest = states_[group].cells; !rest.empty();) {
      const size_t tab = rest.find('\t', std::min(kPartBytes, rest.size() - 1));
      out.put_text_part(rest.substr(0, tab));
      rest.remove_prefix(tab + 1);
    }
  }

  bool merge(GroupId group, ByteReader& in) override {
    const std::string_view cells = in.string();
    uint64_t count = 0;
    bool are_valid = owner_ == this && !cells.empty() && !cells.ends_with('\t');
    scratch_.clear();
    for_each_cell(cells, [&](std::string_view cell) {
      int64_t word = 0;
      are_valid &=
          rows::is_packed(cell) ? rows::read_packed(cell, &word) : !cell.empty() && rows::read_typed(cell, &scratch_);
      ++count;
    });
    if (are_valid) append(group, cells, count);
    return are_valid;
  }

  std::optional<rows::Value> result(GroupId group, rows::Arena* arena) const override {
    if (owner_ == this) pick(group);
    return rows::read_typed(arena->copy(owner_->picked_[number_]), arena).value_or(rows::Value());
  }

  size_t count_values(GroupId group) const override { return states_[group].count; }

  void visit_sorted(GroupId group, const Visit& visit) const override {
    std::vector<RankedCell> cells = ranked(group);
    std::sort(cells.begin(), cells.end());
    for (RankedCell& each : cells) {
      put_fixed(&each.rank, __builtin_bswap64(visited_++));
      std::string part;
      put_string(&part, each.cell);
      visit(each.rank, part);
    }
  }

  void begin_spilled(GroupId group, uint64_t count) override {
    passing_ = {.group = group, .held = ranked(group), .ranks = ranks_among(count + states_[group].count)};
    std::sort(passing_->held.rbegin(), passing_->held.rend());
  }

  void take_spilled(std::string_view order, std::string_view part) override {
    RS_CHECK(passing_.has_value(), "the count comes before the values");
    for (auto& held = passing_->held; !held.empty() && held.back().rank < order; held.pop_back())
      pass(held.back().cell, &*passing_);
    pass(ByteReader(part).string(), &*passing_);
  }

 private:
  struct Passing {
    GroupId group = 0;
    std::vector<RankedCell> held;  // The values in memory that have yet to pass, in descending order.
    std::vector<uint64_t> ranks;
    uint64_t passed = 0;
  };

  // The size includes what sorting a value takes.
  void append(GroupId group, std::string_view cells, uint64_t count) {
    constexpr size_t kSortingBytes = sizeof(RankedCell) + 48;
    states_[group].cells.append(cells).push_back('\t');
    states_[group].count += count;
    heap_bytes_ += 3 * cells.size() + kSortingBytes * count;
    longest_part_ = std::max(longest_part_, cells.size());
  }

  std::vector<uint64_t> ranks_among(uint64_t count) const {
    picked_.assign(wanted_.size(), "");
    std::vector<uint64_t> ranks;
    for (size_t i = 0; i < wanted_.size() && count > 0; ++i) ranks.push_back(rank_of_quantile(wanted_[i], count));
    return ranks;
  }

  void pass(std::string_view cell, Passing* passing) const {
    for (size_t i = 0; i < passing->ranks.size(); ++i)
      if (passing->ranks[i] == passing->passed) picked_[i] = cell;
    ++passing->passed;
  }

  std::vector<RankedCell> ranked(GroupId group) const {
    std::vector<RankedCell> cells;
    cells.reserve(states_[group].count);
    for_each_cell(states_[group].cells, [&](std::string_view cell) {
      scratch_.clear();
      std::string& rank = cells.emplace_back(RankedCell{"", cell}).rank;
      put_quantile_rank(rows::read_typed(cell, &scratch_).value_or(rows::Value()), cell, &rank);
    });
    return cells;
  }

  // Sets picked_.
  void pick(GroupId group) const {
    if (passing_ && passing_->group == group) {
      for (auto& held = passing_->held; !held.empty(); held.pop_back()) pass(held.back().cell, &*passing_);
      passing_.reset();
      return;
    }
    const std::vector<uint64_t> ranks = ranks_among(states_[group].count);
    if (ranks.empty() || pick_among_words(states_[group].cells, ranks)) return;
    std::vector<RankedCell> cells = ranked(group);
    for (size_t i = 0; i < ranks.size(); ++i) {
      std::nth_element(cells.begin(), cells.begin() + static_cast<ptrdiff_t>(ranks[i]), cells.end());
      picked_[i] = cells[ranks[i]].cell;
    }
  }

  // Returns false unless all cells are packed in the same way, and are equal only if their words are.
  bool pick_among_words(std::string_view cells, const std::vector<uint64_t>& ranks) const {
    const auto tag = static_cast<uint8_t>(cells[0]);
    const bool are_floats = tag == rows::kPackedFloat;
    bool are_words = true;
    std::vector<int64_t> codes;
    for_each_cell(cells, [&](std::string_view cell) {
      int64_t word = 0;
      are_words = are_words && rows::is_packed(cell) && cell[0] == cells[0] && rows::read_packed(cell, &word);
      codes.push_back(are_floats ? code_of(std::bit_cast<double>(word)) : word);
      are_words &= !are_floats || std::bit_cast<int64_t>(real_of(codes.back())) == word;
    });
    for (size_t i = 0; i < ranks.size() && are_words; ++i) {
      std::nth_element(codes.begin(), codes.begin() + static_cast<ptrdiff_t>(ranks[i]), codes.end());
      const int64_t code = codes[ranks[i]];
      rows::Value value;
      rows::set_from_word(rows::form_of_tag(tag), are_floats ? std::bit_cast<int64_t>(real_of(code)) : code, &scratch_,
                          &value);
      rows::put_typed(value, &picked_[i]);
    }
    scratch_.clear();
    return are_words;
  }

  const Aggregation spec_;
  const ExactQuantile* owner_ = this;
  size_t number_ = 0;                        // The place of this one in the owner's next two.
  std::vector<Aggregation> wanted_;          // Of all that share the values.
  mutable std::vector<std::string> picked_;  // The results for the group whose result was asked for last.
  rows::RowEncoder encoder_ = rows::RowEncoder(true);
  mutable rows::Arena scratch_;
  mutable uint64_t visited_ = 0;  // It makes the orders of equal values differ.
  mutable std::optional<Passing> passing_;
};
}  // namespace

uint64_t rank_of_quantile(const Aggregation& aggregation, uint64_t count) {
  constexpr uint64_t kWhole = Aggregation::kWhole;
  const bool reaches = aggregation.kind == Aggregation::Kind::kValueReaching;
  const unsigned __int128 parts = static_cast<unsigned __int128>(reaches ? count : count - 1) * aggregation.fraction;
  if (aggregation.kind == Aggregation::Kind::kValueBelow) return static_cast<uint64_t>(parts / kWhole);
  const auto above = static_cast<uint64_t>((parts + kWhole - 1) / kWhole);
  return reaches ? std::max<uint64_t>(above, 1) - 1 : above;
}

void put_quantile_rank(const rows::Value& value, std::string_view cell, std::string* rank) {
  rows::put_order_key(value, false, rank);
  put_fixed(rank, __builtin_bswap32(static_cast<uint32_t>(cell.size())));
  rank->append(cell);
}

std::unique_ptr<Aggregate> make_exact_quantile(const Aggregation& aggregation) {
  return std::make_unique<ExactQuantile>(aggregation);
}
}  // namespace rs::stats
