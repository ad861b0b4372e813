// Whose state this is. A job's identity is what its committed epochs depend on: sources and sink by absolute path,
// and each stage's name, kind, argv, parallelism and key. What a program contains, limits and the rate are no part of
// it. Its text, one element a line, is kept with the state (docs/internals/formats/identity.md).
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "plan/job.h"

namespace rs {
struct StageIdentity {
  std::string name;  // "1-grep": number and program, so that equal stages keep apart
  StageSpec::Kind kind = StageSpec::Kind::kVerb;
  uint32_t parallel = 1;
  std::string key;  // what the last `by` or `words` before it made, else "line"
  std::vector<std::string> argv;
  bool framed = false;                            // The program is an operator.
  bool rows = false;                              // That operator takes rows instead of lines.
  uint32_t input = 0, branch = 0;                 // See StageSpec.
  uint32_t other_branch = 0;                      // The same. A stage that has one is a tee, or reads a named result.
  bool is_compiled = false;                       // It comes from SQL. This is neither stored nor compared.
  std::shared_ptr<const Operands> operands = {};  // See StageSpec. They are neither stored nor compared either.
  bool operator==(const StageIdentity& other) const;
  std::optional<VerbType> type() const { return StageSpec{.kind = kind, .argv = {argv[0]}}.type(); }
  bool is_tee() const { return type() == VerbType::kTee; }
};

struct JobIdentity {
  std::vector<std::string> sources;  // "file:/data/*.gz", "stdin:". The word "join" precedes each further input.
  std::vector<StageIdentity> stages;
  std::string sink;
  std::vector<std::string> branches = {};  // See branch_ids().
  bool operator==(const JobIdentity&) const = default;

  std::string text() const;
  uint64_t hash() const;  // of the text: same in every process and version
};

// Gives each stage without a written parallelism the one that was recorded at the first start (`recorded` may be
// null), else `default_parallel`: the machine may have changed since, the job has not.
void fix_parallelism(const JobIdentity* recorded, uint32_t default_parallel, JobSpec* job);

// For each branch, a text that identifies it in every version of the job: its sink, or the name of its result.
std::vector<std::string> branch_ids(const JobSpec& job, std::string_view working_directory);
bool is_sink_branch(std::string_view id);

// `working_directory` is absolute. Each stage's parallelism must be fixed.
JobIdentity identity_of(const JobSpec& job, std::string_view working_directory);
StatusOr<JobIdentity> parse_identity(std::string_view text);  // kIdentityDamaged

// Lines that begin with "- " (recorded) and "+ " (now); empty if the two are equal.
std::vector<std::string> difference(const JobIdentity& recorded, const JobIdentity& now);

// Do they differ in the numbers of tasks, and in nothing else?
bool has_other_parallelism(const JobIdentity& recorded, const JobIdentity& now);

// OK, or kJobChanged with the difference in the detail "changed".
Status check_same_job(const JobIdentity& recorded, const JobIdentity& now);

// Returns kUpdateRefused, with the advice that holds for any part of a job that cannot change.
Status update_refused(const std::string& why);
}  // namespace rs
