#include "operators/planning/grok.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"
#include "rows/expr/caret.h"

namespace rs {
namespace {
Status grok_error(const std::string& message, const std::string& next) {
  return make_error(ErrorId::kVerbUse, "`parse grok`: " + message, {{"next", next}});
}

// Logstash writes the path http.method as [http][method].
std::string grok_column(const std::string& field) {
  if (!field.starts_with('[') || !field.ends_with(']')) return field;
  return absl::StrReplaceAll(field.substr(1, field.size() - 2), {{"][", "."}});
}

// `name` is that of a pattern, or a suffix. Patterns such as WORD and DATA match numbers too, so they have no type.
DataType::Kind grok_type(std::string_view name) {
  using enum DataType::Kind;
  constexpr std::pair<DataType::Kind, std::string_view> kNames[] = {
      {kInt64, " int INT POSINT NONNEGINT "},
      {kDouble, " float NUMBER BASE10NUM "},
      {kTimestampUtc, " TIMESTAMP_ISO8601 HTTPDATE "},
      {kText,
       " QS QUOTEDSTRING LOGLEVEL EMAILADDRESS JAVACLASS UUID PROG PATH UNIXPATH WINPATH URI URIPATH URIPATHPARAM "}};
  for (const auto& [kind, names] : kNames)
    if (names.find(" " + std::string(name) + " ") != names.npos) return kind;
  return kAny;
}

class GrokExpander {
 public:
  explicit GrokExpander(std::span<const NamedPattern> known) : known_(known) {}

  Status expand(std::string_view pattern, size_t depth) {
    for (size_t at = 0; at < pattern.size();) {
      const std::string_view rest = pattern.substr(at);
      const bool is_reference = rest.starts_with("%{");
      const size_t size = is_reference ? std::min(rest.find('}'), rest.size()) + 1 : rest[0] == '\\' ? 2 : 1;
      Status status = is_reference ? refer(rest.substr(0, size), depth) : append(rest.substr(0, size));
      if (!status.ok()) return depth == 0 ? rows::with_offset(status, at) : status;
      at += size;
    }
    return Ok();
  }

  ExpandedGrok take() { return std::move(result_); }

 private:
  // Each reference appends at least its parentheses, so this limit also bounds the number of references.
  Status append(std::string_view text) {
    result_.regex += text;
    if (result_.regex.size() <= kMaxGrokBytes) return Ok();
    return grok_error(absl::StrCat("the pattern expands to more than ", kMaxGrokBytes, " bytes"),
                      "use simpler patterns such as NOTSPACE, or parse in several stages with `from COLUMN`");
  }

  Status refer(std::string_view reference, size_t depth) {
    RS_CHECK(reference.starts_with("%{"), "the caller has found a reference");
    if (!reference.ends_with('}')) return grok_error("this %{ is not closed", "write %{NAME} or %{NAME:column}");
    if (depth == kMaxGrokDepth)
      return grok_error(absl::StrCat("named patterns are nested more than ", kMaxGrokDepth, " deep"),
                        "no pattern may refer to itself");
    const std::vector<std::string> parts = absl::StrSplit(std::string(reference.substr(2, reference.size() - 3)), ':');
    const auto named = std::ranges::find(known_, std::string_view(parts[0]), &NamedPattern::name);
    if (named == known_.end()) return unknown_pattern(parts[0]);
    if (parts.size() > 3 || (parts.size() == 3 && parts[2] != "int" && parts[2] != "float"))
      return grok_error("the type of a column must be int or float",
                        "omit the type; a column is a number wherever it reads as one");
    RS_RETURN_IF_ERROR(parts.size() == 1 ? append("(?:") : open_group(grok_column(parts[1])));
    if (parts.size() > 1) result_.types.push_back(grok_type(parts[parts.size() == 3 ? 2 : 0]));
    RS_RETURN_IF_ERROR(expand(named->pattern, depth + 1));
    return append(")");
  }

  Status open_group(const std::string& column) {
    if (column.empty()) return grok_error("the name of the column is empty", "write %{NAME} or %{NAME:column}");
    if (std::ranges::count(result_.columns, column) > 0)
      return grok_error("the pattern has two columns named `" + column + "`",
                        "give each a name of its own; coalesce() can combine them afterwards");
    result_.columns.push_back(column);
    return append(absl::StrCat("(?P<", std::string(kGrokGroup), result_.columns.size() - 1, ">"));
  }

  Status unknown_pattern(const std::string& name) const {
    std::vector<std::string_view> names;
    names.reserve(known_.size());
    for (const NamedPattern& each : known_) names.push_back(each.name);
    const std::string near(nearest(absl::AsciiStrToUpper(name), names));
    return grok_error("there is no pattern `" + name + "`",
                      near.empty() ? "write it as a group: (?<column>REGEX); rainstorm help rows lists common patterns"
                                   : "did you mean " + near + "?");
  }

  const std::span<const NamedPattern> known_;
  ExpandedGrok result_;
};
}  // namespace

StatusOr<ExpandedGrok> expand_grok(std::string_view pattern, std::span<const NamedPattern> known) {
  GrokExpander expander(known);
  RS_RETURN_IF_ERROR(expander.expand(pattern, 0));
  return expander.take();
}
}  // namespace rs
