// The event time of one partition of the input (T2). A task owns it, and the program that reads the times of rows
// advances it. Times are microseconds since 1970.
#pragma once
#include <algorithm>
#include <cstdint>

#include "base/watermark.h"

namespace rs {
constexpr uint64_t kMostKeptLateRows = 10'000;  // For each partition. Later ones are only counted.
// On live input, a row that is dated more than this after it was stored or read does not advance its clock.
constexpr int64_t kMostAheadMicros = int64_t{3600} * 1'000'000;
constexpr uint64_t kMostFastRecords = 16;  // A jump is confirmed only by more consecutive records than this.

struct PartitionClock {
  // These are stored in the task's log (T6).
  int64_t reached = kNoWatermark;   // The highest time that is confirmed.
  int64_t previous = kNoWatermark;  // The time of the last record.
  uint64_t rows = 0;                // The sequence number of the next row.
  uint64_t late_rows = 0;
  uint64_t kept_rows = 0;           // The records with late rows that were reported.
  uint64_t ahead_rows = 0;          // Rows that were dated after `latest`.
  int64_t usual_step = 60'000'000;  // A moving average of the steps of `reached`.
  // The consecutive pairs of records since a jump that is not confirmed, and the range of their times.
  uint64_t jump_pairs = 0;
  int64_t jump_low = 0, jump_high = 0;

  // The highest time of any record, and of those that were no jump. They are stored for all partitions together.
  int64_t highest = kNoWatermark, highest_trusted = kNoWatermark;

  // The task sets these before it hands the clock out.
  uint64_t partition = 0;
  int64_t delay_micros = 0;
  int64_t floor = kNoWatermark;  // The watermark that the task has announced, which includes the raises of T5.
  int64_t latest = kEndOfTime;   // A record that is dated later does not advance the clock.
  bool runs = true;              // If false, it only numbers rows, and none is late (T1).
  bool checks_jumps = false;     // If false, two records confirm any time.
  bool is_ordered = true;        // If false, the rows of an epoch come in any order, so only `floor` makes one late.
  bool numbers_rows = true;      // If false, it does not run either, and only `latest` has a meaning.
  int64_t file_date = 0;         // In a source, the date of the partition's file (base/input_dates.h). Otherwise zero.

  int64_t watermark() const { return is_ordered ? std::max(floor, held_back(reached, delay_micros)) : floor; }
  void add_record(int64_t time);
  // Accepts a jump that no later record has contradicted, as far as it does not lead beyond the time of day. A
  // partition that has no other time, as with local times in the east, may go beyond it.
  void accept_jump(int64_t now);
  void add_counts(const PartitionClock& other) {
    late_rows += other.late_rows;
    kept_rows += other.kept_rows;
    ahead_rows += other.ahead_rows;
  }

 private:
  bool is_jump(int64_t time) const;
  void step_to(int64_t time);
};
}  // namespace rs
