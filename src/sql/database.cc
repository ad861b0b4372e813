#include "sql/database.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "plan/syntax/pipeline_tree.h"
#include "rows/expr/caret.h"
#include "rows/expr/printer.h"
#include "sql/bind/binder.h"
#include "sql/bind/database_use.h"
#include "sql/bind/time_functions.h"
#include "sql/emit/emitter.h"
#include "sql/optimize/column_tests.h"
#include "sql/optimize/optimize.h"
#include "sql/optimize/table_reads.h"
#include "sql/postgres/announced_types.h"

namespace rs::sql {
namespace {
Status not_a_query() {
  return make_error(ErrorId::kQueryDenied, "a query on views can only read the views of its job",
                    {{"next", "write a SELECT; to add a source or a sink, change the job's script"}});
}

// The binder makes no other sources or stages. They are checked all the same, because the query is a stranger's.
StatusOr<SourceSize> describe_files(const DatabaseUse& use, JobSpec* job) {
  if (!job->any_sink(&SinkSpec::is_stdout) || job->sinks().size() > 1) return not_a_query();
  for (const StageSpec& stage : job->stages)
    if (!stage.type() || stage.type() == VerbType::kLookup) return not_a_query();
  SourceSize size;
  for (size_t input = 0; input < job->inputs(); ++input) {
    SourceSpec& source = job->source_of(input);
    if (source.scheme == "range") continue;
    size_t read = 0;
    if (source.scheme != "file" || !absl::SimpleAtoi(source.paths.at(0).text, &read) || read >= use.reads.size())
      return not_a_query();
    const DataType columns = use.columns_of_file(read);
    SourceTable table{
        .format = TableFormat::kJson, .files = std::vector<RecordLayout>(1), .schema = schema_text(columns)};
    for (const DataType& column : columns.children) table.names.push_back(column.name);
    source.table = std::move(table);
    size.rows = std::max<uint64_t>(use.options.tables->at(use.reads[read].table).rows, 1);
  }
  return size;
}

bool keeps_no_state(const Relation& relation) {
  using enum Relation::Kind;
  return relation.kind == kScan ||
         ((relation.kind == kFilter || relation.kind == kProject) && keeps_no_state(*relation.input()));
}

// A limit on the rows of one table is left to the caller, who can then stop reading early.
RelationPtr without_last_limit(const RelationPtr& relation, PlanBuilder* builder, DatabaseQuery* query) {
  if (relation->kind == Relation::Kind::kProject)
    return builder->with_inputs(*relation, {without_last_limit(relation->input(), builder, query)});
  if (relation->kind != Relation::Kind::kLimit || !keeps_no_state(*relation->input())) return relation;
  query->offset = relation->offset;
  query->limit = relation->limit;
  return relation->input();
}

// The builder and the binder of one pass over a script.
struct Binding {
  Binding(const QueryScript& source, const Script& script, const DatabaseOptions& options, bool binds_former_types)
      : use{.options = options, .parameter_types = options.parameter_types, .binds_former_types = binds_former_types},
        binder(source.text, script, {.inspect = inspect, .database = &use}, nullptr, no_pivot, &builder) {
    builder.has_join_types = builder.accumulates_values = true;
    builder.truncates_quotients = binds_former_types;
    builder.random_seed = options.start.seed;
    builder.now_micros = options.start.micros;
    if (!options.time_zone.empty()) set_time_zone({options.time_zone}, &builder);
    use.parameter_types.resize(std::max(use.parameter_types.size(), script.parameters), types::kNull);
    bound = binder.bind(true);
  }

  static Status no_pivot(const Sink&) {
    return make_error(ErrorId::kQuery, "on views, PIVOT cannot find its columns",
                      {{"next", "list them: ON a IN ('x', 'y')"}});
  }

  // REQUIRES: the builder has not failed.
  std::vector<Expr> columns() const {
    std::vector<Expr> all;
    for (const auto& [name, id] : bound.sinks.at(0).columns) all.push_back(builder.column(id));
    return all;
  }
  std::vector<DataType> column_types() const {
    std::vector<DataType> all;
    for (const Expr& column : columns()) all.push_back(stored_type(column.type));
    return all;
  }

