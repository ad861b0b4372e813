// The programs, files and variables that come with a submission, a resume or an update, and how they enter the job's
// plan. Pure. See docs/internals/design/programs.md#shipped-files-and-variables.
#pragma once
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "control/submitted_job.h"
#include "io/clock.h"
#include "plan/bind/lookup_tables.h"
#include "plan/programs/shipped_path.h"

namespace rs {
// The limits of one job, after all resumes and updates.
constexpr size_t kMostVariables = 64, kMostVariableBytes = size_t{32} << 10;

using Variables = std::vector<std::pair<std::string, std::string>>;  // Names and values.

struct Shipment {
  std::vector<ShippedProgram> programs;
  std::vector<ShippedFile> files;
  std::string requirements;  // Empty: the job keeps its own.
  Variables variables;
  PinnedTables tables = {};  // Of lookups. They become part of the plan, so they are not among `files`.
};

// A POSIX name: letters, digits and underscores, and no digit first.
bool is_variable_name(std::string_view name);

// kBadValue for a malformed path or variable, or if a limit is exceeded. The message never contains a value.
Status check_shipment(const Shipment& shipment);

// Adds `shipment` to `job`, whose graph must be final. What it names replaces what the job has under the same path or
// name, so the file `op` replaces the program `./op`. Everything else is kept, except programs that no stage runs.
// Returns the differences, one line each; there are none if the job already has all of it.
//
// Values of variables are encrypted with `*secret`, which is JobRecord::secret. If that is zero and a value is given,
// it is drawn from `random`, and the caller must store it with the record that first names this plan.
StatusOr<std::vector<std::string>> add_shipment(const Shipment& shipment, SubmittedJob* job, Uuid* secret,
                                                io::Random* random);

// The job's variables with their values. kStateDamaged if they were encrypted with another secret.
StatusOr<Variables> open_variables(const ProgramEnvironment& environment, const Uuid& secret);

// The programs of a job that an earlier release submitted run in the node's working directory. A new job is marked by
// a suffix of its key, because that leaves a plan without other new features readable by those releases.
void give_own_directory(SubmittedJob* job);
bool has_own_directory(const SubmittedJob& job);
}  // namespace rs
