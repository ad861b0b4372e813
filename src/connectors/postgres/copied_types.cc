#include "connectors/postgres/copied_types.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "connectors/capture/row_lines.h"
#include "connectors/postgres/column_types.h"

namespace rs::postgres {
namespace {
// The result is null for a type that this server lacks, that is internal, or whose values name objects of a database.
// The second column is true if the type has no order.
constexpr const char* kNameBuiltInTypes = R"(SELECT format_type(t.oid, modifier),
  typcategory = 'G' OR typname ~ '^(json|jsonpath|xml|xid|cid|refcursor|.*_snapshot)$'
  FROM unnest($1::oid[], $2::int[]) WITH ORDINALITY AS c (type, modifier, n)
  LEFT JOIN pg_type t ON t.oid = c.type AND t.oid < $3::oid AND typtype IN ('b', 'r', 'm')
    AND (typname !~ '^(reg|pg_|aclitem|gtsvector)' OR typname IN ('pg_lsn', 'pg_snapshot')) ORDER BY n)";

struct CopiedColumn {
  const SourceColumn* source = nullptr;
  std::string type_in_job;
  std::string built_in_type;  // It is empty if there is none.
  bool can_be_key = true;

  bool is_text_in_job() const { return type_in_job == "text" || type_in_job == "text[]"; }
};

StatusOr<std::vector<CopiedColumn>> copied_columns(SqlSession* session, const SourceTable& source) {
  std::vector<uint32_t> types;
  std::vector<int32_t> modifiers;
  for (const SourceColumn& column : source.columns) {
    types.push_back(column.value_type());
    modifiers.push_back(column.modifier);
  }
  RS_ASSIGN_OR_RETURN(rows, session->query(kNameBuiltInTypes,
                                           {"{" + absl::StrJoin(types, ",") + "}",
                                            "{" + absl::StrJoin(modifiers, ",") + "}", absl::StrCat(kFirstOwnOid)},
                                           2));
  if (rows.size() != types.size()) return session->unexpected_response();
  std::vector<CopiedColumn> columns;
  for (const SourceColumn& column : source.columns) {
    const std::vector<std::string>& row = rows[columns.size()];
    const std::string& name = row[0];
    columns.push_back({&column, final_sql_type(type_of_column(column, true)),
                       name.empty() || column.element_type == 0 ? name : name + "[]", row[1] != "t"});
  }
  return columns;
}

bool is_plain_text(const std::string& type) {
  return type.starts_with("text") || type.starts_with("character varying");
}

std::string columns_of_text(const TableName& table, const std::vector<std::string>& names) {
  return absl::StrCat("table ", table.text(), " has the type text in its column", names.size() > 1 ? "s " : " ",
                      absl::StrJoin(names, ", "));
}
}  // namespace

// A job that is no exact copy but has all columns of its source, as after SELECT *, gets only the warning.
Status take_source_types(SqlSession* session, const Target& target, TableColumns* columns,
                         std::vector<std::string>* notes) {
  const SourceTable& source = target.source;
  const auto is_new = [&](const SourceColumn& column) {
    return std::ranges::contains(*columns, column.name, &TableColumn::name);
  };
  if (source.columns.empty() || (!source.is_copied_exactly && !std::ranges::all_of(source.columns, is_new)))
    return Ok();
  RS_ASSIGN_OR_RETURN(copied, copied_columns(session, source));
  std::vector<std::string> texts;
  for (const CopiedColumn& each : copied) {
    const auto column = std::ranges::find(*columns, each.source->name, &TableColumn::name);
    if (column == columns->end() || column->type != each.type_in_job) continue;
    const bool fits = each.can_be_key || !std::ranges::contains(target.shape.key, column->name);
    if (source.is_copied_exactly && !fits)
      notes->push_back(absl::StrCat("the column ", column->name, " of table ", target.table.text(), " is ",
                                    column->type, ", because a key cannot be ", each.built_in_type));
    else if (source.is_copied_exactly && !each.built_in_type.empty())
      column->type = each.built_in_type;
    else if (each.is_text_in_job() && !is_plain_text(each.built_in_type))
      texts.push_back(column->name);
  }
  if (!texts.empty())
    notes->push_back(absl::StrCat(columns_of_text(target.table, texts), ", because only ",
                                  source.is_copied_exactly ? "built-in types are" : "the types of whole rows are",
                                  " copied; to choose the types, create the table before a job first starts"));
  return Ok();
}

// RowReader widens numbers by their values.
StatusOr<TableColumns> outgrown_columns(SqlSession* session, const Target& target, const Table& table,
                                        std::span<const std::string> names, std::vector<std::string>* notes) {
  constexpr int kModifierOfNoLength = 4;
  TableColumns outgrown;
  if (!target.source.is_copied_exactly || names.empty()) return outgrown;
  RS_ASSIGN_OR_RETURN(copied, copied_columns(session, target.source));
  for (const CopiedColumn& each : copied) {
    const auto column = std::ranges::find(table.columns, each.source->name, &TableColumn::name);
    if (column == table.columns.end() || !std::ranges::contains(names, column->name) ||
        type_of_column(*each.source, true).is_number() || has_type(*column, each.type_in_job) ||
        column->type == each.built_in_type)
      continue;
    if (is_plain_text(column->type) && is_plain_text(each.built_in_type)) {
      const int64_t length = each.source->modifier - kModifierOfNoLength;
      if (column->max_characters > 0 && (length < 0 || length > column->max_characters))
        outgrown.push_back({column->name, each.built_in_type});
      continue;
    }
    outgrown.push_back({column->name, each.type_in_job});
    if (each.is_text_in_job() && !is_plain_text(each.built_in_type))
      notes->push_back(columns_of_text(table.name, {column->name}) + " from now on, because its source has changed");
  }
  return outgrown;
}
}  // namespace rs::postgres
