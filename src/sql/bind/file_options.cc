#include "sql/bind/file_options.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "sql/bind/scope.h"

namespace rs::sql {
namespace {
bool is_option_text(const Syntax& tree) {
  return tree.kind == Syntax::Kind::kColumn || (tree.kind == Syntax::Kind::kLiteral && tree.type != rows::Type::kNull);
}

std::optional<bool> truth_of_option(const Syntax& tree) {
  const std::string word = is_option_text(tree) ? absl::AsciiStrToLower(tree.text) : "";
  if (word == "true" || word == "on" || word == "1") return true;
  if (word == "false" || word == "off" || word == "0") return false;
  return std::nullopt;
}

bool is_harmless(const ForeignOption& option, const Syntax& value) {
  if (option.harmless == "true" || option.harmless == "false")
    return truth_of_option(value) == (option.harmless == "true");
  return option.harmless == "*" ||
         (!option.harmless.empty() && is_option_text(value) && same_name(value.text, option.harmless));
}
}  // namespace

std::vector<Name> texts_in(const Syntax& tree, PlanBuilder* builder) {
  const bool is_list = is_call_of(tree, "list_value") && !tree.arguments.empty();
  std::vector<Name> texts;
  for (const Syntax& element : is_list ? std::span(tree.arguments) : std::span(&tree, 1)) {
    if (!is_option_text(element))
      builder->fail(element.begin, "expected a text or a list of texts", "write 'a' or ['a', 'b']");
    texts.push_back({element.text, element.begin});
  }
  return texts;
}

FileOptions::FileOptions(const std::vector<NamedValue>& options, std::string owner, PlanBuilder* builder)
    : owner_(std::move(owner)), builder_(*builder) {
  for (const NamedValue& option : options) unread_.push_back(&option);
}

const Syntax* FileOptions::tree(Names names) {
  known_.emplace_back(*names.begin());
  const NamedValue* found = nullptr;
  std::erase_if(unread_, [&](const NamedValue* option) {
    if (std::ranges::count(names, std::string_view(option->name.text)) == 0) return false;
    if (found != nullptr) builder_.fail(option->name.at, "this option appears twice", "remove one of them");
    found = option;
    return true;
  });
  if (found == nullptr) return nullptr;
  last_ = found;
  return &found->value;
}

std::optional<std::string> FileOptions::text(Names names) {
  const Syntax* const value = tree(names);
  if (value == nullptr) return std::nullopt;
  if (is_option_text(*value)) return value->text;
  refuse("write a constant, with text in single quotes");
  return std::nullopt;
}

std::optional<bool> FileOptions::flag(Names names) {
  const Syntax* const value = tree(names);
  if (value != nullptr && !truth_of_option(*value)) refuse("write true or false");
  return value != nullptr ? truth_of_option(*value) : std::nullopt;
}

std::optional<uint64_t> FileOptions::count(Names names) {
  const Syntax* const value = tree(names);
  uint32_t number = 0;
  if (value == nullptr) return std::nullopt;
  if (is_option_text(*value) && absl::SimpleAtoi(value->text, &number)) return number;
  refuse("write a whole number that is not negative");
  return std::nullopt;
}

std::vector<Name> FileOptions::texts(Names names) {
  const Syntax* const value = tree(names);
  return value != nullptr ? texts_in(*value, &builder_) : std::vector<Name>();
}

std::optional<std::string> FileOptions::choice(Names names, Choices choices, std::string_view next) {
  const std::optional<std::string> value = text(names);
  if (!value) return std::nullopt;
  for (const auto& [typed, meaning] : choices)
    if (same_name(typed, *value)) return std::string(meaning);
  refuse(next);
  return std::nullopt;
}

void FileOptions::refuse(std::string_view next) {
  RS_CHECK(last_ != nullptr, "an option was found");
  builder_.fail(last_->value.begin, absl::StrCat("this value of `", last_->name.text, "` is not supported in ", owner_),
                next);
}

void FileOptions::finish(std::span<const ForeignOption> foreign) {
  for (const NamedValue* option : unread_) {
    const std::string& name = option->name.text;
    const auto found = std::ranges::find(foreign, std::string_view(name), &ForeignOption::name);
    if (found != foreign.end() && is_harmless(*found, option->value)) continue;
    const std::string near = nearest_name(name, known_);
    builder_.fail(option->name.at, absl::StrCat("the option `", name, "` is not supported in ", owner_),
                  found != foreign.end() ? std::string(found->next)
                  : near.empty()         ? "its options are " + absl::StrJoin(known_, ", ")
                                         : "did you mean " + near + "?");
    return;
  }
}

std::optional<std::string> delimiter_in(FileOptions* options) {
  const std::optional<std::string> typed = options->text({"delim", "delimiter", "sep", "separator"});
  if (typed == "\t" || typed == "\\t") return "tab";
  if (!typed || parse_table_options({{"separator", *typed}}, true).ok()) return typed;
  options->refuse(typed == " " ? "for cells between runs of spaces, write FROM 'csv:FILE separator=space'"
                               : "use , ; | : or a tab, and convert other delimiters with tr");
  return std::nullopt;
}
}  // namespace rs::sql
