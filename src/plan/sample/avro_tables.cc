#include "plan/sample/avro_tables.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/error.h"
#include "base/rules.h"
#include "codecs/codec.h"
#include "codecs/container_reading.h"
#include "codecs/message_unions.h"
#include "connectors/changes.h"
#include "plan/released/sampling.h"

namespace rs {
namespace {
bool reads_avro_files(const SourceSpec& source) { return source.is_container() && source.codec == &kAvroCodec; }

// The columns of several files stand in the order of their first appearance, and not in that of the reader's schema.
void order_like(const DataType& written, DataType* type) {
  if (written.kind != DataType::Kind::kStruct || type->kind != DataType::Kind::kStruct) return;
  std::map<std::string, size_t> positions;
  for (size_t i = 0; i < written.children.size(); ++i) positions.emplace(written.children[i].name, i);
  std::multimap<size_t, DataType> members;
  for (DataType& member : type->children) {
    const auto found = positions.find(member.name);
    const size_t position = found != positions.end() ? found->second : written.children.size();
    if (found != positions.end()) order_like(written.children[position], &member);
    members.emplace(position, std::move(member));
  }
  type->children.clear();
  for (auto& [position, member] : members) type->children.push_back(std::move(member));
}

Status set_resolved_types(const ContainerReading& reading, TableSample* sample) {
  const auto compiled = kAvroCodec.messages->compile({.text = sample->definition, .options = reading.options});
  Status status = compiled.status();
  const DataType written = status.ok() ? (*compiled)->row_type() : DataType();
  if (status.ok() && !reading.reader.empty() && reading.reader != sample->definition)
    status = (*compiled)->resolve({reading.reader});
  if (!status.ok())
    return make_error(ErrorId::kBadSchema, "cannot read " + sample->name + ": " + std::string(status.message()));
  DataType resolved = (*compiled)->row_type();
  order_like(written, &resolved);
  sample->schema = schema_text(resolved);
  return Ok();
}
}  // namespace

std::string avro_reading(const SourceSpec& source, const Rules& rules) {
  if (!reads_avro_files(source) || !rules.resolves_avro_schemas) return "";
  const DebeziumDecoding debezium = change_format_of(source.settings) != ChangeFormat::kDebezium
                                        ? DebeziumDecoding::kNone
                                    : rules.has_debezium_types ? DebeziumDecoding::kAll
                                                               : DebeziumDecoding::kWithoutJson;
  return encode_container_reading(
      {{.has_all_types = rules.has_final_types, .keeps_branches = rules.keeps_union_branches, .debezium = debezium}});
}

std::string reading_of_pipe(const SourceSpec& source, const Rules& rules) {
  const bool keeps_json_nulls = source.is_container() && source.codec == &kParquetCodec && rules.guards_external_data;
  return keeps_json_nulls ? encode_container_reading({{.has_all_types = true}}) : avro_reading(source, rules);
}

std::string avro_reading_of_resent_pipe(const SourceSpec& source) {
  return reads_avro_files(source) ? encode_container_reading({{.keeps_branches = true, .omits_tags = true}}) : "";
}

StatusOr<SourceTable> recognize_avro_files(const JobSpec& job, size_t files, const SampleOfFile& samples,
                                           const std::function<StatusOr<SourceTable>(const SampleOfFile&)>& recognize) {
  ContainerReading reading = decode_container_reading(avro_reading(job.source, job.rules())).value();
  reading.revision = reading_revision(job.revision.number);
  reading.options.ignores_case = job.rules().widens_stored_types;
  for (size_t left = files; left > files - std::min(files, kMostSamples) && reading.reader.empty(); --left) {
    RS_ASSIGN_OR_RETURN(sample, samples(left - 1));
    reading.reader = std::move(sample.definition);
  }
  bool has_other_schemas = job.source.is_external() || job.source.unbounded();  // Not all files are sampled.
  RS_ASSIGN_OR_RETURN(table, recognize([&](size_t file) -> StatusOr<TableSample> {
                        RS_ASSIGN_OR_RETURN(sample, samples(file));
                        if (sample.definition.empty()) return std::move(sample);
                        has_other_schemas |= sample.definition != reading.reader;
                        RS_RETURN_IF_ERROR(set_resolved_types(reading, &sample));
                        return std::move(sample);
                      }));
  if (!has_other_schemas) reading.reader.clear();
  reading.columns = decode_container_reading(table.reading).value().columns;
  table.reading = encode_container_reading(std::move(reading));
  // The sampled rows have no tags.
  if (codecs::has_union(parse_schema(table.schema).value_or(DataType()))) table.has_all_names = false;
  return std::move(table);
}
}  // namespace rs
