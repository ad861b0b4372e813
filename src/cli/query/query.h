// A job that is written in SQL, wholly or in part: how the commands recognize, read and compile it.
#pragma once
#include <optional>
#include <string>

#include "cli/client/backend.h"
#include "cli/console.h"
#include "cli/result/style.h"
#include "embedded/run.h"
#include "plan/job.h"
#include "sql/compile.h"

namespace rs {
struct Query {
  std::string text;                 // A script, or the one-liner of `job`.
  std::string path = {};            // Of the file that holds the script, if any.
  std::optional<JobSpec> job = {};  // Set for a job that has the verb `sql`. Its programs have been resolved.
  bool is_piped = false;            // The script came from standard input.
  bool is_at_prompt = false;        // It may then consist of definitions alone.
  bool emits_changes = false, shows_table = false, is_for_spark = false;  // See sql::CompileOptions.
  std::string definitions = {};  // The statements before `text`: earlier ones at the prompt, or those of --bind.
  uint32_t revision = kCurrentRevision;  // Of the job that it updates or restores, if any.
  JobQuery earlier = {};                 // The same job's.
  std::optional<JobSpec> earlier_job = {};
  sql::Parameters parameters = {};
  ResultStyle style = {};
  bool serves_views = false;                                            // See sql::CompileOptions.
  bool may_analyze = false;                                             // Otherwise, EXPLAIN ANALYZE is refused.
  std::function<StatusOr<std::string>(JobSpec job)> run_job = nullptr;  // See sql::CompileOptions.

  // The query is compiled by the rules and with the types of a stored plan, whose definition may be null.
  void continue_job(uint32_t its_revision, const JobSpec* definition);
  void start_clock(const ClientBackend& backend);  // For now() and random(). What continue_job() has found stays.
  // Also lets the compiler run jobs of its own.
  void allow_running(const ConnectCluster& connect, const Console& console, const ClientBackend& backend,
                     uint64_t memory_bytes = 0);
  bool is_script() const { return !job; }
  // A state or a named job keeps its plan for as long as this stays the same. It includes the parameters.
  std::string identity() const;
};

// True for NAME.sql, but not for a one-liner such as `file:dump.sql`.
bool names_script(const std::string& word, io::Directory* files);
StatusOr<Query> read_script(const std::string& path, const Console& console, const ClientBackend& backend);  // Or "-".
// Returns nothing if the argument is a one-liner or names a job file.
StatusOr<std::optional<Query>> script_in_argument(const std::string& argument, const Console& console,
                                                  const ClientBackend& backend);

// `files` is null where a query cannot read local files.
StatusOr<sql::CompiledQuery> compile_query(const Query& query, const sql::InspectSource& inspect,
                                           io::Directory* files = nullptr);
// Returns the job that `query` was compiled to, with its programs resolved. The compiler's warnings become its
// notes. Fails with kQuery for a script of definitions.
StatusOr<JobSpec> compiled_job(const sql::CompiledQuery& compiled, const Query& query, const Console& console,
                               io::Directory* files);

Status nothing_to_serve();                                                    // kQuery
std::string explanation_text(const sql::CompiledQuery& compiled, bool json);  // What EXPLAIN prints.
}  // namespace rs
