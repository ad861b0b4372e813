// What a job stores about each of its views (docs/internals/formats/views.md).
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "format/data_type.h"
#include "rows/formats/binary_row.h"

namespace rs::views {
constexpr size_t kMaxIndexes = 16;    // Of one view.
constexpr size_t kMaxNameBytes = 63;  // Of a view. Clients of PostgreSQL expect no longer names.
constexpr size_t kMaxColumns = 1600;

// A script without views or without a live table gets this empty view, so that its job keeps running. It is not shown.
constexpr std::string_view kIdleView = "rainstorm_idle";

struct Index {
  std::string name;
  std::vector<uint32_t> columns;  // Places among the columns of the view.
  bool operator==(const Index&) const = default;
};

struct Definition {
  std::string name = {};
  std::string schema = {};         // The columns, as schema_text() writes them.
  std::vector<uint32_t> key = {};  // The columns that identify a row, if the plan knows any.
  std::vector<Index> indexes = {};
  uint64_t id = 0;        // The log knows the rows by it. An update that rebuilds the view gives it another one.
  uint64_t replaces = 0;  // The id before that update, if the columns have stayed the same (V6).
  bool operator==(const Definition&) const = default;

  // The rows are stored in the order of these columns.
  std::vector<uint32_t> order() const { return key.empty() ? std::vector<uint32_t>{0} : key; }
};

// Returns the columns of a definition that was read from a plan or a file. Errors: kStateDamaged.
StatusOr<std::vector<DataType>> columns_of(const Definition& view);
rows::RowLayout layout_of(const std::vector<DataType>& columns);  // That of the view's binary rows.
Status check_view_name(std::string_view name);                    // Errors: kBadSink.

template <class Fields>
void fields_of(Index& index, Fields& f) {
  f(index.name, index.columns);
}
template <class Fields>
void fields_of(Definition& view, Fields& f) {
  f(view.name, view.schema, view.key, view.indexes, view.id, view.replaces);
}
}  // namespace rs::views
