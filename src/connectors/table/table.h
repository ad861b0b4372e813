// The source table:NAME, which stands for a table of a script whose rows clients write. The compiler of SQL spells it.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/connector.h"
#include "format/data_type.h"

namespace rs::table {
constexpr std::string_view kScheme = "table";

struct Definition {
  std::string name = {};
  DataType columns = {};           // It is a kStruct.
  std::vector<uint32_t> key = {};  // Places among the columns. Without any, rows are only appended.
};

inline bool is_written(const SourceAddress& source) { return source.scheme == kScheme; }
inline bool is_written(const SourceBinding& source) { return source.connector == kScheme && !source.is_dropped; }
std::vector<std::string> written_tables(const Graph& graph);  // Their names.

std::string source_text(const Definition& table);
StatusOr<Definition> definition_of(const SourceAddress& source);  // Errors: kBadSource.
std::string config_of(const Definition& table);                   // It differs between definitions.

// The refusal of an action that would discard the rows of these tables. `option` is the one that asks for it.
Status rows_would_be_lost(const std::vector<std::string>& tables, std::string_view option);
}  // namespace rs::table
