// Translates the options of DuckDB's read_csv(), read_json(), read_parquet() and read_xlsx().
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "plan/sample/table.h"
#include "sql/algebra/plan_builder.h"
#include "sql/syntax/ast.h"

namespace rs::sql {
struct DeclaredColumn {
  Name name;  // In a list of types, it has only the offset.
  DataType type;
};

// What the source does is in `words`. The query does the rest.
struct ReaderOptions {
  TableWords words;
  std::vector<Name> names;              // Of the first columns.
  std::vector<DeclaredColumn> columns;  // Unless it is empty, the files have exactly these.
  std::vector<DeclaredColumn> types;    // Of some columns.
  bool is_all_text = false;
  std::vector<Name> nulls;
  bool may_lack_cells = false;  // A null may then be a missing cell instead of an empty one.
  std::optional<std::string> date_format, time_format;
  bool sets_sample_size = false;

  bool changes_columns() const {
    return !names.empty() || !columns.empty() || !types.empty() || is_all_text || !nulls.empty() || date_format ||
           time_format;
  }
};

std::string row_of_names(const std::vector<Name>& names);  // As a row of CSV.

// `format` is that of format_of_reader(). `script` is the text that `function` was parsed from.
ReaderOptions reader_options(const TableReference& function, const std::string& format, std::string_view script,
                             PlanBuilder* builder);
}  // namespace rs::sql
