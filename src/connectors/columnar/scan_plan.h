// What the operators of a source task need from a columnar input. It follows from the graph alone, so a replay reads
// the same columns (docs/internals/design/files.md#reading-by-rows-and-columns).
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/graph.h"
#include "format/data_type.h"
#include "format/table/footer_columns.h"
#include "rows/program/pushdown.h"

namespace rs::columnar {
struct ScanPlan {
  std::optional<std::vector<JsonPath>>
      paths;  // The values that are passed as typed rows. If not set, lines are passed.
  std::vector<const rows::Program*> programs;  // One for each reader of the lines. It is null for other operators.
  DataType directories;                        // The columns that come from the paths of the files.
  // Refused rows are then read whole. Nothing else may depend on this, because a job can gain a quarantine before a
  // replay.
  bool has_quarantine = false;
  bool keeps_json_nulls = false;
  std::vector<std::shared_ptr<const void>> lookups = {};  // They keep the indexes that may_select() reads.
  // If a row of totals may stand for a group, this has an element for each path, which is empty for an ordinary one.
  std::vector<std::optional<FooterColumn>> totals = {};
  std::string reading = {};  // See codecs/container_reading.h.

  bool may_select(const rows::RangeOfPath& range_of) const;
};

// The result refers to the task's operators. `task` has the chain, forks and outputs of this input as those of input 0.
ScanPlan plan_scan(const TaskSpec& task, const Graph& graph);
}  // namespace rs::columnar
