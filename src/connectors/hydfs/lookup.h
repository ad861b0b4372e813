// Finds the files that a name of a HyDFS source stands for.
#pragma once
#include <string>
#include <vector>

#include "connectors/resolver.h"

namespace rs {
// The file of this name, or all files below a name that ends in a slash, in byte order. Empty if there is none.
StatusOr<std::vector<storage::FileChange>> look_up_files(const std::string& name, Resolver* resolver);
Status no_such_input(const std::string& name);                                          // kFileMissing
void drop_leftovers(const std::string& name, std::vector<storage::FileChange>* files);  // Of the files under `name`.
}  // namespace rs
