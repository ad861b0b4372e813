#include "cli/query/query.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "cli/client/files/local_file.h"
#include "cli/json.h"
#include "cli/local_programs.h"
#include "cli/query/bindings.h"
#include "cli/result/changing_result.h"
#include "cli/result/formatted.h"
#include "io/local_path.h"
#include "plan/released/sampling.h"
#include "plan/syntax/compiled_stage.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
// Rewrites the job as a user of verbs would type it for a terminal, with ORDER BY as a last `sort`. A named job keeps
// only this text.
void leave_weights_to_display(sql::CompiledQuery* compiled) {
  if (!compiled->job || !compiled->job->sink.is_stdout() || compiled->job->sink.is_table()) return;
  JobSpec& job = *compiled->job;
  if (job.sink.settings.erase("changes") == 0) return;
  std::vector<sql::DisplayKey> order = compiled->display_order;
  if (order.empty() && !needs_weights_on_terminal(job)) order.emplace_back();
  ListArguments keys;
  for (const sql::DisplayKey& key : order)
    keys.items.push_back({.value = {.text = absl::StrCat(key.column + 1), .type = rows::Type::kDecimal},
                          .descending = key.descending ? std::optional(true) : std::nullopt});
  if (!keys.items.empty()) job.stages.push_back(compiled_stage("sort", std::move(keys)));
  job.text = one_line(job);
}

std::string cut_for_lists(const Query& query) {
  constexpr size_t kMostListedBytes = 1000;
  const std::string text = query.identity();
  return text.size() <= kMostListedBytes || served_script(text) ? text
                                                                : as_utf8(text.substr(0, kMostListedBytes)) + "...";
}

// The search for the columns has no quarantine, so the usual advice would not work.
Status with_advice_for_pivot(const Status& error) {
  ErrorReport report = report_of(error);
  const auto names_quarantine = [](const auto& detail) { return absl::StrContains(detail.second, "--on-error"); };
  if (std::erase_if(report.details, names_quarantine) == 0) return error;
  report.details.emplace_back(
      "next", "to set such lines aside with --on-error quarantine, list the columns of PIVOT: ON a IN ('x', 'y')");
  return make_error(*error_id(error), report.message, report.details);
}

// Refuses what the command cannot do with the result, and gives the job the sink that its format needs.
StatusOr<sql::CompiledQuery> with_result_form(const Query& query, StatusOr<sql::CompiledQuery> compiled) {
  if (!compiled.ok()) return compiled;
  if (compiled->analyzes && !query.may_analyze)
    return make_error(ErrorId::kQuery, "EXPLAIN ANALYZE runs only with rainstorm sql or run, on the embedded engine",
                      {{"next", "run it with rainstorm sql; for a job on a cluster, see rainstorm tasks JOB"}});
  if (!query.style.has_format() || compiled->explains || !compiled->job || !compiled->job->sink.is_stdout())
    return compiled;
  const bool adds_weight = !compiled->job->sink.is_table() && compiled->job->sink.settings.contains("changes");
  if (adds_weight && std::ranges::count(compiled->columns, "weight", &DataType::name) > 0)
    return make_error(ErrorId::kQuery,
                      "these rows change, so they get a column `weight`, but the query has one already",
                      {{"next", "give that column another name with AS"}});
  if (!compiled->job->sink.is_table())
    write_records(rules_of({.number = query.revision}), &*compiled->job);
  else if (!query.style.is_implied)
    return format_clash("a sink that has a format of its own", "omit --format, or end the script with a plain SELECT");
  return compiled;
}
}  // namespace

void Query::continue_job(uint32_t its_revision, const JobSpec* definition) {
  revision = its_revision;
  if (definition == nullptr || !definition->query) return;
  earlier = *definition->query;
  earlier_job = *definition;
  // A changed query may number rows from 1 again, which would repeat the random values of the old seed.
  const auto has_same_script = [this](const StageSpec& stage) {
    return job || !stage.origin ||
           absl::StrContains(definitions + text, absl::StripAsciiWhitespace(stage.origin->script->text));
  };
  if (earlier.listed_text != cut_for_lists(*this) || !std::ranges::all_of(definition->stages, has_same_script))
    earlier.start.seed = hash64(identity(), earlier.start.seed);
}

void Query::start_clock(const ClientBackend& backend) {
  if (earlier.start.micros == 0 && backend.wall_ns && backend.random)
    earlier.start = {backend.wall_ns() / 1000, backend.random()};
}

void Query::allow_running(const ConnectCluster& connect, const Console& console, const ClientBackend& backend,
                          uint64_t memory_bytes) {
  start_clock(backend);
  run_job = [connect, memory_bytes, &console, files = backend.directory](JobSpec each) -> StatusOr<std::string> {
    resolve_local_programs(&each, console, files);
    std::string output;
    const RunWatch watch{.open_result = [](const ResultShape&) { return Ok(); },
                         .result =
                             [&output](std::string_view bytes) {
                               output += bytes;
                               return Ok();
                             },
                         .open_other_result = [](const JobSpec&) { return true; }};
    const RunOptions options{.job = each,
                             .line = each.text,
                             .working_directory = console.working_directory,
                             .memory_bytes = memory_bytes,
                             .connect = connect};
    const auto report = rs::run_job(options, watch);
    if (!report.ok()) return with_advice_for_pivot(report.status());
    if (report->end != RunEnd::kFinished)
      return make_error(ErrorId::kQuery, "the search for the columns of PIVOT was interrupted",
                        {{"next", "run the query again"}});
    return output;
  };
}

