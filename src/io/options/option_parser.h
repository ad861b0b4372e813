// Parses the options of command lines with CLI11. That library is slow to compile, so only option_parser.cc includes
// it, and that file has a directory, and thus a compilation unit, to itself.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "base/status.h"

namespace rs::io {
enum class OptionForm {
  kFlag,
  kValue,          // --name VALUE or --name=VALUE. The value may begin with a dash.
  kOptionalValue,  // --name=VALUE, or --name alone, which has the value "-".
};

struct OptionSpec {
  std::string name;  // With its two dashes.
  char letter = 0;   // The short name, if it has one.
  OptionForm form = OptionForm::kFlag;
  bool repeatable = true;
};

enum class EqualsSign {
  kOptional,     // --name= is the same as --name, and a flag accepts a truth value, as in --json=false.
                 // Letters can be bundled, as in -qn.
  kStartsValue,  // --name= has an empty value, -n=5 has the value 5, and a flag refuses any value.
                 // A bundle of letters counts as an unknown option.
};

struct ParsedOptions {
  // The values of each option that was given, by its long name. A flag that is set has one empty value.
  std::map<std::string, std::vector<std::string>> values;
  std::vector<std::string> rest;  // All other words in their order, including unknown options and "--".
};

// Fails with kInvalidArgument, and a message for the user, if one of `options` is misused.
StatusOr<ParsedOptions> parse_options(std::span<const OptionSpec> options, EqualsSign equals,
                                      const std::vector<std::string>& arguments);

// An option of a development tool, which is stored in a variable. A vector takes all words up to the next option.
struct ToolOption {
  const char* name;
  std::variant<bool*, int*, uint64_t*, double*, std::string*, std::vector<std::string>*> variable;
  const char* help;
};

// Returns an exit code if the tool should end, because the help or an error has been printed.
std::optional<int> parse_tool_options(const char* description, std::span<const ToolOption> options, int argc,
                                      char** argv);
}  // namespace rs::io
