#include "plan/sample/file_types.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/quote.h"
#include "base/rules.h"
#include "codecs/infer_types.h"
#include "connectors/capture/planned_settings.h"
#include "connectors/changes.h"
#include "connectors/table_shape.h"
#include "operators/ends/rows/check_final_types.h"
#include "operators/program_traits.h"
#include "plan/sample/parquet_ends.h"
#include "rows/parquet/packed_row.h"
#include "rows/parquet/parse_value.h"

namespace rs {
namespace {
// A cluster does not know the format of a local file, so the narrower limits of Parquet apply to that.
bool writes_avro(const JobSpec& job) { return job.sink.codec == &kAvroCodec; }

void mark_all_inferred(DataType* type) {
  for (DataType& child : type->children) {
    child.is_inferred = child.kind != DataType::Kind::kAny;
    mark_all_inferred(&child);
  }
}

void fix_numeric_scales(DataType* type) {
  if (type->is_numeric()) {
    type->precision = kDecimalTypeDigits;
    type->scale = codecs::kNumericScale;
  }
  for (DataType& child : type->children) fix_numeric_scales(&child);
}

// Parquet's INTERVAL has neither microseconds nor a sign, and many a difference of two times has one of them. Such a
// column becomes text, as it did in release 0.4.0.
void let_durations_widen(DataType* type) {
  if (type->kind == DataType::Kind::kDuration) type->is_inferred = true;
  for (DataType& child : type->children) let_durations_widen(&child);
}

bool may_replace_values(const StageSpec& stage) {
  if (stage.kind == StageSpec::Kind::kProgram && !stage.type())
    return program_traits(stage.argv[0]).columns == ColumnRule::kEdits;
  return stage.type() == VerbType::kEdit || stage.type() == VerbType::kParse;
}

// The schema of a source is only a sample if the planner has not seen all its files, or if a stage can put other values
// under its names.
bool has_sampled_schema(const JobSpec& job) {
  for (size_t input = 0; input < job.inputs(); ++input) {
    const SourceSpec& source = job.source_of(input);
    if (!source.table || source.table->schema.empty()) continue;
    if (source.is_container() && (source.unbounded() || source.is_external())) return true;
    if (std::ranges::any_of(job.stages, may_replace_values)) return true;
  }
  return false;
}

bool holds_every_value(const DataType& type) {
  using enum DataType::Kind;
  return !type.is_final() || type.is_floating() || type.kind == kBoolean || type.kind == kText || type.kind == kJson ||
         type.kind == kUnion;
}

// Some values of these types exist in one format and not in another.
bool has_limits_by_format(const DataType& type) {
  return type.is_numeric() || type.is_interval() || type.kind == DataType::Kind::kTimeUtc ||
         std::ranges::any_of(type.children, has_limits_by_format);
}

// There, a decimal may be NaN, and an array may have further dimensions.
bool has_more_values_in_postgres(const DataType& type) {
  return type.kind == DataType::Kind::kDecimal || type.kind == DataType::Kind::kList;
}

bool has_intervals(const DataType& type) {
  return type.is_interval() || std::ranges::any_of(type.children, has_intervals);
}

// Returns the columns of the job's files if those are all of its input.
std::set<DataType> columns_of_files(const JobSpec& job) {
  std::set<DataType> columns;
  for (size_t input = 0; input < job.inputs(); ++input) {
    const SourceSpec& source = job.source_of(input);
    if (!source.is_container() || !source.table) return {};
    for (DataType& column : parse_schema(source.table->schema).value_or(DataType()).children)
      columns.insert(std::move(column));
  }
  return columns;
}
}  // namespace

bool copies_flat_columns(const JobSpec& job) {
  const auto keeps_columns = [](const StageSpec& stage) { return stage.type() == VerbType::kFilter; };
  if (!job.rules().has_final_types || !job.sink.is_container() || job.inputs() != 1 || job.pipelines() != 1 ||
      !job.source.table || !job.source.is_container() || has_sampled_schema(job) || !job.sink.partitions.empty() ||
      !job.source.table->syntax.directories.empty() || job.source.table->files.size() != 1 ||
      !std::ranges::all_of(job.stages, keeps_columns))
    return false;
  const DataType columns = parse_schema(job.source.table->schema).value_or(DataType());
  return std::ranges::all_of(columns.children, [](const DataType& type) {
    return type.is_final() && !type.is_nested() && type.kind != DataType::Kind::kJson;
  });
}

DataType planned_file_types(const JobSpec& job, const RowBuilder& rows) {
  DataType all = known_columns(rows);
  for (DataType& type : all.children) {
    const RowColumn* const column = rows.named_columns().find(type.name);
    if (type.kind == DataType::Kind::kAny && column != nullptr && column->type == rows::Type::kDuration)
      type = {.kind = DataType::Kind::kDuration, .name = type.name, .is_inferred = true};
  }
  if (has_sampled_schema(job)) mark_all_inferred(&all);
  for (size_t input = 0; input < job.inputs(); ++input) {
    const SourceSpec& source = job.source_of(input);
    const bool is_debezium = job.rules().has_debezium_types && source.codec == nullptr &&
                             change_format_of(source.settings) == ChangeFormat::kDebezium;
    if ((reads_database(source.scheme) || is_debezium) && source.unbounded()) let_numbers_widen(&all);
  }
  if (!writes_avro(job)) let_durations_widen(&all);
  // A live job cannot wait for the values that choose a scale, so it refuses those that need another.
  if (job.unbounded() && !writes_avro(job)) fix_numeric_scales(&all);
  return all;
}

// No type of Parquet is an interval to all readers, so only the user can choose.
void note_rare_parquet_types(const JobSpec& job, RowBuilder* rows) {
  if (job.sink.codec != &kParquetCodec || !job.rules().has_final_types) return;
  const auto option = job.sink.options.find("types");
  const DataType declared = parse_schema(option != job.sink.options.end() ? option->second : "").value_or(DataType());
  const DataType planned = planned_file_types(job, *rows);
  for (const DataType& column : planned.children) {
    if (!has_intervals(column) || declared.member(column.name) != nullptr) continue;
    const DataType as_text{.kind = DataType::Kind::kStruct, .children = {{DataType::Kind::kText, column.name}}};
    rows->notes.push_back("`" + column.name +
                          "` has Parquet's type INTERVAL, which DuckDB reads, but pyarrow and Polars do not; "
                          "for those, convert it to seconds with epoch(), or write " +
                          quote_word("types=" + schema_text(as_text)) + " after the path");
  }
}

std::string packed_schema(const JobSpec& job, const RowBuilder& rows) {
  const SinkSpec& sink = job.sink;
  if (!job.rules().packs_words || !sink.is_container() || !sink.is_local_file() || !sink.partitions.empty() ||
      sink.options.contains("types") || rows.is_open() || rows.columns().size() >= codecs::kMaxStructMembers)
    return "";
  const DataType planned = planned_file_types(job, rows);
  const auto is_packed = [](const DataType& type, const RowColumn& column) {
    return type.name == column.name && rows::has_packed_form(type) &&
           type.name.find_first_of(".[") == std::string::npos;
  };
  return std::ranges::equal(planned.children, rows.columns(), is_packed) ? schema_text(planned) : "";
}

// The check parses each row again, so it leaves out the columns that are known to fit.
VerbPtr final_types_check(const JobSpec& job, const RowBuilder& rows, bool partitioned) {
  const auto option = job.sink.options.find("types");
  DataType casts = parse_schema(option != job.sink.options.end() ? option->second : "").value();
  if (!writes_avro(job)) fix_numeric_scales(&casts);
  const std::set<DataType> in_files = rows.facts.aggregated ? std::set<DataType>() : columns_of_files(job);
  DataType planned = planned_file_types(job, rows);
  std::erase_if(planned.children, [&](const DataType& type) {
    if (holds_every_value(type) || casts.member(type.name) != nullptr) return true;
    if (job.sink.options.contains("limits") && (has_limits_by_format(type) || has_more_values_in_postgres(type)))
      return true;
    const RowColumn* const column = rows.named_columns().find(type.name);
    if (column != nullptr && column->type == rows::Type::kInteger && type.kind == DataType::Kind::kInt64) return true;
    const bool is_computed = column != nullptr && rows.expression_in(column->slot) != nullptr;
    return !is_computed && in_files.contains(type) && !has_limits_by_format(type);
  });
  if (casts.children.empty() && planned.children.empty()) return nullptr;
  return check_final_types_verb({{schema_text(casts), partitioned}, schema_text(planned), writes_avro(job)});
}
}  // namespace rs
