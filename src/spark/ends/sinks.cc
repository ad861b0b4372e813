#include "spark/ends/sinks.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/file/output.h"
#include "format/data_type.h"
#include "format/text/python_text.h"
#include "operators/spark_writer.h"
#include "plan/sample/parquet_ends.h"
#include "spark/ends/storage.h"

namespace rs::spark {
namespace {
constexpr int kPreferredScale = 18;  // Of a `numeric`, as in the files of the embedded engine.

// Returns the type in the notation of Spark SQL, or "" if Spark cannot write it.
std::string sql_type(const DataType& type) {
  using Kind = DataType::Kind;
  std::vector<std::string> children;
  for (const DataType& child : type.children) {
    const std::string name = "`" + absl::StrReplaceAll(child.name, {{"`", "``"}}) + "`:", text = sql_type(child);
    if (text.empty()) return "";
    children.push_back(type.kind == Kind::kStruct ? name + text : text);
  }
  if (type.is_numeric()) return "";
  if (type.kind == Kind::kDecimal) return absl::Substitute("decimal($0,$1)", type.precision, type.scale);
  constexpr std::pair<Kind, const char*> kNames[] = {
      {Kind::kBoolean, "boolean"}, {Kind::kInt8, "tinyint"},  {Kind::kInt16, "smallint"},
      {Kind::kInt32, "int"},       {Kind::kInt64, "bigint"},  {Kind::kFloat, "float"},
      {Kind::kDouble, "double"},   {Kind::kText, "string"},   {Kind::kBlob, "binary"},
      {Kind::kDate, "date"},       {Kind::kList, "array"},    {Kind::kTimestamp, "timestamp_ntz"},
      {Kind::kMap, "map"},         {Kind::kStruct, "struct"}, {Kind::kTimestampUtc, "timestamp"}};
  const auto* const found = std::ranges::find(kNames, type.kind, &std::pair<Kind, const char*>::first);
  if (found == std::end(kNames)) return "";
  return found->second + (type.is_nested() ? "<" + absl::StrJoin(children, ",") + ">" : "");
}

std::string type_dict(const std::vector<DataType>& columns) {
  std::vector<std::string> items;
  for (const DataType& column : columns)
    if (!sql_type(column).empty()) items.push_back(python_str(column.name) + ": " + python_str(sql_type(column)));
  return "{" + absl::StrJoin(items, ", ") + "}";
}

// The columns of a Parquet source that were converted for the stages get their own types back.
std::vector<DataType> converted_columns(const SourceSpec& source) {
  using Kind = DataType::Kind;
  DataType all = parse_schema(source.table ? source.table->schema : "").value_or(DataType());
  std::erase_if(all.children, [](const DataType& column) {
    constexpr Kind kConverted[] = {Kind::kInt8,  Kind::kInt16, Kind::kInt32,
                                   Kind::kFloat, Kind::kBlob,  Kind::kTimestamp};
    return std::ranges::count(kConverted, column.kind) == 0;
  });
  return all.children;
}

// True if a cast gives a value this type. Within a VARIANT, Spark would not decode base64 or the keys of a map.
bool is_final_throughout(const DataType& type) {
  const auto is_castable = [](const DataType& child) {
    return child.kind != DataType::Kind::kBlob && is_final_throughout(child);
  };
  return type.is_final() && type.kind != DataType::Kind::kMap && std::ranges::all_of(type.children, is_castable);
}

// Adds the final types of the plan to `fixed`, and its inferred ones to `preferred`. The types of other columns follow
// from their values.
void add_planned_types(const Stages& stages, DataType* fixed, std::vector<DataType>* preferred) {
  DataType planned = parse_schema(stages.planned_types).value_or(DataType());
  for (DataType& column : planned.children) {
    if (column.is_numeric()) {
      column.precision = kDecimalTypeDigits;
      column.scale = kPreferredScale;
      column.is_inferred = true;
    }
    const auto found = std::ranges::find(stages.columns, column.name, &TypedColumn::name);
    const bool is_open = found == stages.columns.end() ? stages.form == ResultForm::kRecords : !found->is_nested;
    if (!is_open || fixed->member(column.name) != nullptr || sql_type(column).empty()) continue;
    std::erase_if(*preferred, [&](const DataType& other) { return other.name == column.name; });
    if (is_final_throughout(column))
      fixed->children.push_back(column);
    else if (!column.is_nested())
      preferred->push_back(column);
  }
}

StatusOr<std::string> parquet_parts(const JobSpec& job, const Stages& stages) {
  RS_CHECK(stages.form != ResultForm::kLines, "a Parquet sink gets columns or records");
  if (job.sink.settings.contains("compress"))
    return make_error(ErrorId::kBadSink, "compress= does not apply to Parquet, which compresses its own columns",
                      {{"next", "omit compress="}});
  RS_ASSIGN_OR_RETURN(options, parse_parquet_options(job.sink.options, job.unbounded()));
  RS_ASSIGN_OR_RETURN(declared, parse_schema(options.types));
  for (const DataType& column : declared.children)
    if (sql_type(column).empty())
      return not_in_spark("the Parquet type " + data_type_text(column), "Spark has no such type",
                          "choose a signed number, text, date, timestamp or timestamptz");
  std::vector<std::string> untyped, arguments = {"run"};
  for (const TypedColumn& column : stages.columns)
    if (column.type == Type::kCell || column.type == Type::kNumber) untyped.push_back(column.name);
  std::vector<DataType> converted = converted_columns(job.source);
  add_planned_types(stages, &declared, &converted);
  if (stages.form == ResultForm::kRecords) arguments.push_back("records=True");
  if (!untyped.empty()) arguments.push_back("untyped=" + python_strs(untyped));
  if (!declared.children.empty()) arguments.push_back("types=" + type_dict(declared.children));
  if (!converted.empty()) arguments.push_back("preferred=" + type_dict(converted));
  if (job.sink.options.contains("compression")) arguments.push_back("compression=" + python_str(options.compression));
  return "ParquetParts(" + absl::StrJoin(arguments, ", ") + ")";
}

const char* part_extension(const SinkSpec& sink) {
  if (sink.is_container()) return "parquet";
  if (sink.json) return "jsonl";
  return sink.csv ? "csv" : "txt";
}

std::string text_parts(const SinkSpec& sink, const Stages& stages) {
  RS_CHECK(stages.form == ResultForm::kLines, "a sink of text gets lines");
  const auto compress = sink.settings.find("compress");
  return absl::StrCat("TextParts(run, ", python_str(part_extension(sink)),
                      stages.header.empty() ? "" : ", header=" + python_bytes(stages.header),
                      compress == sink.settings.end() ? "" : ", compression=" + python_str(compress->second), ")");
}

std::string without_final_slashes(std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return path;
}

// A pattern of tail: would go on to match the new parts. The program checks the files of other sources.
Status check_not_followed(const EndContext& context) {
  const SinkSpec& sink = context.job.sink;
  const std::string part = absl::StrCat(without_final_slashes(sink.path), "/part-00001.", part_extension(sink));
  for (size_t input = 0; input < context.job.inputs(); ++input) {
    const SourceSpec& source = context.job.source_of(input);
    if (source.scheme == "tail")
      RS_RETURN_IF_ERROR(check_output(part, source, {}, context.options.working_directory, context.files));
  }
  return Ok();
}
}  // namespace

bool is_folder_sink(const SinkSpec& sink) {
  return is_storage_scheme(sink.scheme) ||
         (sink.is_local_file() && (!sink.partitions.empty() || sink.path.ends_with('/')));
}

StatusOr<FolderSink> folder_sink(const EndContext& context, const Stages& stages, JobCode* code) {
  const SinkSpec& sink = context.job.sink;
  RS_CHECK(is_folder_sink(sink), "the sink is a directory");
  RS_ASSIGN_OR_RETURN(parts, sink.is_container() ? parquet_parts(context.job, stages) : text_parts(sink, stages));
  if (sink.is_local_file()) RS_RETURN_IF_ERROR(check_not_followed(context));
  if (sink.is_local_file()) return FolderSink{"file_url(" + python_str(without_final_slashes(sink.path)) + ")", parts};
  RS_ASSIGN_OR_RETURN(url, hadoop_url(context, sink.scheme, sink.path, code));
  if (!url.ends_with('/') && sink.partitions.empty())
    return make_error(ErrorId::kBadSink, "the executors write several files under a prefix, which ends in a slash",
                      {{"next", absl::StrCat("write ", sink.scheme, ":", sink.path, "/")}});
  return FolderSink{python_str(without_final_slashes(url)), parts};
}

Status put_file_sink(const EndContext& context, const Stages& stages, JobCode* code) {
  const SinkSpec& sink = context.job.sink;
  code->put("");
  if (is_folder_sink(sink)) {
    RS_ASSIGN_OR_RETURN(folder, folder_sink(context, stages, code));
    code->put(absl::Substitute("write_folder(run, rows, $0, $1)", folder.root, folder.parts));
  } else if (sink.is_container()) {
    RS_ASSIGN_OR_RETURN(parts, parquet_parts(context.job, stages));
    code->put(absl::Substitute("write_parquet_file(run, rows, $0, $1)", python_str(sink.path), parts));
  } else {
    std::string blocks = "fetch(run, rows)";
    if (sink.csv) blocks = absl::Substitute("csv_file($0, $1)", python_bytes(stages.header), blocks);
    code->put(sink.is_stdout() ? absl::Substitute("write_stdout(run, $0)", blocks)
                               : absl::Substitute("write_file(run, $0, $1)", blocks, python_str(sink.path)));
  }
  return Ok();
}
}  // namespace rs::spark
