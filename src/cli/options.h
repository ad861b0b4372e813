// Turns the command line of a local command, one that works without a cluster, into an Invocation.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "cli/client/backend.h"
#include "cli/console.h"
#include "cli/option_table.h"
#include "cli/query/job_query.h"
#include "cli/query/query.h"
#include "embedded/run.h"
#include "io/endpoint.h"
#include "io/file.h"
#include "plan/syntax/job_file.h"

namespace rs {
struct Invocation {
  enum class Command {
    kHelp,
    kRun,
    kDescribeQuery,  // Its script ends with EXPLAIN, or is a definition at the prompt.
    kQueryJob,
    kPrompt,
    kSave,
    kExport,
    kCheck,
    kTest,
    kCompare,
    kSequences,
    kCompletion,
    kExplain,
    kVersion,
    kStateList,
    kStateShow,
    kStateRemove,
    kNodeRun,
    kDev
  };
  Command command = Command::kHelp;
  std::string argument;  // topic, error code, name of a state, shell; kHelp without one: the short help
  bool json = false;
  bool quiet = false;
  bool plan = false;                   // kRun: draw it, do nothing
  std::optional<uint16_t> ui_port;     // kRun: where to serve the page. Zero means any free port.
  std::optional<io::Endpoint> listen;  // kRun: where to serve the views.
  std::optional<std::string> profile;  // kRun: say where the time went; a name: also as a picture, into that file
  RunOptions run;                      // kRun, kSave, kExport
  std::string spark_master;            // kRun; empty: the embedded engine runs the job
  std::string run_cluster, run_node;   // kRun: --cluster and --node, for a source or a sink in a cluster
  JobQueryOrder job_query;             // kQueryJob
  std::string save, saved;             // kSave: the file, and what it is to hold
  std::vector<Status> faults;          // kCheck: all that is wrong with the job; empty: nothing

  std::string junit;  // kTest: the file for the report, if any

  size_t most_named_rows = 20;   // kCompare: of each table. `argument` is the job.
  int64_t patience_ms = 60'000;  // kCompare

  sql::CompiledQuery compiled;    // If the job is written in SQL.
  ResultStyle style;              // Of its rows.
  bool is_script = false;         // All of it is, so any rows that it prints are shown as a table.
  CommandOptions prompt_options;  // kPrompt, and with `listen`: they apply to each statement.

  std::map<std::string, std::string> settings;  // kNodeRun: by their names in the configuration
  std::string config_file;                      // kNodeRun
  std::vector<std::string> words;               // kDev: its action, and what that needs; kTest: the files
  std::string folder;                           // kDev: of the cluster
  bool detach = false;                          // kDev
  std::string meta;                             // kDev: "embedded", "etcd"; empty: the usual one
};

// On an error `json` of *invocation still says how the error is to be told. SQL is compiled here, which
// samples its sources.
Status parse_command_line(const std::vector<std::string>& arguments, const Console& console,
                          const ClientBackend& backend, Invocation* invocation);
// The same for the script with which a job that was started with these options is updated.
Status parse_changed_script(const Query& script, CommandOptions options, const Console& console,
                            const ClientBackend& backend, Invocation* invocation);
// The same for one statement at the prompt.
Status parse_statement(const Query& statement, const CommandOptions& options, const Console& console,
                       const ClientBackend& backend, Invocation* invocation);

bool names_job_file(std::string_view word);
// Reads a job file and validates its options. Any other argument is a one-liner. Mistakes in the job are in `faults`.
StatusOr<JobFile> load_job(const std::string& argument, const Console& console, io::Directory* files);
// Sets the job of such a file and what its options say, or fails with its first fault.
Status load_job_with_options(const std::string& path, const Console& console, io::Directory* files, RunOptions* run);
}  // namespace rs
