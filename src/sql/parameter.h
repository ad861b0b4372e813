// The values that a caller gives for the `?`, `$1` and `$name` of a script.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "format/data_type.h"

namespace rs::sql {
struct Parameter {
  DataType type = {DataType::Kind::kNull};  // Of a list, only the kind is set.
  std::string text = {};                    // The value, as a cast to that type reads it.
  std::vector<Parameter> elements = {};     // Of a list.
};

// By name. The first `?` has the name "1", as `$1` has.
using Parameters = std::map<std::string, Parameter>;
}  // namespace rs::sql
