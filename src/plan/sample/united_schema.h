// Combines the schemas of the files of one table.
#pragma once
#include <string>
#include <vector>

#include "format/data_type.h"

namespace rs {
// Widens *all so that it also holds the values of `other`. The members of structs are matched by name. Where no type
// holds both, the result is kAny, and the name of the column is added to *conflicts.
void unite_types(const DataType& other, DataType* all, std::vector<std::string>* conflicts);
// The same for files that are converted to the result (codecs/widening.h). Names match in any case, and keep the one
// that they have in *all. Dates and all kinds of timestamps have a common type.
void widen_types(DataType other, DataType* all, std::vector<std::string>* conflicts);
// Returns the paths of a struct's members and of theirs, joined by dots.
std::vector<std::string> member_paths(const DataType& columns);
bool lists_all_names(const DataType& type);  // False if the values decide which members there are, as in a map.
}  // namespace rs
