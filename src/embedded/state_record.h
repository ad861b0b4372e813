// The records of a state folder and their bytes (docs/internals/formats/state.md).
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/released/revision.h"
#include "engine/source/split.h"

namespace rs {
// A further input of a job with joins. The members mean what those of StateJob mean for the first input.
struct StateInput {
  std::vector<InputFile> files = {};
  bool packed = false;
  std::string config = {};
  std::map<std::string, std::string> table = {};
};

// One sink of a state's job.
struct StateSink {
  uint64_t id = 0;            // See SinkSpecPhysical::branch_id.
  std::string identity = {};  // Of its branch (branch_ids).
  std::string path = {};      // Absolute. It is empty unless the sink is a local file.
  std::string config = {};    // What a connector has resolved.
  bool final_values = false;  // The output appears by a rename, when all is done.
  uint32_t log = 0;           // Its task's number in the journal. If it is 0, that is the highest number.
};

// Written at the first start of a state, and again when its job is rescaled or updated, or gains a quarantine.
struct StateJob {
  uint64_t job_id = 0;
  std::string identity;                         // plan/stored/identity.h
  std::string line;                             // as typed
  std::string sink_path;                        // absolute; the local file that this state wrote, or empty
  std::string quarantine;                       // the same of refused tuples; empty: none is kept
  uint64_t max_line_bytes = 0;                  // with a quarantine: longer lines are refused
  uint32_t cores = 1;                           // the default parallelism: the machine may change, the plan may not
  bool emit_changes = false, no_chain = false;  // RunOptions; they make another plan
  bool final_values = false;                    // the output appears by rename, when all is done
  bool packed = false;                          // some input is compressed (ResolvedInput)
  bool former_text_rules = false;               // See JobRevision.
  bool keys_of_words = false;                   // JobPlan
  // The layout rises with each rescale or update. From the first one on, the number of sources is fixed.
  uint32_t layout = 0, sources = 0;
  std::vector<InputFile> files;
  std::string source_config = {}, sink_config = {};  // What connectors in a cluster resolved at the first start.
  bool quarantine_added = false;  // The state was started without its quarantine (engine/errors/added_quarantine.h).
  // Without a quarantine: the largest line limit that a run of the state has used. 0 stands for the default.
  uint64_t largest_line_limit = 0;
  bool former_tables = false;  // See JobRevision.
  // The options that were recognized for a table that cannot be sampled again (embedded/run_table.h).
  std::map<std::string, std::string> table = {};
  std::vector<StateInput> joined = {};
  bool keeps_late_rows = false;  // Its quarantine sink writes a file in the state folder (StateFolder::late_rows_path).
  bool former_ends = false;      // See JobRevision.
  std::string plan = {};  // See plan/stored/stored_plan.h. If it is empty, the job is planned again at each start.
  std::vector<StateSink> branches = {};  // In the order of JobSpec::sinks().
  uint32_t sink_log = 0;                 // StateSink::log of the last sink.
  std::string query = {};                // What `line` was compiled from (RunOptions::query), if anything.

  std::vector<StateSink> sinks() const;  // Those of the branches, and then the last one.

  struct InputFields {
    std::vector<InputFile>& files;
    bool& packed;
    std::string& config;
    std::map<std::string, std::string>& table;
  };
  InputFields input(size_t number);  // 0 is the first one.
  StateInput copy_of_input(size_t number) const;
  void set_input(size_t number, StateInput value);
};

struct FinishedRecord {
  uint64_t tuples_in = 0, tuples_out = 0, bytes_in = 0, quarantined = 0;
};

struct OutputRecord {  // the file that a state appends to
  uint64_t inode = 0;
};

// `number` is the revision of the stored plan, or zero without one.
inline JobRevision revision_of(const StateJob& record, uint32_t number) {
  return {number, record.former_text_rules, record.former_tables, record.former_ends};
}

constexpr std::string_view kRecordMark = "RSS2", kFormerMark = "RSS1";  // with which a record begins

std::string encode(const StateJob& record);
std::string encode(const FinishedRecord& record);
std::string encode(const OutputRecord& record);

// nullopt: damaged, or of another version.
std::optional<StateJob> decode_state_job(std::string_view bytes);
std::optional<FinishedRecord> decode_finished(std::string_view bytes);
std::optional<OutputRecord> decode_output(std::string_view bytes);
}  // namespace rs
