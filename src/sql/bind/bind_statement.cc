// Statements: definitions, settings and results.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/rules.h"
#include "connectors/alert.h"
#include "plan/job.h"
#include "plan/syntax/job_text.h"
#include "rows/expr/caret.h"
#include "rows/expr/lexer.h"
#include "rows/value/convert.h"
#include "sql/bind/binder.h"
#include "sql/bind/casts.h"
#include "sql/bind/database_use.h"
#include "sql/bind/ends.h"
#include "sql/bind/functions.h"
#include "sql/bind/time_functions.h"
#include "sql/written_table.h"
#include "views/definition.h"

namespace rs::sql {
namespace {
// True if the relation only chooses and orders the rows of one source, and those can be written as they were read. The
// cells of CSV lack their types, unless there are too many for one stage.
bool passes_whole_rows(const Relation& relation, bool needs_types) {
  using enum Relation::Kind;
  constexpr size_t kMostTypedColumns = 400;
  if (relation.kind != kScan)
    return (relation.kind == kFilter || relation.kind == kSort || relation.kind == kLimit) &&
           passes_whole_rows(*relation.input(), needs_types);
  const Source& source = *relation.scan->source;
  if (needs_types && source.has_cells && source.names.size() <= kMostTypedColumns) return false;
  return source.has_records || source.names.size() > 1;
}

std::vector<std::pair<std::string, ColumnId>> distinct_columns(const std::vector<NamedColumn>& columns,
                                                               const PlanBuilder& builder) {
  std::vector<std::pair<std::string, ColumnId>> named;
  std::set<std::string> taken;
  for (const NamedColumn& column : columns) {
    std::string name = column.name();
    for (int copy = 1; !taken.insert(absl::AsciiStrToLower(name)).second; ++copy)
      name = absl::StrCat(column.name(), "_", copy);
    RS_CHECK(column.value.is_column() || builder.failed(), "a query has computed its results");
    named.emplace_back(name, column.value.column);
  }
  return named;
}

bool boolean_setting(const Statement& statement, PlanBuilder* builder) {
  const std::string& value = statement.text.text;
  if (value == "true" || value == "on") return true;
  if (value != "false" && value != "off")
    builder->fail(statement.text.at, "expected true or false",
                  "write SET " + statement.definition.name.text + " = true");
  return false;
}
}  // namespace

std::string Sink::text() const { return is_stdout() && !spec.is_table() ? "" : sink_text(spec); }

Binder::Binder(std::string_view text, const Script& script, SourceAccess access, const JobSpec* pipe,
               RunQuery run_query, PlanBuilder* builder)
    : text_(text), script_(script), access_(access), pipe_(pipe), run_query_(std::move(run_query)), builder_(*builder) {
  size_t end = 0;
  for (rows::Lexeme token = next_lexeme(text, 0, rows::Dialect::kSql); token.kind != rows::Lexeme::Kind::kEnd;
       token = next_lexeme(text, token.end, rows::Dialect::kSql)) {
    warn_of_hints(text.substr(end, token.begin - end));
    end = token.end;
    std::vector<std::string> path;
    for (const JsonStep& step : token.path) path.push_back(step.name);
    if (path.size() > 1) typed_paths_.emplace(path.begin() + 1, path.end());  // The first may name a table.
    if (!path.empty()) typed_paths_.insert(std::move(path));
  }
  warn_of_hints(text.substr(end));
}

BoundScript Binder::bind(bool prints_records, bool serves_views, bool stays_live) {
  serves_views_ = serves_views;
  prints_records_ = prints_records;
  if (pipe_ != nullptr) definitions_.push_back({"input", source({.text = "", .job = pipe_}, 0)});
  std::set<std::string> sink_names;
  for (const Statement& each : script_.statements) {
    const bool is_last = &each == &script_.statements.back();
    if (!is_last && (each.explains || each.kind == Statement::Kind::kQuery))
      builder_.fail(each.at, "only the last statement can be a query or EXPLAIN, because a script is one job",
                    "write COPY (SELECT ...) TO 'SINK' for each further result");
    if (pipe_ != nullptr && (each.explains || each.kind == Statement::Kind::kCopy))
      builder_.fail(each.at, "the verb `sql` takes neither COPY nor EXPLAIN", "use `> SINK` or --plan");
    const Name& name = each.definition.name;
    if (each.kind == Statement::Kind::kCopy && !name.text.empty() &&
        !sink_names.insert(absl::AsciiStrToLower(name.text)).second)
      builder_.fail(name.at, "a sink or an alert `" + name.text + "` already exists", "choose another name");
    if (!builder_.failed()) statement(each);
  }
  if (serves_views && !builder_.failed()) add_view_sinks(stays_live);
  std::ranges::stable_partition(result_.sinks, [](const Sink& sink) { return !sink.is_stdout(); });
  for (const Definition& definition : definitions_) {
    result_.names.push_back(definition.name);
    for (const NamedColumn& column : definition.table.shown()) result_.names.push_back(column.name());
  }
  for (const auto& [text, described] : sources_)
    result_.names.insert(result_.names.end(), described->names.begin(), described->names.end());
  return std::move(result_);
}

void Binder::statement(const Statement& statement) {
  result_.explains = statement.explains;
  result_.analyzes = statement.analyzes;
  LiveSettings& settings = builder_.settings[statement.at] = live_settings_;
  const bool is_former = access_.database != nullptr && access_.database->binds_former_types;
  builder_.dialect = is_former ? Dialect::kScripts : statement.dialect;
  if (statement.dialect == Dialect::kPostgres && !builder_.rules->has_postgres_dialect)
    fail_without_types(statement.at, "the dialect postgres", &builder_);
  switch (statement.kind) {
    case Statement::Kind::kTable:
      return define(statement, declared_table(statement));
    case Statement::Kind::kView: {
      const std::string zone = builder_.time_zone;  // An option may replace it for this view.
      apply_live_settings(statement.options, &settings);
      define(statement, renamed(query(*statement.definition.query, nullptr), statement.definition.columns));
      builder_.time_zone = zone;
      return;
    }
    case Statement::Kind::kIndex:
      return add_index(statement);
    case Statement::Kind::kMacro:
      return;  // The parser has expanded its calls.
    case Statement::Kind::kSet:
      return apply_setting(statement);
    default:
      return add_sink(statement);
  }
}

void Binder::apply_setting(const Statement& statement) {
  const Name& name = statement.definition.name;
  if (!statement.options.empty()) {
    apply_live_settings(statement.options, &live_settings_);
  } else if (same_name(name.text, "integer_division")) {
    builder_.truncates_quotients = boolean_setting(statement, &builder_);
  } else if (same_name(name.text, "enable_optimizer")) {
    builder_.optimizes = boolean_setting(statement, &builder_);
  } else if (same_name(name.text, "max_recursion_rounds")) {
    if (!absl::SimpleAtoi(statement.text.text, &most_rounds_) || most_rounds_ > INT32_MAX)
      builder_.fail(statement.text.at, "expected a number of rounds", "write SET max_recursion_rounds = 100000");
  } else if (same_name(name.text, "parallelism")) {
    if (!absl::SimpleAtoi(statement.text.text, &result_.parallelism) || result_.parallelism == 0 ||
        result_.parallelism > kMaxParallel)
      builder_.fail(statement.text.at, absl::StrCat("expected a number of tasks from 1 to ", kMaxParallel),
                    "write SET parallelism = 4");
  } else if (same_name(name.text, "timezone")) {
    set_time_zone(statement.text, &builder_);
  } else if (!same_name(name.text, "default_null_order") &&
             !same_name(name.text, "dialect")) {  // The parser has applied these.
    builder_.fail(name.at, "the setting `" + name.text + "` is not supported",
                  "the settings are TimeZone, dialect, state_ttl, idle_timeout, integer_division, default_null_order, "
                  "max_recursion_rounds, parallelism and enable_optimizer");
  }
}

void Binder::define(const Statement& statement, Table table) {
  const Name& name = statement.definition.name;
  const auto has_name = [&](const Definition& other) { return same_name(other.name, name.text); };
  if (!statement.replaces && std::ranges::any_of(definitions_, has_name))
    builder_.fail(name.at, "`" + name.text + "` already exists", "choose another name, or write CREATE OR REPLACE");
  check_time_to_live(statement, table.relation);
  for (Definition& replaced : definitions_) replaced.is_served &= !has_name(replaced);
  const bool is_served = statement.kind == Statement::Kind::kTable ? table.relation->has_changes || statement.is_written
                                                                   : statement.is_materialized;
  definitions_.push_back({.name = name.text, .table = std::move(table), .at = name.at, .is_served = is_served});
}

Table Binder::written_source(const Statement& statement) {
  const Name& name = statement.definition.name;
  const StatusOr<WrittenTable> written = written_table(statement);
  if (const auto placed = rows::placed_error(written.status())) builder_.fail(placed->offset, written.status());
  if (const Status valid = views::check_view_name(name.text); !valid.ok()) builder_.fail(name.at, valid);
  if (!serves_views_)
    builder_.fail(name.at, "this table has no source, and no client could write it, because the script is not served",
                  "name a source, as in FROM 'orders.csv'; or add --state NAME --listen PORT, or on a cluster --serve");
  if (builder_.failed()) return {builder_.range(1)};
  Table rows = source({.text = table::source_text(written.value().definition), .is_stored = true}, name.at);
  for (NamedColumn& column : rows.columns)  // The notation of types omits this mark.
    if (const DataType* const type = written->definition.columns.member(column.name()); type && is_jsonb(*type))
      builder_.facts(column.value.column).type.scale = column.value.type.scale = type->scale;
  return rows;
}

Table Binder::source_of_table(const Statement& statement) {
  if (statement.is_written) return written_source(statement);
  SourceString string{.text = statement.text.text, .primary_key = statement.primary_key};
  for (const ColumnDefinition& column : statement.columns) {
    const Name& name = column.name;
    const Syntax& definition = column.value;
    if (definition.target == nullptr || !builder_.rules->has_typed_change_keys ||
        string.text.find("changes=") == std::string::npos)
      continue;
    DataType& type = string.declared_columns.emplace_back(definition.target->named(name.text));
    type.is_inferred = type.is_timestamp() && type.has_zone() && !builder_.time_zone.empty();  // See typed_key.cc.
  }
  return source(string, statement.text.at);
}

Table Binder::declared_table(const Statement& statement) {
  Block block{.table = source_of_table(statement), .clause = "CREATE TABLE"};
  if (statement.columns.empty() && !statement.watermark) return block.table;
  Table table;
  std::vector<Output> outputs;
  for (const ColumnDefinition& column : statement.columns) {
    const Name& name = column.name;
    // A written row has the declared types already.
    const Syntax as_written{.kind = Syntax::Kind::kColumn, .text = name.text, .path = {{name.text}}, .at = name.at};
    const Syntax& definition = statement.is_written ? as_written : column.value;
    std::vector<Expr> arguments;
    for (const Syntax& argument : definition.arguments) arguments.push_back(expression(argument, &block));
    const Expr value = definition.target != nullptr ? bind_cast(definition, std::move(arguments), true, &builder_)
                                                    : expression(definition, &block);
    table.columns.push_back({"", {name.text}, builder_.define(value, &outputs)});
  }
  table.relation = builder_.project(block.table.relation, std::move(outputs));
  if (!statement.watermark) return table;
  const auto& [name, formula] = *statement.watermark;
  const auto column = std::ranges::find_if(
      table.columns, [&name = name](const NamedColumn& each) { return same_name(each.name(), name.text); });
  for (const NamedColumn& each : table.columns)
    builder_.facts(each.value.column).is_beside_watermark = !same_name(each.name(), name.text);
  const bool subtracts = is_call_of(formula, "-");
  const std::optional<int64_t> delay = subtracts ? constant_micros(constant(formula.arguments[1])) : 0;
  if (column == table.columns.end() || delay.value_or(-1) < 0 ||
      !same_name((subtracts ? formula.arguments[0] : formula).text, name.text))
    builder_.fail(
        name.at, "a watermark is a declared column less an interval",
        "declare all columns that you use, as in (id, ts timestamp, WATERMARK FOR ts AS ts - INTERVAL '5 seconds')");
  else
    builder_.facts(column->value.column).delay_micros = delay;
  return table;
}

// As in DuckDB, the tables and views are in one column, in the order of their names.
Table Binder::table_names(uint32_t at) {
  std::map<std::string, std::string> names;
  for (const Definition& definition : definitions_) names[absl::AsciiStrToLower(definition.name)] = definition.name;
  if (access_.database != nullptr)
    for (const StoredTable& table : *access_.database->options.tables)
      if (table.schema == "public") names[absl::AsciiStrToLower(table.name)] = table.name;
  std::string list = "[";
  for (const auto& [folded, name] : names) rows::put_json_string(name, &list.append(list.size() > 1 ? "," : ""));
  const Expr name = builder_.new_column("name", types::kText);
  const Expr all = call_expr("cast_json", types::kAny, {text_expr(list + "]")});
  return {
      builder_.make(
          {.kind = Relation::Kind::kUnnest, .at = at, .inputs = {builder_.range(1)}, .outputs = {{name.column, all}}}),
      {{"", {"name"}, name}}};
}

void Binder::add_sink(const Statement& statement) {
  // Different results are never joined, so each can have a view's own columns.
  const std::vector<Definition> unused = definitions_;
  Table table = statement.lists_tables ? table_names(statement.at) : query(*statement.definition.query, nullptr);
  definitions_ = unused;
  Sink sink{.at = statement.kind == Statement::Kind::kCopy ? statement.text.at : statement.at};
  if (statement.kind == Statement::Kind::kCopy) {
    sink.spec = copy_sink(statement, &table);
    if (statement.is_alert && !builder_.failed()) make_alert(statement, table, &sink.spec);
    if (builder_.failed()) return;
    sink.keeps_types = sink.spec.json && builder_.rules->has_column_types;
    sink.has_schema =
        sink.keeps_types && (sink.spec.codec != nullptr || sink.spec.is_external() || sink.spec.is_view());
  }
  if (prints_records_ && !statement.explains && sink.text().empty())
    sink.keeps_types = builder_.rules->has_column_types;
  sink.relation = table.relation;
  if (access_.database != nullptr)
    for (const NamedColumn& column : table.shown()) access_.database->column_names.push_back(column.name());
  if (access_.database == nullptr && !sink.spec.is_view() && !is_alert(sink.spec) &&
      passes_whole_rows(*table.relation, sink.keeps_types))
    sink.whole_table = table;
  else
    sink.columns = result_columns(table, statement.at);
  if (sink.is_stdout() && std::ranges::any_of(result_.sinks, &Sink::is_stdout))
    builder_.fail(statement.at, "only one result can go to standard output", "COPY the others to files");
  result_.sinks.push_back(std::move(sink));
}

std::vector<std::pair<std::string, ColumnId>> Binder::result_columns(const Table& table, uint32_t at) {
  return distinct_columns(fixed_columns(table, at), builder_);
}

// A limit or a sort of live rows becomes a window function, which keeps only the columns that it is asked for.
void Binder::take_optimized(const std::vector<RelationPtr>& roots, BoundScript* bound) {
  result_.warnings = std::move(bound->warnings);
  const auto numbers_rows = [this](const RelationPtr& step) {
    const bool sorts_stream = step->kind == Relation::Kind::kSort && step->is_live && !step->has_changes;
    return step->kind == Relation::Kind::kOver || (sorts_stream && builder_.has_live_source);
  };
  for (size_t i = 0; i < roots.size(); ++i) {
    Sink& sink = bound->sinks[i];
    sink.relation = roots[i];
    if (sink.whole_table && std::ranges::any_of(in_dependency_order({sink.relation}), numbers_rows))
      sink.columns = result_columns(*sink.whole_table, sink.at);
  }
  bound->warnings = std::move(result_.warnings);
}

Expr Binder::ordered_value(Expr value) {
  if (value.type.collation == DataType::Collation::kAmbiguousDates && value.is_column()) {
    const std::string name = builder_.facts(value.column).name;
    warn("`" + name + "` has ambiguous dates, so it is ordered as text; for dates, write strptime(" + name +
         ", '%m/%d/%Y') or the like");
  }
  return builder_.keys().collated(std::move(value));
}

void Binder::warn(const std::string& warning) {
  if (std::ranges::count(result_.warnings, warning) == 0) result_.warnings.push_back(warning);
}
}  // namespace rs::sql
