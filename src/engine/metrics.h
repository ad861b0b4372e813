// What a task counts. Written by the task's thread alone, read by anybody.
#pragma once
#include <atomic>
#include <cstdint>

namespace rs {
class Counter {
 public:
  void add(uint64_t n) { value_.store(value_.load(std::memory_order_relaxed) + n, std::memory_order_relaxed); }
  void set(uint64_t n) { value_.store(n, std::memory_order_relaxed); }
  uint64_t get() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<uint64_t> value_{0};
};

struct TaskCounters {
  Counter tuples_in, tuples_out, bytes_in;
  Counter busy_ns;                      // in steps, and while its program has an epoch
  Counter blocked_ns;                   // between steps, while a receiver had all that it had room for
  Counter tuples_before, bytes_before;  // of those, what earlier starts of a state's source did
  Counter written_before;               // the same of tuples_out, of its sink
  Counter settled;                      // the last epoch of which its log holds nothing that others may ask for
  Counter state_keys, state_bytes;      // of an aggregate, as of its last epoch; bytes also of what a source adds up
  Counter missing_numbers;              // lines that an aggregate left out, in all starts
  Counter duplicates_rejected;          // replayed epochs that were compared and dropped (E7)
  Counter lag_bytes;                    // input that exists and is not yet acknowledged, if the source can tell
  Counter expiring_bytes;               // the part of it that retention will delete soon
  Counter skipped_bytes;                // input that retention had deleted, and that this incarnation skipped
  Counter discards;                     // E8
  Counter retries, unread;  // programs: failed tries of an epoch; epochs whose input was left unread in part
};
}  // namespace rs
