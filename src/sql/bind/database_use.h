// What the binder has taken from a database, and what it has learned about the parameters.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "sql/algebra/relation.h"
#include "sql/bind/scope.h"
#include "sql/database.h"

namespace rs::sql {
struct KeyedTable {
  std::vector<Expr> key;
  std::vector<NamedColumn> columns;
};

struct DatabaseUse {
  const DatabaseOptions& options;
  std::vector<DataType> parameter_types;  // Those that are not known yet are kNull.
  std::vector<TableRead> reads = {};
  std::map<const Source*, size_t> read_of_source = {};
  std::map<ColumnId, size_t> read_of_column = {};
  std::map<std::pair<size_t, size_t>, Expr> parameter_columns = {};  // By read and number. See reads_parameters.
  size_t loose_parameters = 0;                                       // See DatabaseQuery::needs_chain.
  std::vector<std::string> column_names = {};                        // Of the result, as the query has them.
  bool needs_values = false;                                         // A parameter stands where only a constant can.
  std::vector<KeyedTable> keyed_tables = {};
  bool binds_former_types = false;  // See announced_types().

  // The columns of the file of a read.
  DataType columns_of_file(size_t read) const;
};
}  // namespace rs::sql
