// What the pacer knows of source tasks that read their own partitions (E20), and what it concludes from that. This is a
// pure state machine. Nothing in it is stored: a source reports again on each connection.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "engine/graph.h"
#include "engine/task/message.h"

namespace rs {
class SourceReports {
 public:
  SourceReports(size_t sources, size_t inputs, size_t clock_sets = 1)
      : reports_(sources), inputs_(inputs), clock_sets_(clock_sets) {}
  void set(size_t source, SourceReport report);

  bool has_input(Epoch epoch) const;  // Some source has something to record in this epoch.
  bool is_full(Epoch epoch) const;    // Some source reads no more until this epoch closes.
  bool is_caught_up() const;          // No source has a backlog.
  bool has_ended() const;             // Every source has durably recorded all of its input.
  // For each set of clocks and each input, the watermark of a source that has no active partition in it (T5).
  std::vector<int64_t> idle_watermarks() const;
  // Fills in the pauses. For `idle` after one, it withdraws the watermarks, so that all partitions can resume.
  void limit_pauses(const TaskSpec& source, int64_t now_ns, PacerIntake* intake);

 private:
  std::vector<int64_t> idle_watermarks_of(size_t clock_set) const;

  std::vector<std::optional<SourceReport>> reports_;
  const size_t inputs_, clock_sets_;
  std::map<size_t, int64_t> paused_ns_;  // By set of clocks: when all of its partitions were last idle.
};
}  // namespace rs
