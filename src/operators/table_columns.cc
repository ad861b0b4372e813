#include "operators/table_columns.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"
#include "format/table/cells.h"
#include "format/text/json_field.h"
#include "operators/parse_words.h"

namespace rs {
std::string TableColumns::similar_name(const std::string& name) const {
  std::vector<std::string> lower;
  for (const std::string& each : names) lower.push_back(absl::AsciiStrToLower(each));
  const std::vector<std::string_view> views(lower.begin(), lower.end());
  const std::string_view near = nearest(absl::AsciiStrToLower(name), views);
  return near.empty() ? "" : names[std::ranges::find(views, near) - views.begin()];
}

Status TableColumns::no_column(const std::string& name) const {
  const std::string near = similar_name(name);
  std::string next = near.empty() ? "run the source alone with --plan to see how the table is read"
                                  : "did you mean " + names_text({near}) + "?";
  if (is_json) next += "   (json:." + name + " is used without checking)";
  return make_error(ErrorId::kNoColumn, "unknown column `" + name + "`",
                    {{"columns", names_text(names)}, {"next", next}});
}

StatusOr<NamedColumn> TableColumns::find_in_json(std::string name) {
  const bool forced = name.starts_with("json:");
  if (forced) name.erase(0, 5);
  if (name.starts_with('.')) name.erase(0, 1);
  const bool seen = std::ranges::count(names, name) > 0;
  std::optional<JsonPath> path = parse_json_path("." + name);
  const bool indexes = path && std::ranges::any_of(*path, [](const JsonStep& step) { return step.index >= 0; });
  if (!path || (seen && indexes)) {
    path.emplace();
    for (const absl::string_view step : absl::StrSplit(name, '.')) path->push_back({std::string(step)});
  }
  if (!seen && !forced && !indexes && !names.empty()) {
    if (has_all_names || !similar_name(name).empty()) return no_column(name);
    notes.push_back("the first records have no `" + name + "`; they have " + names_text(names));
  }
  return NamedColumn{name, {.path = *std::move(path)}};
}

StatusOr<NamedColumn> TableColumns::find(const std::string& name) {
  if (is_json) return find_in_json(name);
  std::vector<uint32_t> found;
  const bool exact = std::ranges::count(names, name) > 0;
  for (uint32_t i = 0; i < names.size(); ++i)
    if (exact ? names[i] == name : absl::EqualsIgnoreCase(names[i], name)) found.push_back(i + 1);
  if (found.size() > 1)
    return make_error(ErrorId::kNoColumn,
                      absl::StrCat("columns ", found[0], " and ", found[1], " are both named `", name, "`"),
                      {{"next", absl::StrCat("refer to one by its number: csv:", found[0])}});
  uint32_t number = found.empty() ? 0 : found[0];
  const size_t prefix = name.starts_with("csv:") || name.starts_with("tsv:") ? 4 : 0;
  if (found.empty() && !absl::SimpleAtoi(name.substr(prefix), &number)) return no_column(name);
  if (number == 0 || number > names.size()) return no_column(name);
  RS_CHECK(decimals.size() == names.size(), "each column has its decimal mark");
  return NamedColumn{names[number - 1], {number}, decimals[number - 1]};
}

StatusOr<std::vector<NamedColumn>> TableColumns::find_all(VerbWords argv) {
  std::vector<NamedColumn> columns;
  for (const std::string& word : argv.subspan(1)) {
    for (const std::string& name : std::ranges::count(names, word) > 0 ? std::vector{word} : listed_names(word)) {
      StatusOr<NamedColumn> column = find(std::string(without_spaces(name)));
      if (!column.ok()) return column.status();
      columns.push_back(*std::move(column));
    }
  }
  if (columns.empty()) return wrong_use(argv[0], "expected a column name", argv[0] + " amount");
  return columns;
}

FieldSpec TableColumns::field_of(const NamedColumn& column) const {
  if (column.place.number == 0) return {.kind = FieldSpec::Kind::kJson, .path = column.place.path};
  return {.kind = FieldSpec::Kind::kCell, .column = column.place.number, .dialect = dialect, .mark = column.mark};
}

FieldSpec TableColumns::key_of(const std::vector<NamedColumn>& columns) const {
  FieldSpec key{.kind = FieldSpec::Kind::kColumns, .dialect = dialect};
  for (const NamedColumn& column : columns) key.columns.push_back(column.place);
  return key;
}

void TableColumns::become(const std::vector<NamedColumn>& columns, CsvDialect written) {
  RS_CHECK(!columns.empty(), "a stage leaves a column");
  is_json = ragged = false;
  dialect = written;
  names.clear();
  decimals.clear();
  for (const NamedColumn& column : columns) {
    names.push_back(column.name);
    decimals.push_back(column.mark);
  }
}

std::vector<std::string> listed_names(const std::string& word) {
  return absl::StrSplit(word, ',', absl::SkipWhitespace());
}

std::string names_text(const std::vector<std::string>& names) {
  constexpr size_t kMostNames = 30, kMostBytes = 60;
  std::string text;
  for (size_t i = 0; i < std::min(names.size(), kMostNames); ++i)
    absl::StrAppend(&text, i > 0 ? ", " : "",
                    names[i].empty() ? "(no name)" : absl::Utf8SafeCHexEscape(names[i].substr(0, kMostBytes)));
  return names.size() > kMostNames ? absl::StrCat(text, " and ", names.size() - kMostNames, " more") : text;
}
}  // namespace rs
