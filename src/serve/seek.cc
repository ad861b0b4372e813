#include "serve/seek.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "rows/formats/format.h"
#include "rows/value/convert.h"

namespace rs::serve {
namespace {
constexpr size_t kMostKeyRanges = 100'000;

class RangeChooser {
 public:
  RangeChooser(const std::vector<DataType>& columns, const std::vector<sql::ColumnTest>& tests,
               std::span<const rows::Value> parameters)
      : columns_(columns), tests_(tests), parameters_(parameters) {}

  // An equality counts twice as much as two bounds, and one on all columns of the order counts most.
  void consider(size_t index, const std::vector<uint32_t>& order) {
    using enum sql::ColumnTest::Kind;
    std::vector<std::string> prefixes = {""};
    std::string lowest, highest;
    size_t used = 0;
    for (; used < std::min(order.size(), views::kKeyColumns); ++used) {
      const std::optional<std::set<std::string>> parts = key_parts(order[used], kOneOf);
      if (!parts || parts->size() * prefixes.size() > kMostKeyRanges) break;
      for (const std::string& prefix : std::exchange(prefixes, {}))
        for (const std::string& part : *parts) prefixes.push_back(prefix + part);
    }
    if (used < std::min(order.size(), views::kKeyColumns) && views::orders_keys(columns_[order[used]])) {
      if (const auto parts = key_parts(order[used], kAtLeast)) lowest = *parts->begin();
      if (const auto parts = key_parts(order[used], kAtMost)) highest = *parts->begin();
    }
    const size_t score =
        4 * used + (used == order.size() ? 3 : 0) + (lowest.empty() ? 0 : 1) + (highest.empty() ? 0 : 1);
    const bool reaches_end = end != nullptr && prefixes.size() == 1 &&
                             used < std::min(order.size(), views::kKeyColumns) && order[used] == end->column &&
                             views::orders_keys(columns_[end->column]);
    if (reaches_end && (!at_end || score > end_score_)) {
      const std::string_view limit = !highest.empty()   ? highest
                                     : end->skips_nulls ? views::last_part_before_null()
                                                        : std::string_view();
      at_end = {{index, prefixes[0] + lowest, prefixes[0] + std::string(limit), end->is_greatest}, prefixes[0].size()};
      end_score_ = score;
    }
    if (score <= score_) return;
    score_ = score;
    best.clear();
    for (const std::string& prefix : prefixes) best.push_back({index, prefix + lowest, prefix + highest});
  }

  void consider_all(const views::Definition& view) {
    consider(0, view.order());
    for (size_t index = 0; index < view.indexes.size(); ++index) consider(index + 1, view.indexes[index].columns);
    if (end_score_ < score_) at_end.reset();
  }

  const sql::OrderEnd* end = nullptr;
  std::vector<views::KeyRange> best = {{}};
  std::optional<EndRange> at_end;

 private:
  std::optional<std::set<std::string>> key_parts(size_t column, sql::ColumnTest::Kind kind) {
    for (const sql::ColumnTest& test : tests_) {
      if (test.column != column || test.kind != kind) continue;
      std::set<std::string> parts;
      std::vector<rows::Value> values;
      bool is_usable = true;
      for (const sql::ColumnTest::Operand& operand : test.operands) {
        const std::optional<rows::Value> value = operand.parameter > parameters_.size() ? std::nullopt
                                                 : operand.parameter > 0 ? parameters_[operand.parameter - 1]
                                                                         : rows::read_typed(operand.constant, &arena_);
        thread_local rows::JsonReader json;
        is_usable &= value && (!operand.is_list || value->is_null() || json.elements(*value, &arena_, &values));
        if (value && !operand.is_list) values.push_back(*value);
      }
      for (const rows::Value& value : values) {
        is_usable &= views::finds_equal_values(columns_[column], value);
        std::string part;
        views::put_key_part(columns_[column], value, &part);
        parts.insert(std::move(part));
      }
      if (is_usable) return parts;
    }
    return std::nullopt;
  }

  const std::vector<DataType>& columns_;
  const std::vector<sql::ColumnTest>& tests_;
  const std::span<const rows::Value> parameters_;
  rows::Arena arena_;
  size_t score_ = 0, end_score_ = 0;
};
}  // namespace

std::vector<views::KeyRange> ranges_for(const views::Definition& view, const std::vector<DataType>& columns,
                                        const std::vector<sql::ColumnTest>& tests,
                                        std::span<const rows::Value> parameters) {
  RangeChooser chooser(columns, tests, parameters);
  chooser.consider_all(view);
  return std::move(chooser.best);
}

std::optional<EndRange> range_for_end(const views::Definition& view, const std::vector<DataType>& columns,
                                      const std::vector<sql::ColumnTest>& tests,
                                      std::span<const rows::Value> parameters, const sql::OrderEnd& end) {
  RangeChooser chooser(columns, tests, parameters);
  chooser.end = &end;
  chooser.consider_all(view);
  return std::move(chooser.at_end);
}
}  // namespace rs::serve
