// Divides rows of JSON among the columns of a Parquet file.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "codecs/member_index.h"
#include "codecs/parquet/fields.h"
#include "rows/parquet/json_value.h"

namespace rs::codecs {
class RowWriter {
 public:
  // `schema` comes from schema_of(). Both arguments outlive the writer.
  RowWriter(const SchemaNode& schema, ColumnWriter* file);
  Status add_row(std::string_view line);  // Errors: kInvalidArgument, which names the column and the value.
  Status close();

 private:
  struct Place {
    const Field* field = nullptr;
    std::string path = {};  // For messages.
    MemberIndex index = {};
    std::vector<Place> children = {};
    std::vector<JsonValue> values = {};  // Of the members of the struct that is being written.
  };
  static Place place_of(const Field& field, std::string path);

  Status add(const JsonValue& value, int16_t repetition, size_t depth, Place* place);
  Status add_members(std::span<const JsonValue> members, int16_t repetition, size_t depth, Place* place);
  void add_levels(const Field& field, int definition, int16_t repetition);
  void add_more_column(std::string_view key, std::string_view value);  // Both are JSON.
  Status flush();

  ColumnWriter& file_;
  const Field row_;
  Place root_;
  std::vector<ColumnBatch> columns_;
  JsonLevels json_;
  std::string key_;
  std::string more_columns_;  // The value of kMoreColumns in the current row.
  size_t batch_rows_ = 0, batch_bytes_ = 0, group_rows_ = 0, group_bytes_ = 0;
};
}  // namespace rs::codecs
