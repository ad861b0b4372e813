// Follows the columns of a table through the stages of a job, and turns their names into positions.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "operators/registry.h"
#include "operators/table_columns.h"
#include "plan/bind/result_shape.h"
#include "plan/bind/stage_output.h"
#include "plan/bind/timed_stage.h"
#include "plan/job.h"

namespace rs {
// The columns that the stages name before one computes others, without those that are named by number.
std::vector<std::string> names_in_job(const JobSpec& job);

struct TableStages {
  VerbPtr read;                      // Comes before the first stage; null without a table.
  std::vector<VerbPtr> verbs;        // For each stage; null where parse_verb() says what it means.
  std::map<size_t, VerbPtr> checks;  // Come after the stages with these indexes.
  // These come before the stage with that index, in the tasks of the previous one. The last index is the sink's.
  std::map<size_t, std::vector<VerbPtr>> before;
  // The stages that are part of a later verb's program, each with a note for --plan. Their `verbs` do nothing.
  std::map<size_t, std::string> fused;
  std::map<size_t, StandIn> stand_ins;  // Programs that do a stage on rows.
  std::map<size_t, TimedStage> timed;   // The stateful stages that follow time or join.
  std::set<size_t> chained;             // The stateless stages that must not have tasks of their own (T7).
  std::vector<VerbPtr> joined_reads;    // What `read` is for the first input, for each further one.
  std::string partitioning;             // See SinkSpecPhysical.
  std::string table_shape;              // See SinkSpecPhysical.
  std::string parquet;                  // See SinkSpecPhysical.
  ResultShape result;
  VerbPtr write;       // Comes before a csv: sink,
  std::string header;  // whose first line this is, with its line end.
  char sink_separator = ',';
  std::vector<std::string> sink_columns;  // The names in the header of a csv: sink.
  std::vector<std::string> notes;
  std::vector<StageOutput> outputs;  // See JobPlan. Their places are not set.
};
// Errors: kNoColumn, kVerbUse, kBadSink. If the table was not looked at, the verbs come without their columns: such a
// plan serves to check the rest of a job, and is never run.
StatusOr<TableStages> resolve_columns(const JobSpec& job, bool former_text_rules = false, bool no_chain = false);

std::string csv_header(const std::vector<std::string>& names, char separator,
                       bool guards_formulas);  // With its line end.
}  // namespace rs
