#include "serve/seek.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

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
    if (score <= score_) return;
    score_ = score;
    best.clear();
    for (const std::string& prefix : prefixes) best.push_back({index, prefix + lowest, prefix + highest});
  }

  std::vector<views::KeyRange> best = {{}};

 private:
  std::optional<std::set<std::string>> key_parts(size_t column, sql::ColumnTest::Kind kind) {
    for (const sql::ColumnTest& test : tests_) {
      if (test.column != column || test.kind != kind) continue;
      std::set<std::string> parts;
      const bool is_usable = std::ranges::all_of(test.operands, [&](const sql::ColumnTest::Operand& operand) {
        const std::optional<rows::Value> value =
            operand.parameter > 0 ? parameters_[operand.parameter - 1] : rows::read_typed(operand.constant, &arena_);
        if (!value || !views::finds_equal_values(columns_[column], *value)) return false;
        std::string part;
        views::put_key_part(columns_[column], *value, &part);
        parts.insert(std::move(part));
        return true;
      });
      if (is_usable) return parts;
    }
    return std::nullopt;
  }

  const std::vector<DataType>& columns_;
  const std::vector<sql::ColumnTest>& tests_;
  const std::span<const rows::Value> parameters_;
  rows::Arena arena_;
  size_t score_ = 0;
};
}  // namespace

std::vector<views::KeyRange> ranges_for(const views::Definition& view, const std::vector<DataType>& columns,
                                        const std::vector<sql::ColumnTest>& tests,
                                        std::span<const rows::Value> parameters) {
  RangeChooser chooser(columns, tests, parameters);
  chooser.consider(0, view.order());
  for (size_t index = 0; index < view.indexes.size(); ++index) chooser.consider(index + 1, view.indexes[index].columns);
  return std::move(chooser.best);
}
}  // namespace rs::serve
