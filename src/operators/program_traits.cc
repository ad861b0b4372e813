#include "operators/program_traits.h"

#include <algorithm>
#include <initializer_list>

#include "operators/registry.h"
#include "re2/re2.h"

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

bool seems_to_filter(const std::vector<std::string>& argv) {
  const std::string& command = argv.at(0);
  const std::string& script = argv.back();
  if (command.ends_with("awk")) return RE2::PartialMatch(script, R"(^\s*(BEGIN\s*\{[^}]*\}\s*)?[^\s{B]|\b(if|next)\b)");
  if (command == "sed")
    return std::ranges::any_of(argv,
                               [](const auto& word) { return RE2::PartialMatch(word, R"(^-\w*n|[/!] ?d(;|$))"); });
  if (command == "jq") return script.find("select(") != script.npos;
  return program_traits(command).is_grep;
}
}  // namespace rs
