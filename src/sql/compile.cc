#include "sql/compile.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "plan/bind/bind.h"
#include "plan/syntax/job_text.h"
#include "plan/syntax/spelling.h"
#include "rows/expr/caret.h"
#include "rows/expr/lexer.h"
#include "sql/bind/binder.h"
#include "sql/emit/emitter.h"
#include "sql/optimize/optimize.h"

namespace rs::sql {
namespace {
QueryFacts facts_of(const JobSpec& job, const StageOrigins& origins, JobQuery query) {
  QueryFacts facts{.query = std::make_shared<const JobQuery>(std::move(query))};
  for (const StageSpec& stage : job.stages) {
    const auto found = origins.find(stage.offset);
    facts.origins.push_back(found != origins.end() ? found->second : nullptr);
  }
  return facts;
}

// Errors that have no place are left to whoever plans the job.
Status error_of_stages(const JobSpec& job) {
  const Status bound = bind_job(job).status();
  if (!error_id(bound)) return Ok();
  return std::ranges::count(report_of(bound).details, "where", &ErrorDetails::value_type::first) > 0 ? bound : Ok();
}

// `window`, `set` and `stats` check what the compiler leaves to them, such as the name of a time zone. Looking at the
// sources again can take long, so that is done only to confirm an error.
Status check_job(JobSpec job, const InspectSource& inspect) {
  const auto has_options = [](const StageSpec& stage) {
    const std::optional<VerbType> type = stage.type();
    return stage.origin && (type == VerbType::kWindow || type == VerbType::kAggregate || type == VerbType::kOver);
  };
  if (std::ranges::none_of(job.stages, has_options) || error_of_stages(job).ok()) return Ok();
  job.sink = {};
  return inspect(&job).ok() ? error_of_stages(job) : Ok();
}

struct Compilation {
  CompiledQuery compiled;
  StageOrigins origins = {};
  JobQuery query = {};
};

// Each error has its offset in the script.
StatusOr<Compilation> compile(const std::shared_ptr<const QueryScript>& source, const InspectSource& inspect,
                              const std::string& pipe, const std::string& prefix, const CompileOptions& options) {
  const std::string_view text = source->text;
  JobQuery query{.sampled_types = options.sampled_types};
  RS_ASSIGN_OR_RETURN(script, parse_script(text));
  PlanBuilder builder;
  builder.rules = &rules_of({.number = options.revision});
  BoundScript bound = Binder(text, script, {inspect, options.files, &query.sampled_types}, pipe, &builder).bind();
  RS_RETURN_IF_ERROR(builder.error());
  CompiledQuery compiled{.explains = bound.explains, .names = bound.names, .warnings = bound.warnings};
  if (bound.sinks.empty()) return Compilation{std::move(compiled)};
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
  Emitter emitter(bound.sinks, prefix, output, source, &builder);
  const Pipeline job = emitter.job();
  compiled.job = job.text();
  compiled.display_order = emitter.display_order();
  RS_RETURN_IF_ERROR(builder.error());
  compiled.explanation = emitter.explanation() + "\nas verbs: " + compiled.job + "\n";
  return Compilation{std::move(compiled), job.origins(), std::move(query)};
}

StatusOr<Compilation> compile_within_limit(std::string_view text, const InspectSource& inspect, const std::string& pipe,
                                           const std::string& prefix, const CompileOptions& options) {
  if (text.size() > kMaxScriptBytes)
    return make_error(ErrorId::kQuery, absl::StrCat("the script is longer than ", kMaxScriptBytes, " bytes"),
                      {{"next", "put long lists of values into files"}});
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  if (text.find('\0') != text.npos)
    return make_error(ErrorId::kQuery, "the script has a zero byte, as text in UTF-16 does",
                      {{"next", "save it as UTF-8"}});
  const auto script = std::make_shared<const QueryScript>(
      QueryScript{std::string(text), std::string(options.path), options.hidden_bytes});
  StatusOr<Compilation> result = compile(script, inspect, pipe, prefix, options);
  if (!result.ok()) {
    const std::optional<rows::PlacedError> placed = rows::placed_error(result.status());
    RS_CHECK(placed.has_value(), "every error of the compiler has a place");
    return script->error_at(placed->offset, result.status());
  }
  if (!pipe.empty() || result->compiled.job.empty()) return result;
  StatusOr<JobSpec> job = parse_job(result->compiled.job);
  if (!job.ok())
    return script->error_at(
        options.hidden_bytes,
        rows::expression_error(0, "the query cannot run as one job: " + report_of(job.status()).message,
                               "write a part of it to a file in a job of its own"));
  result->compiled.facts = facts_of(*job, result->origins, result->query);
  add_query_facts(result->compiled.facts, &*job);
  RS_RETURN_IF_ERROR(check_job(*std::move(job), inspect));
  return result;
}

// The plans of earlier revisions cannot store them.
CompiledQuery with_storable_facts(CompiledQuery compiled, const CompileOptions& options) {
  if (!rules_of({.number = options.revision}).stores_definition) compiled.facts = {};
  return compiled;
}

bool is_query_stage(const StageSpec& stage) { return stage.type() == VerbType::kQuery; }

// Returns the job with its first stage `sql` replaced.
StatusOr<JobSpec> expand_first_query(const JobSpec& job, const InspectSource& inspect, const CompileOptions& options) {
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
  StatusOr<Compilation> compiled = compile_within_limit(stage->argv.at(1), inspect, pipe, prefix, options);
  if (!compiled.ok()) {  // An error of the stages before the query is shown in the job.
    RS_RETURN_IF_ERROR(inspect(&before).status());
    RS_RETURN_IF_ERROR(bind_job(before).status());
    return compiled.status();
  }
  const std::string& text = compiled->compiled.job;
  const size_t pipe_at = text.find(pipe);
  if (pipe_at == std::string::npos)
    return at_stage(job, *stage,
                    make_error(ErrorId::kIgnoredStage, "sql: the query does not read the rows of the pipe",
                               {{"next", "write SELECT ... FROM input, or omit FROM"}}));
  RS_ASSIGN_OR_RETURN(piped, parse_job(pipe));  // Its stages may come from earlier queries.
  for (size_t i = 0; i < std::min(piped.stages.size(), before.stages.size()); ++i)
    if (before.stages[i].origin) compiled->origins[pipe_at + piped.stages[i].offset] = before.stages[i].origin;
  RS_ASSIGN_OR_RETURN(expanded, parse_job(text + one_line(after).substr(one_line({.source = job.source}).size())));
  add_query_facts(facts_of(expanded, compiled->origins, std::move(compiled->query)), &expanded);
  return std::move(expanded);
}
}  // namespace

StatusOr<CompiledQuery> compile_script(std::string_view script, const InspectSource& inspect,
                                       const CompileOptions& options) {
  RS_ASSIGN_OR_RETURN(result, compile_within_limit(script, inspect, "", "sql_", options));
  return with_storable_facts(std::move(result.compiled), options);
}

bool has_query_stage(const JobSpec& job) { return std::ranges::any_of(job.stages, is_query_stage); }

StatusOr<CompiledQuery> expand_query_stages(const JobSpec& job, const InspectSource& inspect,
                                            const CompileOptions& options) {
  JobSpec expanded = job;
  // A source of a query may have such a stage too, which stays, and is refused.
  for (auto left = std::ranges::count_if(job.stages, is_query_stage); left > 0; --left) {
    CompileOptions of_stage = options;
    if (expanded.query) of_stage.sampled_types = expanded.query->sampled_types;
    RS_ASSIGN_OR_RETURN(next, expand_first_query(expanded, inspect, of_stage));
    expanded = std::move(next);
  }
  return with_storable_facts({.job = one_line(expanded), .facts = query_facts_of(expanded)}, options);
}
}  // namespace rs::sql
