// The columns of a row program in their order, with an index of their names, since a table may have many thousands.
#pragma once
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "format/data_type.h"
#include "rows/formats/format.h"

namespace rs {
// The type that a binary source has given to values which no stage has changed since, or null. Sinks need it, because
// the spelling of a value does not tell a blob from a text. The copies of a builder share these types.
using DeclaredType = std::shared_ptr<const DataType>;

// A column of the program that is being built. Its slot has no meaning after RowBuilder::take_program().
struct RowColumn {
  std::string name;
  rows::Slot slot = 0;
  std::optional<rows::Type> type = {};     // Set only if every value that is not null has this type.
  DecimalMark mark = DecimalMark::kPlain;  // How its cells write numbers.
  DeclaredType declared = nullptr;
};

class NamedColumns {
 public:
  NamedColumns() = default;
  explicit NamedColumns(std::vector<RowColumn> columns);

  const std::vector<RowColumn>& list() const { return columns_; }
  auto begin() const { return columns_.begin(); }
  auto end() const { return columns_.end(); }
  size_t size() const { return columns_.size(); }
  bool empty() const { return columns_.empty(); }
  const RowColumn& operator[](size_t place) const { return columns_[place]; }

  // Returns the places of the columns with this name, in ascending order.
  std::vector<size_t> places_of(std::string_view name, bool in_any_case = false) const;
  const RowColumn* find(std::string_view name) const;  // The first with exactly this name, or null.
  bool contains(const RowColumn& column) const;        // One has its name and its slot.
  bool has_member_of(std::string_view parent) const;   // Some name is a path within this one.

  void push_back(RowColumn column);
  void replace(size_t place, RowColumn column);  // REQUIRES: the names differ at most in case.
  void add_slots(std::vector<rows::Slot*>* slots);

 private:
  std::vector<RowColumn> columns_;
  std::multimap<std::string, size_t> places_;  // By name in lower case.
};

inline bool is_bound_column(const RowColumn& column) {
  return column.name == "window_start" || column.name == "window_end";
}
bool is_within(std::string_view path, std::string_view parent);  // As user.id is within user.

// Returns the names with new ones for those that occur more than once, as DuckDB gives them: a, a_1, a_2, and for blank
// ones `column` and their place from 0.
std::vector<std::string> distinct_names(std::vector<std::string> names);
std::vector<RowColumn> with_distinct_names(std::vector<RowColumn> columns);
}  // namespace rs
