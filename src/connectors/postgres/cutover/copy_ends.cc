#include "connectors/postgres/cutover/copy_ends.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "connectors/capture/partitions.h"
#include "connectors/capture/table_review.h"
#include "connectors/external/resolve.h"
#include "connectors/postgres/address.h"
#include "connectors/postgres/catalog.h"
#include "connectors/postgres/described_rows.h"
#include "connectors/postgres/source/source_catalog.h"

namespace rs::postgres {
namespace {
StatusOr<Subscription> tables_at(const std::string& address, const Settings& settings, const ExternalAccess& access) {
  RS_ASSIGN_OR_RETURN(url, parse_url("postgres", address));
  RS_ASSIGN_OR_RETURN(path, parse_table_path(url.path));
  const auto value_of = [&](const char* name) { return settings.contains(name) ? settings.at(name) : ""; };
  const Capture capture{.publication = value_of("publication"),
                        .is_pattern = path.table.name.contains('*'),
                        .exceptions = absl::StrSplit(value_of("except"), ',', absl::SkipEmpty())};
  const SourceTable table{.database = path.database, .name = path.table, .capture = capture, .has_types = true};
  return Subscription{url, access.connections, {{table}}};
}

Status connect_end(const NewConnection& connection, Subscription* end, std::optional<SourceLink>* link) {
  SqlSession& sql = link->emplace(*end, connection, false).sql;
  RS_RETURN_IF_ERROR(sql.connect());
  TableName& name = end->inputs[0].table.name;
  RS_ASSIGN_OR_RETURN(schema, find_schema(&sql, name));
  name.schema = std::move(schema);
  return Ok();
}
}  // namespace

StatusOr<std::unique_ptr<CopyEnds>> CopyEnds::open(const SourceAddress& source, const SinkAddress& sink,
                                                   const ExternalAccess& access) {
  if (access.libraries.postgres == nullptr) return not_linked("postgres");
  RS_ASSIGN_OR_RETURN(from, tables_at(source.paths.at(0).text, source.settings, access));
  RS_ASSIGN_OR_RETURN(to, tables_at(sink.path, {}, access));
  if (from.inputs[0].table.capture.is_pattern != to.inputs[0].table.capture.is_pattern)
    return make_error(ErrorId::kBadSink, "only one of the source and the sink is a pattern",
                      {{"next", "write a * in both, or name one table in each"}});
  auto ends = std::make_unique<CopyEnds>();
  ends->source = std::move(from);
  ends->copy = std::move(to);
  ends->connection = [library = access.libraries.postgres] { return library->new_connection(); };
  RS_RETURN_IF_ERROR(connect_end(ends->connection, &ends->source, &ends->source_link));
  RS_RETURN_IF_ERROR(connect_end(ends->connection, &ends->copy, &ends->copy_link));
  return ends;
}

TableName CopyEnds::copy_name(const TableName& name) const {
  return {copy_pattern().schema, with_table_name(copy_pattern().name, name.name)};
}

StatusOr<std::vector<TablePair>> CopyEnds::pair_tables(const std::vector<TableState>& sources,
                                                       const std::vector<TableState>& copies) const {
  std::vector<TablePair> pairs;
  for (const TableState& state : sources) {
    if (!is_matched(pattern(), state, sources)) continue;
    const TableState* const found = find_table(copies, copy_name(state.name));
    pairs.push_back({state, copy_name(state.name), found != nullptr ? std::optional(*found) : std::nullopt});
  }
  if (!pairs.empty()) return pairs;
  return make_error(ErrorId::kServerLacks, "no table of the source matches " + pattern().name.text(),
                    {{"next", "give the source and the sink as the job has them"}});
}

StatusOr<std::vector<TablePair>> CopyEnds::read_tables() {
  RS_ASSIGN_OR_RETURN(sources, SourceCatalog(&source_link->sql).read_tables(source));
  RS_ASSIGN_OR_RETURN(copies, SourceCatalog(&copy_link->sql).read_tables(copy));
  return pair_tables(sources, copies);
}

const TableState::Column* copied_column(const TableState& copy, const std::string& name) {
  auto found = std::ranges::find(copy.columns, name, &SourceColumn::name);
  if (found == copy.columns.end())
    found = std::ranges::find_if(copy.columns,
                                 [&](const SourceColumn& column) { return absl::EqualsIgnoreCase(column.name, name); });
  return found == copy.columns.end() ? nullptr : &*found;
}
}  // namespace rs::postgres
