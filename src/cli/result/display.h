// Shows the result of `stats`, of windows or of a script's SELECT on a terminal as an aligned table, and so the current
// rows of a result that changes. One thread uses a display.
#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "cli/client/backend.h"
#include "cli/console.h"
#include "cli/progress.h"
#include "plan/bind/result_shape.h"
#include "plan/job.h"

namespace rs {
class ResultDisplay {
 public:
  // Returns null if the output of the job is to be printed as lines. If its source never ends and its last `stats` has
  // no window, the stages after that move from *job to the display. If its rows need weights, its sink gets them.
  static std::unique_ptr<ResultDisplay> for_job(JobSpec* job, const Console& console, const ClientBackend& backend,
                                                bool is_script = false, bool may_add_weights = true);
  // For a job that writes JSON records with weights. It applies `stages` to the current ones, and shows null as NULL.
  static std::unique_ptr<ResultDisplay> for_current_records(std::vector<StageSpec> stages, const Console& console,
                                                            const ClientBackend& backend);
  virtual ~ResultDisplay() = default;

  virtual std::vector<StageSpec> final_stages() const { return {}; }  // Those that were moved.
  // `shape` has columns. Returns warnings, or a mistake in the final stages. Until then, the display shows nothing.
  virtual StatusOr<std::vector<std::string>> open(const ResultShape& shape) = 0;
  // Instead of open(), for a result that has no ResultShape. `job` has its tables. False: it must be printed as lines.
  virtual bool open_other(const JobSpec& /*job*/) { return false; }
  // Takes the next bytes of the output, divided anywhere. Call it regularly without bytes, so that it can draw, but
  // only when the output so far consists of whole epochs.
  virtual Status take(std::string_view bytes) = 0;
  virtual void show_progress(const Progress& now, ProgressLine* line) = 0;  // On that line, or below a live table.
  virtual void clear() {}  // Before anything else is written to the terminal.
  // Leaves the table on the terminal. `complete` is true if the job has finished, so that even no rows are a result.
  virtual Status finish(bool complete) = 0;
};
}  // namespace rs
