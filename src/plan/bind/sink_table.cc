#include "plan/bind/sink_table.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "plan/bind/bind.h"
#include "plan/bind/partitioned_output.h"
#include "plan/bind/unique_key.h"
#include "plan/syntax/job_text.h"
#include "rows/expr/bind.h"

namespace rs {
namespace {
DataType type_of_values(std::optional<rows::Type> type) {
  using Kind = DataType::Kind;
  constexpr std::pair<rows::Type, Kind> kKinds[] = {
      {rows::Type::kBoolean, Kind::kBoolean},   {rows::Type::kInteger, Kind::kInt64},
      {rows::Type::kDecimal, Kind::kDecimal},   {rows::Type::kFloat, Kind::kDouble},
      {rows::Type::kTime, Kind::kTimestampUtc}, {rows::Type::kDuration, Kind::kDuration},
      {rows::Type::kText, Kind::kText},         {rows::Type::kJson, Kind::kJson}};
  for (const auto& [of_values, kind] : kKinds)
    if (type == of_values) return {kind};
  return {};
}

// What is known of all values says more than a sample does. A text that nobody has declared comes from untyped input,
// so it is not final, and a sink may repair it.
DataType type_for_table(const RowColumn& column, bool is_key) {
  DataType declared = column.declared != nullptr ? stored_type(column.declared->named("")) : DataType();
  DataType computed = type_of_values(column.type);
  if (declared.is_final() || computed.kind == DataType::Kind::kAny) return declared;
  computed.is_inferred = !is_key && (column.type == rows::Type::kText || column.type == rows::Type::kJson);
  return computed;
}
}  // namespace

StatusOr<std::vector<std::string>> key_for_sink(const Edge& edge, const SinkSpec& sink, RowBuilder* rows) {
  const auto setting = sink.settings.find("key");
  if (sink.settings.contains("mode")) {
    if (setting == sink.settings.end()) return std::vector<std::string>();
    return make_error(ErrorId::kBadSink, "key= replaces rows, but mode=append keeps all of them",
                      {{"next", "remove one of the two"}});
  }
  std::vector<RowColumn> columns = rows->keys();
  if (setting != sink.settings.end()) {
    RS_ASSIGN_OR_RETURN(listed, rows->names_in(std::vector<std::string>{"key=", setting->second}));
    RS_ASSIGN_OR_RETURN(named, rows->find_all(listed));
    columns = std::move(named);
  }
  const std::vector<std::string> unique = edge.unique_key.value_or(std::vector<std::string>());
  if (columns.empty() && !edge.key_lost_at.empty())
    rows->notes.push_back(absl::StrCat("rows are appended to the table, because `", edge.key_lost_at,
                                       "` drops or changes their key; after the URL, key=COLUMN,... names a key, and "
                                       "mode=append accepts this"));
  std::vector<std::string> names, candidates = columns.empty() ? unique : std::vector<std::string>();
  for (const RowColumn& column : columns) {
    if (!is_result_column(*rows, column.name))
      return make_error(ErrorId::kBadSink, "the key `" + column.name + "` is not a column of the result",
                        {{"next", "give it a name, as in `by id = user.id` or `by id = field(1)`"}});
    candidates.push_back(column.name);
  }
  for (std::string& name : candidates)
    if (std::ranges::count(names, name) == 0) names.push_back(std::move(name));
  return names;
}

void spell_non_finite_keys(const std::vector<std::string>& key, RowBuilder* rows) {
  constexpr std::string_view kSpelled = "if(typeof(key) = 'float' and not isfinite(key), cast(key as text), key)";
  for (const std::string& name : key) {
    const RowColumn* const found = rows->named_columns().find(name);
    if (found == nullptr || found->type.value_or(rows::Type::kFloat) != rows::Type::kFloat) continue;
    RowColumn column = *found;
    const rows::Scope scope{.column = [&](const rows::Syntax&) { return rows::BoundColumn{.slot = column.slot}; },
                            .rules = rows->rules};
    column.slot = rows->compute(
        rows::bind_expression(rows::parse_expression(kSpelled).value(), kSpelled, scope).value().expression);
    rows->set(column);
  }
}

TableShape table_shape_of(const RowBuilder& rows, std::vector<std::string> key) {
  TableShape shape{.open = rows.is_open(), .key = std::move(key), .has_final_types = rows.rules->has_final_types};
  for (const RowColumn& column : rows.columns()) {
    if (!is_result_column(rows, column.name)) continue;
    const bool is_key = std::ranges::count(shape.key, column.name) > 0;
    shape.columns.push_back(
        {column.name, shape.has_final_types ? type_for_table(column, is_key) : type_of_values(column.type)});
  }
  return shape;
}

std::string describe_table_sink(const JobSpec& job, uint32_t branch) {
  const SinkSpec& sink = job.sink_of(branch);
  RS_CHECK(sink.connector().takes_rows, "the sink is a table");
  const std::string bytes = bind_sink(job, branch).value_or(SinkLayout()).table_shape;
  const TableShape shape = decode_table_shape(bytes).value();
  const char* const without_key = shape.has_signs ? "keeps one row" : "appends";
  const std::string how = shape.key.empty() ? without_key : "upserts by " + absl::StrJoin(shape.key, ", ");
  return absl::StrCat(sink.scheme, ":", sink.path, " (", how, ")");
}

std::string describe_sink(const JobSpec& job, uint32_t branch) {
  const SinkSpec& sink = job.sink_of(branch);
  if (sink.is_view()) return "view:" + sink.path;
  if (sink.connector().takes_rows) return describe_table_sink(job, branch);
  return sink.is_table() ? table_place(sink) : sink.scheme + ":" + typed_path(sink);
}

std::vector<Branch> describe_branches(const JobSpec& job) {
  std::vector<Branch> branches = job.branches;
  for (const uint32_t branch : job.sinks())
    if (branch != 0) branches[branch - 1].name = describe_sink(job, branch);
  return branches;
}
}  // namespace rs