  PlanBuilder builder;
  DatabaseUse use;
  const InspectSource inspect = [this](JobSpec* job) { return describe_files(use, job); };
  Binder binder;
  BoundScript bound;
};

// A query that release 0.5.0 refused has no former types.
std::vector<DataType> result_types(const Binding& own, const QueryScript& source, const Script& script) {
  std::vector<DataType> types = own.column_types();
  if (own.use.options.announces_postgres_types) return types;
  if (own.builder.has_postgres_types) {
    const Binding former(source, script, own.use.options, true);
    if (!former.builder.failed())
      types = announced_types(own.bound.sinks[0].relation, own.columns(), former.column_types());
  }
  for (DataType& type : types)
    if (is_padded_text(type)) type = types::kText;
  return types;
}

Status emit_job(BoundScript bound, const std::shared_ptr<const QueryScript>& source, Binding* binding,
                DatabaseQuery* query) {
  bound.sinks[0].spec.json = true;
  bound.sinks[0].spec.options["types"] = "";  // The sink then keeps NaN and the infinities.
  bound.sinks[0].spec.options["limits"] = "none";
  Emitter emitter(bound, "sql_", Emitter::StandardOutput::kRows, source, kCurrentRevision, &binding->builder);
  const Pipeline stages = emitter.job();
  RS_RETURN_IF_ERROR(binding->builder.error());
  RS_RETURN_IF_ERROR(emitter.planner_error());
  RS_ASSIGN_OR_RETURN(job, job_of(stages.tree()));
  RS_RETURN_IF_ERROR(describe_files(binding->use, &job).status());
  query->job = std::move(job);
  query->explanation = emitter.explanation();
  return Ok();
}

// Returns null unless the query only sorts and limits the rows of one table, which it may filter.
RelationPtr without_order(const RelationPtr& relation, PlanBuilder* builder, DatabaseQuery* query) {
  using enum Relation::Kind;
  if (relation->kind == kProject) {
    const RelationPtr input = without_order(relation->input(), builder, query);
    return input == nullptr ? nullptr : builder->with_inputs(*relation, {input});
  }
  if (relation->kind != kLimit && relation->kind != kTop) return nullptr;
  query->offset = relation->offset;
  query->limit = relation->limit;
  const RelationPtr& rows = (relation->kind == kLimit ? relation->input() : relation)->input();
  return keeps_no_state(*rows) ? rows : nullptr;
}

void add_query_for_sorted_rows(const std::shared_ptr<const QueryScript>& source, Binding* binding) {
  std::vector<TableRead>& reads = binding->use.reads;
  if (reads.size() != 1 || reads[0].ends.least_results == 0) return;
  DatabaseQuery query;
  BoundScript bound{.sinks = binding->bound.sinks};
  bound.sinks[0].relation = without_order(bound.sinks[0].relation, &binding->builder, &query);
  if (bound.sinks[0].relation != nullptr && emit_job(std::move(bound), source, binding, &query).ok())
    reads[0].ends.for_sorted_rows = std::make_shared<const DatabaseQuery>(std::move(query));
}

void add_joined_keys(const RelationPtr& root, const std::shared_ptr<const QueryScript>& source, Binding* binding) {
  constexpr uint64_t kMostKeys = 20'000;  // For more, seeking costs about as much as reading all.
  for (const JoinedValues& joined : find_joined_values(root, binding->use)) {
    BoundScript bound{.sinks = binding->bound.sinks};
    std::vector<Output> outputs;
    bound.sinks[0].columns = {{"key", binding->builder.define(joined.value, &outputs).column}};
    bound.sinks[0].relation = binding->builder.project(joined.rows, std::move(outputs));
    DatabaseQuery values;
    values.limit = kMostKeys;
    if (!emit_job(std::move(bound), source, binding, &values).ok()) return;
    JoinedKey key{joined.column};
    if (!values.job.source.is_generated()) key.other_read = std::stoul(values.job.source.paths.at(0).text);
    key.values = std::make_shared<const DatabaseQuery>(std::move(values));
    binding->use.reads[joined.read].joined_keys.push_back(std::move(key));
  }
}

StatusOr<DatabaseQuery> compile_on_database(const std::shared_ptr<const QueryScript>& source,
                                            const DatabaseOptions& options) {
  RS_ASSIGN_OR_RETURN(script, parse_script(source->text, options.parameters, true));
  const auto is_query = [](const Statement& each) { return each.kind == Statement::Kind::kQuery && !each.explains; };
  const auto is_given = [&](const Statement& each) { return each.at >= source->hidden_bytes; };
  if (std::ranges::count_if(script.statements, is_given) != 1 || !is_query(script.statements.back()))
    return not_a_query();
  Binding binding(*source, script, options, false);
  auto& [builder, use, inspect, binder, bound] = binding;
  RS_RETURN_IF_ERROR(builder.error());
  if (options.reads_parameters && (use.needs_values || !bound.sinks.at(0).relation->outer.empty()))
    return make_error(ErrorId::kQuery, "a parameter stands where the rows of the table do not reach");
  DatabaseQuery query;
  for (const DataType& type : result_types(binding, *source, script))
    query.columns.push_back(type.named(use.column_names.at(query.columns.size())));
  std::vector<RelationPtr> roots = {without_last_limit(bound.sinks.at(0).relation, &builder, &query)};
  optimize(&roots, &builder);
  RS_RETURN_IF_ERROR(builder.error());
  binder.take_optimized(roots, &bound);
  find_column_tests(roots[0], &use);
  find_needed_ends(roots[0], binding.columns(), &use);
  RS_RETURN_IF_ERROR(emit_job(bound, source, &binding, &query));
  add_query_for_sorted_rows(source, &binding);
  if (!builder.uses_start) add_joined_keys(roots[0], source, &binding);  // Random values would differ in two jobs.
  query.reads = std::move(use.reads);
  query.parameter_types = std::move(use.parameter_types);
  query.is_reusable = !builder.uses_start && (script.parameters == 0 || !use.needs_values);
  query.needs_chain = use.loose_parameters > 0;
  return query;
}

// Lists what the relations of a query compute, without their types. It is empty if the query cannot be bound.
std::vector<std::string> computations_of(const std::string& text, const DatabaseOptions& options) {
  const StatusOr<Script> script = parse_script(text, {}, true);
  if (!script.ok() || script->statements.empty() || script->statements.back().kind != Statement::Kind::kQuery)
    return {};
  const QueryScript source{text};
  const Binding binding(source, *script, options, false);
  std::vector<std::string> all;
  const ColumnReader by_number = [](const Expr& column) {
    return rows::column_syntax({absl::StrCat("c", column.column)});
  };
  for (const RelationPtr& each : binding.builder.failed() ? std::vector<RelationPtr>()
                                                          : in_dependency_order({binding.bound.sinks.at(0).relation})) {
    Relation relation = *each;
    all.emplace_back();
    for_each_expr(&relation, [&](const Expr* value) { all.push_back(expr_text(*value, by_number)); });
    for (const Call& call : relation.calls) all.push_back(call.function);
    for (const SortKey& key : relation.order) all.emplace_back(key.nulls_first ? "first" : "last");
  }
  return all;
}
}  // namespace

bool differs_in_script(std::string_view text, DatabaseOptions options, std::string_view settings) {
  std::vector<StoredTable> tables = *options.tables;
  for (StoredTable& table : tables) table.has_rows = true;
  options.tables = &tables;
  const std::string definitions(options.definitions);
  const std::vector<std::string> in_query = computations_of(definitions + std::string(text), options);
  options.time_zone.clear();
  return !in_query.empty() &&
         in_query != computations_of(absl::StrCat("SET dialect = 'rainstorm';", std::string(settings), definitions,
                                                  std::string(text)),
                                     options);
}

Status check_syntax(std::string_view text) { return parse_script(text, {}, true).status(); }

StatusOr<DatabaseQuery> compile_database_query(std::string_view text, const DatabaseOptions& options) {
  RS_CHECK(options.tables != nullptr, "a database has tables");
  if (text.size() > kMaxScriptBytes)
    return make_error(ErrorId::kQuery, absl::StrCat("the statement is longer than ", kMaxScriptBytes, " bytes"),
                      {{"next", "pass long lists of values as an array in a parameter"}, {kStateDetail, "54000"}});
  const auto hidden = static_cast<uint32_t>(options.definitions.size());
  const auto source =
      std::make_shared<const QueryScript>(QueryScript{std::string(options.definitions).append(text), "", hidden});
  StatusOr<DatabaseQuery> query = compile_on_database(source, options);
  const std::optional<rows::PlacedError> placed = rows::placed_error(query.status());
  if (!placed) return query;
  ErrorDetails details = {{"next", placed->next}};
  for (const auto& detail : report_of(query.status()).details)
    if (detail.first == kStateDetail) details.push_back(detail);
  const ErrorId id = placed->id == ErrorId::kExpression ? ErrorId::kQuery : placed->id;
  return rows::with_offset(make_error(id, placed->message, details), std::max<size_t>(placed->offset, hidden) - hidden);
}
}  // namespace rs::sql
