#include "sql/compile.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "plan/bind/bind.h"
#include "plan/syntax/job_text.h"
#include "plan/syntax/spelling.h"
#include "plan/syntax/words.h"
#include "rows/expr/caret.h"
#include "rows/expr/lexer.h"
#include "sql/bind/binder.h"
#include "sql/emit/emitter.h"
#include "sql/optimize/optimize.h"

namespace rs::sql {
namespace {
// Draws the caret. An error of a source keeps its code and its details, but points at the string in the script.
Status in_script(const Status& error, std::string_view script, std::string_view path) {
  const std::optional<rows::PlacedError> placed = rows::placed_error(error);
  RS_CHECK(placed.has_value(), "every error of the compiler has a place");
  const ErrorId id = placed->id == ErrorId::kExpression ? ErrorId::kQuery : placed->id;
  const bool has_lines = script.find('\n') < script.find_last_not_of(" \n");
  ErrorReport report = report_of(error_at(id, script, std::min(placed->offset, script.size()), placed->message, "",
                                          path.empty() && has_lines ? "query" : path));
  const std::string picture = report.details.at(0).first;
  for (const auto& [name, value] : report_of(error).details)
    if (name != "offset" && name != picture) report.details.emplace_back(name, value);
  return make_error(id, report.message, report.details);
}

// Returns the error of a stage that the compiler has written, with the place of its clause. Other errors are left to
// whoever plans the job.
Status error_of_stages(JobSpec job, const std::map<std::string, uint32_t>& places) {
  constexpr const char* kMark = "\x01";  // The place of a stage begins the message of its error.
  for (StageSpec& stage : job.stages) {
    auto found = places.find(stage.text);
    if (found == places.end()) found = places.find("builtin " + stage.text);
    if (found != places.end()) stage.place = absl::StrCat(kMark, found->second, kMark);
  }
  const Status bound = bind_job(job).status();
  if (!error_id(bound)) return Ok();
  ErrorReport report = report_of(bound);
  const std::vector<std::string> parts = absl::StrSplit(report.message, absl::MaxSplits(kMark, 2));
  size_t offset = 0;
  if (parts.size() != 3 || !absl::SimpleAtoi(parts[1], &offset)) return Ok();
  // The first detail is the picture of the stage (at_stage).
  RS_CHECK(!report.details.empty(), "an error with the place of a stage shows that stage");
  report.details.erase(report.details.begin());
  for (auto& [name, text] : report.details)
    text = absl::StrReplaceAll(
        text, {{"fill=", "fill => "}, {"for=", "for => "}, {"late=", "late => "}, {"offset=", "offset => "}});
  return rows::with_offset(make_error(report.row->id, parts[2], report.details), offset);
}

// `window`, `set` and `stats` check what the compiler leaves to them, such as the name of a time zone. Looking at the
// sources again can take long, so that is done only to confirm an error.
Status check_job(const std::string& text, const InspectSource& inspect, const std::map<std::string, uint32_t>& places) {
  StatusOr<JobSpec> job = parse_job(text);
  if (!job.ok())
    return rows::expression_error(0, "the query cannot run as one job: " + report_of(job.status()).message,
                                  "write a part of it to a file in a job of its own");
  const auto has_options = [](const auto& entry) {
    return entry.first.starts_with("window") || entry.first.starts_with("builtin s");
  };
  if (std::ranges::none_of(places, has_options) || error_of_stages(*job, places).ok()) return Ok();
  job->sink = {};
  if (!inspect(&*job).ok()) return Ok();
  return error_of_stages(*std::move(job), places);
}

StatusOr<CompiledQuery> compile(std::string_view text, const InspectSource& inspect, const std::string& pipe,
                                const std::string& prefix, const CompileOptions& options) {
  RS_ASSIGN_OR_RETURN(script, parse_script(text));
  PlanBuilder builder;
  builder.rules = &rules_of({.number = options.revision});
  BoundScript bound = Binder(text, script, {inspect, options.files}, pipe, &builder).bind();
  RS_RETURN_IF_ERROR(builder.error());
  CompiledQuery compiled{.explains = bound.explains, .names = bound.names, .warnings = bound.warnings};
  if (bound.sinks.empty()) return compiled;
  std::vector<RelationPtr> roots;
  for (const Sink& sink : bound.sinks) roots.push_back(sink.relation);
  builder.emits_changes = options.emits_changes;
  builder.has_live_source = std::ranges::any_of(roots, &Relation::is_live);
  push_filters(&roots, &builder);
  lower(&roots, &builder);
  RS_RETURN_IF_ERROR(builder.error());
  for (size_t i = 0; i < roots.size(); ++i) bound.sinks[i].relation = roots[i];
  using enum Emitter::StandardOutput;
  const Emitter::StandardOutput output = options.shows_table                      ? kTerminal
                                         : options.emits_changes || !pipe.empty() ? kUpdates
                                                                                  : kRows;
  Emitter emitter(bound.sinks, prefix, output, &builder);
  compiled.job = emitter.job();
  compiled.display_order = emitter.display_order();
  RS_RETURN_IF_ERROR(builder.error());
  if (pipe.empty()) RS_RETURN_IF_ERROR(check_job(compiled.job, inspect, builder.stage_places));
  compiled.explanation = emitter.explanation() + "\nas verbs: " + compiled.job + "\n";
  return compiled;
}

StatusOr<CompiledQuery> compile_within_limit(std::string_view text, const InspectSource& inspect,
                                             const std::string& pipe, const std::string& prefix,
                                             const CompileOptions& options) {
  if (text.size() > kMaxScriptBytes)
    return make_error(ErrorId::kQuery, absl::StrCat("the script is longer than ", kMaxScriptBytes, " bytes"),
                      {{"next", "put long lists of values into files"}});
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  if (text.find('\0') != text.npos)
    return make_error(ErrorId::kQuery, "the script has a zero byte, as text in UTF-16 does",
                      {{"next", "save it as UTF-8"}});
  StatusOr<CompiledQuery> compiled = compile(text, inspect, pipe, prefix, options);
  return compiled.ok() ? compiled : in_script(compiled.status(), text, options.path);
}

bool is_query_stage(const StageSpec& stage) { return stage.type() == VerbType::kQuery; }

// Returns the job with its first stage `sql` replaced.
StatusOr<std::string> expand_first_query(const JobSpec& job, const InspectSource& inspect,
                                         const CompileOptions& options) {
  const auto stage = std::ranges::find_if(job.stages, is_query_stage);
  if (job.pipeline_of(*stage) != 0 || stage->parallel > 0)
    return at_stage(
        job, *stage,
        make_error(ErrorId::kVerbUse, "sql: it can only be a stage of the main pipeline, without a number of tasks",
                   {{"next", "name the other sources in the query, and other sinks with COPY in rainstorm sql"}}));
  JobSpec before = job, after = job;
  before.stages.assign(job.stages.begin(), stage);
  before.sink = {};
  after.stages.assign(stage + 1, job.stages.end());
  const std::string prefix = absl::StrCat("sql", job.branches.size(), "_"), pipe = one_line(before);
  const StatusOr<CompiledQuery> compiled = compile_within_limit(stage->argv.at(1), inspect, pipe, prefix, options);
  if (!compiled.ok()) {  // An error of the stages before the query is shown in the job.
    RS_RETURN_IF_ERROR(inspect(&before).status());
    RS_RETURN_IF_ERROR(bind_job(before).status());
    return compiled.status();
  }
  if (compiled->job.find(pipe) == std::string::npos)
    return at_stage(job, *stage,
                    make_error(ErrorId::kIgnoredStage, "sql: the query does not read the rows of the pipe",
                               {{"next", "write SELECT ... FROM input, or omit FROM"}}));
  return compiled->job + one_line(after).substr(one_line({.source = job.source}).size());
}
}  // namespace

StatusOr<CompiledQuery> compile_script(std::string_view script, const InspectSource& inspect,
                                       const CompileOptions& options) {
  return compile_within_limit(script, inspect, "", "sql_", options);
}

bool has_query_stage(const JobSpec& job) { return std::ranges::any_of(job.stages, is_query_stage); }

StatusOr<std::string> expand_query_stages(const JobSpec& job, const InspectSource& inspect,
                                          const CompileOptions& options) {
  JobSpec expanded = job;
  // A source of a query may have such a stage too, which stays, and is refused.
  for (auto left = std::ranges::count_if(job.stages, is_query_stage); left > 0; --left) {
    RS_ASSIGN_OR_RETURN(line, expand_first_query(expanded, inspect, options));
    RS_ASSIGN_OR_RETURN(parsed, parse_job(line));
    expanded = std::move(parsed);
  }
  return one_line(expanded);
}
}  // namespace rs::sql
