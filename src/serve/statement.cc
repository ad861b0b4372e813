#include "serve/statement.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "pgwire/replies.h"
#include "rows/expr/caret.h"
#include "serve/error_states.h"
#include "serve/parameters.h"
#include "serve/session_change.h"
#include "serve/writes/write_statement.h"

namespace rs::serve {
namespace {
DataType text_column(std::string name) { return {DataType::Kind::kText, std::move(name)}; }

// Drivers recognize this message, and prepare the statement again.
Status changed_columns() {
  return pgwire::sql_error(ErrorId::kReadOnlyViews, "0A000", "cached plan must not change result type",
                           "a view of the query has got other columns; prepare the statement again");
}

size_t count_tests(const QueryPlan& plan) {
  size_t tests = 0;
  for (const sql::TableRead& read : plan.query().reads) tests += read.tests.size();
  return tests;
}

Status missing_value(size_t parameter) {
  return pgwire::sql_error(ErrorId::kQuery, "42P02", absl::StrCat("the parameter $", parameter, " has no value"));
}

// As in PostgreSQL, the names count too.
bool has_same_columns(const std::vector<DataType>& a, const std::vector<DataType>& b) {
  return std::ranges::equal(a, b, [](const DataType& one, const DataType& other) {
    return one.name == other.name && wire_type_of(one).oid() == wire_type_of(other).oid();
  });
}

BoundStatement bound_texts(const Database* database, std::vector<DataType> columns,
                           std::vector<std::vector<std::string>> texts) {
  return {std::move(columns), [database, texts = std::move(texts)]() -> std::unique_ptr<ResultRows> {
            return rows_of_texts(*database, texts);
          }};
}
}  // namespace

size_t position_in(std::string_view text, size_t offset) {
  return 1 + static_cast<size_t>(
                 std::ranges::count_if(text.substr(0, offset), [](char byte) { return (byte & 0xC0) != 0x80; }));
}

Statement::Statement(const StatementDeps& deps, std::shared_ptr<const std::string> text, Command command,
                     const std::vector<uint32_t>& types)
    : database_(*deps.database),
      settings_(*deps.settings),
      plans_(*deps.plans),
      writes_(*deps.writes),
      text_(std::move(text)),
      command_(std::move(command)) {
  for (const uint32_t oid : command_.parameter_types.empty() ? types : command_.parameter_types)
    types_.push_back(wire_type_of(oid));
}

size_t Statement::position_of(const Status& error) const {
  const std::optional<rows::PlacedError> placed = rows::placed_error(error);
  return placed && command_.offset ? position_in(*text_, *command_.offset + placed->offset) : 0;
}

// Returns the columns of the query.
StatusOr<std::vector<DataType>> Statement::infer_types() {
  has_inferred_ = true;
  RS_ASSIGN_OR_RETURN(query, plans_.compile(command_.text, types_));
  types_.resize(query.parameter_types.size());
  for (size_t i = 0; i < types_.size(); ++i)
    if (types_[i].element == nullptr) types_[i] = wire_type_of(query.parameter_types[i]);
  if (query.plan) {
    kept_ = query;
    planned_in_ = settings_.version();
  }
  return std::move(query.columns);
}

// Without their values, parameters count as nulls, which some functions refuse. Only a missing name is certain then.
Status Statement::check() {
  if (!command_.is_query()) return command_.write ? describe().status() : Ok();
  const bool has_all_types = !types_.empty() && std::ranges::count(types_, nullptr, &WireType::element) == 0;
  if (command_.kind == Command::Kind::kQuery && has_all_types && reusable_plan()) {
    described_ = kept_.plan->query().columns;
    described_in_ = database_.catalog().version;
    return Ok();
  }
  const Status described = describe().status();
  if (described.ok() || command_.text.find_first_of("$?") == std::string::npos) return described;
  const std::string state = pgwire::state_of(with_postgres_state(described));
  return state == "42P01" || state == "42703" || state == "42883" ? described : sql::check_syntax(command_.text);
}

StatusOr<std::vector<DataType>> Statement::describe() {
  if (!described_) {
    StatusOr<std::vector<DataType>> columns = std::vector<DataType>();
    if (command_.is_query()) columns = infer_types();
    if (command_.write) columns = describe_write(command_, &writes_, &types_);
    if (command_.kind == Command::Kind::kExplain && columns.ok()) columns = std::vector{text_column("QUERY PLAN")};
    if (command_.kind == Command::Kind::kExplainChange) columns = std::vector{text_column("QUERY PLAN")};
    if (command_.kind == Command::Kind::kSubscribe) columns = subscription_columns(&database_, command_.name);
    if (command_.kind == Command::Kind::kShow || command_.kind == Command::Kind::kSetConfig)
      columns = bind_show().value_or(BoundStatement{{text_column(command_.name)}}).columns;
    RS_RETURN_IF_ERROR(columns.status());
    described_ = *std::move(columns);
    described_in_ = database_.catalog().version;
  }
  for (WireType& type : types_)
    if (type.element == nullptr) type = wire_type_of(text_column(""));
  return *described_;
}

std::shared_ptr<QueryPlan> Statement::reusable_plan() {
  if (std::exchange(planned_in_, settings_.version()) != settings_.version())
    kept_ = {.plan = plans_.plan_for_all_values(command_.text, types_)};
  return kept_.plan;
}

// Returns the plan, and as its constants the values that it reads. EXPLAIN shows the plan for the given values.
StatusOr<CompiledQuery> Statement::plan_for(const std::vector<sql::Parameter>& values) {
  if (command_.kind == Command::Kind::kQuery && values.empty()) {
    if (planned_in_ == settings_.version() && kept_.plan) return kept_;
    RS_ASSIGN_OR_RETURN(query, plans_.compile(command_.text, {}, true));
    if (!query.plan) return missing_value(query.parameter_types.size());
    if (!query.plan->query().is_reusable) return std::move(query);
    planned_in_ = settings_.version();
    kept_ = std::move(query);
    return kept_;
  }
  std::vector<std::string> members;
  for (const sql::Parameter& value : values)
    if (std::optional<std::string> json = json_of_parameter(value)) members.push_back(*std::move(json));
  if (command_.kind != Command::Kind::kQuery || members.size() < values.size() || !reusable_plan())
    return compile_with(values);
  // Each row carries a copy of the parameters, so long ones are better constants, unless the plan then seeks less.
  constexpr size_t kMostCopiedBytes = 512;
  size_t bytes = 0;
  for (const std::string& member : members) bytes += member.size();
  if (bytes > kMostCopiedBytes) {
    StatusOr<CompiledQuery> own = compile_with(values);
    if (own.ok() && count_tests(*own->plan) >= count_tests(*kept_.plan)) return own;
  }
  return CompiledQuery{.plan = kept_.plan, .constants = std::move(members)};
}

StatusOr<CompiledQuery> Statement::compile_with(const std::vector<sql::Parameter>& values) {
  sql::DatabaseOptions options;
  for (const sql::Parameter& value : values) options.parameters[std::to_string(options.parameters.size() + 1)] = value;
  RS_ASSIGN_OR_RETURN(query, compile_query(database_, settings_, command_.text, std::move(options)));
  if (!query.parameter_types.empty()) return missing_value(query.parameter_types.size());
  RS_ASSIGN_OR_RETURN(plan, QueryPlan::of(std::move(query), database_.catalog()));
  return CompiledQuery{.plan = std::move(plan)};
}

// The values of parameters may give a column another type than the one that has been described. So only its name is
// compared with the plan, and its type with a new description once the views have changed.
bool Statement::keeps_columns(const QueryPlan& plan) {
  const std::vector<DataType>& columns = plan.query().columns;
  if (has_same_columns(*described_, columns)) return true;
  if (types_.empty() || !std::ranges::equal(*described_, columns, {}, &DataType::name, &DataType::name)) return false;
  if (described_in_ == database_.catalog().version) return true;
  const StatusOr<CompiledQuery> again = plans_.compile(command_.text, types_);
  if (again.ok() && !has_same_columns(*described_, again->columns)) return false;
  described_in_ = database_.catalog().version;
  return true;
}

StatusOr<BoundStatement> Statement::bind_query(const std::vector<sql::Parameter>& values) {
  RS_ASSIGN_OR_RETURN(compiled, plan_for(values));
  const std::shared_ptr<QueryPlan> plan = std::move(compiled.plan);
  if (command_.kind == Command::Kind::kQuery && described_ && !keeps_columns(*plan)) return changed_columns();
  if (command_.kind == Command::Kind::kExplain) {
    std::vector<std::vector<std::string>> lines;
    for (std::string& line : plan->explanation(database_.catalog())) lines.push_back({std::move(line)});
    return bound_texts(&database_, {text_column("QUERY PLAN")}, std::move(lines));
  }
  return BoundStatement{
      described_.value_or(plan->query().columns),
      [this, plan, values, members = std::move(compiled.constants)]() -> StatusOr<std::unique_ptr<ResultRows>> {
        StatusOr<std::unique_ptr<ResultRows>> rows = plan->run(&database_, settings_, members);
        return is_stale_plan(rows.status()) ? run_again(*plan, values) : std::move(rows);
      }};
}

// The client has already been told the columns.
StatusOr<std::unique_ptr<ResultRows>> Statement::run_again(const QueryPlan& stale,
                                                           const std::vector<sql::Parameter>& values) {
  planned_in_.reset();
  const std::optional<std::vector<DataType>> described = std::exchange(described_, std::nullopt);
  const StatusOr<BoundStatement> bound = bind_query(values);
  described_ = described;
  RS_RETURN_IF_ERROR(bound.status());
  if (has_same_columns(bound->columns, stale.query().columns)) return bound->run();
  planned_in_.reset();
  return changed_columns();
}

StatusOr<BoundStatement> Statement::bind_show() const {
  if (command_.kind == Command::Kind::kSetConfig)
    return bound_texts(&database_, {text_column("set_config")}, {{command_.text}});
  if (!command_.name.empty()) {
    RS_ASSIGN_OR_RETURN(entry, settings_.find(command_.name));
    return bound_texts(&database_, {text_column(entry.name)}, {{entry.value}});
  }
  std::vector<std::vector<std::string>> all;
  for (const auto& [key, entry] : settings_.all()) all.push_back({entry.name, entry.value});
  return bound_texts(&database_, {text_column("name"), text_column("setting")}, std::move(all));
}

StatusOr<BoundStatement> Statement::bind(const pgwire::Bind& values) {
  if (command_.kind == Command::Kind::kShow || command_.kind == Command::Kind::kSetConfig) return bind_show();
  if (command_.kind == Command::Kind::kSubscribe) {
    RS_ASSIGN_OR_RETURN(columns, describe());
    return BoundStatement{std::move(columns),
                          [database = &database_, view = command_.name] { return subscribe(database, view); }};
  }
  if (command_.kind == Command::Kind::kExplainChange)
    return BoundStatement{{text_column("QUERY PLAN")}, [this]() -> StatusOr<std::unique_ptr<ResultRows>> {
                            RS_ASSIGN_OR_RETURN(change, session_change(command_.text, settings_));
                            return rows_of_change(&database_, change.text, true);
                          }};
  if (command_.write) return bind_write(values);
  if (!command_.is_query()) return BoundStatement();
  types_.resize(std::max(types_.size(), values.values.size()));
  // If that fails, the remaining parameters are texts, and the query is compiled with their values.
  if (!has_inferred_ && std::ranges::count(types_, nullptr, &WireType::element) > 0) infer_types().IgnoreError();
  RS_ASSIGN_OR_RETURN(parameters, read_parameters(values));
  return bind_query(parameters);
}

StatusOr<BoundStatement> Statement::bind_write(const pgwire::Bind& values) {
  RS_ASSIGN_OR_RETURN(columns, describe());
  RS_RETURN_IF_ERROR(database_.refresh());
  if (described_in_ != database_.catalog().version) {
    RS_ASSIGN_OR_RETURN(now, describe_write(command_, &writes_, &types_));
    if (!has_same_columns(columns, now)) return changed_columns();
    described_in_ = database_.catalog().version;
  }
  RS_ASSIGN_OR_RETURN(parameters, read_parameters(values));
  return BoundStatement{.columns = std::move(columns), .parameters = {types_, std::move(parameters)}};
}

StatusOr<std::vector<sql::Parameter>> Statement::read_parameters(const pgwire::Bind& values) const {
  if (types_.size() != values.values.size())
    return pgwire::sql_error(
        ErrorId::kQuery, "42P02",
        absl::StrCat("the statement has ", types_.size(), " parameters, but got ", values.values.size()));
  std::vector<sql::Parameter> parameters;
  for (size_t i = 0; i < types_.size(); ++i) {
    RS_ASSIGN_OR_RETURN(parameter,
                        read_parameter(types_[i], values.values[i], values.formats.is_binary(i), settings_.encoding()));
    parameters.push_back(std::move(parameter));
  }
  return parameters;
}
}  // namespace rs::serve
