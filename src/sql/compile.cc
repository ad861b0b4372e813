#include "sql/compile.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "plan/bind/bind.h"
#include "plan/bind/inputs.h"
#include "plan/released/recorded_job.h"
#include "plan/syntax/job_text.h"
#include "plan/syntax/pipeline_tree.h"
#include "plan/syntax/spelling.h"
#include "rows/expr/caret.h"
#include "sql/algebra/unique_key.h"
#include "sql/bind/binder.h"
#include "sql/emit/emitter.h"
#include "sql/optimize/event_order.h"
#include "sql/optimize/optimize.h"

namespace rs::sql {
namespace {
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

std::vector<DataType> printed_columns(const Sink& sink, const PlanBuilder& builder) {
  std::vector<DataType> columns;
  if (!sink.is_stdout()) return columns;
  for (const auto& [name, id] : sink.columns) columns.push_back(builder.column(id).type.named(name));
  if (!columns.empty() || !sink.whole_table) return columns;
  for (const NamedColumn& column : sink.whole_table->shown()) columns.push_back(column.value.type.named(column.name()));
  return columns;
}

// A table or a topic can delete a row only by its key.
bool takes_rows_back(const SinkSpec& sink, const RelationPtr& rows) {
  if (sink.takes_changes()) return true;
  return sink.connector().takes_deletions && !sink.settings.contains("mode") &&
         (sink.settings.contains("key") || unique_key(rows));
}

// After the verb `sql`, the rows go to `sink_of_pipe`, which is otherwise null. Returns the places of the sinks that
// can take rows back.
std::vector<size_t> find_appending_windows(const BoundScript& bound, const SinkSpec* sink_of_pipe, bool shows_table,
                                           PlanBuilder* builder) {
  std::vector<size_t> others;
  for (size_t place = 0; place < bound.sinks.size(); ++place) {
    const Sink& sink = bound.sinks[place];
    if ((shows_table && sink.text().empty()) ||
        takes_rows_back(sink_of_pipe != nullptr ? *sink_of_pipe : sink.spec, sink.relation)) {
      others.push_back(place);
      continue;
    }
    for (const RelationPtr& step : in_dependency_order({sink.relation}))
      if (step->kind == Relation::Kind::kOver) builder->appending_windows.insert(step->at);
  }
  return others;
}

// Returns the warnings. A view or a sink that takes rows back must not lose late rows for the sake of another sink, so
// the script fails if one of the `revisable` roots shares such a window function.
std::set<std::string> check_assumed_times(const std::vector<RelationPtr>& roots, const std::vector<size_t>& revisable,
                                          PlanBuilder* builder) {
  for (const size_t place : revisable)
    for (const AssumedTime& time : assumed_times({roots[place]}, *builder))
      if (builder->appending_windows.contains(time.at))
        builder->fail(time.at,
                      "a sink that cannot take a row back needs " + time.name +
                          " as event time, so the other results of this window function would lose rows as late",
                      "if it is a time, declare its WATERMARK; otherwise add changes=weights to that sink");
  std::set<std::string> warnings;
  for (const AssumedTime& time : assumed_times(roots, *builder))
    warnings.insert(time.name +
                    " in the ORDER BY of a window function is taken as event time, because the sink cannot take a row "
                    "back, so rows that are out of order are dropped as late; if it is a time, declare its WATERMARK, "
                    "and otherwise add changes=weights to the sink");
  return warnings;
}

// What surrounds the verb `sql`. Both are null for a script.
struct Pipe {
  const JobSpec* before = nullptr;
  const SinkSpec* sink = nullptr;
};

struct Compilation {
  CompiledQuery compiled;  // Without its job.
  std::optional<PipelineTree> pipeline = {};
  JobQuery query = {};
  bool reads_pipe = false;
  Status planner_error = {};
};

// The one column of `result` has an x and hexadecimal digits, which no format of the output changes.
StatusOr<std::vector<std::string>> run_query(Sink result, PlanBuilder builder,
                                             const std::shared_ptr<const QueryScript>& source,
                                             const CompileOptions& options) {
  std::vector<RelationPtr> roots = {result.relation};
  optimize(&roots, &builder);
  RS_RETURN_IF_ERROR(builder.error());
  result.relation = roots[0];
  const BoundScript bound{.sinks = {std::move(result)}};
  const Pipeline stages =
      Emitter(bound, "sql_", Emitter::StandardOutput::kRows, source, options.revision, &builder).job();
  RS_RETURN_IF_ERROR(builder.error());
  RS_ASSIGN_OR_RETURN(job, job_of(stages.tree()));
  if (!options.run_job || job.reads_stdin())
    return make_error(ErrorId::kQuery, "here, PIVOT cannot read its input twice to find its columns",
                      {{"next", "list them: ON a IN ('x', 'y')"}});
  job.text = one_line(job);
  RS_ASSIGN_OR_RETURN(output, options.run_job(std::move(job)));
  std::vector<std::string> values;
  for (absl::string_view line : absl::StrSplit(output, '\n'))
    if (absl::ConsumePrefix(&line, "x")) values.push_back(absl::HexStringToBytes(line));
  return values;
}

// Each error has its offset in the script.
StatusOr<Compilation> compile(const std::shared_ptr<const QueryScript>& source, const InspectSource& inspect,
                              const Pipe& around, const std::string& prefix, const CompileOptions& options,
                              bool fixes_now = true) {
  const JobSpec* const pipe = around.before;
  const std::string_view text = source->text;
  JobQuery query{.sampled_types = options.sampled_types};
  RS_ASSIGN_OR_RETURN(script, parse_script(text, options.parameters));
  PlanBuilder builder;
  builder.rules = &rules_of({.number = options.revision});
  builder.has_join_types = builder.rules->joins_ranges && !options.is_for_spark && !options.emits_changes;
  builder.accumulates_values = builder.rules->accumulates_values && !options.is_for_spark && !options.emits_changes;
  builder.accumulates_live_values = builder.rules->accumulates_live_values && !options.is_for_spark;
  builder.will_emit_changes = options.emits_changes;
  if (options.start.micros != 0 && builder.rules->has_column_types) {
    builder.random_seed = options.start.seed;
    if (fixes_now) builder.now_micros = options.start.micros;
  }
  const RunQuery run = [&](const Sink& result) { return run_query(result, builder, source, options); };
  std::set<std::string> sampled;
  Binder binder(text, script, {inspect, options.files, &query.sampled_types, nullptr, &sampled}, pipe, run, &builder);
  BoundScript bound =
      binder.bind(options.prints_records, options.serves_views, options.earlier && options.earlier->unbounded());
  RS_RETURN_IF_ERROR(builder.error());
  // A server forgets a dropped table, so that its plan does not grow and a new table gets the types of its own sample.
  if (options.serves_views)
    std::erase_if(query.sampled_types, [&](const auto& each) { return !sampled.contains(each.first); });
  if (builder.uses_start) query.start = options.start;
  query.tables = std::move(bound.tables);
  query.parallelism = bound.parallelism;
  CompiledQuery compiled{.explains = bound.explains, .names = bound.names, .warnings = bound.warnings};
  if (bound.sinks.empty()) return Compilation{std::move(compiled)};
  if (options.earlier != nullptr && !options.serves_views && !bound.sinks.back().is_stdout())
    std::ranges::stable_partition(bound.sinks, [&last = options.earlier->sink](const Sink& sink) {
      return sink.spec.scheme != last.scheme || sink.spec.path != last.path;
    });
  std::vector<RelationPtr> roots;
  for (const Sink& sink : bound.sinks) roots.push_back(sink.relation);
  builder.emits_changes = options.emits_changes;
  builder.has_live_source = std::ranges::any_of(roots, &Relation::is_live);
  // Only binding shows that a job is live, and that now() must therefore advance.
  if (builder.has_live_source && builder.uses_start && fixes_now)
    return compile(source, inspect, around, prefix, options, false);
  std::vector<size_t> revisable;
  if (builder.has_live_source)
    revisable = find_appending_windows(bound, around.sink, options.shows_table || bound.analyzes, &builder);
  optimize(&roots, &builder);
  RS_RETURN_IF_ERROR(builder.error());
  binder.take_optimized(roots, &bound);
  RS_RETURN_IF_ERROR(builder.error());
  const std::set<std::string> of_times = check_assumed_times(roots, revisable, &builder);
  RS_RETURN_IF_ERROR(builder.error());
  compiled.warnings = bound.warnings;
  compiled.warnings.insert(compiled.warnings.end(), of_times.begin(), of_times.end());
  compiled.assumes_event_time = !of_times.empty();
  compiled.analyzes = bound.analyzes;
  compiled.columns = printed_columns(bound.sinks.back(), builder);
  using enum Emitter::StandardOutput;
  const Emitter::StandardOutput output = options.shows_table || bound.analyzes      ? kTerminal
                                         : options.emits_changes || pipe != nullptr ? kUpdates
                                                                                    : kRows;
  Emitter emitter(bound, prefix, output, source, options.revision, &builder);
  const Pipeline job = emitter.job();
  compiled.warnings.insert(compiled.warnings.end(), emitter.warnings().begin(), emitter.warnings().end());
  compiled.display_order = emitter.display_order();
  RS_RETURN_IF_ERROR(builder.error());
  compiled.explanation = emitter.explanation();
  for (const std::string& warning : compiled.warnings) compiled.explanation += "warning: " + warning + "\n";
  return Compilation{std::move(compiled), job.tree(), std::move(query),
                     pipe != nullptr && emitter.reads(one_line(*pipe)), emitter.planner_error()};
}

StatusOr<std::shared_ptr<const QueryScript>> checked_script(std::string_view text, const CompileOptions& options) {
  if (text.size() > kMaxScriptBytes)
    return make_error(ErrorId::kQuery, absl::StrCat("the script is longer than ", kMaxScriptBytes, " bytes"),
                      {{"next", "put long lists of values into files"}});
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  if (text.find('\0') != text.npos)
    return make_error(ErrorId::kQuery, "the script has a zero byte, as text in UTF-16 does",
                      {{"next", "save it as UTF-8"}});
  return std::make_shared<const QueryScript>(
      QueryScript{std::string(text), std::string(options.path), options.hidden_bytes});
}

Status error_in_script(const QueryScript& script, const Status& error) {
  const std::optional<rows::PlacedError> placed = rows::placed_error(error);
  RS_CHECK(placed.has_value(), "every error of the compiler has a place");
  return script.error_at(placed->offset, error);
}

StatusOr<JobSpec> whole_job(const PipelineTree& pipeline, JobQuery query, const QueryScript& script) {
  StatusOr<JobSpec> job = job_of(pipeline);
  if (const Status whole = job.ok() ? check_inputs(*job) : job.status(); !whole.ok())
    return script.error_at(script.hidden_bytes,
                           rows::expression_error(0, "the query cannot run as one job: " + report_of(whole).message,
                                                  "write a part of it to a file in a job of its own"));
  job->text = one_line(*job);
  job->query = std::make_shared<const JobQuery>(std::move(query));
  return job;
}

// The plans of earlier revisions store only the text of their stages, so they are made from that.
StatusOr<JobSpec> in_form_of_revision(const JobSpec& job, const CompileOptions& options) {
  return job_of_record(job.text, rules_of({.number = options.revision}).stores_definition ? &job : nullptr);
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
  const PipelineTree whole = tree_of(job);
  const auto step = std::ranges::find_if(whole.steps, is_query_stage, &PipelineTree::Step::stage);
  RS_ASSIGN_OR_RETURN(before, job_of({.source = whole.source, .steps = {whole.steps.begin(), step}}));
  before.text = job.text;
  RS_ASSIGN_OR_RETURN(script, checked_script(stage->argv.at(1), options));
  StatusOr<Compilation> result =
      compile(script, inspect, {&before, &job.sink}, absl::StrCat("sql", job.branches.size(), "_"), options);
  if (!result.ok()) {  // An error of the stages before the query is shown in the job.
    RS_RETURN_IF_ERROR(inspect(&before).status());
    RS_RETURN_IF_ERROR(bind_job(before).status());
    const ErrorReport report = report_of(error_in_script(*script, result.status()));
    return make_error(report.row->id, stage->place + report.message, report.details);
  }
  if (!result->reads_pipe)
    return at_stage(job, *stage,
                    make_error(ErrorId::kIgnoredStage, "sql: the query does not read the rows of the pipe",
                               {{"next", "write SELECT ... FROM input, or omit FROM"}}));
  PipelineTree expanded = std::move(result->pipeline).value_or(PipelineTree());
  expanded.steps.insert(expanded.steps.end(), step + 1, whole.steps.end());
  expanded.sink = whole.sink;
  RS_ASSIGN_OR_RETURN(next, whole_job(expanded, std::move(result->query), *script));
  RS_RETURN_IF_ERROR(result->planner_error);
  if (result->compiled.assumes_event_time) next.notes = result->compiled.warnings;
  return std::move(next);
}
}  // namespace

StatusOr<CompiledQuery> compile_script(std::string_view text, const InspectSource& inspect,
                                       const CompileOptions& options) {
  RS_ASSIGN_OR_RETURN(script, checked_script(text, options));
  StatusOr<Compilation> result = compile(script, inspect, {}, "sql_", options);
  if (!result.ok()) return error_in_script(*script, result.status());
  auto& [compiled, pipeline, query, reads_pipe, planner_error] = *result;
  if (!pipeline) return std::move(compiled);
  RS_ASSIGN_OR_RETURN(job, whole_job(*pipeline, std::move(query), *script));
  RS_RETURN_IF_ERROR(planner_error);
  RS_RETURN_IF_ERROR(check_job(job, inspect));
  absl::StrAppend(&compiled.explanation, "\nas verbs: ", job.text, "\n");
  RS_ASSIGN_OR_RETURN(formed, in_form_of_revision(job, options));
  compiled.job = std::move(formed);
  return std::move(compiled);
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
  RS_ASSIGN_OR_RETURN(formed, in_form_of_revision(expanded, options));
  return CompiledQuery{.job = std::move(formed)};
}
}  // namespace rs::sql
