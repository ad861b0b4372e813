// Searches each line for a regular expression, whose named groups become the columns.
#include <re2/re2.h>

#include <set>

#include "base/error.h"
#include "rows/formats/parse_step.h"

namespace rs::rows {
namespace {
re2::RE2::Options group_options(re2::RE2::Options::Encoding encoding) {
  re2::RE2::Options options;
  options.set_encoding(encoding);
  options.set_dot_nl(true);
  options.set_log_errors(false);
  return options;
}

// `parse grok` gives its groups such names (operators/planning/grok.h).
std::string verb_of_pattern(std::string_view pattern) {
  return pattern.find("(?P<grok_0>") != std::string_view::npos ? "parse grok" : "parse regex";
}

class RegexFormat {
 public:
  explicit RegexFormat(const Parse& parse)
      : parse_(parse),
        characters_(with_python_groups(parse.format.pattern), group_options(re2::RE2::Options::EncodingUTF8)) {
    std::vector<size_t> named;
    if (characters_.ok())
      for (const auto& [group, name] : characters_.CapturingGroupNames()) named.push_back(static_cast<size_t>(group));
    for (const ParsedColumn& column : parse.columns) {
      groups_.push_back(column.position < named.size() ? named[column.position] : 0);
      matches_.resize(std::max(matches_.size(), groups_.back() + 1));
    }
  }

  bool read(std::string_view text, ParsedRow row, Arena* arena) {
    text = with_line_feeds(text, arena);
    if (!regex_for(text).Match({text.data(), text.size()}, 0, text.size(), re2::RE2::UNANCHORED, matches_.data(),
                               static_cast<int>(matches_.size())))
      return false;
    for (size_t i = 0; i < groups_.size(); ++i)
      row[i] = cell_or_null({matches_[groups_[i]].data(), matches_[groups_[i]].size()});
    return true;
  }

  Status refusal(std::string_view text) const {
    return no_match(parse_, text, "matched by the pattern of " + verb_of_pattern(parse_.format.pattern),
                    "to keep such rows, use regexp_extract in set instead");
  }

 private:
  // In UTF-8 nothing matches a stray byte, not even a dot, so a line that has one is matched byte by byte.
  const re2::RE2& regex_for(std::string_view text) {
    if (is_utf8(text)) return characters_;
    if (!bytes_) bytes_.emplace(characters_.pattern(), group_options(re2::RE2::Options::EncodingLatin1));
    return bytes_->ok() ? *bytes_ : characters_;
  }

  const Parse& parse_;
  const re2::RE2 characters_;
  std::optional<re2::RE2> bytes_;
  std::vector<size_t> groups_;  // Of each column.
  std::vector<re2::StringPiece> matches_;
};
}  // namespace

std::string with_python_groups(std::string_view pattern) {
  std::string result;
  for (bool in_class = false; !pattern.empty();) {
    size_t size = pattern[0] == '\\' ? 2 : 1;
    if (pattern.starts_with("\\Q")) {
      size = std::min(pattern.find("\\E"), pattern.size());
    } else if (in_class && pattern.starts_with("[:") && pattern.substr(0, 12).find(":]") != pattern.npos) {
      size = pattern.find(":]") + 2;
    } else if (!in_class && pattern[0] == '[') {
      size = pattern.starts_with("[^]") ? 3 : pattern.starts_with("[]") ? 2 : 1;
      in_class = true;
    } else if (pattern[0] == ']') {
      in_class = false;
    } else if (!in_class && pattern.starts_with("(?<") && !pattern.starts_with("(?<=") &&
               !pattern.starts_with("(?<!")) {
      result += "(?P";
      pattern.remove_prefix(2);
    }
    result += pattern.substr(0, size);
    pattern.remove_prefix(std::min(size, pattern.size()));
  }
  return result;
}

StatusOr<std::vector<std::string>> regex_columns(std::string_view pattern) {
  const auto refuse = [pattern](const std::string& problem, const char* next) {
    return make_error(ErrorId::kVerbUse, "the pattern of " + verb_of_pattern(pattern) + " " + problem,
                      {{"next", next}});
  };
  const re2::RE2 regex(with_python_groups(pattern), group_options(re2::RE2::Options::EncodingUTF8));
  if (!regex.ok())
    return refuse("is invalid: " + regex.error().substr(0, 200),
                  "use RE2's syntax, which has no lookaround or backreferences");
  std::vector<std::string> names;
  std::set<std::string> seen;
  for (const auto& [group, name] : regex.CapturingGroupNames()) {
    if (!seen.insert(name).second) return refuse("has two groups named " + name, "give each group a name of its own");
    names.push_back(name);
  }
  if (names.empty()) return refuse("has no named group", "name each part that should become a column: (?P<ms>[0-9]+)");
  return names;
}

std::unique_ptr<FormatStep> make_regex_parser(const Parse& parse) {
  return std::make_unique<ParseStep<RegexFormat>>(parse);
}
}  // namespace rs::rows
