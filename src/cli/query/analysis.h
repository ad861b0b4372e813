// EXPLAIN and EXPLAIN ANALYZE as a command prints them.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/console.h"
#include "cli/result/style.h"
#include "embedded/run.h"
#include "sql/compile.h"

namespace rs {
// In a format other than a table, each line of the explanation is a row.
Status print_explanation(const sql::CompiledQuery& compiled, const ResultStyle& style, const Console& console);

// The rows and the time of each step of a job that runs with no_chain, so that its stages have tasks of their own.
class QueryAnalysis {
 public:
  // The rows that the job would print are discarded. This object must outlive the job.
  void attach(const JobSpec& job, RunWatch* watch);
  Status print(const RunReport& report, ResultStyle style, const Console& console) const;

  struct Step {
    std::string text;
    std::optional<uint64_t> rows = {};   // That leave it. Unset if they go on as partial aggregates.
    std::optional<double> seconds = {};  // For which its tasks were busy. Unset for one of several inputs.
    std::string program = {};            // The stage whose output it reads, if that runs outside the tasks.
  };

 private:
  std::vector<Step> steps_;
};
}  // namespace rs
