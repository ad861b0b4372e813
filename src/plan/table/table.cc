#include "plan/table/table.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"
#include "format/table/cells.h"

namespace rs {
namespace {
template <class Value>
using Named = std::pair<const char*, Value>;

constexpr Named<char> kSeparatorNames[] = {{"comma", ','}, {"semicolon", ';'}, {"tab", '\t'}, {"pipe", '|'},
                                           {"colon", ':'}, {",", ','},         {";", ';'},    {"\t", '\t'},
                                           {"\\t", '\t'},  {"|", '|'},         {":", ':'}};
constexpr Named<char> kQuoteNames[] = {{"double", '"'}, {"single", '\''}, {"none", '\0'}};
constexpr Named<DecimalMark> kMarkNames[] = {{"point", DecimalMark::kPoint}, {"comma", DecimalMark::kComma},
                                             {"auto", DecimalMark::kAuto},   {"plain", DecimalMark::kPlain},
                                             {".", DecimalMark::kPoint},     {",", DecimalMark::kComma}};
constexpr Named<Encoding> kEncodingNames[] = {{"auto", Encoding::kAuto},
                                              {"utf-8", Encoding::kUtf8},
                                              {"windows-1252", Encoding::kWindows1252},
                                              {"latin-1", Encoding::kWindows1252},
                                              {"latin1", Encoding::kWindows1252},
                                              {"cp1252", Encoding::kWindows1252},
                                              {"iso-8859-1", Encoding::kWindows1252},
                                              {"utf8", Encoding::kUtf8}};
constexpr Named<bool> kTruthNames[] = {{"true", true}, {"false", false}};
constexpr Named<bool> kFormulaNames[] = {{"escape", true}, {"keep", false}};

template <class Value, size_t N>
bool choose(const Named<Value> (&choices)[N], const std::string& word, Value* value) {
  const std::string lower = absl::AsciiStrToLower(word);
  const auto* found = std::ranges::find_if(choices, [&](const auto& choice) { return lower == choice.first; });
  if (found != choices + N) *value = found->second;
  return found != choices + N;
}

template <class Value, size_t N>
std::string name_in(const Named<Value> (&choices)[N], Value value) {
  const auto* found = std::ranges::find(choices, value, &Named<Value>::second);
  RS_CHECK(found != choices + N, "each value has a name");
  return found->first;
}

// Returns what the option takes if `value` is none of that, else nothing.
std::string read_option(const std::string& name, const std::string& value, TableOptions* to) {
  const auto unless = [](bool good, const char* takes) { return good ? "" : takes; };
  if (name == "separator")
    return unless(choose(kSeparatorNames, value, &to->separator.emplace()), "comma, semicolon, tab, pipe or colon");
  if (name == "quote") return unless(choose(kQuoteNames, value, &to->quote.emplace()), "double, single or none");
  if (name == "encoding")
    return unless(
        choose(kEncodingNames, value, &to->encoding),
        "utf-8, windows-1252 or latin-1; UTF-16 is detected by its byte-order mark, and iconv converts others");
  if (name == "ragged") return unless(choose(kTruthNames, value, &to->ragged), "true or false");
  if (name == "formulas") return unless(choose(kFormulaNames, value, &to->guards_formulas), "escape or keep");
  if (name == "header") {
    to->header = 0;
    return unless(value == "none" || (absl::SimpleAtoi(value, &*to->header) && to->header > 0u),
                  "a line number, starting at 1, or none");
  }
  if (name == "columns") {
    to->columns = split_cells(value, {});
    return unless(!value.empty() && !to->columns.empty(), "comma-separated names");
  }
  RS_CHECK(name == "decimal" || name == "offset", "the options that remain are lists");
  const std::vector<std::string> list = absl::StrSplit(value == "," ? "comma" : value, ',');
  for (const std::string& item : list) {
    if (name == "decimal" && !choose(kMarkNames, item, &to->decimals.emplace_back())) return "point or comma";
    if (name == "offset" && !absl::SimpleAtoi(item, &to->offsets.emplace_back())) return "a byte offset for each file";
  }
  return "";
}
}  // namespace

std::span<const std::string_view> table_option_names(bool of_sink) {
  static constexpr std::string_view kOfSource[] = {"separator", "decimal", "header", "columns",
                                                   "encoding",  "quote",   "ragged", "offset"};
  static constexpr std::string_view kOfSink[] = {"separator", "formulas"};
  if (of_sink) return kOfSink;
  return kOfSource;
}

StatusOr<TableOptions> parse_table_options(const TableWords& words, bool of_sink) {
  const std::span<const std::string_view> known = table_option_names(of_sink);
  TableOptions options;
  for (const auto& [name, value] : words) {
    if (std::ranges::count(known, name) == 0) {
      const std::string near(nearest(name, known));
      const std::string all = absl::StrJoin(known, ", ", absl::StreamFormatter());
      return make_error(ErrorId::kBadValue, "csv: has no option `" + name + "` here",
                        {{"next", near.empty() ? "its options are " + all : "did you mean " + near + "?"}});
    }
    if (const std::string takes = read_option(name, value, &options); !takes.empty())
      return make_error(ErrorId::kBadValue, "`" + value + "` is not a valid value for " + name + "=",
                        {{"next", "use " + takes}});
  }
  return options;
}

TableWords words_of(const SourceTable& table) {
  if (table.format != TableFormat::kCsv) return {};
  const auto column = [](std::string* out, const std::string& name) { put_cell(name, {}, out); };
  const auto mark = [](std::string* out, DecimalMark each) { *out += name_in(kMarkNames, each); };
  const auto offset = [](std::string* out, const RecordLayout& file) { *out += std::to_string(file.offset); };
  return {{"separator", separator_name(table.dialect.separator)},
          {"quote", name_in(kQuoteNames, table.dialect.quote)},
          {"encoding", name_in(kEncodingNames, table.encoding)},
          {"ragged", name_in(kTruthNames, table.ragged)},
          {"header", table.has_header ? "1" : "none"},
          {"columns", absl::StrJoin(table.names, ",", column)},
          {"decimal", absl::StrJoin(table.decimals, ",", mark)},
          {"offset", absl::StrJoin(table.files, ",", offset)}};
}

StatusOr<SourceTable> table_of(TableFormat format, const TableWords& words) {
  if (format == TableFormat::kJson) return SourceTable{.format = format, .has_all_names = false};
  const StatusOr<TableOptions> options = parse_table_options(words);
  if (!options.ok()) return options.status();
  if (!options->separator || options->columns.empty() || options->offsets.empty())
    return make_error(ErrorId::kBadSource,
                      "a node does not inspect a table, so separator=, columns= and offset= are required",
                      {{"next", "use rainstorm submit, which detects them"}});
  SourceTable table{.dialect = {*options->separator, options->quote.value_or('"')},
                    .encoding = options->encoding,
                    .ragged = options->ragged,
                    .has_header = options->header > 0u,
                    .names = options->columns,
                    .decimals = options->decimals};
  table.decimals.resize(table.names.size(), options->decimals.size() == 1 ? options->decimals[0] : DecimalMark::kAuto);
  for (const uint64_t offset : options->offsets) table.files.push_back({.offset = offset});
  return table;
}
}  // namespace rs
