#include "operators/registry.h"

#include "base/check.h"
#include "base/error.h"

namespace rs {
#define RS_OPERATOR(name) OperatorDescriptor describe_##name();
#include "operators/registry.def"
#undef RS_OPERATOR

std::span<const OperatorDescriptor> operator_descriptors() {
  // Never destroyed, since other threads may still plan a job while the process exits.
  static const auto* const kDescriptors = new std::vector<OperatorDescriptor>{
#define RS_OPERATOR(name) describe_##name(),
#include "operators/registry.def"
#undef RS_OPERATOR
  };
  return *kDescriptors;
}

const VerbDescriptor* find_verb(std::string_view name) {
  for (const OperatorDescriptor& folder : operator_descriptors())
    for (const VerbDescriptor& verb : folder.verbs)
      if (verb.name == name) return &verb;
  return nullptr;
}

std::vector<std::string_view> verb_names() {
  std::vector<std::string_view> names;
  for (const OperatorDescriptor& folder : operator_descriptors())
    for (const VerbDescriptor& verb : folder.verbs) names.push_back(verb.name);
  return names;
}

std::vector<std::string_view> reserved_words() {
  std::vector<std::string_view> words = {"lines", "csv", "json", "window", "join", "lookup"};
  std::erase_if(words, [](std::string_view word) { return find_verb(word) != nullptr; });
  return words;
}

bool takes_columns(std::string_view verb) {
  const VerbDescriptor* const found = find_verb(verb);
  return found != nullptr && found->takes_columns();
}

StatusOr<ParsedVerb> parse_verb(VerbWords argv, const Rules& rules) {
  RS_CHECK(!argv.empty(), "a stage has a name");
  if (const VerbDescriptor* verb = find_verb(argv.front())) {
    if (verb->parse == nullptr) return make_error(ErrorId::kVerbUse, "`" + argv.front() + "` works only on rows");
    return verb->parse({.argv = argv, .rules = &rules});
  }
  return make_error(ErrorId::kReservedWord, "unknown verb `" + argv.front() + "`",
                    {{"next", "use exec " + argv.front() + " to run a program with that name"}});
}

std::string verbs_help() {
  constexpr size_t kIndent = 2, kTextColumn = 23;
  std::string page;
  for (const OperatorDescriptor& folder : operator_descriptors()) {
    for (const VerbHelp& row : folder.help) {
      RS_CHECK(kIndent + row.usage.size() < kTextColumn, "a gap stays between the columns");
      page.append(kIndent, ' ').append(row.usage).append(kTextColumn - kIndent - row.usage.size(), ' ');
      for (const char c : row.text) page.append(1, c).append(c == '\n' ? kTextColumn : 0, ' ');
      page += '\n';
    }
  }
  return page;
}
}  // namespace rs
