#include "operators/program_traits.h"

#include <algorithm>
#include <initializer_list>

#include "operators/registry.h"

namespace rs {
ProgramTraits program_traits(std::string_view command) {
  const auto is_one_of = [](std::string_view name, std::initializer_list<std::string_view> names) {
    return std::ranges::count(names, name) > 0;
  };
  const bool keeps_lines = is_one_of(command, {"head", "tail", "tac", "shuf"});
  ProgramTraits traits{
      .selects_lines = keeps_lines || is_one_of(command, {"grep", "sort", "cat"}),
      .selects_fields = command == "cut",
      .sorts = command == "sort",
      .is_grep = is_one_of(command.substr(command.rfind('/') + 1), {"grep", "egrep", "fgrep", "zgrep", "rg"})};
  // A program has the rule of the line verb with its name. Options of grep such as -o and -n change the rows, however.
  const VerbDescriptor* verb = find_verb(command);
  if (verb != nullptr && !verb->takes_columns() && !traits.is_grep) traits.columns = verb->columns;
  if (keeps_lines) traits.columns = ColumnRule::kKeeps;
  if (command == "sed") traits.columns = ColumnRule::kEdits;
  return traits;
}
}  // namespace rs
