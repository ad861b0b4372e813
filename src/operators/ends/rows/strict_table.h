// The reader of CSV in a job with Rules::rejects_ambiguous_rows, for the tables that it reads in another way.
#pragma once
#include <memory>

#include "operators/ends/rows/rows.h"

namespace rs {
// It also recognizes a changed header of two columns, and one with which a log starts if a single name has moved.
struct ReadStrictTable : ReadUnitedTable {
  static constexpr StoredForm kForm = {.name = "read-table", .version = 5};
  bool refuses_long_rows = false;  // Ragged rows may only lack cells.
};
template <class Fields>
void fields_of(ReadStrictTable& table, Fields& f) {
  fields_of(static_cast<ReadUnitedTable&>(table), f);
  f(table.refuses_long_rows);
}

std::unique_ptr<Operator> make_read_table(const ReadStrictTable& spec);
// Returns an earlier form if that reads the table in the same way.
VerbPtr read_strict_table_verb(ReadTable table, bool refuses_long_rows);
}  // namespace rs
