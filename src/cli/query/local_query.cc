#include "cli/query/local_query.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "base/check.h"
#include "cli/client/cluster_call.h"
#include "cli/notes.h"
#include "cli/query/sources.h"
#include "cli/result/changing_result.h"
#include "embedded/run_options.h"
#include "embedded/run_snapshot.h"
#include "embedded/state_folder.h"
#include "embedded/state_update.h"
#include "plan/stored/stored_plan.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
// A state that cannot be read is reported when the job starts.
std::optional<StateJob> record_of_query(const Query& query, const CommandOptions& options, const RunOptions& run,
                                        io::Directory* files) {
  if (!run.state || options.fresh) return std::nullopt;
  std::optional<StateJob> record = read_job_record(*run.state, files).value_or(std::nullopt);
  if (!record || record->query.empty() || record->query != query.identity()) return std::nullopt;
  return record;
}

void continue_stored_job(const CommandOptions& options, const RunOptions& run, io::Directory* files, Query* query) {
  if (run.snapshot) return query->continue_job(run.snapshot->job.graph.revision, run.snapshot->job.definition.get());
  if (!run.state || options.fresh) return;
  const std::optional<StateJob> record = read_job_record(*run.state, files).value_or(std::nullopt);
  if (!record) return;
  const StatusOr<StoredPlan> stored = decode_plan(record->plan);
  if (stored.ok()) query->continue_job(stored->graph.revision, stored->definition.get());
}

bool is_for_spark(Invocation::Command command, const CommandOptions& options) {
  return command == Invocation::Command::kExport || options.engine.starts_with("spark");
}

sql::InspectSource sources_of_command(Invocation::Command command, const CommandOptions& options, const RunOptions& run,
                                      const Console& console, const ClientBackend& backend) {
  using Command = Invocation::Command;
  SourceReach reach = SourceReach::kAll;
  if (is_for_spark(command, options)) reach = SourceReach::kForSpark;
  // With a node named, `check --connect` tries the connections of the cluster, which this machine may lack.
  const bool names_cluster = !options.cluster.empty() || !options.node.empty();
  if (command == Command::kCheck && (!options.connect || names_cluster)) reach = SourceReach::kOffline;
  InspectionDeps deps{backend.directory, cluster_connector(options.cluster, options.node, console, backend)};
  deps.watch.warn = [&console, json = options.json](const std::string& text) { console.err(warning_line(text, json)); };
  if (!options.quiet)
    deps.watch.note = [&console, json = options.json](const std::string& text) { console.err(note_line(text, json)); };
  // A saved job may run on other files, in which the key of a lookup would no longer be unique.
  return sources_of_run(std::move(deps), reach, console, options.save.empty() ? with_memory(run).memory_bytes : 0);
}

sql::InspectSource with_footer_totals(sql::InspectSource inspect) {
  return [inspect = std::move(inspect)](JobSpec* job) {
    StatusOr<sql::SourceSize> size = inspect(job);
    if (size.ok()) size->may_use_totals = true;
    return size;
  };
}

std::optional<SourceTable> table_in_state(const std::string& state, io::Directory* files, const SourceSpec& source) {
  const std::optional<StateJob> record = read_job_record(state, files).value_or(std::nullopt);
  const StatusOr<JobSpec> earlier = record ? definition_in(*record) : absl::NotFoundError(state);
  const std::optional<size_t> input = earlier.ok() ? input_of_source(*earlier, source) : std::nullopt;
  if (!input || *input > record->joined.size()) return std::nullopt;
  const StateInput recorded = record->copy_of_input(*input);
  StatusOr<SourceTable> table = recorded_table(source.format, recorded.table, recorded.files.size());
  return table.ok() ? std::optional(*std::move(table)) : std::nullopt;
}

// On a terminal, the prompt chooses its own kind of table unless an option asks for other output.
StatusOr<ResultStyle> style_of_command(const Query& query, const CommandOptions& options, const Console& console) {
  ResultStyle style = query.style;
  RS_ASSIGN_OR_RETURN(format, parse_result_format(options.format));
  style.is_implied = query.is_at_prompt && options.format.empty() && console.stdout_is_terminal && !options.json &&
                     !options.plan && !options.engine.starts_with("spark");
  style.format = style.is_implied ? ResultFormat::kTable : format;
  if (query.style.has_format()) {  // The prompt's .mode has chosen it.
    style.format = query.style.format;
    style.is_implied = true;
  }
  style.has_summary = query.is_at_prompt && style.format == ResultFormat::kTable;
  style.elides &= style.is_implied && style.format == ResultFormat::kTable;
  style.warns_in_json = options.json;
  if (style.has_format() && !options.save.empty())
    return format_clash("--save", "write COPY (...) TO 'csv:-' or 'json:-', which a job file can hold");
  return style;
}

