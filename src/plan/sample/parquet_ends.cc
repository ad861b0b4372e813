#include "plan/sample/parquet_ends.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/quote.h"
#include "base/rules.h"
#include "codecs/xlsx/xlsx.h"
#include "format/data_type.h"
#include "plan/bind/capture.h"
#include "plan/bind/flat_records.h"
#include "plan/released/sampling.h"
#include "plan/sample/columns.h"
#include "plan/sample/file_types.h"
#include "plan/syntax/job_text.h"
#include "plan/syntax/spelling.h"
#include "storage/start.h"

namespace rs {
namespace {
bool read_roll_size(std::string_view text, uint64_t* bytes) {
  constexpr std::pair<std::string_view, uint64_t> kUnits[] = {
      {"KiB", 1u << 10}, {"MiB", 1u << 20}, {"GiB", 1u << 30}, {"kB", 1000}, {"MB", 1'000'000}, {"GB", 1'000'000'000}};
  uint32_t number = 0;
  const std::string_view unit(std::from_chars(text.data(), text.data() + text.size(), number).ptr, text.end());
  const auto* found = std::ranges::find(kUnits, unit, &std::pair<std::string_view, uint64_t>::first);
  *bytes = found == std::end(kUnits) ? 0 : number * found->second;
  return *bytes > 0;
}

Status read_parquet_option(const std::string& name, const std::string& value, ParquetOptions* to) {
  const auto unless = [&](bool good, const char* takes) {
    if (good) return Ok();
    return make_error(ErrorId::kBadValue, "`" + value + "` is not a valid value for " + name + "=",
                      {{"next", std::string("use ") + takes}});
  };
  if (name == "types") {
    to->types = value;
    return parse_schema(value).status();
  }
  if (name == "compression") {
    to->compression = value;
    return unless(value == "zstd" || value == "snappy" || value == "gzip" || value == "none",
                  "zstd, snappy, gzip or none");
  }
  if (name == "partitions" || name == "overwrite") return Ok();  // The parser checks them with the path.
  if (name == "size") return unless(read_roll_size(value, &to->roll_bytes), "a size with its unit, such as 128MiB");
  if (name == "age") {
    to->roll_ns = static_cast<uint64_t>(storage::parse_duration_ns(value).value_or(0));
    return unless(to->roll_ns > 0, "a duration with its unit, such as 60s or 10m");
  }
  return make_error(ErrorId::kBadValue, "this sink has no option `" + name + "`",
                    {{"next", "its options are types, compression, size, age, partitions and overwrite"}});
}

DataType source_columns(const JobSpec& job) {
  const std::string text = job.source.table ? job.source.table->schema : "";
  DataType columns = parse_schema(text).value_or(DataType{DataType::Kind::kStruct});
  if (!job.rules().has_all_parquet_types) use_released_types(&columns);
  return columns;
}

DataType::Kind parquet_kind_of(std::optional<rows::Type> type) {
  if (type == rows::Type::kBoolean) return DataType::Kind::kBoolean;
  if (type == rows::Type::kInteger) return DataType::Kind::kInt64;
  if (type == rows::Type::kFloat) return DataType::Kind::kDouble;
  if (type == rows::Type::kTime) return DataType::Kind::kTimestampUtc;
  return type == rows::Type::kText ? DataType::Kind::kText : DataType::Kind::kAny;
}

std::map<std::string, size_t> places_of_members(const DataType& type) {
  std::map<std::string, size_t> places;
  for (size_t i = 0; i < type.children.size(); ++i) places.emplace(type.children[i].name, i);
  return places;
}

// Without Rules::has_final_types, a column that has the name of one in the source is expected to have its type, unless
// more is known.
DataType preferred_columns(const JobSpec& job, const RowBuilder& rows) {
  const DataType source = source_columns(job);
  DataType all{DataType::Kind::kStruct};
  for (const DataType& column : source.children)
    if (rows.is_open() && rows.has_column(column.name)) all.children.push_back(column);
  std::map<std::string, size_t> in_source = places_of_members(source), places = places_of_members(all);
  for (const RowColumn& column : rows.columns()) {
    const bool is_path = rows.is_open() && column.name.find_first_of(".[") != std::string::npos;
    if (is_path || !places.emplace(column.name, all.children.size()).second) continue;
    const bool is_known = !column.type && in_source.contains(column.name);
    all.children.push_back(is_known ? source.children[in_source.at(column.name)]
                                    : DataType{parquet_kind_of(column.type), column.name});
  }
  if (!job.rules().keeps_declared_types) return all;
  DataType known = known_columns(rows);
  for (DataType& column : known.children)
    if (column.kind == DataType::Kind::kAny && places.contains(column.name))
      column = all.children[places.at(column.name)];
  return known;
}

std::string advice_on_places(const Codec& codec, const std::string& for_files) {
  if (codec.files != nullptr) return for_files;
  return std::string(codec.title) + " has no files, only messages: use " + std::string(codec.name) +
         ":kafka://BROKER/TOPIC";
}

std::string declared_types(const SinkSpec& sink) {
  return sink.options.contains("types") ? sink.options.at("types") : "";
}
}  // namespace

Status check_same_parquet_types(const JobSpec& job, const JobSpec& recorded, bool is_update) {
  for (const uint32_t branch : job.sinks()) {
    const bool is_compared = branch == 0 || (!is_update && branch <= recorded.branches.size());
    if (!is_compared || !job.sink_of(branch).is_container()) continue;
    const std::string types = declared_types(recorded.sink_of(branch));
    if (types == declared_types(job.sink_of(branch))) continue;
    return make_error(ErrorId::kJobChanged, "with a quarantine, types= must be as when the state was created",
                      {{"next", (types.empty() ? "omit it" : "use " + quote_word("types=" + types)) +
                                    ", or add --fresh to discard the state and its output"}});
  }
  return Ok();
}

std::span<const std::string_view> parquet_option_names() {
  static constexpr std::string_view kNames[] = {"types", "compression", "size", "age", "partitions", "overwrite"};
  return kNames;
}

StatusOr<ParquetOptions> parse_parquet_options(const TableWords& words, bool unbounded) {
  ParquetOptions options;
  if (!unbounded) options.roll_bytes = options.roll_ns = UINT64_MAX;
  for (const auto& [name, value] : words) RS_RETURN_IF_ERROR(read_parquet_option(name, value, &options));
  return options;
}

Status check_parquet_source(const SourceSpec& source) {
  RS_CHECK(source.is_container(), "the source names a binary format, and has no messages");
  if (source.codec == &kXlsxCodec && source.scheme != "file" && source.scheme != "dir")
    return make_error(ErrorId::kBadSource, "xlsx: cannot read from " + source.scheme + ":",
                      {{"next", "copy the workbook to a local file; rainstorm submit uploads its rows"}});
  const bool has_files = source.is_stdin() || source.scheme == "file" || source.scheme == "dir" ||
                         source.scheme.ends_with("s3") || source.scheme == "hdfs" || source.scheme == "hydfs";
  if (has_files && source.codec->files != nullptr) return Ok();
  return make_error(
      ErrorId::kBadSource, std::string(source.codec->name) + ": cannot read from " + source.scheme + ":",
      {{"next", advice_on_places(*source.codec, "it reads local files, standard input, hydfs: and s3://")}});
}

Status check_parquet_sink(const SinkSpec& sink) {
  RS_CHECK(sink.is_container() && sink.json, "the rows of a container are JSON");
  if (sink.codec == &kXlsxCodec)
    return make_error(ErrorId::kBadSink, "Excel workbooks can only be read",
                      {{"next", "write a .csv file, which Excel opens"}});
  const std::string prefix = std::string(sink.codec->name) + ":";
  if (sink.codec->files == nullptr || (!sink.is_local_file() && sink.scheme != "s3" && sink.scheme != "hdfs")) {
    const std::string files =
        absl::StrCat("use ", prefix, "FILE, ", prefix, "DIRECTORY/ or ", prefix, "s3://BUCKET/PREFIX/");
    return make_error(ErrorId::kBadSink, prefix + " cannot write to " + sink.scheme + ":",
                      {{"next", advice_on_places(*sink.codec, files)}});
  }
  const bool rolls = sink.options.contains("size") || sink.options.contains("age");
  if (!rolls || (sink.is_local_file() && !sink.partitions.empty())) return Ok();
  return make_error(ErrorId::kBadSink,
                    "size= and age= apply only to a directory of " + std::string(sink.codec->title) + " files",
                    {{"next", "end the path with a slash, or omit the option"}});
}

Status select_parquet_columns(const JobSpec& job, RowBuilder* rows) {
  DataType source = source_columns(job);
  if (!rows->is_open() || source.children.empty() || std::ranges::any_of(job.stages, &StageSpec::has_second_input))
    return Ok();
  // These verbs may have removed or renamed columns of the source.
  const DeclaredType declared = rows->accepts_any_name() ? nullptr : rows->declared_columns();
  if (declared != nullptr && std::ranges::any_of(job.stages, is_revised_verb)) source = *declared;
  std::vector<RowColumn> columns;
  for (const DataType& column : source.children) {
    if (!rows->has_column(column.name)) return Ok();  // A stage has replaced the rows.
    RS_ASSIGN_OR_RETURN(found, rows->find(column.name));
    columns.push_back(std::move(found));
  }
  const std::map<std::string, size_t> in_source = places_of_members(source);
  for (const RowColumn& added : rows->columns())
    if (!in_source.contains(added.name)) columns.push_back(added);
  refuse_other_members(job, columns, rows);
  rows->select(std::move(columns));
  return Ok();
}

DataType known_columns(const RowBuilder& rows) {
  const DeclaredType declared = rows.declared_columns();
  DataType all = declared != nullptr ? *declared : DataType{DataType::Kind::kStruct};
  std::map<std::string, size_t> places = places_of_members(all);
  for (const RowColumn& column : rows.columns()) {
    if (rows.is_open() && column.name.find_first_of(".[") != std::string::npos) continue;
    const auto [place, is_new] = places.try_emplace(column.name, all.children.size());
    DataType& type = is_new ? all.children.emplace_back() : all.children[place->second];
    if (type.kind != DataType::Kind::kAny) continue;
    type = {parquet_kind_of(column.type), column.name};
    // A time keeps the spelling of its input, which may have nanoseconds or lack a year.
    type.is_inferred = column.type == rows::Type::kTime && rows.rules->has_final_types;
  }
  if (!rows.rules->has_all_parquet_types) use_released_types(&all);
  return stored_type(std::move(all));
}

bool keeps_nan(const JobSpec& job) {
  const auto is_binary = [](const SourceSpec& source) {
    return source.codec != nullptr || (source.table && !source.table->schema.empty());
  };
  // With `submit`, the rows for a local file go to a json: sink that has types=.
  const bool is_typed = job.sink.codec != nullptr || job.sink.options.contains("types");
  if (writes_debezium(job.sink)) return true;
  if (job.rules().has_final_types) return is_typed || job.sink.connector().takes_rows;
  return job.rules().keeps_declared_types && is_typed &&
         (is_binary(job.source) || std::ranges::any_of(job.joined, is_binary));
}

StatusOr<std::string> plan_parquet_sink(const JobSpec& job, const RowBuilder& rows) {
  RS_CHECK(job.sink.is_container(), "the sink writes Parquet");
  if (job.unbounded() && job.sink.is_local_file() && job.sink.partitions.empty() && !job.sink.path.ends_with('/'))
    return make_error(ErrorId::kBadSink,
                      "a single " + std::string(job.sink.codec->title) +
                          " file is written when the job ends, but this source never ends",
                      {{"next", "write to a directory, which gets a new file every minute: > " +
                                    std::string(job.sink.codec->name) + ":DIRECTORY/"}});
  RS_ASSIGN_OR_RETURN(options, parse_parquet_options(job.sink.options, job.unbounded()));
  RS_ASSIGN_OR_RETURN(fixed, parse_schema(options.types));
  options.has_final_types = job.rules().has_final_types;
  const DataType preferred = options.has_final_types ? planned_file_types(job, rows) : preferred_columns(job, rows);
  for (const DataType& column : fixed.children) {
    if (!rows.is_open() && rows.named_columns().find(column.name) == nullptr)
      return make_error(ErrorId::kNoColumn, "types= names `" + column.name + "`, but the result has no such column",
                        {{"columns", names_text(rows.known_names())}});
  }
  options.codec = job.sink.codec->name;
  options.keeps_valid_names = job.sink.codec == &kAvroCodec && job.rules().keeps_valid_field_names;
  options.preferred = schema_text(preferred);
  return encode_parquet_options(options);
}
}  // namespace rs
