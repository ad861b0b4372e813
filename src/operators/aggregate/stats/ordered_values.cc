// first, last, list and string_agg. Each keeps the values of the first few rows in the order of their places, which for
// `last` is reversed.
//
// A value is kept if the values before it are fewer than the limit and have fewer than kListBytes together. A value
// that is dropped from some of the rows is therefore dropped from all of them, so merges can come in any order.
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "base/check.h"
#include "operators/aggregate/stats/aggregates.h"
#include "operators/aggregate/stats/row_place.h"
#include "operators/aggregate/stats/whole_lists.h"
#include "rows/value/convert.h"

namespace rs::stats {
namespace {
// Two rows have the same place only if a union has joined copies of one row. Both count, and their values order them.
struct PlacedValue {
  RowPlace place = {};
  std::string typed;  // As rows::put_typed() writes it.
  auto operator<=>(const PlacedValue&) const = default;
};

struct KeptValues {
  absl::btree_multiset<PlacedValue> values;  // The rows of several tasks arrive in any order.
  size_t bytes = 0;                          // Of their texts.
};

class OrderedValues final : public PerGroup<KeptValues> {
 public:
  explicit OrderedValues(Aggregation aggregation)
      : spec_(std::move(aggregation)), is_reversed_(spec_.kind == Aggregation::Kind::kLast) {}

  // Rows mostly come in order, so beginning at the end that is kept spares copying the others.
  void add(const GroupedRows& in) override {
    for (size_t n = 0; n < in.rows.size(); ++n) {
      const size_t i = is_reversed_ ? in.rows.size() - 1 - n : n;
      const rows::Value& value = in.slots[spec_.argument][in.rows[i]];
      if (rows::is_missing(value)) continue;
      KeptValues& kept = states_[in.groups[i]];
      PlacedValue next{.place = place_of(in, i, spec_.place)};
      if (is_beyond(kept, next.place)) continue;
      rows::put_typed(value, &next.typed);
      insert(std::move(next), &kept);
    }
  }

  void write(GroupId group, PartWriter& out) const override {
    for (const PlacedValue& value : states_[group].values) {
      std::string* const part = out.part();
      for (const uint64_t number : value.place) put_varint(part, number);
      put_string(part, value.typed);
    }
  }

  bool merge(GroupId group, ByteReader& in) override {
    PlacedValue next;
    for (uint64_t& number : next.place) number = in.varint();
    const std::string_view typed = in.string();
    if (!in.ok() || is_beyond(states_[group], next.place)) return in.ok();
    scratch_.clear();
    if (!rows::read_typed(typed, &scratch_)) return false;
    next.typed = typed;
    insert(std::move(next), &states_[group]);
    return true;
  }

  std::optional<rows::Value> result(GroupId group, rows::Arena* arena) const override {
    const auto& values = states_[group].values;
    if (values.empty()) return rows::Value();
    if (spec_.kind < Aggregation::Kind::kList)
      return rows::read_typed(values.begin()->typed, arena).value_or(rows::Value());
    if (is_whole_list(spec_) && values.size() < spec_.limit && states_[group].bytes >= kListBytes) return std::nullopt;
    std::vector<std::string_view> texts;
    for (const PlacedValue& value : values) texts.push_back(value.typed);
    const auto typed_at = [&texts](size_t i) { return texts[i]; };
    return list_result(spec_.kind, spec_.separator, values.size(), typed_at, arena);
  }

 private:
  bool is_beyond(const KeptValues& kept, const RowPlace& place) const {
    if (kept.values.size() < spec_.limit && kept.bytes < kListBytes) return false;
    return is_reversed_ ? place < kept.values.begin()->place : place > kept.values.rbegin()->place;
  }

  void insert(PlacedValue value, KeptValues* kept) {
    auto& values = kept->values;
    count_text(0, sizeof value + value.typed.size());
    kept->bytes += value.typed.size();
    values.insert(values.end(), std::move(value));
    for (;;) {
      const auto last = is_reversed_ ? values.begin() : std::prev(values.end());
      if (values.size() <= spec_.limit && kept->bytes - last->typed.size() < kListBytes) return;
      count_text(sizeof(PlacedValue) + last->typed.size(), 0);
      kept->bytes -= last->typed.size();
      values.erase(last);
    }
  }

  const Aggregation spec_;
  const bool is_reversed_;
  rows::Arena scratch_;
};
}  // namespace

rows::Value list_result(Aggregation::Kind kind, std::string_view separator, size_t count,
                        const std::function<std::string_view(size_t)>& typed_at, rows::Arena* arena) {
  const bool is_array = kind == Aggregation::Kind::kList;
  std::string text = is_array ? "[" : "";
  for (size_t i = 0; i < count; ++i) {
    if (i > 0) text += is_array ? "," : separator;
    const rows::Value value = rows::read_typed(typed_at(i), arena).value_or(rows::Value());
    if (is_array)
      rows::put_json(value, &text);
    else
      text += rows::to_text(value, arena);
  }
  if (is_array) text += ']';
  return is_array ? rows::Value::of_json(arena->copy(text)) : rows::Value::of_text(arena->copy(text));
}

std::unique_ptr<Aggregate> make_ordered_values(const Aggregation& aggregation) {
  RS_CHECK(aggregation.follows_order() && aggregation.is_valid(), "it keeps at least one value");
  return std::make_unique<OrderedValues>(aggregation);
}
}  // namespace rs::stats
