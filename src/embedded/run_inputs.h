// The inputs of a `rainstorm run`: what its state records of them, their tables, and what has changed since the job
// first started.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "connectors/remaining_input.h"
#include "embedded/cluster_ends.h"
#include "embedded/run_site.h"
#include "embedded/state_record.h"
#include "plan/plan.h"
#include "plan/sample/recognize.h"
#include "plan/stored/identity.h"

namespace rs {
class RunInputs {
 public:
  struct Deps {  // All of them outlive this.
    const RunOptions& options;
    const RunWatch& watch;
    const RunSite& site;
    ClusterEnds& cluster;
    io::Directory& directory;
  };
  RunInputs(const Deps& deps, StateJob* record);
  io::File* standard_input() const { return stdin_.get(); }

  // Reads the beginning of a table on standard input, while Ctrl-C still ends the process. The job reads it again.
  Status sample_stdin();
  void take_listed_files();  // Makes the record name the files that the site has found.

  // For an update that adds, drops or reorders inputs. `origins` is the result of match_inputs(). From now on, the
  // record has the inputs of the new job, and the functions for a first start concern only the added ones.
  Status begin_change(std::vector<std::optional<uint32_t>> origins);
  bool is_changing() const { return former_.has_value(); }
  Graph former_graph() const;       // The stored plan. REQUIRES: is_changing().
  StateJob record_to_save() const;  // It has the former inputs until end_change().
  void end_change() { former_.reset(); }

  // The steps of an update, in their order (run_history.cc). The first is respell_inputs() for the record, and
  // precedes begin_change().
  Status respell(const JobIdentity& now, JobIdentity* recorded);
  const std::vector<std::string>& respelled() const { return respelled_; }
  // Gives *job its tables and dates. Files that can no longer be read as they were recorded are listed again.
  Status prepare_update(int64_t wall_ns, JobSpec* job);
  std::set<size_t> listed_again() const;
  StatusOr<RemainingInput> remaining(size_t input, uint32_t slot);                     // See ChangeOptions::examine.
  Status begin_replay(const std::set<size_t>& inputs, int64_t wall_ns, JobSpec* job);  // They begin at what remains.

  enum class Start { kFirst, kResumed, kOnlyPlanned };
  // Sets the table of each source of *job that is one. Files are read up to the sizes that they had at the first start,
  // so each start finds the same.
  Status recognize_tables(Start start, JobSpec* job);

  Status complete_record(const JobSpec& job);  // At the first start of a state. `job` has its tables.
  // At a later start: finds renamed files, warns of grown ones, and refuses another file on standard input.
  Status compare_with_record();
  // After that, for a finished job: its result must not pass for that of files with another content. Removed files
  // are accepted. Errors: kInputChanged.
  Status check_unchanged_since_finish() const;
  bool reads_pipe() const;                           // An input cannot be read twice.
  Status find_dates(int64_t wall_ns, JobSpec* job);  // Only for the first start.

  void warn_of_line_ends() const;
  void warn_of_totals() const;  // After the job has read a pipe that was longer than its sample.
  std::vector<ResolvedInput> resolved() const;
  std::string description(size_t input) const;  // For --plan.

 private:
  StatusOr<ResolvedSource> resolve_again(size_t input) const;
  StatusOr<RemainingInput> examine(size_t input, uint32_t slot) const;
  RemainingInput remaining_files(size_t input) const;
  Status list_again(size_t input);
  StatusOr<SourceTable> recognize(Start start, const JobSpec& alone, size_t input);
  std::vector<std::string> typed_paths(size_t input) const;
  bool may_have_earlier_rules() const;
  bool has_fixed_local_files(size_t input) const;
  Status check_same_stdin(size_t input) const;
  void warn_of_growth(size_t input) const;
  const SourceSpec& source(size_t input) const { return deps_.site.job.source_of(input); }
  bool is_added(size_t input) const { return is_changing() && !origins_[input]; }
  size_t count() const { return deps_.site.job.inputs(); }

  const Deps deps_;
  StateJob& record_;
  std::optional<StateJob> former_;
  std::vector<std::optional<uint32_t>> origins_;
  std::map<size_t, StatusOr<RemainingInput>> remaining_;
  std::vector<std::string> respelled_;
  std::string stdin_schema_;  // Set when a container file on standard input is first read.
  std::string stdin_end_;     // The last bytes that the job has read of a long pipe of CSV.
  std::unique_ptr<io::File> stdin_;
  std::optional<TableSample> stdin_sample_;
  bool stdin_has_view_ = false;  // It already yields the records of its table.
};
}  // namespace rs
