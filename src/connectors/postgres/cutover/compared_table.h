// Which columns of a table and its copy are compared, and the queries that spell their values alike. Pure.
#pragma once
#include <string>
#include <vector>

#include "connectors/postgres/cutover/copy_ends.h"

namespace rs::postgres {
struct ComparedTable {
  struct Column {
    std::string name, copy_name;
    // Unless they are empty, these expressions turn the text of a value, which is $0, into the one that is compared.
    std::string source_form = {}, copy_form = {};
    bool has_same_order = false;  // Both servers sort its values alike.
  };
  TablePair pair;
  std::vector<Column> columns = {};  // It is empty if no rows can be compared.
  std::vector<size_t> key = {};
  std::vector<std::string> missing_columns = {};  // The copy should have them.
  std::vector<std::string> skipped_columns = {};  // They are generated, and the copy or the stream lacks them.

  std::string source_query(const std::string& filter) const;  // The filter is a condition in SQL, or empty.
  std::string copy_query() const;
};

struct ComparisonRules {
  bool uses_stream = false;
  int source_money_places = 0, copy_money_places = 0;
};
ComparedTable compared_table(TablePair pair, const ComparisonRules& rules);
}  // namespace rs::postgres
