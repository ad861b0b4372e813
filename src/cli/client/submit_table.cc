#include "cli/client/submit_table.h"

#include "base/error.h"
#include "cli/client/download.h"
#include "connectors/file/inputs.h"
#include "format/packed_file.h"
#include "format/table/record_view.h"
#include "plan/cluster_check.h"
#include "plan/table/recognize.h"
#include "plan/words.h"

namespace rs {
namespace {
// Tasks read parts of a file in HyDFS without the bytes before, so there each record has to be a line.
Status needs_upload(const std::string& name, const char* why, TableFormat format) {
  return make_error(ErrorId::kInputKind, "hydfs:" + name + why,
                    {{"next", "let submit convert it: rainstorm fs cat " + quote_word(name) + " | rainstorm submit '" +
                                  (format == TableFormat::kCsv ? "csv" : "json") + ":- | ...'"}});
}

StatusOr<SourceTable> recognize_in_hydfs(const JobSpec& job, ApiClient* client) {
  std::vector<TableSample> samples;
  for (const PathPattern& path : job.source.paths) {
    if (path.text.ends_with('/'))
      return make_error(
          ErrorId::kBadSource, "a table cannot be read from a HyDFS directory",
          {{"next", job.source.format == TableFormat::kCsv ? "list its files: csv:hydfs:A csv:hydfs:B"
                                                           : "list its files: json:hydfs:A json:hydfs:B"}});
    TableSample sample{path.text};
    const auto add = [&sample](std::string_view bytes) {
      sample.text += bytes;
      return Ok();
    };
    const auto head =
        download({.name = path.text, .parameters = "length=" + std::to_string(kSampleBytes), .bytes = add}, client);
    if (!head.ok()) return head.status();
    if (packing_of(sample.text) != Packing::kNone)
      return needs_upload(path.text, " is compressed, binary or in UTF-16", job.source.format);
    sample.whole = sample.text.size() == head->size;
    samples.push_back(std::move(sample));
  }
  StatusOr<SourceTable> table = recognize_table(job, samples.size(), [&](size_t file) { return samples[file]; });
  for (size_t file = 0; table.ok() && file < samples.size(); ++file) {
    std::string records = samples[file].text;
    RecordScanner(table->files[file]).rewrite(records);
    if (records != samples[file].text)
      return needs_upload(samples[file].name, " does not have exactly one record per line", job.source.format);
  }
  return table;
}

StatusOr<SourceTable> recognize_in_stream(const JobSpec& job, const ClientBackend& backend,
                                          const std::function<bool()>& cancelled, SubmittedTable* found) {
  found->stream = LocalInput::of("standard input", as_text(backend.std_in(), "standard input"));
  const StatusOr<std::string> head = found->stream->read(kSampleBytes, cancelled);
  if (!head.ok()) return head.status();
  found->stream->rewind(*head);
  return recognize_table(job, 1, [&](size_t) {
    return TableSample{"standard input", *head, head->size() < kSampleBytes};
  });
}

StatusOr<SourceTable> recognize_in_files(const JobSpec& job, io::Directory& directory, SubmittedTable* found) {
  const auto inputs = expand_inputs(job.source, directory);
  if (!inputs.ok()) return inputs.status();
  for (const InputPath& input : *inputs) found->paths.push_back(input.path);
  return recognize_table(job, inputs->size(), [&](size_t file) {
    return sample_file(found->paths[file], (*inputs)[file].stat.size, directory);
  });
}
}  // namespace

StatusOr<SubmittedTable> prepare_table(JobSpec* job, const ClientBackend& backend, ApiClient* client,
                                       const std::function<bool()>& cancelled) {
  SubmittedTable found;
  StatusOr<SourceTable> table = job->source.on_cluster() ? recognize_in_hydfs(*job, client)
                                : job->source.is_stdin() ? recognize_in_stream(*job, backend, cancelled, &found)
                                                         : recognize_in_files(*job, *backend.directory, &found);
  if (!table.ok()) return table.status();
  job->source.options = words_of(*table);
  job->source.table = *std::move(table);
  StatusOr<TableOutline> outline = outline_table(*job);
  if (!outline.ok()) return outline.status();
  found.outline = *std::move(outline);
  return found;
}
}  // namespace rs
