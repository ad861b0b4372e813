#include "plan/sample/external_table.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "connectors/capture/planned_settings.h"
#include "connectors/capture/source_table.h"
#include "connectors/external/table_inspector.h"
#include "connectors/postgres/source/nested_tables.h"
#include "plan/bind/capture.h"
#include "plan/bind/inputs.h"
#include "plan/bind/kafka_ends.h"
#include "plan/sample/select_files.h"

namespace rs {
namespace {
Status external_table_is_empty(const SourceSpec& source) {
  const std::string name = source.scheme + ":" + source.paths.at(0).text;
  return make_error(ErrorId::kTableUnclear, name + " is empty, so its columns are not known",
                    {{"next", "name them: csv:" + name + " columns=a,b,c"}});
}

// True if the rows of the input reach a sink that takes any columns, and no stage on their way has a say in their
// columns.
bool copies_whole_rows(const JobSpec& job, size_t input) {
  for (const StageSpec& stage : job.stages) {
    if (stage.has_second_input() && stage.other_input == input) return false;
    if (stage.input != input || stage.is_tee()) continue;
    const std::optional<VerbType> type = stage.type();
    if (!type || (!selects_rows(*type) && type != VerbType::kKey && type != VerbType::kAlso)) return false;
  }
  return std::ranges::any_of(job.sinks(), [&](uint32_t branch) {
    const SinkSpec& sink = job.sink_of(branch);
    return (branch == 0 ? 0 : job.branches[branch - 1].input) == input && sink.json && !sink.is_view();
  });
}

bool copies_only_to_tables(const JobSpec& job) {
  return job.inputs() == 1 && !has_events(job.source) && copies_whole_rows(job, 0) &&
         !job.any_sink([](const SinkSpec& sink) { return sink.scheme != "postgres"; });
}

// See SourceTable::sampled_types. The notation of types has no lengths, so a varchar(20) is marked as
// struct(varchar_20:any), and a character(2) as struct(character_2:any).
DataType marked_columns(const ExternalInput& found) {
  constexpr uint32_t kJsonbOid = 3802, kPaddedTextOid = 1042, kVarcharOid = 1043;
  constexpr int kModifierOfNoLength = 4;
  DataType marked{DataType::Kind::kStruct};
  const ExternalEnd end = decode_end(found.config).value_or(ExternalEnd());
  const postgres::SourceTable table = postgres::decode_source_table(end.config).value_or(postgres::SourceTable());
  for (const postgres::SourceColumn& column : table.columns) {
    const bool is_padded = column.base_type == kPaddedTextOid;
    if ((is_padded || column.base_type == kVarcharOid) && column.modifier > kModifierOfNoLength) {
      const std::string type =
          (is_padded ? "character_" : "varchar_") + std::to_string(column.modifier - kModifierOfNoLength);
      marked.children.push_back({DataType::Kind::kStruct, column.name, 0, 0, {{DataType::Kind::kAny, type}}});
    } else if (is_padded || column.base_type == kJsonbOid) {
      marked.children.push_back({is_padded ? DataType::Kind::kText : DataType::Kind::kJson, column.name});
    }
  }
  return marked;
}

class ExternalRecognizer final : public TableInspector {
 public:
  ExternalRecognizer(const JobSpec& job, size_t input)
      : job_(job), input_(input), alone_(input_job(job, input)), table_(alone_.source.table) {}

  StatusOr<Choice> inspect(const Files& files) override {
    Choice choice{select_files(job_, input_, files.names, [&](size_t file) { return sample(files, file); })};
    if (!table_) RS_RETURN_IF_ERROR(recognize(files, choice.files));
    choice.in_order = table_.value().multiline.value_or(false);
    return choice;
  }

  StatusOr<SourceTable> finish(const ExternalInput& found) && {
    if (table_) return *std::move(table_);
    const SourceSpec& source = alone_.source;
    TableSample first = live_sample({source.scheme + ":" + source.paths.at(0).text, found.sample});
    if (!found.schema.empty()) first.schema = found.schema;
    if (awaits_header(alone_, {first})) return external_table_is_empty(source);
    StatusOr<SourceTable> table = recognize_table(alone_, 1, [&](size_t) { return first; });
    if (table.ok() && source.connector().gives_rows) {
      table->schema = found.schema;
      table->unique = found.key;
      if (source.samples_types && !has_events(source)) table->sampled_types = marked_columns(found);
      table->has_all_names = !is_table_pattern(source) && !has_events(source);
    }
    return table;
  }

