#include "plan/sample/table.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"
#include "format/data_type.h"
#include "format/table/cells.h"
#include "format/table/directory_columns.h"
#include "plan/sample/short_rows.h"
#include "plan/sample/spelled_values.h"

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
constexpr Named<bool> kEscapeNames[] = {{"backslash", true}, {"none", false}, {"\\", true}};
constexpr Named<bool> kRecordNames[] = {{"multiline", true}, {"lines", false}};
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

// The options that only words_of() and SQL write. Messages do not offer them.
constexpr std::string_view kWrittenCsvOptions[] = {"order",   "preamble",    "fields",      "notes",
                                                   "sampled", kSampledNulls, kSampledDates, kSampledTimes},
                           kWrittenJsonOptions[] = {"columns", "glued",   "schema", "complete",
                                                    "notes",   "sampled", "unique", "reading"};

bool read_comment(const std::string& value, TableOptions* to) {
  to->syntax.guessed_comment = value == "auto";
  if (value == "auto") return true;
  to->comment = value == "none" ? '\0' : value[0];
  return value == "none" || (value.size() == 1 && std::string_view("#;%!/*-@$&~").find(value[0]) != value.npos);
}

// Files are separated by commas, and the positions of one file by points. An x stands for kAbsentColumn.
bool read_orders(const std::string& value, std::vector<std::vector<uint32_t>>* orders) {
  for (const absl::string_view file : absl::StrSplit(value, ',')) {
    std::vector<uint32_t>& order = orders->emplace_back();
    for (const absl::string_view position : absl::StrSplit(file, '.', absl::SkipEmpty())) {
      order.push_back(kAbsentColumn);
      if (position != "x" && !absl::SimpleAtoi(position, &order.back())) return false;
    }
  }
  return true;
}

bool read_directories(const std::string& value, TableOptions* to) {
  to->ignores_directories = value == "none";
  if (!to->ignores_directories) to->syntax.directories = value;
  if (to->ignores_directories || value == kAnyDirectories) return true;
  const DataType columns = parse_schema(value).value_or(DataType());
  return !columns.children.empty() && std::ranges::all_of(columns.children, [](const DataType& column) {
    using Kind = DataType::Kind;
    return column.kind == Kind::kInt64 || column.kind == Kind::kDate || column.kind == Kind::kText ||
           is_file_name_column(column);
  });
}

std::string cells_text(const std::vector<std::string>& cells) {
  return absl::StrJoin(cells, ",", [](std::string* out, const std::string& cell) { put_cell(cell, {}, out); });
}

// TableOptions lacks these, so whoever needs one reads its word. The result is that of read_option().
const char* check_word_option(const std::string& name, const std::string& value) {
  if (uint32_t lines = 0; name == "skip" && !absl::SimpleAtoi(value, &lines)) return "a number of lines";
  if (name == "limits" && value != "none") return "none";
  if (name == "unite" && value != "always") return "always";
  return name == "filename" && value.empty() ? "the name of a new column" : "";
}

// Returns what the option takes if `value` is none of that, else nothing.
std::string read_option(const std::string& name, const std::string& value, TableOptions* to) {
  const auto unless = [](bool good, const char* takes) { return good ? "" : takes; };
  if (name == "separator") {
    to->syntax.spaces = value == "space" || value == " ";
    return unless(choose(kSeparatorNames, to->syntax.spaces ? "tab" : value, &to->separator.emplace()),
                  "comma, semicolon, tab, pipe or colon; a source also takes space");
  }
  if (name == "fields") return unless(choose(kTruthNames, value, &to->syntax.has_fields), "true or false");
  if (name == "quote") return unless(choose(kQuoteNames, value, &to->quote.emplace()), "double, single or none");
  if (name == "encoding")
    return unless(
        choose(kEncodingNames, value, &to->encoding),
        "utf-8, windows-1252 or latin-1; UTF-16 is detected by its byte-order mark, and iconv converts others");
  if (name == "ragged")
    return unless(choose(kTruthNames, value == kShortRows ? "true" : value, &to->ragged), "true, false or short");
  if (name == "formulas") return unless(choose(kFormulaNames, value, &to->guards_formulas), "escape or keep");
  if (name == "keys") return unless(value == "all" || value == "sample", "all or sample");
  if (name == "escape") return unless(choose(kEscapeNames, value, &to->backslashes.emplace()), "backslash or none");
  if (name == "comment") return unless(read_comment(value, to), "none, or one of the characters # ; % ! / * - @ $ & ~");
  if (name == "glued") return unless(choose(kTruthNames, value, &to->syntax.glued), "true or false");
  if (name == "sampled") return unless(parse_schema(value).ok(), "the types of a sample");
  if (name == "notes") return "";  // The warnings of a node that has sampled the table for `submit`, one in each line.
  if (name == "complete") return unless(choose(kTruthNames, value, &to->has_all_names), "true or false");
  if (name == "records") return unless(choose(kRecordNames, value, &to->multiline.emplace()), "multiline or lines");
  if (name == "directories")
    return unless(read_directories(value, to), "none, or columns of these types: day:date,hour:bigint,zip:text");
  if (name == "order") return unless(read_orders(value, &to->syntax.orders), "the positions of each file's columns");
  if (name == "markdown") return unless(value.find_first_not_of("lr") == value.npos, "l or r for each column");
  if (name == "types") return unless(parse_schema(value).ok(), "the types of a parquet: sink");
  if (name == "schema" || name == "reading") {
    (name == "schema" ? to->schema : to->reading) = value;
    return "";
  }
  if (name == "unique") {
    to->unique = split_cells(value, {});
    return "";
  }
  if (name == "preamble") {
    to->syntax.skipped = split_cells(value, {});
    return "";
  }
  if (name == "header") {
    if (value == "yes") return "";
    to->header = 0;
    return unless(value == "none" || (absl::SimpleAtoi(value, &*to->header) && to->header > 0u),
                  "a line number, starting at 1, yes or none");
  }
  if (name == "columns") {
    to->columns = split_cells(value, {});
    return unless(!value.empty() && !to->columns.empty(), "comma-separated names");
  }
  if (name != "decimal" && name != "offset") return check_word_option(name, value);
  const std::vector<std::string> list = absl::StrSplit(value == "," ? "comma" : value, ',');
  for (const std::string& item : list) {
    if (name == "decimal" && !choose(kMarkNames, item, &to->decimals.emplace_back())) return "point or comma";
    if (name == "offset" && !absl::SimpleAtoi(item, &to->offsets.emplace_back())) return "a byte offset for each file";
  }
  return "";
}
}  // namespace

