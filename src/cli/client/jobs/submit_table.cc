#include "cli/client/jobs/submit_table.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "cli/client/cluster_call.h"
#include "cli/client/files/download.h"
#include "cli/client/jobs/job_revision.h"
#include "cli/stream/session.h"
#include "codecs/codec.h"
#include "codecs/packed_file.h"
#include "operators/registry.h"
#include "plan/bind/flat_records.h"
#include "plan/bind/inputs.h"
#include "plan/bind/schema_files.h"
#include "plan/released/sampling.h"
#include "plan/sample/avro_tables.h"
#include "plan/sample/ends.h"
#include "plan/sample/external_table.h"
#include "plan/sample/generated_table.h"
#include "plan/sample/input_files.h"
#include "plan/sample/select_files.h"
#include "plan/syntax/job_text.h"
#include "plan/syntax/spelling.h"

namespace rs {
namespace {
// A node that lacks the storage protocol can still serve a download.
StatusOr<TableSample> download_sample(const std::string& name, ApiClient* client) {
  TableSample sample{name};
  const auto add = [&sample](std::string_view bytes) {
    sample.text += bytes;
    return Ok();
  };
  RS_ASSIGN_OR_RETURN(
      head, download({.name = name, .parameters = "length=" + std::to_string(kSampleBytes), .bytes = add}, client));
  sample.whole = sample.text.size() == head.size;
  return sample;
}

// The options of a CSV table refer to its files by position, so a directory is replaced by the files that it has now.
StatusOr<SourceTable> recognize_in_hydfs(JobSpec* job, ApiClient* client) {
  std::vector<PathPattern> names = job->source.paths;
  if (std::ranges::any_of(names, [](const PathPattern& path) { return path.text.ends_with('/'); })) {
    RS_ASSIGN_OR_RETURN(files, list_cluster_files(job->source, storage_calls(client)));
    names.clear();
    for (const InputFile& file : files) names.push_back({file.path});
    if (job->source.format == TableFormat::kCsv) job->source.paths = names;
  }
  std::vector<std::string> paths;
  for (const PathPattern& name : names) paths.push_back(name.text);
  return recognize_in_place(
      *job, paths, [&](size_t file) { return download_sample(paths[file], client); }, storage_calls(client));
}

StatusOr<SourceTable> table_sampled_by_node(const SourceSpec& source) {
  StatusOr<SourceTable> table = table_of(source.format, source.options);
  if (table.ok() && source.options.contains("notes")) table->notes = absl::StrSplit(source.options.at("notes"), '\n');
  return table;
}

// A job that exists keeps the table that was recognized for it, because the header may be gone by now.
StatusOr<SourceTable> recognize_live(const JobSpec& job, std::vector<StageSpec> filters, const SourceSpec& earlier,
                                     ApiClient* client) {
  if (job.source.format == TableFormat::kCsv && earlier.format == TableFormat::kCsv &&
      earlier.scheme == job.source.scheme && earlier.paths == job.source.paths) {
    TableWords words = job.source.options;
    words.insert(earlier.options.begin(), earlier.options.end());
    if (StatusOr<SourceTable> table = table_of(TableFormat::kCsv, words); table.ok()) return table;
  }
  if (job.source.is_external()) {  // The node has the connection.
    JobSpec question{.source = job.source, .stages = std::move(filters), .sink = {.csv = job.sink.csv}};
    if (job.source.samples_types)
      question.source.options["sampled"] = "asked:any";  // The text of a job has no such flag.
    const bool names_revision = declares_types(job.source) || job.source.samples_types;
    const StatusOr<JobSpec> found = check_connections(
        question, client,
        names_revision ? sample_request(sampling_revision(job.revision.number), revision_of_new_jobs(client))
                       : kOnlySample);
    if (found.ok()) return table_sampled_by_node(found->source);
    // A job that exists can be resumed or attached to while its server is away.
    const bool exists = earlier.format == TableFormat::kJson && earlier.paths == job.source.paths;
    if (exists && earlier.table && error_id(found.status()) == ErrorId::kServerAway) return *earlier.table;
    return exists ? recognize_table(job, 0, nullptr) : found.status();
  }
  if (job.source.is_generated()) return recognize_generated(job);
  if (job.source.is_view()) return recognize_view(job, storage_calls(client));
  RS_ASSIGN_OR_RETURN(samples, sample_live_source(job, storage_calls(client)));
  return recognize_followed(job, samples);
}

StatusOr<SourceTable> recognize_in_stream(const JobSpec& job, const ClientBackend& backend,
                                          const std::function<bool()>& cancelled, SubmittedTable* found) {
  found->stream =
      LocalInput::of("standard input", as_text(backend.std_in(), "standard input", "FILE", found->stream_schema.get(),
                                               reading_of_pipe(job.source, job.rules())));
  RS_ASSIGN_OR_RETURN(head, found->stream->read(kSampleBytes, cancelled));
  found->stream->rewind(head);
  return recognize_table(job, 1, [&](size_t) {
    return TableSample{
        .name = "standard input", .text = head, .whole = head.size() < kSampleBytes, .schema = *found->stream_schema};
  });
}

StatusOr<SourceTable> recognize_in_files(const JobSpec& job, size_t input, io::Directory& directory,
                                         std::vector<std::string>* paths) {
  const JobSpec alone = input_job(job, input);
  RS_ASSIGN_OR_RETURN(files, list_needed_inputs(job, input, directory));
  for (const InputPath& file : files) paths->push_back(file.path);
  RS_ASSIGN_OR_RETURN(table, recognize_table(alone, files.size(), [&](size_t file) {
                        return sample_file(files[file].path, files[file].stat.size, directory,
                                           alone.source.codec == nullptr);
                      }));
  add_directory_columns(alone, *paths, &table);
  return std::move(table);
}

// A node needs the names of JSON only to flatten records, and to tell a column from a word in a condition. Older nodes
// do neither.
void write_options(size_t input, JobSpec* job) {
  SourceSpec& source = job->source_of(input);
  RS_CHECK(source.table.has_value(), "the table was recognized");
  SourceTable table = *source.table;
  if (!source.on_cluster()) {  // An upload is decoded, and has one record in each line.
    table.multiline.reset();
    table.reading.clear();
  }
  const auto uses_types = [](const SinkSpec& sink) {
    return sink.csv || sink.codec != nullptr || sink.is_external() || sink.is_view();
  };
  const bool has_reader = source.codec == &kAvroCodec && job->rules().resolves_avro_schemas;  // An update compares it.
  if (!source.is_external() && !source.is_view() && !source.is_generated() && !job->any_sink(uses_types) && !has_reader)
    table.schema.clear();
  table.schema = schema_for_rules(table.schema, job->rules());
  if (table.format == TableFormat::kJson && table.schema.empty() && table.syntax.directories.empty() &&
      !flattens_records(*job)) {
    const bool has_rows = needs_rows(*job);
    std::erase_if(table.names, [&](const std::string& name) {
      const std::string lower = absl::AsciiStrToLower(name);
      return !has_rows || std::ranges::none_of(job->stages, [&](const StageSpec& stage) {
        return absl::AsciiStrToLower(stage.origin ? stage_line(stage) : stage.text).find(lower) != std::string::npos;
      });
    });
  }
  source.options = words_of(table);
}
}  // namespace

bool has_table(const JobSpec& job) {
  const auto is_table = [](const SourceSpec& source) { return source.format != TableFormat::kNone; };
  return is_table(job.source) || std::ranges::any_of(job.joined, is_table) || job.any_sink(&SinkSpec::is_table);
}

void plan_parquet_as_json(JobSpec* job) {
  std::erase_if(job->sink.options, [](const auto& option) { return option.first != "types"; });
  job->sink = {.options = job->sink.options, .json = true};
  bool follows_words = false;
  for (auto stage = job->stages.begin(); stage != job->stages.end(); ++stage) {
    const VerbDescriptor* verb = stage->kind == StageSpec::Kind::kVerb ? find_verb(stage->argv[0]) : nullptr;
    if (stage->input != 0 || stage->branch != 0) continue;
    if (follows_words && counts_lines(*stage))
      stage =
          job->stages.insert(stage, {.kind = StageSpec::Kind::kVerb, .argv = {"by", "line"}, .text = "by line"}) + 1;
    if (verb == nullptr || verb->traits.keys != KeyEffect::kKeeps) follows_words = stage->type() == VerbType::kSplit;
  }
}

bool has_local_input(const JobSpec& job) {
  return !job.source.on_cluster() || !std::ranges::all_of(job.joined, &SourceSpec::on_cluster);
}

StorageCall storage_calls(ApiClient* client) {
  return [client](storage::Request request) -> StatusOr<storage::Reply> {
    if (client->node().empty()) RS_RETURN_IF_ERROR(client->choose(ApiClient::Whose::kAny));
    constexpr int64_t kPatienceMs = 30'000;
    Failover failover(client);
    bool repeated = false;
    return send_storage_request(std::move(request), kPatienceMs, client, &failover, &repeated);
  };
}

Status cannot_follow_local_file() {
  return make_error(ErrorId::kNotYet, "a cluster job cannot follow a local file",
                    {{"next",
                      "feed it into a stream with rainstorm run --state NAME 'tail:PATH > stream:NAME', then "
                      "submit 'stream:NAME | ...'"}});
}

StatusOr<SubmittedTable> prepare_table(JobSpec* job, const JobSpec& earlier, const ClientBackend& backend,
                                       ApiClient* client, const std::function<bool()>& cancelled) {
  SubmittedTable found;
  JobSpec typed = *job;
  bool has_live_csv = false;
  for (size_t input = 0; input < job->inputs(); ++input) {
    JobSpec alone = input_job(*job, input);
    const SourceSpec& source = alone.source;
    if (source.format == TableFormat::kNone) continue;
    if (source.unbounded() && !source.on_cluster()) return cannot_follow_local_file();
    SourceSpec before = input < earlier.inputs() ? earlier.source_of(input) : SourceSpec();
    for (size_t old = 0; old < earlier.inputs() && before.paths != source.paths; ++old) before = earlier.source_of(old);
    RS_ASSIGN_OR_RETURN(table, is_live(source) ? recognize_live(alone, leading_filters(*job, input), before, client)
                               : source.on_cluster() ? recognize_in_hydfs(&alone, client)
                               : source.is_stdin()
                                   ? recognize_in_stream(alone, backend, cancelled, &found)
                                   : recognize_in_files(*job, input, *backend.directory, &found.paths[input]));
    alone.source.table = std::move(table);
    job->source_of(input) = source;
    write_options(input, job);
    if (!is_live(source) || source.format != TableFormat::kCsv) continue;
    typed.source_of(input) = job->source_of(input);
    has_live_csv = true;
  }
  if (has_live_csv) found.typed = as_typed_job(without_schema_pins(std::move(typed)));
  RS_ASSIGN_OR_RETURN(header, sink_header(*job));
  found.header = std::move(header);
  return found;
}
}  // namespace rs
