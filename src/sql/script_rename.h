// Renames a table, a view, an index or a column in the text of a script, so that all its statements keep their meaning.
// Pure.
#pragma once

#include <string>

#include "base/status.h"

namespace rs::sql {

struct Renaming {
  std::string relation;     // Of a table or a view, as it is called now.
  std::string column = {};  // If it is not empty, this column of the view gets the new name.
  std::string new_name;
};

// REQUIRES: the script defines the relation, and nothing else has its new name. Errors: kUpdateRefused.
StatusOr<std::string> with_new_name(const std::string& script, const Renaming& renaming);

// Returns a CREATE INDEX statement with another name, or with its first one.
std::string with_index_name(const std::string& statement, const std::string& name);

}  // namespace rs::sql