std::span<const std::string_view> table_option_names(bool of_sink, TableFormat format) {
  static constexpr std::string_view kOfSource[] = {
      "separator", "decimal", "header",   "columns", "encoding",    "quote",    "ragged", "offset",
      "comment",   "escape",  "formulas", "records", "directories", "filename", "skip",   "unite"};
  static constexpr std::string_view kOfSink[] = {"partitions", "overwrite", "separator", "formulas", "keys", "header"},
                                    kOfJson[] = {"comment", "records", "directories", "filename"};
  if (of_sink) return std::span(kOfSink).first(format == TableFormat::kJson ? 2 : std::size(kOfSink));
  if (format == TableFormat::kJson) return kOfJson;
  return kOfSource;
}

bool is_released_option(std::string_view name) {
  return name != "comment" && name != "escape" && name != "formulas" && name != "records" && name != "directories" &&
         name != "filename" && name != "skip" && name != "unite" && std::ranges::count(kWrittenCsvOptions, name) == 0;
}

StatusOr<TableOptions> parse_table_options(const TableWords& words, bool of_sink, TableFormat format) {
  const std::span<const std::string_view> known = table_option_names(of_sink, format);
  const bool is_json = format == TableFormat::kJson;
  TableOptions options;
  for (const auto& [name, value] : words) {
    // With `submit`, the command converts JSON to Parquet, and the job on the cluster checks the types. With
    // limits=none, the rows are only shown, so they may have values that Parquet lacks. COPY writes markdown=.
    const bool is_written = of_sink ? (is_json ? name == "types" || name == "limits" : name == "markdown")
                                    : (is_json ? std::ranges::count(kWrittenJsonOptions, name)
                                               : std::ranges::count(kWrittenCsvOptions, name)) > 0;
    if (std::ranges::count(known, name) == 0 && !is_written) {
      const std::string near(nearest(name, known));
      const std::string all = "its options are " + absl::StrJoin(known, ", ", absl::StreamFormatter());
      return make_error(ErrorId::kBadValue,
                        (is_json ? "json: has no option `" : "csv: has no option `") + name + "` here",
                        {{"next", near.empty() ? all : "did you mean " + near + "?"}});
    }
    if (const std::string takes = read_option(name, value, &options); !takes.empty())
      return make_error(ErrorId::kBadValue, "`" + value + "` is not a valid value for " + name + "=",
                        {{"next", "use " + takes}});
  }
  if (options.syntax.spaces) {
    if (of_sink || options.quote.value_or('\0') != '\0' || options.backslashes.value_or(false))
      return make_error(ErrorId::kBadValue, "separator=space is only for sources, and takes neither quote= nor escape=",
                        {{"next", of_sink ? "use separator=tab" : "omit those options"}});
    options.quote = '\0';
    options.backslashes = false;
  }
  if (options.comment && options.comment == options.separator)
    return make_error(ErrorId::kBadValue, "comment= and separator= name the same character",
                      {{"next", "omit comment="}});
  options.syntax.comment = options.comment.value_or(options.syntax.guessed_comment ? '#' : '\0');
  options.syntax.backslashes = options.backslashes.value_or(false);
  return options;
}

