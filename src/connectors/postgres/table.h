// The table that a job writes to, as the database describes it.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace rs::postgres {
struct TableName {
  std::string schema, name;
  std::string text() const { return schema.empty() ? name : schema + "." + name; }  // For messages.
};

// How values are converted for a column. The server parses all of them from text.
enum class Conversion : uint8_t { kNone, kNumber, kTime, kDuration, kJson };

struct TableColumn {
  std::string name;
  std::string type = "text";  // As SQL. It comes from the server or from column_types.h, and never from a user.
  Conversion conversion = Conversion::kNone;
  bool has_default = false;
};
using TableColumns = std::vector<TableColumn>;
}  // namespace rs::postgres
