// A Parquet file as its specification describes it: a tree of fields, and for each leaf a column of values with
// definition and repetition levels. Apache Arrow implements these interfaces (main/parquet_library.cc). It handles
// pages, encodings and compression; what a value means and how it is spelled is decided in this module alone.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "rows/parquet/column_batch.h"

namespace rs::codecs {
enum class Repetition { kRequired, kOptional, kRepeated };
enum class Physical { kGroup, kBoolean, kInt32, kInt64, kInt96, kFloat, kDouble, kBytes, kFixedBytes };
enum class Logical {
  kNone,
  kInteger,
  kDecimal,
  kFloat16,
  kText,
  kJson,
  kUuid,
  kDate,
  kTime,
  kTimestamp,
  kInterval,
  kNull,
  kList,
  kMap,
};

struct SchemaNode {
  std::string name;
  Repetition repetition = Repetition::kOptional;
  Physical physical = Physical::kGroup;
  Logical logical = Logical::kNone;
  int length = 0;     // Of kFixedBytes.
  int precision = 0;  // The digits of a decimal, or the bits of an integer.
  int scale = 0;      // The digits after the point of a decimal, or of the seconds of a time.
  bool is_unsigned = false, is_utc = false;
  std::vector<SchemaNode> children = {};
};

class ColumnWriter {
 public:
  virtual ~ColumnWriter() = default;
  virtual Status write(const std::vector<ColumnBatch>& columns) = 0;  // Adds whole rows to the open row group.
  virtual Status end_row_group() = 0;
  virtual Status close() = 0;
};

using Output = std::function<Status(std::string_view bytes)>;

// These three are defined by the program that links Arrow.
StatusOr<std::unique_ptr<ColumnWriter>> open_writer(const SchemaNode& schema, const std::string& compression,
                                                    Output output);
std::string library_version();
}  // namespace rs::codecs