TableWords words_of(const SourceTable& table) {
  const RowSyntax& syntax = table.syntax;
  TableWords words;
  if (!table.names.empty())
    words["columns"] = table.names == std::vector<std::string>{""} ? "\"\"" : cells_text(table.names);
  if (syntax.comment != '\0') words["comment"] = syntax.guessed_comment ? "auto" : std::string(1, syntax.comment);
  if (syntax.glued) words["glued"] = "true";
  if (!table.schema.empty()) words["schema"] = table.schema;
  if (!table.sampled_types.children.empty()) words["sampled"] = schema_text(table.sampled_types);
  if (!table.reading.empty()) words["reading"] = table.reading;
  if (!table.unique.empty()) words["unique"] = cells_text(table.unique);
  if (!syntax.directories.empty()) words["directories"] = syntax.directories;
  if (table.multiline) words["records"] = name_in(kRecordNames, *table.multiline);
  if (table.format != TableFormat::kCsv) return words;
  const auto mark = [](std::string* out, DecimalMark each) { *out += name_in(kMarkNames, each); };
  const auto offset = [](std::string* out, const RecordLayout& file) { *out += std::to_string(file.offset); };
  const auto position = [](std::string* out, uint32_t at) { *out += at == kAbsentColumn ? "x" : std::to_string(at); };
  const auto order = [&](std::string* out, const std::vector<uint32_t>& file) {
    *out += absl::StrJoin(file, ".", position);
  };
  if (syntax.backslashes) words["escape"] = "backslash";
  if (!table.guards_formulas) words["formulas"] = "keep";
  if (!syntax.orders.empty()) words["order"] = absl::StrJoin(syntax.orders, ",", order);
  if (!syntax.skipped.empty()) words["preamble"] = cells_text(syntax.skipped);
  RS_CHECK(!syntax.spaces || table.dialect.separator == '\t', "stages see tabs in place of spaces");
  if (syntax.has_fields) words["fields"] = "true";
  words["separator"] = syntax.spaces ? "space" : separator_name(table.dialect.separator);
  words["quote"] = name_in(kQuoteNames, table.dialect.quote);
  words["encoding"] = name_in(kEncodingNames, table.encoding);
  words["ragged"] = table.ragged && table.has_all_names ? kShortRows : name_in(kTruthNames, table.ragged);
  words["header"] = table.has_header ? "1" : "none";
  words["decimal"] = absl::StrJoin(table.decimals, ",", mark);
  words["offset"] = absl::StrJoin(table.files, ",", offset);
  return words;
}

StatusOr<SourceTable> table_of(TableFormat format, const TableWords& words) {
  RS_ASSIGN_OR_RETURN(options, parse_table_options(words, false, format));
  RS_ASSIGN_OR_RETURN(sampled, parse_schema(words.contains("sampled") ? words.at("sampled") : ""));
  if (format == TableFormat::kJson)
    return SourceTable{.format = format,
                       .names = options.columns,
                       .has_all_names = options.has_all_names,
                       .syntax = options.syntax,
                       .schema = options.schema,
                       .multiline = options.multiline,
                       .unique = options.unique,
                       .reading = options.reading,
                       .sampled_types = sampled};
  if (!options.separator || options.columns.empty() || options.offsets.empty())
    return make_error(ErrorId::kBadSource,
                      "a node does not inspect a table, so separator=, columns= and offset= are required",
                      {{"next", "use rainstorm submit, which detects them"}});
  const StatusOr<DataType> directories = parse_schema(options.syntax.directories);
  if (!directories.ok() || directories->children.size() >= options.columns.size())
    return make_error(ErrorId::kBadValue, "columns= does not end with the columns of directories=",
                      {{"next", "use rainstorm submit, which detects them"}});
  for (const std::vector<uint32_t>& order : options.syntax.orders) {
    if (!order.empty() && order.size() + directories->children.size() != options.columns.size())
      return make_error(ErrorId::kBadValue, "order= does not have a position for each column",
                        {{"next", "use rainstorm submit, which detects it"}});
  }
  SourceTable table{.dialect = {*options.separator, options.quote.value_or('"')},
                    .encoding = options.encoding,
                    .ragged = options.ragged,
                    .has_header = options.header > 0u,
                    .names = options.columns,
                    .has_all_names = !options.ragged || has_only_short_rows(words),
                    .decimals = options.decimals,
                    .syntax = options.syntax,
                    .guards_formulas = options.guards_formulas,
                    .multiline = options.multiline};
  table.sampled_types = std::move(sampled);
  table.decimals.resize(table.names.size(), options.decimals.size() == 1 ? options.decimals[0] : DecimalMark::kAuto);
  for (const uint64_t offset : options.offsets) table.files.push_back({.offset = offset});
  return table;
}

StatusOr<SourceTable> recorded_table(TableFormat format, const TableWords& words, size_t files) {
  StatusOr<SourceTable> table = table_of(format, words);
  if (table.ok() && format == TableFormat::kJson) table->files.resize(files);
  return table;
}
}  // namespace rs
