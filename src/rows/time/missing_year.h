// Infers the year of a time that is written without one, as in syslog (docs/reference/details/time.md).
#pragma once
#include <cstdint>
#include <optional>

#include "format/partition_clock.h"

namespace rs::rows {
// What the planner knows about when the rows at a stage were written. Times are microseconds, and zero means unknown.
struct YearHint {
  int64_t oldest = 0, newest = 0;  // The dates of the input's files, or else that of the job's first start.
  bool follows_arrival = false;    // The input has no dated files, so its rows may be newer than `newest`.
  bool distrusts_1900 = false;     // An earlier strptime() has a format without a year, so it returns 1900.

  void add_date(int64_t date);
  void merge(const YearHint& other);
};
template <class Fields>
void fields_of(YearHint& hint, Fields& f) {
  f(hint.oldest, hint.newest, hint.follows_arrival, hint.distrusts_1900);
}

// The time by which the rows at hand had been written. It depends only on recorded facts, so a replay finds the same
// one. `clock` may be null. Returns nullopt if it is unknown, or if the rows come from files of very different dates.
std::optional<int64_t> written_by(const YearHint& hint, const PartitionClock* clock);

// Moves `time` to the last year in which it is at most a day after `written`. The day allows for time zones and
// fast clocks. Returns nullopt for February 29 if that year has none.
std::optional<int64_t> in_inferred_year(int64_t time, int64_t written);
}  // namespace rs::rows
