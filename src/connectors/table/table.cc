#include "connectors/table/table.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "base/quote.h"
#include "connectors/registry.h"
#include "views/definition.h"

namespace rs::table {
namespace {
constexpr Setting kTableSettings[] = {
    {"declared", "COLUMN:TYPE,...", "the columns"},
    {"primary_key", "N,...", "the places of the columns of the key, from 0"},
};
}  // namespace

std::vector<std::string> written_tables(const Graph& graph) {
  std::vector<std::string> names;
  for (size_t input = 0; input < graph.inputs(); ++input)
    if (is_written(graph.source_of(input))) names.push_back(graph.source_of(input).names.at(0));
  return names;
}

std::string source_text(const Definition& table) {
  return absl::StrCat("json:", std::string(kScheme), ":", quote_word(absl::AsciiStrToLower(table.name)),
                      " declared=", quote_word(schema_text(table.columns)),
                      table.key.empty() ? "" : " changes=upserts primary_key=", absl::StrJoin(table.key, ","));
}

StatusOr<Definition> definition_of(const SourceAddress& source) {
  const auto setting = [&source](const char* name) {
    return source.settings.contains(name) ? source.settings.at(name) : "";
  };
  Definition table{source.paths.at(0).text, parse_schema(setting("declared")).value_or(DataType())};
  bool is_valid = !table.columns.children.empty();
  for (const absl::string_view place : absl::StrSplit(setting("primary_key"), ',', absl::SkipEmpty()))
    is_valid &= absl::SimpleAtoi(place, &table.key.emplace_back()) && table.key.back() < table.columns.children.size();
  if (is_valid) return table;
  return make_error(ErrorId::kBadSource, "only a script of SQL can have a table that clients write",
                    {{"next", "write CREATE TABLE name (id bigint PRIMARY KEY, note text), and serve the script"}});
}

std::string config_of(const Definition& table) { return source_text(table); }

Status rows_would_be_lost(const std::vector<std::string>& tables, std::string_view option) {
  return make_error(
      ErrorId::kWrittenRowsLost,
      absl::StrCat(std::string(option), " would discard the rows that clients have written to the table",
                   tables.size() > 1 ? "s " : " ", absl::StrJoin(tables, " and ")),
      {{"next", absl::StrCat(option == "--fresh" ? "omit --fresh" : "keep each CREATE TABLE in the script as it is",
                             "; or save each table in psql, as in \\copy ", tables.at(0),
                             " TO 'FILE', and then add --accept-loss")}});
}
}  // namespace rs::table

namespace rs {
// JobConnectors opens it, because it needs the port of the process (table_source.h).
const SourceConnector kTableSource = {
    .scheme = table::kScheme,
    .argument = "NAME",
    .summary = "only in SQL, as CREATE TABLE without FROM: the rows that clients of PostgreSQL write",
    .location = Location::kGenerated,
    .names = SourceConnector::Names::kOne,
    .parallel = false,
    .repeatable = false,
    .names_logs = false,
    .settings = table::kTableSettings,
    .check_name = views::check_view_name,
    .is_endless = [](const SourceAddress&) { return true; },
    .resolve = [](const SourceAddress& source, Resolver*) -> StatusOr<ResolvedSource> {
      RS_ASSIGN_OR_RETURN(definition, table::definition_of(source));
      return ResolvedSource{.config = table::config_of(definition)};
    },
};
}  // namespace rs
