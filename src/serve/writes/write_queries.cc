#include "serve/writes/write_queries.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "pgwire/replies.h"
#include "rows/expr/lexer.h"
#include "rows/formats/json_columns_writer.h"
#include "rows/value/convert.h"
#include "serve/parameters.h"
#include "serve/writes/pending_rows.h"

namespace rs::serve {
namespace {
Status check_may_write(const Database& database, const Settings& settings, const char* verb) {
  if (!database.deps().may_change)
    return make_error(ErrorId::kQueryDenied, "this login may not write rows", {{"next", advice_on_rights(database)}});
  if (settings.is_read_only())
    return pgwire::sql_error(ErrorId::kReadOnlyViews, "25006",
                             absl::StrCat(verb, " cannot run in a read-only transaction"),
                             "send it after BEGIN READ WRITE");
  if (settings.all().at("transaction_isolation").value != "serializable") return Ok();
  return pgwire::sql_error(ErrorId::kReadOnlyViews, "0A000", "writing in a SERIALIZABLE transaction is not supported",
                           "use READ COMMITTED or REPEATABLE READ");
}

StatusOr<sql::DatabaseQuery> compile_with_input(Database* database, const Settings& settings, const std::string& text,
                                                const InputRows* input, sql::DatabaseOptions options) {
  RS_RETURN_IF_ERROR(database->refresh());
  std::vector<sql::StoredTable> tables;
  if (input != nullptr) {
    tables = database->catalog().tables;
    tables.push_back({"pg_catalog", kInputTable, input->columns, input->count});
    options.tables = &tables;
  }
  return compile_query(*database, settings, text, std::move(options));
}
}  // namespace

Status InputRows::add(std::span<const rows::Value> values) {
  for (size_t i = 0; i < columns.size(); ++i) {
    rows::put_json_string(columns[i].name, &lines.append(i == 0 ? "{" : ","));
    rows::put_json_member(values[i], rows::Write::Kind::kJsonWithNan, &lines.append(":"));
  }
  lines += columns.empty() ? "{}\n" : "}\n";
  return ++count > kMostWrittenRows || lines.size() > 3 * kMostWrittenBytes ? transaction_too_large() : Ok();
}

Status QueryRows::for_each(const std::function<Status(std::vector<rows::Value>&)>& take) const {
  for (std::vector<rows::Value> values;;) {
    RS_ASSIGN_OR_RETURN(next, rows->next(&values));
    if (next != ResultRows::Next::kRow) return Ok();
    RS_RETURN_IF_ERROR(take(values));
  }
}

StatusOr<std::shared_ptr<WritableTable>> WriteQueries::table(const std::string& name, const char* verb) {
  RS_RETURN_IF_ERROR(database_.refresh());
  const Catalog& catalog = database_.catalog();
  if (std::exchange(catalog_, catalog.version) != catalog.version) {
    tables_ = writable_tables(catalog.script_text, catalog);
    input_plans_.clear();
  }
  const auto found = tables_.find(absl::AsciiStrToLower(name));
  if (found != tables_.end()) {
    RS_RETURN_IF_ERROR(check_may_write(database_, settings_, verb));
    return found->second;
  }
  if (std::ranges::none_of(catalog.tables, [&](const auto& each) { return absl::EqualsIgnoreCase(each.name, name); }))
    return pgwire::sql_error(ErrorId::kNoView, "42P01", "there is no table `" + name + "`",
                             "create it without a source, as in CREATE TABLE name (id bigint PRIMARY KEY, note text)");
  return pgwire::sql_error(
      ErrorId::kReadOnlyViews, "0A000",
      absl::StrCat(verb, " is not supported on views, nor on tables that have a source"),
      "change the rows in the source of the job, or write to a table that was created without FROM");
}

StatusOr<sql::DatabaseQuery> WriteQueries::describe(const std::string& text, const InputRows* input,
                                                    const std::vector<WireType>& types) {
  sql::DatabaseOptions options;
  for (const WireType& type : types) options.parameter_types.push_back(type.data_type());
  return compile_with_input(&database_, settings_, text, input, std::move(options));
}

StatusOr<CompiledQuery> WriteQueries::plan(const std::string& text, const InputRows* input,
                                           const QueryParameters& parameters) {
  constexpr size_t kMostInputPlans = 100;
  const std::vector<size_t> numbers = parameters_in(text);
  if (!numbers.empty() && std::ranges::max(numbers) > parameters.values.size())
    return pgwire::sql_error(ErrorId::kQuery, "42P02",
                             absl::StrCat("the parameter $", std::ranges::max(numbers), " has no value"));
  if (input == nullptr && numbers.empty()) return plans_.compile(text, {}, true);
  if (input == nullptr) {
    CompiledQuery shared;
    for (const sql::Parameter& value : parameters.values)
      if (std::optional<std::string> json = json_of_parameter(value)) shared.constants.push_back(*std::move(json));
    if (shared.constants.size() == parameters.values.size())
      shared.plan = plans_.plan_for_all_values(text, parameters.types);
    if (shared.plan) return shared;
  }
  if (input_plans_.size() > kMostInputPlans) input_plans_.clear();
  std::shared_ptr<QueryPlan> unkept;
  std::shared_ptr<QueryPlan>& kept =
      numbers.empty() ? input_plans_[{text, input->columns, settings_.version()}] : unkept;
  if (kept && kept->query().is_reusable) return CompiledQuery{.plan = kept};
  sql::DatabaseOptions options;
  for (const size_t number : numbers) options.parameters[std::to_string(number)] = parameters.values[number - 1];
  RS_ASSIGN_OR_RETURN(query, compile_with_input(&database_, settings_, text, input, std::move(options)));
  RS_ASSIGN_OR_RETURN(planned, QueryPlan::of(std::move(query), database_.catalog()));
  kept = std::move(planned);
  return CompiledQuery{.plan = kept};
}

StatusOr<QueryRows> WriteQueries::run(const std::string& text, const InputRows* input,
                                      const QueryParameters& parameters) {
  RS_ASSIGN_OR_RETURN(compiled, plan(text, input, parameters));
  if (!compiled.plan) return pgwire::sql_error(ErrorId::kQuery, "42P02", "a parameter has no value", "write $1, not ?");
  database_.input_rows = input != nullptr ? std::string_view(input->lines) : "";
  StatusOr<std::unique_ptr<SpooledRows>> rows = compiled.plan->run(&database_, settings_, compiled.constants);
  database_.input_rows = "";
  RS_RETURN_IF_ERROR(rows.status());
  return QueryRows{compiled.plan->query().columns, *std::move(rows)};
}

std::vector<size_t> parameters_in(std::string_view text) {
  std::vector<size_t> numbers;
  for (rows::Lexeme last, word; text.contains('$'); last = std::move(word)) {
    word = rows::next_lexeme(text, last.end, rows::Dialect::kPostgres);
    if (word.kind == rows::Lexeme::Kind::kEnd) break;
    if (uint32_t number = 0;
        last.keyword == "$" && absl::SimpleAtoi(word.text, &number) && number > 0 && number <= UINT16_MAX)
      numbers.push_back(number);
  }
  return numbers;
}
}  // namespace rs::serve
