// read_csv() and its kin: a source, and a projection for the options that concern its columns.
#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/rules.h"
#include "plan/sample/recognize.h"
#include "sql/bind/binder.h"
#include "sql/bind/casts.h"
#include "sql/bind/file_options.h"
#include "sql/bind/functions.h"
#include "sql/bind/reader_options.h"

namespace rs::sql {
namespace {
struct ReadColumn {
  std::string name;
  Expr value;
  std::optional<DataType> declared = {};
};

class ReaderProjection {
 public:
  ReaderProjection(const ReaderOptions& options, const Source& source, uint32_t at, PlanBuilder* builder)
      : options_(options), source_(source), at_(at), builder_(*builder) {}

  Table project(const Table& table, const std::vector<NamedColumn>& shown) {
    for (const NamedColumn& column : shown) columns_.push_back({column.name(), column.value});
    in_files_ = columns_.size() - std::min(columns_.size(), source_.path_columns);
    if (source_.has_records && !options_.columns.empty())
      choose_members(table);
    else
      rename();
    for (size_t i = 0; i < options_.types.size(); ++i) declare(options_.types[i], i);
    // A wrong format is reported even if it leaves no column to be converted.
    for (const std::optional<std::string>& format : {options_.date_format, options_.time_format})
      if (format) bind_function("strptime", {column_expr(0, types::kText), text_expr(*format)}, at_, &builder_);
    Table result;
    std::vector<Output> outputs;
    for (size_t i = 0; i < columns_.size() && !builder_.failed(); ++i) {
      const ReadColumn& column = columns_[i];
      const Expr value = i < in_files_     ? value_in_file(column)
                         : column.declared ? declared_as(column.value, *column.declared)
                                           : column.value;
      result.columns.push_back({"", {column.name}, builder_.define(value, &outputs, column.name)});
    }
    result.relation = builder_.project(table.relation, std::move(outputs));
    return result;
  }

 private:
  // JSON is matched by name, and a member that no record has is null.
  void choose_members(const Table& table) {
    std::vector<ReadColumn> chosen;
    for (const DeclaredColumn& wanted : options_.columns) {
      const auto found = std::ranges::find(table.columns, std::vector{wanted.name.text}, &NamedColumn::path);
      chosen.push_back({wanted.name.text, found != table.columns.end() ? found->value : Expr(), wanted.type});
    }
    std::ranges::copy(std::span(columns_).subspan(in_files_), std::back_inserter(chosen));
    in_files_ = options_.columns.size();
    columns_ = std::move(chosen);
  }

  // CSV is matched by position. Without a header, its columns are named as DuckDB names them.
  void rename() {
    const std::vector<Name>& names = options_.names;
    if (names.size() > in_files_ || (!options_.columns.empty() && names.size() < in_files_))
      return builder_.fail(names[0].at,
                           absl::StrCat("the file has ", in_files_, " columns, but there are ", names.size(), " names"),
                           "name each column once, and check `delim`");
    const size_t digits = absl::StrCat(in_files_ - 1).size();
    for (size_t i = 0; i < in_files_; ++i) {
      const std::string number = absl::StrCat(i);
      if (source_.has_numbered_columns) columns_[i].name = "column" + std::string(digits - number.size(), '0') + number;
      if (i < names.size()) columns_[i].name = names[i].text;
      if (i < options_.columns.size()) columns_[i].declared = options_.columns[i].type;
    }
  }

  void declare(const DeclaredColumn& type, size_t position) {
    const auto has_name = [&type](const ReadColumn& column) { return same_name(column.name, type.name.text); };
    if (!type.name.text.empty())
      position = static_cast<size_t>(std::ranges::find_if(columns_, has_name) - columns_.begin());
    if (position < (type.name.text.empty() ? in_files_ : columns_.size())) {
      columns_[position].declared = type.type;
      return;
    }
    std::string names;
    for (const ReadColumn& column : columns_) absl::StrAppend(&names, names.empty() ? "" : ", ", column.name);
    builder_.fail(
        type.name.at,
        type.name.text.empty() ? "there are more types than columns" : "there is no column `" + type.name.text + "`",
        "the columns are " + names);
  }

  Expr declared_as(Expr value, const DataType& type) const {
    const Syntax cast{.text = "cast_to", .at = at_, .target = std::make_shared<const DataType>(type)};
    return bind_cast(cast, {std::move(value)}, true, &builder_);
  }