 private:
  StatusOr<TableSample> sample(const Files& files, size_t index) const {
    std::unique_ptr<io::File> file = files.open(index);
    RS_ASSIGN_OR_RETURN(size, file->size());
    return sample_file(std::move(file), files.names[index], size, alone_.source.codec == nullptr);
  }

  // The samples are spread evenly from the first file to the last, which is the likeliest to have new columns.
  Status recognize(const Files& files, const std::vector<size_t>& kept) {
    RS_CHECK(files.most_samples > 0, "a table is sampled");
    const size_t count = std::min(kept.size(), files.most_samples);
    Status vanished;
    bool lacks_header = awaits_header(alone_, {});
    StatusOr<SourceTable> table = recognize_table(alone_, count, [&](size_t i) -> StatusOr<TableSample> {
      StatusOr<TableSample> taken = sample(files, kept[i == 0 ? 0 : i * (kept.size() - 1) / (count - 1)]);
      const bool is_gone = error_id(taken.status()) == ErrorId::kSourceVanished;
      if (is_gone) vanished.Update(taken.status());
      lacks_header &= is_gone || (taken.ok() && !has_first_row(*taken));
      return is_gone ? TableSample() : std::move(taken);
    });
    if (lacks_header && error_id(table.status()) == ErrorId::kTableUnclear)
      return vanished.ok() || alone_.source.unbounded() ? external_table_is_empty(alone_.source) : vanished;
    RS_RETURN_IF_ERROR(table.status());
    // In a ragged table, the flag stands for ragged=short (short_rows.h), which no sample changes.
    table->has_all_names &= table->ragged || (count == kept.size() && vanished.ok());
    std::vector<std::string> paths;
    for (const size_t file : kept) paths.push_back(files.names[file]);
    add_directory_columns(alone_, paths, &*table);
    table_ = *std::move(table);
    return Ok();
  }

  const JobSpec& job_;
  const size_t input_;
  const JobSpec alone_;
  std::optional<SourceTable> table_;
};
}  // namespace

StatusOr<ExternalTable> resolve_external_table(const JobSpec& job, size_t input, const ExternalJob& shared) {
  SourceSpec source = source_to_resolve(job, input);
  RS_CHECK(source.is_external(), "other sources are resolved elsewhere");
  if (source.connector().gives_rows && job.rules().has_postgres_types) {
    source.settings[postgres::kWithTypes] = "";
    if (copies_whole_rows(job, input)) source.settings[postgres::kCopiedWhole] = "";
    if (job.rules().copies_tables_exactly && copies_only_to_tables(job)) source.settings[postgres::kCopiedExactly] = "";
    source.settings[postgres::kRowsFor] = std::to_string(static_cast<int>(rows_for(job)));
    if (job.sink.scheme == "iceberg" && rows_for(job) == postgres::RowsFor::kTables)
      source.settings[postgres::kAlwaysDescribed] = "";
  }
  const bool is_table = source.format != TableFormat::kNone, is_revised = job.rules().has_message_formats;
  ExternalRecognizer recognizer(job, input);
  const SourceContent content{.is_csv = source.format == TableFormat::kCsv,
                              .is_json = source.format == TableFormat::kJson && is_revised,
                              .codec = std::string(source.codec != nullptr && is_revised ? source.codec->name : ""),
                              .wants_sample = is_table && !source.table,
                              .inspector = is_table ? &recognizer : nullptr};
  RS_ASSIGN_OR_RETURN(found, resolve_external(source, content, shared));
  std::vector<SourceAddress> sources;
  for (size_t i = 0; i < job.inputs(); ++i) sources.push_back(job.source_of(i));
  RS_RETURN_IF_ERROR(postgres::check_nested_tables(found.config, sources, shared.access));
  if (!is_table) return ExternalTable{std::move(found), std::nullopt};
  RS_ASSIGN_OR_RETURN(table, std::move(recognizer).finish(found));
  return ExternalTable{std::move(found), std::move(table)};
}
}  // namespace rs
