#include "sql/bind/reader_options.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/rules.h"
#include "codecs/xlsx/xlsx.h"
#include "format/table/cells.h"
#include "plan/sample/short_rows.h"
#include "plan/sample/spelled_values.h"
#include "sql/bind/file_options.h"
#include "sql/bind/scope.h"

namespace rs::sql {
namespace {
constexpr std::string_view kQuarantineAdvice =
    "remove it, and run with --on-error quarantine:bad.jsonl, which sets bad rows aside";

constexpr ForeignOption kForeignReaderOptions[] = {
    {"ignore_errors", "false", kQuarantineAdvice},
    {"store_rejects", "false", kQuarantineAdvice},
    {"rejects_table", "", kQuarantineAdvice},
    {"strict_mode", "true", "write null_padding = true for rows of another width, or quote = '' for stray quotes"},
    {"normalize_names", "false", "rename the columns with names = ['a', 'b']"},
    {"thousands", "", "write decimal_separator = '.' or ',', which makes the other one a separator of thousands"},
    {"force_not_null", "", "write coalesce(COLUMN, '')"},
    {"allow_quoted_nulls", "true", "remove it; an empty cell is null, with or without quotes"},
    {"auto_type_candidates", "", "write types = {'COLUMN': 'TYPE'}, or all_varchar = true"},
    {"hive_types_autocast", "true", "write hive_types = {'COLUMN': 'VARCHAR'}"},
    {"records", "true", "read each value as text, with FROM 'file:FILE', and write line::json"},
    {"maximum_depth", "", "write columns = {'COLUMN': 'JSON'}"},
    {"map_inference_threshold", "", "write columns = {'COLUMN': 'MAP(VARCHAR, TYPE)'}"},
    {"field_appearance_threshold", "", "write columns = {'COLUMN': 'TYPE'}"},
    {"binary_as_string", "false", "write COLUMN::varchar"},
    {"file_row_number", "false", "number the rows with row_number() OVER (ORDER BY ...)"},
    {"encryption_config", "", "decrypt the file first"},
    {"schema", "", "select and cast the columns in the query"},
    {"empty_as_varchar", "true", "write COLUMN::double; a column without values is text"},
    // These only tune DuckDB, or lift its limits. A line beyond ours is an error that names --max-line.
    {"parallel", "*"},
    {"buffer_size", "*"},
    {"max_line_size", "*"},
    {"maximum_line_size", "*"},
    {"maximum_object_size", "*"},
};

class ReaderTranslation {
 public:
  ReaderTranslation(const TableReference& function, std::string_view script, PlanBuilder* builder)
      : function_(function),
        script_(script),
        builder_(*builder),
        given_(function.options, function.name.text, builder) {}

  ReaderOptions translate(const std::string& format) && {
    if (format == "csv:" || format == "json:") read_text_options();
    if (format == "csv:") read_csv_layout();
    if (format == "csv:") read_csv_values();
    if (format == "json:") read_json_options();
    if (format == "xlsx:") read_sheet_options();
    read_path_options(format == "csv:");
    given_.finish(kForeignReaderOptions);
    return std::move(result_);
  }

 private:
  void set(const char* word, const std::optional<std::string>& value) {
    if (value) result_.words[word] = *value;
  }
  void read_header() {
    if (const std::optional<bool> has_header = given_.flag({"header"})) set("header", *has_header ? "yes" : "none");
  }

  // Takes {'a': 'INT', 'b': DATE}, and also ['INT', 'DATE'] if `may_be_list`.
  std::vector<DeclaredColumn> declarations(FileOptions::Names names, bool may_be_list = false) {
    const Syntax* const tree = given_.tree(names);
    if (tree == nullptr) return {};
    const bool is_struct = tree->text == "struct_pack" && tree->arguments.size() % 2 == 0;
    if (tree->arguments.empty() || (!is_struct && (tree->text != "list_value" || !may_be_list))) {
      given_.refuse("write {'COLUMN': 'TYPE', ...}");
      return {};
    }
    std::vector<DeclaredColumn> declared;
    for (size_t i = is_struct ? 1 : 0; i < tree->arguments.size(); i += is_struct ? 2 : 1) {
      const Syntax &value = tree->arguments[i], &key = tree->arguments[is_struct ? i - 1 : i];
      const StatusOr<DataType> type = parse_type_name(
          value.kind == Syntax::Kind::kLiteral ? value.text : script_.substr(value.begin, value.end - value.begin));
      if (!type.ok())
        builder_.fail(value.begin, "expected a type",
                      "write one such as 'INTEGER', 'DECIMAL(10,2)', 'VARCHAR' or 'DATE'");
      if (is_struct && key.text.empty()) builder_.fail(key.begin, "a column needs a name", "write {'COLUMN': 'TYPE'}");
      declared.push_back({{is_struct ? key.text : "", key.begin}, type.value_or(DataType())});
    }
    return declared;
  }

  // Compression is recognized by the first bytes of a file.
  void read_text_options() {
    given_.choice({"compression"},
                  {{"auto", ""}, {"auto_detect", ""}, {"none", ""}, {"uncompressed", ""}, {"gzip", ""}, {"zstd", ""}},
                  "write 'gzip' or 'zstd', and decompress other files first");
    result_.sets_sample_size = given_.tree({"sample_size"}) != nullptr;
    result_.columns = declarations({"columns"});
    result_.date_format = given_.text({"dateformat", "date_format"});
    result_.time_format = given_.text({"timestampformat", "timestamp_format"});
    detects_ = given_.flag({"auto_detect"}).value_or(true);
    if (!detects_ && result_.columns.empty()) given_.refuse("add columns = {'COLUMN': 'TYPE', ...}");
  }

