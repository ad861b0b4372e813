// The columns of the rows that a stage gets, as the planner follows a table through a job.
#pragma once
#include <string>
#include <vector>

#include "base/status.h"
#include "format/field_spec.h"
#include "operators/verb.h"

namespace rs {
struct NamedColumn {
  std::string name;
  TableColumn place = {};
  DecimalMark mark = DecimalMark::kPoint;
};

struct TableColumns {
  bool is_json = false;
  CsvDialect dialect = {};
  bool ragged = false;                     // Rows may have any number of cells.
  std::vector<std::string> names = {};     // For JSON: the paths that the first records have, joined by dots.
  bool has_all_names = true;               // False if later records of JSON may have others.
  std::vector<DecimalMark> decimals = {};  // For CSV: one for each column.
  std::vector<std::string> notes = {};     // For the user.
  std::vector<NamedColumn> keys = {};      // What the last `by` named.
  std::string key_lost_at = {};            // The stage after which rows no longer have that key.
  bool aggregated = false;
  bool ranked = false;  // Rows are keys followed by a number, as `top` needs them.

  // Finds a column by its exact name, else by its name in any case, else by its number. Errors: kNoColumn.
  StatusOr<NamedColumn> find(const std::string& name);
  // Each word after the verb is a name, or names with commas between them. There must be at least one.
  StatusOr<std::vector<NamedColumn>> find_all(VerbWords argv);
  FieldSpec field_of(const NamedColumn& column) const;
  FieldSpec key_of(const std::vector<NamedColumn>& columns) const;
  // From now on, rows are CSV with these columns.
  void become(const std::vector<NamedColumn>& columns, CsvDialect written);

 private:
  StatusOr<NamedColumn> find_in_json(std::string name);
  std::string similar_name(const std::string& name) const;
  Status no_column(const std::string& name) const;
};

std::vector<std::string> listed_names(const std::string& word);  // Splits at commas.
std::string names_text(const std::vector<std::string>& names);   // For messages; a long list is cut.
}  // namespace rs
