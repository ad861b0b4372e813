#include "io/options/option_parser.h"

#include <CLI/CLI.hpp>
#include <algorithm>

#include "base/check.h"

namespace rs::io {
namespace {
// CLI11 does not report whether a value came after an equals sign, and ignores an empty one. For
// EqualsSign::kStartsValue, the sign is therefore followed by a byte that no argument can contain.
constexpr std::string_view kMarkedEquals("=\0", 2);

std::string marked(std::string word) {
  if (!word.starts_with('-')) return word;
  if (word.size() > 2 && word[1] != '-' && word[2] != '=') return '\0' + word;  // This hides a bundle from CLI11.
  const size_t equals = word.find('=');
  return equals != word.npos ? word.replace(equals, 1, kMarkedEquals) : word;
}

std::string unmarked(std::string word) {
  if (word.starts_with(kMarkedEquals)) return word.substr(2);  // The value of -n=5.
  if (word.starts_with('\0')) return word.substr(1);           // The value of --lines=5, or a bundle.
  const size_t equals = word.find(kMarkedEquals);
  return equals == word.npos ? word : word.erase(equals + 1, 1);
}

void declare(const OptionSpec& spec, CLI::App* app) {
  RS_CHECK(spec.name.starts_with("--"), "every option has a long name");
  const std::string names = spec.letter == 0 ? spec.name : std::string{'-', spec.letter, ','} + spec.name;
  CLI::Option* const option = spec.form == OptionForm::kValue  ? app->add_option(names)
                              : spec.form == OptionForm::kFlag ? app->add_flag(names)
                                                               : app->add_flag(names + "{-}");
  option->take_last();
}

Status collect(const OptionSpec& spec, const CLI::Option& option, ParsedOptions* parsed) {
  if (option.count() > 1 && !spec.repeatable) return absl::InvalidArgumentError(spec.name + " is given more than once");
  for (const std::string& value : option.results()) {
    if (spec.form != OptionForm::kFlag)
      parsed->values[spec.name].push_back(unmarked(value));
    else if (value.starts_with('\0'))
      return absl::InvalidArgumentError(spec.name + " does not accept a value");
  }
  if (spec.form == OptionForm::kFlag && option.count() > 0 && option.as<bool>()) parsed->values[spec.name] = {""};
  return Ok();
}
}  // namespace

StatusOr<ParsedOptions> parse_options(std::span<const OptionSpec> options, EqualsSign equals,
                                      const std::vector<std::string>& arguments) {
  CLI::App app;
  app.set_help_flag();
  app.allow_extras();
  for (const OptionSpec& spec : options) declare(spec, &app);
  std::vector<std::string> reversed(arguments.rbegin(), arguments.rend());  // CLI11 takes them from the back.
  if (equals == EqualsSign::kStartsValue) std::ranges::transform(reversed, reversed.begin(), marked);
  ParsedOptions parsed;
  try {
    app.parse(reversed);
    for (const OptionSpec& spec : options) RS_RETURN_IF_ERROR(collect(spec, *app.get_option(spec.name), &parsed));
  } catch (const CLI::ArgumentMismatch&) {  // Only the last argument can lack its value.
    return absl::InvalidArgumentError(arguments.back().substr(0, arguments.back().find('=')) + " requires a value");
  } catch (const CLI::ParseError& error) {
    return absl::InvalidArgumentError(error.what());
  }
  for (const std::string& word : app.remaining()) parsed.rest.push_back(unmarked(word));
  return parsed;
}

std::optional<int> parse_tool_options(const char* description, std::span<const ToolOption> options, int argc,
                                      char** argv) {
  CLI::App app(description);
  for (const ToolOption& option : options) {
    const auto bind = [&]<class Value>(Value* variable) {
      if constexpr (std::is_same_v<Value, bool>)
        app.add_flag(option.name, *variable, option.help);
      else
        app.add_option(option.name, *variable, option.help);
    };
    std::visit(bind, option.variable);
  }
  CLI11_PARSE(app, argc, argv);
  return std::nullopt;
}
}  // namespace rs::io
