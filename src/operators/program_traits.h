// What the planner knows about common Unix programs. Some of them share their name with a verb, for which they stand in
// when it lacks an option.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "operators/descriptor.h"

namespace rs {
struct ProgramTraits {
  ColumnRule columns = ColumnRule::kLoses;
  bool selects_lines = false;   // Without unusual options, it only selects or orders lines.
  bool selects_fields = false;  // It selects fields of each line.
  bool sorts = false;
  bool is_grep = false;  // It exits with 1 if no line matches, which is no failure.
};

// `command` is the first word of the stage. Only `is_grep` also recognizes a program that is named by its path.
ProgramTraits program_traits(std::string_view command);

// True if the program seems to drop lines by their content: grep, or awk, sed or jq with a condition. It is only a
// guess.
bool seems_to_filter(const std::vector<std::string>& argv);
}  // namespace rs
