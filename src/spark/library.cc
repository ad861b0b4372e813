#include "spark/library.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"

namespace rs {
namespace {
constexpr char kLibrarySource[] =
#include <spark_python.inc>
    ;

constexpr std::string_view kTripleQuote = R"(""")";

struct Definition {
  std::string name, text;
  bool is_constant = false;
};

struct Library {
  std::vector<Definition> definitions;
  std::map<std::string, std::string> imports;  // For each name its module; empty if it is a module itself.
  std::map<std::string, std::string> aliases;  // For a name that is imported with `as`, its original name.
};

std::string leading_name(std::string_view text) {
  return {text.begin(), std::ranges::find_if(text, [](char c) { return !absl::ascii_isalnum(c) && c != '_'; })};
}

void add_import(const std::string& line, Library* library) {
  const std::vector<std::string> words =
      absl::StrSplit(line.substr(0, line.find('#')), absl::ByAnyChar(" ,"), absl::SkipEmpty());
  RS_CHECK(words.size() == 2 || (words.size() > 3 && words[2] == "import"), "an import is one line");
  if (words.size() == 6 && words[4] == "as") {
    library->imports[words[5]] = words[1];
    library->aliases[words[5]] = words[3];
    return;
  }
  if (words.size() == 2) library->imports[words[1]] = "";
  for (size_t i = 3; i < words.size(); ++i) library->imports[words[i]] = words[1];
}

Library read_library() {
  Library library;
  std::string comment;
  const std::vector<std::string> lines = absl::StrSplit(kLibrarySource, '\n');
  bool in_docstring = false;  // Of a module.
  for (const std::string& line : lines) {
    if (in_docstring || line.starts_with(kTripleQuote)) {
      in_docstring = line == kTripleQuote ? !in_docstring : !line.ends_with(kTripleQuote);
      continue;
    }
    const std::string word = leading_name(line);
    if (word == "import" || word == "from") {
      add_import(line, &library);
    } else if (line.starts_with('#')) {
      comment += line + "\n";
    } else if (!word.empty()) {
      const bool is_constant = word != "def" && word != "class";
      library.definitions.push_back({is_constant ? word : leading_name(line.substr(word.size() + 1)),
                                     std::exchange(comment, "") + line + "\n", is_constant});
    } else if (!library.definitions.empty()) {
      RS_CHECK(line.empty() || line[0] == ' ', "a definition goes on with indented lines");
      library.definitions.back().text += line + "\n";
    }
  }
  std::set<std::string> names;
  for (Definition& definition : library.definitions) {
    const bool is_new = names.insert(definition.name).second;
    RS_CHECK(is_new, "top-level names are distinct");
    absl::StripTrailingAsciiWhitespace(&definition.text);
    library.imports.erase(definition.name);
  }
  return library;
}

// Returns the length of the string literal with which `code` begins.
size_t literal_size(std::string_view code) {
  const std::string_view quote = code.substr(0, code.starts_with("\"\"\"") ? 3 : 1);
  for (size_t at = quote.size();; at += code[at] == '\\' ? 2 : 1) {
    RS_CHECK(at < code.size(), "each literal ends");
    if (code.substr(at).starts_with(quote)) return at + quote.size();
  }
}

// Leaves out attributes, comments and literals, except for the first name in each brace of an f-string.
void collect_names(std::string_view code, std::set<std::string>* names) {
  for (char before = ' '; !code.empty();) {
    const std::string name = leading_name(code);
    size_t size = std::max<size_t>(name.size(), 1);
    if (code[0] == '#') size = std::min(code.find('\n'), code.size());
    if (code[0] == '"' || code[0] == '\'') size = literal_size(code);
    for (size_t at = 0; before == 'f' && at < size; ++at)
      if (code[at] == '{') names->insert(leading_name(code.substr(at + 1)));
    if (before != '.') names->insert(name);
    before = code[size - 1];
    code.remove_prefix(size);
  }
}

std::string import_lines(const Library& library, const std::set<std::string>& names) {
  std::string standard, of_spark;
  std::map<std::string, std::vector<std::string>> by_module;
  for (const auto& [name, from] : library.imports) {
    if (!names.contains(name)) continue;
    if (from.empty())
      standard += "import " + name + "\n";
    else
      by_module[from].push_back(library.aliases.contains(name) ? library.aliases.at(name) + " as " + name : name);
  }
  for (const auto& [from, list] : by_module)
    absl::StrAppend(from.starts_with("pyspark") ? &of_spark : &standard, "from ", from, " import ",
                    absl::StrJoin(list, ", "), "\n");
  return "from __future__ import annotations\n\n" + standard + "\n" + of_spark;
}
}  // namespace

PythonSupport python_support(std::string_view code) {
  static const Library kLibrary = read_library();
  std::set<std::string> names, taken;
  collect_names(code, &names);
  for (size_t before = 0; before < names.size();) {
    before = names.size();
    for (const Definition& definition : kLibrary.definitions)
      if (names.contains(definition.name) && taken.insert(definition.name).second)
        collect_names(definition.text, &names);
  }
  PythonSupport support{import_lines(kLibrary, names)};
  for (const Definition& definition : kLibrary.definitions) {
    if (!taken.contains(definition.name)) continue;
    if (definition.is_constant)
      support.constants += definition.text + "\n";
    else
      support.definitions += definition.text + "\n\n\n";
  }
  return support;
}
}  // namespace rs
