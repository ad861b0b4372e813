// Ends the rows of a pipeline in the form that its sink stores.
#pragma once
#include <functional>
#include <string>

#include "base/status.h"
#include "operators/planning/row_builder.h"
#include "plan/job.h"
#include "plan/logical_plan.h"

namespace rs {
struct SinkRows {
  RowBuilder* builder = nullptr;
  bool unknown = false;                   // A table has not been looked at, so the columns are not known.
  std::string lost_at;                    // The last stage that turned rows into plain lines.
  std::function<void(rows::Slot)> flush;  // Ends the builder's program with this slot as its line.
  bool has_signs = false;                 // See TableShape.
  bool is_transient = false;              // See BindOptions.
};

// Sets the writer and the layout of *sink, whose input is `last`. `job` is that of sink_job(). Errors: kBadSink,
// kNoColumn.
Status bind_sink_rows(const JobSpec& job, const LogicalNode& last, const SinkRows& rows, LogicalNode* sink);
}  // namespace rs
