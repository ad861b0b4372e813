// Tells the user of a running job that it drops rows as late, or that its time cannot advance. It does no I/O.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace rs {
struct TimeAdvice {
  std::string what;  // A clause that says what has happened, and its likely cause.
  std::string next;  // What the user can do about it.
};

enum class LateCause {
  kUnknown,
  kFastClock,    // The watermark is ahead of the present.
  kPause,        // The input has recently been idle.
  kMixedInputs,  // The clock is not in the source tasks, so it sees the rows of all partitions together (T7).
  kDisorder,     // None of these.
};
// `time` is the order of a window function that nothing declares to be event time. Unless it is empty, the result
// says how to avoid that, and then gives the other advice.
std::string with_inferred_time(const std::string& time, const std::string& advice);
// With `is_sql`, the job was written in SQL, and so is the advice.
TimeAdvice late_rows_advice(uint64_t rows, LateCause cause, bool is_sql, const std::string& inferred_time);
TimeAdvice ahead_rows_advice(uint64_t rows, bool is_sql);

// Gives the first warning of each kind at once, and a further one at most once a minute, if there are more such rows.
class TimeWarnings {
 public:
  struct Facts {
    uint64_t late_rows = 0, ahead_rows = 0;  // The totals of the job.
    LateCause cause = LateCause::kUnknown;   // The likely one, unless there was a pause.
    bool is_idle = false;                    // Time advances without rows.
    std::string disconnected = {};   // The partition that holds time back because its shipper is silent, if any.
    std::string inferred_time = {};  // See with_inferred_time().
    bool is_sql = false;
  };
  std::vector<std::string> update(const Facts& facts, int64_t now_ns);  // Returns the warnings that are due.

 private:
  struct Warned {
    uint64_t rows = 0;
    int64_t next_ns = INT64_MIN;
    bool take(uint64_t total, int64_t now_ns);  // Returns true if a warning is due, and notes it as given.
  };
  Warned late_, ahead_;
  int64_t next_disconnected_ns_ = INT64_MIN;
  std::optional<int64_t> idle_ns_;  // When the input was last idle.
};
}  // namespace rs