  void read_csv_layout() {
    if (!detects_)
      result_.words = {
          {"header", "none"}, {"separator", ","}, {"quote", "double"}, {"escape", "none"}, {"comment", "none"}};
    read_header();
    set("separator", delimiter_in(&given_));
    set("quote", given_.choice({"quote"}, {{"\"", "double"}, {"'", "single"}, {"", "none"}}, "write '\"', '''' or ''"));
    const bool has_single_quotes = result_.words.contains("quote") && result_.words["quote"] == "single";
    set("escape",
        given_.choice({"escape"}, {{"\\", "backslash"}, {has_single_quotes ? "'" : "\"", "none"}, {"", "none"}},
                      "write a backslash, or the same character as in `quote`"));
    if (const std::optional<std::string> comment = given_.text({"comment"})) {
      set("comment", comment->empty() ? "none" : *comment);
      if (comment->size() > 1 || !parse_table_options(result_.words).ok())
        given_.refuse("write one of the characters # ; % ! / * - @ $ & ~ that is not the delimiter");
    }
    if (const std::optional<uint64_t> lines = given_.count({"skip"}); lines > 0u) set("skip", absl::StrCat(*lines));
    given_.choice({"new_line"}, {{"\\n", ""}, {"\\r\\n", ""}, {"\\r", ""}}, "write '\\n', '\\r\\n' or '\\r'");
    set("encoding", given_.choice({"encoding"},
                                  {{"utf-8", "utf-8"},
                                   {"utf8", "utf-8"},
                                   {"utf-16", "auto"},
                                   {"latin-1", "latin-1"},
                                   {"latin1", "latin-1"},
                                   {"iso-8859-1", "latin-1"},
                                   {"cp1252", "latin-1"},
                                   {"windows-1252", "latin-1"}},
                                  "write 'utf-8', 'utf-16' or 'latin-1', and convert other files with iconv"));
    result_.may_lack_cells = given_.flag({"null_padding"}).value_or(false);
    if (result_.may_lack_cells) set("ragged", builder_.rules->rejects_ambiguous_rows ? kShortRows : "true");
  }

  void read_csv_values() {
    set("decimal", given_.choice({"decimal_separator"}, {{".", "point"}, {",", "comma"}}, "write '.' or ','"));
    result_.is_all_text = given_.flag({"all_varchar"}).value_or(false);
    result_.names = given_.texts({"names", "column_names"});
    if (!result_.names.empty() && !result_.columns.empty()) given_.refuse("remove it, since `columns` has the names");
    result_.types = declarations({"types", "dtypes", "column_types"}, true);
    result_.nulls = given_.texts({"nullstr", "null"});
    if (!result_.nulls.empty()) set(kSampledNulls, row_of_names(result_.nulls));
    set(kSampledDates, result_.date_format);
    set(kSampledTimes, result_.time_format);
    for (const DeclaredColumn& column : result_.columns) result_.names.push_back(column.name);
  }

  void read_json_options() {
    const std::optional<std::string> records =
        given_.choice({"format"},
                      {{"auto", ""},
                       {"newline_delimited", "lines"},
                       {"nd", "lines"},
                       {"array", "multiline"},
                       {"unstructured", "multiline"}},
                      "write 'auto', 'newline_delimited', 'array' or 'unstructured'");
    if (records != "") set("records", records);
    if ((result_.date_format || result_.time_format) && result_.columns.empty())
      builder_.fail(function_.name.at, "`dateformat` and `timestampformat` need `columns` in " + function_.name.text,
                    "add columns = {'COLUMN': 'DATE', ...}, or write strptime(COLUMN, 'FORMAT')");
  }

  void read_sheet_options() {
    set("sheet", given_.text({"sheet"}));
    read_header();
    if (const std::optional<std::string> range = given_.text({"range"})) {
      set("cells", range);
      if (!sheet_reading(result_.words).ok()) given_.refuse("write a range such as 'B2:D10', 'B2:D' or 'B:D'");
    }
    if (given_.flag({"stop_at_empty"}) == true) set("empty", "stop");
    result_.is_all_text = given_.flag({"all_varchar"}).value_or(false);
  }

  void read_path_options(bool is_csv) {
    if (const std::optional<std::string> name = given_.text({"filename"});
        name && !same_name(*name, "false") && name != "0")
      set("filename", same_name(*name, "true") || name == "1" ? "filename" : *name);
    const std::optional<bool> unites = given_.flag({"union_by_name"});
    const Syntax& paths = function_.arguments[0];
    const bool is_pattern =
        (paths.arguments.empty() ? paths : paths.arguments[0]).text.find_first_of("*?[") != std::string::npos;
    if (unites == false && (paths.arguments.size() > 1 || is_pattern))
      given_.refuse(
          "remove it, and select the columns that you need; those of several files are always matched by name");
    if (unites == true && is_csv) set("unite", "always");
    result_.may_lack_cells |= unites == true;
    if (given_.flag({"hive_partitioning"}) == false) set("directories", "none");
    for (DeclaredColumn& column : declarations({"hive_types"})) result_.types.push_back(std::move(column));
  }

  const TableReference& function_;
  const std::string_view script_;
  PlanBuilder& builder_;
  FileOptions given_;
  ReaderOptions result_;
  bool detects_ = true;
};
}  // namespace

std::string row_of_names(const std::vector<Name>& names) {
  std::string row;
  for (const Name& name : names) put_cell(name.text, {}, &row.append(&name == names.data() ? "" : ","));
  return row;
}

ReaderOptions reader_options(const TableReference& function, const std::string& format, std::string_view script,
                             PlanBuilder* builder) {
  return ReaderTranslation(function, script, builder).translate(format);
}
}  // namespace rs::sql
