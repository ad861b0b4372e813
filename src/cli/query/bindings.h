// The file of --bind, in which the Python package passes parameters and tables (docs/internals/formats/python.md).
#pragma once
#include <string>

#include "cli/query/query.h"

namespace rs {
// Sets the parameters and the definitions of *query. Errors: kBadValue, kInputUnread.
Status read_bindings(const std::string& path, io::Directory* files, Query* query);

std::string parameters_text(const sql::Parameters& parameters);  // One line, which differs if any value or type does.
}  // namespace rs