std::string Query::identity() const {
  const std::string script =
      absl::StrCat(absl::StripAsciiWhitespace(text), serves_views ? std::string(kServedMark) : "");
  return parameters.empty() ? script : script + "\n-- parameters: " + parameters_text(parameters);
}

bool names_script(const std::string& word, io::Directory* files) {
  if (!word.ends_with(".sql") || word.find_first_of("|>:\n") != std::string::npos) return false;
  return word.find(' ') == std::string::npos || files->stat(word).ok();
}

StatusOr<Query> read_script(const std::string& path, const Console& console, const ClientBackend& backend) {
  RS_RETURN_IF_ERROR(io::check_local_path("a script", path, backend.directory));
  StatusOr<LocalInput> input = LocalInput::open(path, console, backend);
  if (error_id(input.status()) == ErrorId::kNoInput)
    return make_error(ErrorId::kNoInput, "the script " + path + " does not exist", {{"next", "check the path"}});
  RS_RETURN_IF_ERROR(input.status());
  // The compiler refuses a script that exceeds its limit.
  RS_ASSIGN_OR_RETURN(text, input->read(sql::kMaxScriptBytes + 1, nullptr));
  return Query{.text = std::move(text), .path = path == "-" ? "" : path, .is_piped = path == "-"};
}

StatusOr<std::optional<Query>> script_in_argument(const std::string& argument, const Console& console,
                                                  const ClientBackend& backend) {
  if (!names_script(argument, backend.directory))
    return sql::looks_like_sql(argument) ? std::optional(Query{.text = argument}) : std::nullopt;
  RS_ASSIGN_OR_RETURN(script, read_script(argument, console, backend));
  return std::optional(std::move(script));
}

StatusOr<sql::CompiledQuery> compile_query(const Query& query, const sql::InspectSource& inspect,
                                           io::Directory* files) {
  const sql::InspectSource inspect_by_rules = [&](JobSpec* job) {
    const uint32_t own = std::exchange(job->revision.number, sampling_revision(query.revision));
    StatusOr<sql::SourceSize> size = inspect(job);
    job->revision.number = own;
    return size;
  };
  sql::CompileOptions options{.path = query.path,
                              .emits_changes = query.emits_changes,
                              .files = files,
                              .revision = query.revision,
                              .sampled_types = query.earlier.sampled_types,
                              .hidden_bytes = static_cast<uint32_t>(query.definitions.size()),
                              .is_for_spark = query.is_for_spark,
                              .prints_records = query.style.has_format(),
                              .serves_views = query.serves_views && query.is_script(),
                              .earlier = query.earlier_job ? &*query.earlier_job : nullptr,
                              .parameters = query.parameters,
                              .start = query.earlier.start,
                              .run_job = query.run_job};
  if (query.job) {
    RS_CHECK(sql::has_query_stage(*query.job), "other jobs need no compiler");
    options.path = {};
    return with_result_form(query, sql::expand_query_stages(*query.job, inspect_by_rules, options));
  }
  options.shows_table = query.style.has_format();  // Every format can show weights.
  const std::string script = query.definitions + query.text;
  StatusOr<sql::CompiledQuery> compiled = sql::compile_script(script, inspect_by_rules, options);
  // The second attempt tells the weights that a terminal needs from those that the script has asked for.
  const bool wants_weights =
      compiled.ok() ? compiled->assumes_event_time : error_id(compiled.status()) == ErrorId::kNeedsRetractions;
  if (query.shows_table && !query.style.has_format() && wants_weights) {
    options.shows_table = true;
    compiled = sql::compile_script(script, inspect_by_rules, options);
    if (compiled.ok()) leave_weights_to_display(&*compiled);
  }
  return with_result_form(query, std::move(compiled));
}

StatusOr<JobSpec> compiled_job(const sql::CompiledQuery& compiled, const Query& query, const Console& console,
                               io::Directory* files) {
  if (!compiled.job && query.serves_views) return nothing_to_serve();
  if (!compiled.job)
    return make_error(ErrorId::kQuery, "the script has no query, so there is nothing to run",
                      {{"next",
                        "end it with a SELECT, or with COPY ... TO 'SINK'; to serve its materialized views, add "
                        "--listen PORT to sql, or --serve to submit"}});
  JobSpec job = *compiled.job;
  if (job.query) {
    JobQuery listed = *job.query;
    listed.listed_text = cut_for_lists(query);
    job.query = std::make_shared<const JobQuery>(std::move(listed));
  }
  if (query.is_piped && job.reads_stdin())
    return make_error(ErrorId::kOptionClash, "standard input holds the script, so the query cannot read rows from it",
                      {{"next", "give the script as an argument, or with -f FILE"}});
  if (query.job) job.notes.insert(job.notes.begin(), query.job->notes.begin(), query.job->notes.end());
  job.notes.insert(job.notes.end(), compiled.warnings.begin(), compiled.warnings.end());
  resolve_local_programs(&job, console, files);
  return job;
}

Status nothing_to_serve() {
  return make_error(ErrorId::kQuery, "the job has no view to serve",
                    {{"next", "write CREATE MATERIALIZED VIEW name AS SELECT ..., or end the job with > view:NAME"}});
}

std::string explanation_text(const sql::CompiledQuery& compiled, bool json) {
  RS_CHECK(compiled.explains, "the script ends with EXPLAIN");
  if (!json) return compiled.explanation;
  return JsonObject().text("explanation", compiled.explanation).text("job", compiled.line()).str() + "\n";
}
}  // namespace rs