  Expr value_in_file(ReadColumn column) const {
    // See SpelledValues::type_of().
    const bool has_format = source_.has_cells && column.value.type.is_final();
    if (!column.declared && options_.is_all_text) column.declared = types::kText;
    if (!column.declared && has_format) column.declared = DataType{column.value.type.kind};
    // The scan would give such a cell the spelling of its sampled type.
    if (source_.has_cells && column.declared && column.value.is_column())
      column.value.type = builder_.facts(column.value.column).type = types::kAny;
    Expr value = column.value;
    if (column.declared) {
      const bool is_date = column.declared->kind == TypeKind::kDate;
      const std::optional<std::string>& format = is_date ? options_.date_format : options_.time_format;
      if (format && (is_date || column.declared->is_timestamp()))
        value = bind_function("strptime", {declared_as(value, types::kText), text_expr(*format)}, at_, &builder_);
      value = declared_as(std::move(value), *column.declared);
    }
    return options_.nulls.empty() ? value : without_null_texts(column.value, std::move(value));
  }

  // As in DuckDB, an empty cell of a text is not null unless it is listed.
  Expr without_null_texts(const Expr& cell, Expr value) const {
    std::vector<Expr> operands = {declared_as(cell, types::kText)};
    for (const Name& text : options_.nulls) operands.push_back(text_expr(text.text));
    const DataType type = value.type;
    if (type.kind == TypeKind::kText && !options_.may_lack_cells &&
        std::ranges::count(options_.nulls, "", &Name::text) == 0)
      value = call_expr("coalesce", type, {std::move(value), text_expr("")});
    return call_expr("case", type,
                     {bind_function("in", std::move(operands), at_, &builder_), Expr(), std::move(value)});
  }

  const ReaderOptions& options_;
  const Source& source_;
  const uint32_t at_;
  PlanBuilder& builder_;
  std::vector<ReadColumn> columns_;
  size_t in_files_ = 0;  // The columns that paths give follow these.
};

// Returns true if it has added options that the job needs to find the same columns as the query.
bool settle_header(const ReaderOptions& options, const Source& source, const TableReference& function,
                   TableWords* words, PlanBuilder* builder) {
  // The job would take a row such as x,1 for the header if it uses the column 1.
  if (source.has_numbered_columns) return words->emplace("header", "none").second;
  if (!source.has_records || !options.changes_columns()) return false;
  if (!options.columns.empty() && words->contains("header"))
    return words->emplace("columns", row_of_names(options.names)).second;
  builder->fail(function.name.at, "these options need the columns, which are not known before this source is read",
                "give all of them, with columns = {'COLUMN': 'TYPE', ...} and header = true or false");
  return false;
}
}  // namespace

Table Binder::reader(const TableReference& function, const std::string& format) {
  const std::string& name = function.name.text;
  if (function.arguments.size() != 1 || function.arguments[0].kind == Syntax::Kind::kColumn) {
    builder_.fail(function.name.at, "`" + name + "` takes a path or a list of paths, and then named options",
                  "write " + name + "('PATH', NAME = VALUE)");
    return {builder_.range(1)};
  }
  const std::vector<Name> paths = texts_in(function.arguments[0], &builder_);
  const ReaderOptions options = reader_options(function, format, text_, &builder_);
  if (!function.options.empty() && !builder_.rules->has_column_types)
    fail_without_types(function.options[0].name.at, "an option of " + name, &builder_);
  if (builder_.failed()) return {builder_.range(1)};
  SourceString string{.text = paths[0].text, .format = format, .options = options.words};
  for (const Name& path : std::span(paths).subspan(1)) string.further_texts.push_back(path.text);
  for (const DeclaredColumn& column : options.columns) typed_paths_.insert({column.name.text});
  Table table = source(string, paths[0].at);
  if (format == "csv:" && !function.options.empty() && !builder_.failed() &&
      settle_header(options, *sources_.at(string), function, &string.options, &builder_))
    table = source(string, paths[0].at);
  if (builder_.failed()) return table;
  const Source& described = *sources_.at(string);
  if (options.sets_sample_size && described.exceeds_sample && options.columns.empty() && !options.is_all_text)
    warn(absl::StrCat("whatever sample_size says, the types come from the first ", kSampleBytes >> 10,
                      " KiB of each file; a later value that does not fit keeps its own type"));
  if (!options.changes_columns() && (!described.has_numbered_columns || function.options.empty())) return table;
  const std::vector<NamedColumn> shown =
      options.columns.empty() ? fixed_columns(table, function.name.at) : table.shown();
  if (builder_.failed()) return table;
  return ReaderProjection(options, described, function.name.at, &builder_).project(table, shown);
}
}  // namespace rs::sql
