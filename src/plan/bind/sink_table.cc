#include "plan/bind/sink_table.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "plan/bind/bind.h"
#include "plan/bind/partitioned_output.h"
#include "plan/bind/unique_key.h"
#include "plan/syntax/job_text.h"
#include "rows/expr/bind.h"

namespace rs {
namespace {
ColumnType column_type_of(std::optional<rows::Type> type) {
  switch (type.value_or(rows::Type::kNull)) {
    case rows::Type::kBoolean:
      return ColumnType::kBoolean;
    case rows::Type::kInteger:
      return ColumnType::kInteger;
    case rows::Type::kDecimal:
      return ColumnType::kNumber;
    case rows::Type::kFloat:
      return ColumnType::kFloat;
    case rows::Type::kTime:
      return ColumnType::kTime;
    case rows::Type::kDuration:
      return ColumnType::kDuration;
    case rows::Type::kText:
      return ColumnType::kText;
    case rows::Type::kJson:
      return ColumnType::kJson;
    default:
      return ColumnType::kUnknown;
  }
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
    RS_ASSIGN_OR_RETURN(named, rows->find_all(std::vector<std::string>{"key=", setting->second}));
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
    const RowColumn* const found = fixed_column(*rows, name);
    if (found == nullptr || found->type.value_or(rows::Type::kFloat) != rows::Type::kFloat) continue;
    RowColumn column = *found;
    const rows::Scope scope{.column = [&](const rows::Syntax&) { return rows::BoundColumn{.slot = column.slot}; }};
    column.slot = rows->compute(
        rows::bind_expression(rows::parse_expression(kSpelled).value(), kSpelled, scope).value().expression);
    rows->set(column);
  }
}

TableShape table_shape_of(const RowBuilder& rows, std::vector<std::string> key) {
  TableShape shape{.open = rows.is_open(), .key = std::move(key)};
  for (const RowColumn& column : rows.columns())
    if (is_result_column(rows, column.name)) shape.columns.push_back({column.name, column_type_of(column.type)});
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
