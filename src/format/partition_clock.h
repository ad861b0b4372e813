// The event time of one partition of the input (T2). A task owns it, and the program that reads the times of rows
// advances it. Times are microseconds since 1970.
#pragma once
#include <algorithm>
#include <cstdint>

#include "base/watermark.h"

namespace rs {
constexpr uint64_t kMostKeptLateRows = 10'000;  // For each partition. Later ones are only counted.

struct PartitionClock {
  // These are stored in the task's log (T6).
  int64_t reached = kNoWatermark;   // The highest time that two consecutive records have both reached.
  int64_t previous = kNoWatermark;  // The time of the last record.
  uint64_t rows = 0;                // The sequence number of the next row.
  uint64_t late_rows = 0;
  uint64_t kept_rows = 0;   // The records with late rows that were reported.
  uint64_t ahead_rows = 0;  // Rows that were dated after `latest`.

  // The task sets these before it hands the clock out.
  uint64_t partition = 0;
  int64_t delay_micros = 0;
  int64_t floor = kNoWatermark;  // The watermark that the task has announced, which includes the raises of T5.
  int64_t latest = kEndOfTime;   // A record that is dated later does not advance the clock.
  bool runs = true;              // If false, it only numbers rows, and none is late (T1).
  bool numbers_rows = true;      // If false, it does not run either, and only `latest` has a meaning.
  int64_t file_date = 0;         // In a source, the date of the partition's file (base/input_dates.h). Otherwise zero.

  int64_t watermark() const { return std::max(floor, held_back(reached, delay_micros)); }
  void add_counts(const PartitionClock& other) {
    late_rows += other.late_rows;
    kept_rows += other.kept_rows;
    ahead_rows += other.ahead_rows;
  }
};
}  // namespace rs
