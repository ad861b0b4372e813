// What the clients of one simulated stream were told and have read, and what must follow from that.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "io/clock.h"
#include "sim/invariants.h"
#include "storage/protocol.h"

namespace rs::sim {
// A line is "AUTHOR APPEND LINE PADDING". Of one author, the numbers of the appends rise.
std::string stream_line(std::string_view author, uint64_t append, uint64_t line, size_t padding);

class StreamHistory {
 public:
  StreamHistory(Verdict* verdict, io::Clock* clock) : verdict_(*verdict), clock_(*clock) {}

  // `sent_ns`: the wall time at which the append was first sent.
  void acknowledged(const storage::Appended& answer, const std::string& text, int64_t sent_ns);
  void read(uint64_t offset, std::string_view text);
  // `end_before`: acknowledged_end() at the time when the request was sent.
  void check_stat(const storage::Stat& request, const storage::Info& info, uint64_t end_before);
  void check_lines();  // At the end: no line is there twice, and each author's lines are in order.

  uint64_t acknowledged_end() const { return appends_.empty() ? 0 : appends_.rbegin()->first; }
  uint64_t appends() const { return appends_.size(); }

 private:
  struct Acknowledged {
    uint64_t offset = 0;
    int64_t sent_ns = 0, answered_ns = 0;
  };
  void check_retention(const storage::Info& info);

  Verdict& verdict_;
  io::Clock& clock_;
  std::string known_;                         // The stream from offset 0, with a zero for each unknown byte.
  std::map<uint64_t, Acknowledged> appends_;  // By their end.
};
}  // namespace rs::sim
