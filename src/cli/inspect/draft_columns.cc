#include "cli/inspect/draft_columns.h"

#include <algorithm>
#include <map>
#include <utility>

#include "plan/syntax/job_text.h"
#include "rows/expr/lexer.h"
#include "sql/compile.h"

namespace rs {
namespace {
// The editor asks after each pause in the typing, and each table costs a sample.
constexpr size_t kMostDescribedTables = 16;

JobSpec source_with_parser(const JobSpec& job, size_t input) {
  JobSpec alone{.source = job.source_of(input)};
  for (const StageSpec& stage : job.stages) {
    if (job.pipeline_of(stage) != input) continue;
    alone.stages.push_back(stage);
    alone.stages.back().input = 0;
    if (stage.type() == VerbType::kParse) return alone;
    if (stage.type() != VerbType::kFilter) break;
  }
  alone.stages.clear();
  return alone;
}

std::string definitions_among(std::string_view statements) {
  std::string definitions;
  for (const std::string_view statement : sql::split_statements(statements)) {
    const std::string first = rows::next_lexeme(statement, 0, rows::Dialect::kSql).keyword;
    if (first != "copy") definitions += statement;
  }
  return definitions;
}

// The names of records, such as those of `parse logfmt`, are known only from the rows, and have no types.
std::optional<Json> columns_of_table(const ScriptTable& table, const std::function<Json(const std::string&)>& run) {
  const std::string definitions = definitions_among(table.earlier);
  Json columns = Json::array();
  const Json described = run(definitions + "DESCRIBE " + table.query);
  for (const Json& row : list_in(described, "rows")) columns.push_back({{"name", row.at(0)}, {"type", row.at(1)}});
  if (!columns.empty()) return columns;
  const Json sampled = run(definitions + table.query);
  if (!list_in(sampled, "errors").empty() || flag_in(sampled, "partial")) return std::nullopt;
  for (const Json& column : list_in(sampled, "columns"))
    columns.push_back({{"name", text_in(column, "name")}, {"type", "ANY"}});
  return columns;
}
}  // namespace

std::vector<ScriptTable> tables_of_job(const JobSpec& job) {
  std::vector<ScriptTable> tables;
  for (size_t input = 0; input < job.inputs(); ++input) {
    const std::string source = one_line(source_with_parser(job, input));
    if (job.source_of(input).on_cluster())
      tables.push_back({.name = source, .query = "SELECT * FROM " + sql_literal(source)});
  }
  for (const StageSpec& stage : job.stages)
    if (stage.type() == VerbType::kQuery)
      for (ScriptTable& table : tables_in_script(stage.argv.at(1))) tables.push_back(std::move(table));
  return tables;
}

std::optional<JobSpec> complete_part_of(std::string_view line) {
  constexpr int kMostAttempts = 32;
  for (int attempt = 0; attempt < kMostAttempts; ++attempt) {
    if (StatusOr<JobSpec> job = parse_job(line); job.ok()) return *std::move(job);
    const size_t last_step = line.find_last_of("|>");
    if (last_step == line.npos) break;
    line = line.substr(0, last_step);
  }
  return std::nullopt;
}

Json describe_tables(const std::vector<ScriptTable>& tables, const std::function<Json(const std::string&)>& run) {
  Json sources = Json::array();
  std::map<std::string, std::optional<size_t>> places;  // In `sources`, by name.
  for (const ScriptTable& table : tables) {
    if (!places.contains(table.name) && places.size() == kMostDescribedTables) continue;
    const auto [entry, is_new] = places.try_emplace(table.name);
    std::optional<size_t>& place = entry->second;
    if (std::optional<Json> columns = is_new ? columns_of_table(table, run) : std::nullopt) {
      place = sources.size();
      sources.push_back({{"name", table.name}, {"aliases", Json::array()}, {"columns", *std::move(columns)}});
    }
    if (!place || table.alias.empty()) continue;
    Json& aliases = sources[*place]["aliases"];
    if (std::count(aliases.begin(), aliases.end(), Json(table.alias)) == 0) aliases.push_back(table.alias);
  }
  return sources;
}
}  // namespace rs
