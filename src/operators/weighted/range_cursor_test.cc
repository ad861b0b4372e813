#include "operators/weighted/range_cursor.h"

#include <gtest/gtest.h>

#include <array>
#include <cmath>
#include <deque>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "rows/value/convert.h"

namespace rs::weighted {
namespace {
using Interval = std::array<rows::Value, 2>;
using Matches = std::map<size_t, RangeMatch>;  // By the number of the row.

class IntervalStore {
 public:
  void add(const Interval& interval) {
    for (const char tag : {'A', 'B', 'C'}) store_.add({"g"}, tag + place_of(interval) + std::to_string(all.size()), 1);
    all.push_back(interval);
  }

  RangeSearch search_for(const Interval& wanted, bool has_floor = true, bool has_ceiling = true) {
    return {'B', read_range_place(place_of(wanted)), has_floor, has_ceiling};
  }

  Matches find(const RangeSearch& search) {
    Matches found;
    RangeCursor cursor(&store_);
    rows_read = 0;
    for (cursor.seek({"g"}, search); cursor.is_valid(); cursor.next(), ++rows_read)
      if (cursor.match() != RangeMatch::kNever) found[std::stoul(std::string(cursor.rest()))] = cursor.match();
    return found;
  }

  std::vector<Interval> all;
  size_t rows_read = 0;  // By the last search.

 private:
  const std::string& place_of(const Interval& interval) {
    put_range_place(joins::bound_of(interval[0]), joins::bound_of(interval[1]), &places_.emplace_back());
    return places_.back();
  }

  OrderedStore store_{nullptr};
  std::deque<std::string> places_;
};

Interval numbers(double lower, double upper) { return {rows::Value::of_float(lower), rows::Value::of_float(upper)}; }

class RandomIntervals {
 public:
  Interval next(bool is_single) {
    const size_t kind = random_() % 4;
    const rows::Value lower = value(kind);
    return {lower, is_single || random_() % 8 == 0 ? lower : value(random_() % 16 == 0 ? random_() % 4 : kind)};
  }

 private:
  rows::Value value(size_t kind) {
    constexpr std::array kOdd = {0.0, -0.0, HUGE_VAL, -HUGE_VAL, double{NAN}, 1e308, -1e308, 5e-324, 0.1, 4.0};
    const auto small = static_cast<int64_t>(random_() % 41) - 20;
    if (random_() % 20 == 0) return random_() % 2 == 0 ? rows::Value() : rows::Value::of_boolean(true);
    if (kind == 0) return rows::Value::of_integer(small + (random_() % 4 == 0 ? int64_t{1} << 60 : 0));
    if (kind == 1)
      return rows::Value::of_float(small < -10 ? kOdd.at(random_() % kOdd.size()) : std::ldexp(small, small));
    if (kind == 2) return rows::Value::of_time(small * 1000);
    std::string& text = texts_.emplace_back(random_() % 4 == 0 ? 126 : 0, 'a');
    for (size_t i = random_() % 5; i > 0; --i) text += std::string_view("\0ab\xff", 4)[random_() % 4];
    rows::Value collated = rows::Value::of_text(text);
    collated.scale = static_cast<uint8_t>(rows::Collation::kBytes);
    return collated;
  }

  std::mt19937_64 random_{7};
  std::deque<std::string> texts_;
};

// Compares the values themselves. The result is kPossible if a comparison fails, or if it decides on equal values.
RangeMatch match_of_values(const Interval& row, const Interval& wanted, const RangeSearch& search) {
  RangeMatch match = RangeMatch::kCertain;
  for (const bool is_floor : {true, false}) {
    if (!(is_floor ? search.has_floor : search.has_ceiling)) continue;
    const rows::Value &lesser = is_floor ? wanted[0] : row[0], &greater = is_floor ? row[1] : wanted[1];
    const std::optional<int> order = lesser.is_null() || greater.is_null() ? 1 : rows::compare(lesser, greater);
    if (!order) return RangeMatch::kPossible;
    match = std::min(match, *order > 0 ? RangeMatch::kNever : *order == 0 ? RangeMatch::kPossible : match);
  }
  return match;
}

void check_search(IntervalStore& store, RandomIntervals& random, bool has_floor, bool has_ceiling) {
  const Interval wanted = random.next(!has_floor || !has_ceiling), other = random.next(!has_floor || !has_ceiling);
  RangeSearch search = store.search_for(wanted, has_floor, has_ceiling);
  const RangeSearch of_other = store.search_for(other, has_floor, has_ceiling);
  Matches found = store.find(search), found_by_other = store.find(of_other), differing;
  for (size_t i = 0; i < store.all.size(); ++i) {
    const RangeMatch match = found.contains(i) ? found.at(i) : RangeMatch::kNever;
    const RangeSearch from_row = store.search_for(store.all[i], has_ceiling, has_floor);
    ASSERT_EQ(match, match_of(search.place, from_row)) << "both inputs must agree on row " << i;
    ASSERT_TRUE(match == RangeMatch::kPossible || match == match_of_values(store.all[i], wanted, search)) << i;
    if (match == RangeMatch::kPossible || (match == RangeMatch::kCertain && found_by_other[i] != match))
      differing[i] = match;
  }
  search.other_place = of_other.place;
  ASSERT_EQ(store.find(search), differing);
}

TEST(RangeCursor, AgreesWithTheComparisonOfValues) {
  RandomIntervals random;
  for (const auto& [has_floor, has_ceiling] : {std::pair(true, true), {true, false}, {false, true}}) {
    IntervalStore store;
    for (int i = 0; i < 300; ++i) store.add(random.next(!has_floor || !has_ceiling));
    for (int i = 0; i < 150 && !HasFatalFailure(); ++i) check_search(store, random, has_floor, has_ceiling);
  }
}

TEST(RangeCursor, ReadsFewIntervalsBesideLongOnes) {
  IntervalStore store;
  for (int i = 0; i < 5000; ++i) store.add(numbers(10 * i, 10 * i + 9));
  store.add(numbers(-1, 1e6));
  store.add(numbers(-HUGE_VAL, HUGE_VAL));
  EXPECT_EQ(store.find(store.search_for(numbers(25'005, 25'005))).size(), 3U);
  EXPECT_LE(store.rows_read, 8U);
}

TEST(RangeCursor, ReadsFewIntervalsOfTexts) {
  IntervalStore store;
  std::deque<std::string> texts;
  const auto text = [&texts](int n) { return rows::Value::of_text(texts.emplace_back("user" + std::to_string(n))); };
  for (int i = 100'000; i < 150'000; i += 10) store.add({text(i + 5), text(i + 14)});
  EXPECT_EQ(store.find(store.search_for({text(125'557), text(125'557)})).size(), 1U);
  EXPECT_LE(store.rows_read, 40U);
}

TEST(RangeCursor, ReadsOnlyTheRowsBetweenTwoLimits) {
  IntervalStore store;
  for (int i = 0; i < 5000; ++i) store.add(numbers(i, i));
  for (const bool has_floor : {true, false}) {
    RangeSearch search = store.search_for(numbers(2500.5, 2500.5), has_floor, !has_floor);
    const double other = has_floor ? 2503.5 : 2497.5;
    search.other_place = store.search_for(numbers(other, other)).place;
    EXPECT_EQ(store.find(search).size(), 3U);
    EXPECT_LE(store.rows_read, 5U);
  }
}
}  // namespace
}  // namespace rs::weighted
