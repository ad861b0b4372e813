// A table without a source, as one version of the catalog has it. It belongs to one thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "serve/catalog.h"
#include "serve/value_writer.h"
#include "sql/written_table.h"

namespace rs::serve {
// A row is a JSON object with a member for each column, in their order.
class WritableTable {
 public:
  // It identifies a row. It begins with the parts under which the view has that row, and so has the view's order.
  struct Key {
    std::string bytes;
    size_t part_bytes = 0;
  };

  WritableTable(sql::WrittenTable written, const views::Definition& view, std::set<std::string> dependents,
                uint64_t catalog_version);

  const std::string& name() const { return written_.definition.name; }
  const std::vector<DataType>& types() const { return written_.definition.columns.children; }
  const std::vector<sql::WrittenTable::Column>& columns() const { return written_.columns; }
  const std::vector<uint32_t>& key() const { return written_.definition.key; }
  const std::string& config() const { return config_; }  // That of its source.
  uint64_t view_id() const { return view_.id; }
  bool feeds(const std::string& view, const Catalog& catalog) const;  // True for a view that depends on it.
  StatusOr<size_t> place_of(const std::string& column) const;

  // Checks the constraints of the columns. Errors: kRowRefused.
  StatusOr<std::string> row_of(std::span<const rows::Value> values);
  std::vector<rows::Value> values_of(std::string_view row);  // They last until the next call, and as long as the row.

  // These take the values of a whole row, but the first two read only those of the key.
  Key key_of(std::span<const rows::Value> values);
  std::string key_text(std::span<const rows::Value> values);  // For messages: (a, b)=(1, x).
  uint64_t hash_of(std::span<const rows::Value> values);      // It is not zero, and does not depend on spellings.

  // Returns the row with this key that the view has. `view` is its place in the snapshot.
  StatusOr<std::optional<std::string>> find(const Key& key, views::Snapshot* snapshot, size_t view);
  Key key_of_stored(std::string_view row) { return key_of(values_of(layout_.json_of(row))); }

 private:
  bool is_null_in(size_t column, const rows::Value& value) const;
  bool put_value(size_t column, const rows::Value& value, std::string* out);

  const sql::WrittenTable written_;
  const std::string config_;
  const views::Definition view_;
  const std::set<std::string> dependents_;  // In lower case.
  const uint64_t catalog_version_;          // The one that has these.
  const std::vector<DataType> view_columns_;
  const rows::RowLayout layout_;
  std::vector<WireType> wire_types_;
  std::vector<std::string> members_;  // What precedes each value in a row.
  const Settings settings_{false};    // A key must not depend on the session.
  ValueWriter writer_{&settings_};
  rows::JsonReader json_;
  rows::Arena arena_;
  std::vector<std::pair<rows::Value, rows::Value>> parsed_;
  std::string scratch_;
};

using WritableTables = std::map<std::string, std::shared_ptr<WritableTable>>;  // By their names in lower case.
WritableTables writable_tables(const std::string& script, const Catalog& catalog);
}  // namespace rs::serve
