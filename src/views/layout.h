// The keys and values in the file of a job's views (docs/internals/formats/views.md). Pure.
#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "format/data_type.h"
#include "rows/value/value.h"

namespace rs::views {
constexpr std::string_view kHeaderKey = "H", kDefinitionsKey = "D", kDescriptionKey = "A";
constexpr char kRowMark = 'R', kChangeMark = 'C';
constexpr size_t kKeyColumns = 3;  // Further columns of a key or an index do not affect the order of its entries.
constexpr size_t kRowHashBytes = 16;
constexpr uint64_t kKeptChangeBytes = uint64_t{64} << 20;

struct Header {
  uint64_t identity = 0;  // It differs between jobs, and between the fresh starts of one.
  uint64_t job_id = 0;    // Graph::job_id. It changes when a snapshot is restored, and the identity then changes too.
  uint64_t epoch = 0;     // The last one that has changed anything.
  int64_t time_ns = 0;    // Of that epoch.
  bool is_filled = false;
  uint64_t changes_after = 0;  // The file has the changes of all epochs after this one.
  uint64_t catalog = 0;        // A hash of the definitions.
  // These have an element for each view.
  std::vector<int64_t> rows = {};
  std::vector<std::vector<uint32_t>> tables = {};  // The numbers of those with its rows, and with each of its indexes.
  std::vector<uint32_t> change_numbers = {};       // For change_key(). A view takes that of the one that it replaces.
  std::vector<std::string> errors = {};            // The message of an error in one of its rows (R9), or nothing.
  std::vector<uint64_t> failed_until = {};         // The last epoch that has ended such an error.
  // The places of the views that are not filled although the others are, because their inputs are not (I4).
  std::vector<uint32_t> unfilled = {};
  // It is empty, or has an element for each view: a message if a column of whole numbers has a fraction, or nothing.
  // Only the queries that return that value fail.
  std::vector<std::string> type_errors = {};

  const std::string& error_of(size_t view) const {
    return errors[view].empty() && !type_errors.empty() ? type_errors[view] : errors[view];
  }
  bool has_filled(size_t view) const { return is_filled && std::ranges::count(unfilled, view) == 0; }
};
template <class Fields>
void fields_of(Header& header, Fields& f) {
  f(header.identity, header.job_id, header.epoch, header.time_ns, header.is_filled, header.changes_after,
    header.catalog, header.rows, header.tables, header.change_numbers, header.errors, header.failed_until);
  f.tail(header, &Header::unfilled, &Header::type_errors);
}

// The keys of the rows of a view, or of the entries of an index, begin with this. A table keeps its number when an
// update gives its view another place.
std::string table_prefix(uint32_t table);
constexpr size_t kTablePrefixBytes = 4;

// Appends the part of a key that stands for one value. It has at most 130 bytes, and is no prefix of another part.
// Equal values have equal parts, but so may different ones. If orders_keys(), a lower value never has a higher part.
void put_key_part(const DataType& column, const rows::Value& value, std::string* key);
// True if all values of the column that equal this one in SQL have its key part.
bool finds_equal_values(const DataType& column, const rows::Value& value);
bool orders_keys(const DataType& column);
// Returns the part with which a key begins. REQUIRES: orders_keys().
std::string_view first_key_part(const DataType& column, std::string_view key);
bool is_value_part(std::string_view part);  // It stands for a value of the column's type.
std::string_view last_part_before_null();
void put_row_hash(std::string_view row, std::string* key);

// A row is a JSON object or its binary form (layout_of()), and may occur several times.
struct CountedRow {
  int64_t count = 0;
  std::string_view row;
};
void put_counted_row(const CountedRow& counted, std::string* out);
CountedRow read_counted_row(std::string_view value);

// The changes of an epoch to one view are stored in pieces, which are numbered for that view and epoch.
struct ChangePlace {
  uint64_t epoch = 0;
  uint32_t piece = 0;
  auto operator<=>(const ChangePlace&) const = default;
};
std::string change_key(const ChangePlace& place, uint32_t number);  // See Header::change_numbers.
struct ChangeKey {
  ChangePlace place;
  uint32_t number = 0;
};
std::optional<ChangeKey> read_change_key(std::string_view key);  // It is empty for a key of another kind.

// The number of copies of a row has changed. Within an epoch, a row may change several times, and be below zero.
struct Change {
  int64_t before = 0, after = 0;
  std::string_view row;
};
void put_change(const Change& change, std::string* piece);
bool take_change(std::string_view* piece, Change* change);  // Returns false at the end of the piece.
}  // namespace rs::views
