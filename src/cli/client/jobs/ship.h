// Uploads what a job needs from this machine before the job is submitted. Local inputs, programs and their files
// become HyDFS files, which the request names.
#pragma once
#include <string>
#include <utility>
#include <vector>

#include "api/job_service.h"
#include "cli/client/api_client.h"
#include "cli/client/jobs/submit_table.h"
#include "plan/job.h"

namespace rs {
struct ShipOptions {
  std::vector<std::string> files, env;  // The values of --file and --env.
  std::string requirements;             // The path given with --requirements.
  bool inputs = true;                   // False: no input is uploaded, and no header of a csv: sink is written.
  bool progress = false;
  bool continues_outputs = false;         // A csv: sink may have rows already.
  const Rules* rules = &current_rules();  // Those of the job, which decide whether that header is compressed.
};

struct ShippedJob {
  JobSpec job;  // As the cluster runs it.
  std::vector<JobProgram> programs;
  std::vector<UploadedFile> files;
  std::string requirements;
  std::vector<std::pair<std::string, std::string>> env;
  std::vector<std::string> notes;    // Lines for the user, each with its newline: what was sent, and what was not.
  std::vector<std::string> uploads;  // Files that were made for this job alone; they are removed if it is refused.
};

// `line` is the text of `job`, and `client` has chosen its node. Nothing is uploaded unless all files and variables
// were found and are within the limits. A failure or cancellation leaves no input behind.
StatusOr<ShippedJob> ship_job(const std::string& line, const JobSpec& job, SubmittedTable* table,
                              const ShipOptions& options, const Console& console, const ClientBackend& backend,
                              ApiClient* client, const std::function<bool()>& cancelled);

// Uploads only what `options` names. A file with the same base name as one of the scripts of `job` replaces it.
StatusOr<ShippedJob> ship_for_resume(const JobSpec& job, const ShipOptions& options, const Console& console,
                                     const ClientBackend& backend, ApiClient* client,
                                     const std::function<bool()>& cancelled);

void remove_uploads(const ShippedJob& job, ApiClient* client);
std::string hash_text(uint64_t hash);  // 16 hexadecimal digits, as in the names of uploads and in requests.
}  // namespace rs
