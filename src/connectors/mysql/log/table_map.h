// The description of a table that precedes its changes in the log, and the rows that it describes. Pure.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "connectors/capture/change_writer.h"
#include "connectors/mysql/log/charsets.h"
#include "connectors/mysql/spelling.h"

namespace rs::mysql {
using postgres::Relation;
using postgres::TableName;

// MySQL has no lasting number for a table, so the job takes a hash of its name for its OID. It is never zero.
uint32_t oid_of(const TableName& table);

struct LoggedColumn {
  NativeType type = {};
  uint32_t bytes = 0;         // Of the length of a string; of an enum or a set. For other types, `type` gives the size.
  uint32_t padded_bytes = 0;  // Those of a BINARY column, whose trailing zeros the log omits.
  std::shared_ptr<const Charset> charset = nullptr;
  std::vector<std::string> labels = {};
};

struct TableMap {
  Relation relation = {};
  std::vector<LoggedColumn> columns = {};
  std::string fault = {};  // Unless it is empty, the rows cannot be read, and this says why.
};

// `bytes` is what follows the names in the event. Returns nothing if they are malformed.
std::optional<TableMap> decode_table_map(TableName table, std::string_view bytes, const Charsets& charsets);

// One image of a row. Its cells refer to the event and to its buffers.
class RowImage {
 public:
  bool decode(const TableMap& map, ByteReader* in, Cells* cells);  // Returns false if it is malformed.

 private:
  std::vector<std::string> buffers_;
  std::string printed_;
};
}  // namespace rs::mysql
