#include "operators/planning/parse_verb.h"

#include <algorithm>
#include <array>
#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "base/suggest.h"
#include "format/table/cells.h"
#include "operators/planning/grok.h"
#include "rows/expr/caret.h"

namespace rs {
namespace {
constexpr std::string_view kBlanks = " \t\n";
constexpr std::array<std::string_view, 8> kFormatNames = {"json", "logfmt", "combined", "syslog",
                                                          "csv",  "tsv",    "regex",    "grok"};
constexpr const char* kFormatAdvice =
    "the formats are json, logfmt, combined, syslog, csv A,B, tsv A,B, regex RE and grok PATTERN";

// The parts of the arguments, as views into them.
struct ParseWords {
  std::string_view format, details, from;
  bool has_pattern() const { return format == "regex" || format == "grok"; }
};

std::string_view trimmed(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

// The size of the quoted text at the beginning of `text`, with its quotes, or 0 if there is none.
size_t quoted_size(std::string_view text) {
  if (!text.starts_with('"') && !text.starts_with('\'')) return 0;
  for (size_t at = 1; at < text.size(); ++at) {
    if (text[at] == text[0]) return at + 1;
    if (text[at] == '\\' && text[0] == '"') ++at;
  }
  return 0;
}

// In a pattern without quotes, `from` is the keyword only if one word follows it.
ParseWords split_parse_words(std::string_view arguments) {
  arguments = trimmed(arguments);
  ParseWords words{.format = arguments.substr(0, arguments.find_first_of(kBlanks))};
  const std::string_view rest = arguments.substr(words.format.size());
  words.details = trimmed(rest);
  words.from = rest.substr(rest.size());
  const size_t quoted = quoted_size(words.details);
  const size_t at = rest.rfind(" from ");
  if (at == std::string_view::npos || (quoted > 0 && rest.data() + at < words.details.data() + quoted)) return words;
  const std::string_view from = trimmed(rest.substr(at + 6));
  const bool is_bare_pattern = words.has_pattern() && quoted == 0;
  if (is_bare_pattern && (from.find_first_of(" \\(") != std::string_view::npos || trimmed(rest.substr(0, at)).empty()))
    return words;
  words.details = trimmed(rest.substr(0, at));
  words.from = from;
  return words;
}

// The type is inferred, because a log may have a word in place of a number, and a later stage may edit its lines.
DeclaredType parsed_type(DataType::Kind kind, DataType::Collation collation = DataType::Collation::kBytes) {
  if (kind == DataType::Kind::kAny) return nullptr;
  return std::make_shared<const DataType>(DataType{.kind = kind, .is_inferred = true, .collation = collation});
}

// The `extra` of an access log can be anything, and the time of syslog may lack its year.
DeclaredType type_in_log(const rows::InputFormat& format, const std::string& name) {
  using enum DataType::Kind;
  if (name == "status" || name == "bytes" || name == "pid" || name == "priority") return parsed_type(kInt64);
  if (name == "time") return parsed_type(format.is_syslog() ? kAny : kTimestampUtc);
  if (name == "client") return parsed_type(kText, DataType::Collation::kVersions);
  return parsed_type(name == "extra" ? kAny : kText);
}

class ParsePlanner {
 public:
  explicit ParsePlanner(std::string_view arguments) : arguments_(arguments), words_(split_parse_words(arguments)) {}

  Status plan(RowBuilder* rows) {
    RS_RETURN_IF_ERROR(read_format());
    if (format_.is_syslog() && rows->rules->reads_spaced_syslog) format_.kind = rows::InputFormat::Kind::kSpacedSyslog;
    for (RowColumn& column : columns_)
      if (!rows->rules->types_parsed_columns) column.declared = nullptr;
    if (words_.from.empty()) {
      rows->parse_line(format_, std::move(columns_));
      return Ok();
    }
    const std::string text = StageWord{words_.from, offset_of(words_.from)}.at_its_offset();
    RS_ASSIGN_OR_RETURN(tree, rows::parse_expression(text));
    RS_ASSIGN_OR_RETURN(from, rows->compile_item({.value = std::move(tree)}, text));
    rows->parse_column(from, format_, std::move(columns_));
    return Ok();
  }

 private:
  size_t offset_of(std::string_view part) const {
    RS_CHECK(part.data() >= arguments_.data() && part.data() <= arguments_.data() + arguments_.size(),
             "the part lies in the arguments");
    return static_cast<size_t>(part.data() - arguments_.data());
  }
  Status fail(std::string_view at, const std::string& message, const std::string& next) const {
    return rows::with_offset(make_error(ErrorId::kVerbUse, "`parse`: " + message, {{"next", next}}), offset_of(at));
  }

  Status read_format() {
    using enum rows::InputFormat::Kind;
    const std::string name(words_.format);
    if (name == "csv" || name == "tsv") return read_csv();
    if (name == "regex") return read_regex();
    if (name == "grok") return read_grok();
    if (std::ranges::count(kFormatNames, name) == 0) {
      const std::string near(nearest(name, kFormatNames));
      return fail(words_.format, "unknown format `" + name + "`",
                  near.empty() ? kFormatAdvice : "did you mean " + near + "?");
    }
    if (!words_.details.empty())
      return fail(words_.details, "unexpected text after the format",
                  "parse " + name + ", or parse " + name + " from COLUMN");
    format_.kind = name == "json" ? kJson : name == "logfmt" ? kLogfmt : name == "combined" ? kCombined : kSyslog;
    if (!format_.is_open()) RS_RETURN_IF_ERROR(name_columns());
    for (RowColumn& column : columns_) column.declared = type_in_log(format_, column.name);
    return Ok();
  }

  Status name_columns() {
    const StatusOr<std::vector<std::string>> names = rows::column_names(format_);
    if (!names.ok()) return rows::with_offset(names.status(), offset_of(words_.details));
    for (const std::string& name : *names) columns_.push_back({.name = name});
    return Ok();
  }

  StatusOr<std::string_view> read_pattern(const char* example) const {
    std::string_view pattern = words_.details;
    if (const size_t quoted = quoted_size(pattern); quoted > 0) {
      if (quoted < pattern.size())
        return fail(trimmed(pattern.substr(quoted)), "unexpected text after the pattern",
                    "put the whole pattern in double quotes, and write \\\" for a quote within it");
      pattern = pattern.substr(1, quoted - 2);
    }
    if (pattern.empty()) return fail(words_.format, "expected a pattern", example);
    return pattern;
  }

  // The groups that the pattern has itself are columns too.
  Status read_grok() {
    const char* const example = R"x(parse grok "%{IP:client} %{WORD:method}")x";
    RS_ASSIGN_OR_RETURN(pattern, read_pattern(example));
    const StatusOr<ExpandedGrok> grok = expand_grok(pattern);
    if (const std::optional<rows::PlacedError> error = grok.ok() ? std::nullopt : rows::placed_error(grok.status()))
      return rows::with_offset(make_error(error->id, error->message, {{"next", error->next}}),
                               offset_of(pattern) + error->offset);
    RS_CHECK(grok.ok(), "each error of the expander has an offset");
    if (grok->columns.empty() && pattern.find("(?") == std::string_view::npos)
      return fail(words_.details, "the pattern names no column", example);
    format_ = {.kind = rows::InputFormat::Kind::kRegex, .pattern = grok->regex};
    RS_RETURN_IF_ERROR(name_columns());
    for (RowColumn& column : columns_) {
      size_t number = 0;
      if (column.name.starts_with(kGrokGroup) && absl::SimpleAtoi(column.name.substr(kGrokGroup.size()), &number) &&
          number < grok->columns.size())
        column = {.name = grok->columns[number], .declared = parsed_type(grok->types[number])};
    }
    for (const std::string& name : grok->columns)
      if (std::ranges::count(columns_, name, &RowColumn::name) > 1)
        return fail(words_.details, "the pattern has two columns named `" + name + "`", "give each a name of its own");
    return Ok();
  }

  Status read_regex() {
    const char* const example = R"x(parse regex "user=(?<user>\w+)")x";
    RS_ASSIGN_OR_RETURN(pattern, read_pattern(example));
    format_ = {.kind = rows::InputFormat::Kind::kRegex, .pattern = std::string(pattern)};
    RS_RETURN_IF_ERROR(name_columns());
    return columns_.empty() ? fail(words_.details, "the pattern has no named group", example) : Ok();
  }

  Status read_csv() {
    format_.kind = rows::InputFormat::Kind::kCsv;
    if (words_.format == "tsv") format_.dialect = kUnquotedTabs;
    const std::string example = "parse " + std::string(words_.format) + " time,level,message";
    if (words_.details.empty()) return fail(words_.format, "expected the names of the columns", example);
    std::set<std::string> seen;
    for (const std::string& name : split_cells(words_.details, {})) {
      if (name.empty() || !seen.insert(name).second)
        return fail(words_.details, "each column needs a name of its own", example);
      if (name.find('=') != std::string::npos)
        return fail(words_.details, "options are not supported here", "read the input with csv:, which has options");
      columns_.push_back({.name = name});
    }
    if (columns_.empty()) return fail(words_.details, "a quote in the names is not closed", example);
    format_.width = static_cast<uint32_t>(columns_.size());
    return Ok();
  }

  const std::string_view arguments_;
  const ParseWords words_;
  rows::InputFormat format_;
  std::vector<RowColumn> columns_;
};
}  // namespace

StatusOr<PlannedVerb> plan_parse(const VerbCall& call, RowBuilder* rows) {
  if (trimmed(call.arguments).empty())
    return make_error(ErrorId::kVerbUse, "`parse`: expected a format", {{"next", kFormatAdvice}});
  if (call.arguments.size() > rows::kMaxExpressionBytes)
    return make_error(ErrorId::kVerbUse, absl::StrCat("`parse`: the limit is ", rows::kMaxExpressionBytes, " bytes"),
                      {{"next", "parse the line in several stages with `from COLUMN`"}});
  RS_RETURN_IF_ERROR(ParsePlanner(call.arguments).plan(rows));
  return PlannedVerb();
}

std::string with_quoted_pattern(std::string_view arguments) {
  const ParseWords words = split_parse_words(arguments);
  if (!words.has_pattern() || words.details.empty() || quoted_size(words.details) == words.details.size())
    return std::string(arguments);
  std::string text = std::string(words.format) + " \"";
  bool escaped = false;
  for (const char c : words.details) {
    if (c == '"' && !escaped) text += '\\';
    text += c;
    escaped = c == '\\' && !escaped;
  }
  text += '"';
  return words.from.empty() ? text : text + " from " + std::string(words.from);
}
}  // namespace rs