Status take_job_query(const Query& query, const CommandOptions& options, Invocation* to) {
  for (const auto& [name, value] : options.given)
    if (std::ranges::count(std::array{"--job", "--cluster", "--node", "--format", "--json", "--quiet", "--script"},
                           name) == 0)
      return make_error(ErrorId::kOptionClash, name + " cannot be used with --job",
                        {{"next", "omit it: the node of the views runs the query"}});
  to->command = Invocation::Command::kQueryJob;
  to->job_query = {options.cluster, options.node, options.job, query.text, to->style};
  if (options.json && options.format.empty()) to->job_query.style.format = ResultFormat::kJson;
  return Ok();
}
}  // namespace

Status take_query(const Query& query, const CommandOptions& options, const Console& console,
                  const ClientBackend& backend, Invocation* to) {
  RunOptions& run = to->run;
  RS_CHECK(run.query.empty(), "a command has one job");
  RS_ASSIGN_OR_RETURN(style, style_of_command(query, options, console));
  to->style = style;
  if (!options.job.empty()) return take_job_query(query, options, to);
  Query served = query;
  served.serves_views = true;
  if (!query.serves_views && query.is_script() && record_of_query(served, options, run, backend.directory))
    return make_error(ErrorId::kUsage, "the job of this state serves views", {{"next", "add --listen PORT"}});
  if (const std::optional<StateJob> record = record_of_query(query, options, run, backend.directory)) {
    RS_ASSIGN_OR_RETURN(stored, definition_in(*record));
    stored.text = record->line;
    to->compiled = {.job = std::move(stored)};
  } else {
    Query to_run = query;
    to_run.is_for_spark = is_for_spark(to->command, options);
    continue_stored_job(options, run, backend.directory, &to_run);
    to_run.allow_running(cluster_connector(options.cluster, options.node, console, backend), console, backend,
                         run.memory_bytes);
    // A saved or exported job starts at another time, and perhaps many times.
    if (!options.save.empty() || to->command == Invocation::Command::kExport) to_run.earlier.start = {};
    to_run.style = style;
    to_run.may_analyze = !to_run.is_for_spark;
    to_run.emits_changes = !options.emit.empty();
    to_run.shows_table = to->command == Invocation::Command::kRun && can_redraw(console) && options.save.empty() &&
                         !options.json && options.emit.empty() && !options.engine.starts_with("spark");
    sql::InspectSource sources = sources_of_command(to->command, options, run, console, backend);
    const bool may_be_updated = run.state || !options.save.empty() || query.serves_views;
    if (!may_be_updated && !to_run.is_for_spark) sources = with_footer_totals(std::move(sources));
    if (query.serves_views && to_run.earlier_job && run.state)
      sources =
          with_recorded_tables(std::move(sources), std::bind_front(table_in_state, *run.state, backend.directory));
    RS_ASSIGN_OR_RETURN(compiled, compile_query(to_run, sources, backend.directory));
    to->compiled = std::move(compiled);
  }
  const bool checks = to->command == Invocation::Command::kCheck;
  if (to->compiled.analyzes && (run.state || !options.save.empty()))
    return make_error(ErrorId::kOptionClash, "EXPLAIN ANALYZE cannot be used with --state or --save",
                      {{"next", "omit that option, or run the query itself with --profile"}});
  if ((to->compiled.explains && !to->compiled.analyzes) || (!to->compiled.job && (checks || query.is_at_prompt))) {
    if (!checks) to->command = Invocation::Command::kDescribeQuery;
    return Ok();
  }
  RS_ASSIGN_OR_RETURN(job, compiled_job(to->compiled, query, console, backend.directory));
  run.job = std::move(job);
  run.line = to->compiled.line();
  run.query = query.identity();
  to->is_script = query.is_script();
  return Ok();
}

StatusOr<JobSpec> without_query_stages(const JobSpec& job, const Console& console, io::Directory* files) {
  const Query query{.job = job};
  RS_ASSIGN_OR_RETURN(compiled,
                      compile_query(query, sources_of_run({.files = files}, SourceReach::kOffline, console), files));
  return compiled_job(compiled, query, console, files);
}
}  // namespace rs
