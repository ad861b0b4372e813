#include "plan/sample/cluster_table.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "connectors/hydfs/lookup.h"
#include "connectors/view/view_source.h"
#include "format/packer.h"
#include "format/table/record_view.h"
#include "format/text/field.h"
#include "plan/bind/output_names.h"
#include "plan/sample/ends.h"
#include "plan/sample/stored_sample.h"
#include "storage/partitions.h"

namespace rs {
namespace {
using TargetKind = storage::Target::Kind;

StatusOr<TableSample> sample_packed_file(const std::string& name, bool decodes_rows, const StorageCall& call) {
  RS_ASSIGN_OR_RETURN(found, reply_as<storage::FileChanges>(call(storage::ListFiles{name})));
  if (found.files.empty()) return no_such_input(name);
  return sample_stored_file(found.files[0], decodes_rows, call);
}

// A header that is deleted between the two requests fails the second one.
StatusOr<TableSample> sample_stream(const JobSpec& job, const StorageCall& call) {
  const std::string& name = job.source.paths.at(0).text;
  RS_ASSIGN_OR_RETURN(info, reply_as<storage::Info>(call(storage::Stat{{.name = name}})));
  const TableWords& options = job.source.options;
  const bool needs_header = options.contains("header") ? options.at("header") != "none" : !options.contains("columns");
  if (!info.partitions.empty() && job.source.format == TableFormat::kCsv && needs_header)
    return storage::needs_one_partition(name, "header", "name its columns: csv:stream:" + name + " columns=a,b,c");
  if (info.range.first > 0 && job.source.format == TableFormat::kCsv && needs_header)
    return make_error(ErrorId::kTableUnclear, "retention has deleted the header of stream:" + name,
                      {{"next", "name its columns: csv:stream:" + name + " columns=a,b,c"}});
  std::string text;
  for (const auto& [target, part] : storage::partitions_of({.name = name}, info)) {
    text.resize(text.rfind('\n') + 1);
    const uint64_t end = std::min(part.range.end, part.range.first + kSampleBytes - text.size());
    RS_ASSIGN_OR_RETURN(more, read_stored(target, part.range.first, end, call));
    text += more;
    if (end < part.range.end) break;
  }
  return live_sample({"stream:" + name, std::move(text)});
}

// The writer makes a repeated request harmless.
Status append_once(const storage::Target& target, const std::string& text, Uuid writer_id, const StorageCall& call) {
  if (text.size() > storage::kMaxTextBytes)
    return make_error(ErrorId::kBadSink, "the header is longer than 1 MiB", {{"next", "select fewer columns"}});
  const storage::WriterId writer{writer_id, 1};
  RS_RETURN_IF_ERROR(call(storage::OpenWriter{target, writer, "header", true}).status());
  const storage::Append append{.target = target, .writer = writer, .sequence = 1, .text = text};
  for (auto outcome = storage::Appended::Outcome::kRestart; outcome != storage::Appended::Outcome::kCommitted;) {
    RS_ASSIGN_OR_RETURN(appended, reply_as<storage::Appended>(call(append)));
    outcome = appended.outcome;
  }
  return call(storage::CloseWriter{target, writer}).status();
}
}  // namespace

StatusOr<std::string> read_stored(const storage::Target& target, uint64_t begin, uint64_t end,
                                  const StorageCall& call) {
  RS_CHECK(begin <= end, "a range does not end before it begins");
  std::string text;
  while (begin + text.size() < end) {
    const uint64_t at = begin + text.size();
    const auto length = static_cast<uint32_t>(std::min<uint64_t>(end - at, storage::kMaxTextBytes));
    RS_ASSIGN_OR_RETURN(bytes, reply_as<storage::Bytes>(call(storage::Read{target, at, length})));
    if (bytes.text.empty()) break;
    text += bytes.text;
  }
  return text;
}

StatusOr<Packing> packing_of_stored(const std::string& name, const StorageCall& call) {
  storage::Target target{TargetKind::kFile, name};
  RS_ASSIGN_OR_RETURN(info, reply_as<storage::Info>(call(storage::Stat{target})));
  target.id = info.id;
  RS_ASSIGN_OR_RETURN(head, read_stored(target, 0, std::min<uint64_t>(info.range.end, kSignatureBytes), call));
  return packing_of(head);
}

StatusOr<std::vector<InputFile>> list_cluster_files(const SourceSpec& source, const StorageCall& call) {
  RS_CHECK(source.on_cluster(), "the files are in the cluster");
  std::vector<InputFile> files;
  for (const PathPattern& path : source.paths) {
    RS_ASSIGN_OR_RETURN(found, reply_as<storage::FileChanges>(call(storage::ListFiles{path.text})));
    drop_leftovers(path.text, &found.files);
    if (found.files.empty() && !source.unbounded()) return no_such_input(path.text);
    for (const storage::FileChange& file : found.files)
      files.push_back({.path = file.name, .at_start = {.size = file.size}, .id = file.id});
  }
  return files;
}

StatusOr<TableSample> sample_cluster_file(const InputFile& file, const StorageCall& call) {
  const uint64_t size = file.at_start.size;
  RS_ASSIGN_OR_RETURN(
      text, read_stored({TargetKind::kFile, file.path, file.id}, 0, std::min<uint64_t>(size, kSampleBytes), call));
  return TableSample{file.path, std::move(text), size <= kSampleBytes};
}

StatusOr<SourceTable> recognize_in_place(const JobSpec& job, std::span<const std::string> names,
                                         const std::function<StatusOr<TableSample>(size_t)>& sample,
                                         const StorageCall& call) {
  const size_t files = names.size();
  bool in_order = false;
  std::vector<TableSample> kept;  // The samples of further files are fetched again, which bounds the memory.
  const auto text_sample = [&](size_t file) -> StatusOr<TableSample> {
    if (file < kept.size()) return kept[file];
    RS_ASSIGN_OR_RETURN(taken, sample(file));
    taken.schema = "";
    if (packing_of(taken.text) != Packing::kNone) {
      RS_ASSIGN_OR_RETURN(decoded, sample_packed_file(names[file], job.source.codec == nullptr, call));
      taken = std::move(decoded);
      in_order |= job.source.codec == nullptr;
    }
    if (file == kept.size() && file < kMostSamples) kept.push_back(taken);
    return std::move(taken);
  };
  // JSON needs no offsets, and a line of another file that is not a record is refused when it is read.
  const size_t sampled =
      job.source.format == TableFormat::kJson && job.source.codec == nullptr ? std::min(files, kMostSamples) : files;
  RS_ASSIGN_OR_RETURN(table, recognize_table(job, sampled, text_sample));
  RS_CHECK(table.files.size() == sampled, "each sampled file has a layout");
  for (size_t file = 0; file < sampled && !in_order; ++file) {
    RS_ASSIGN_OR_RETURN(taken, text_sample(file));
    std::string records = taken.text;
    RecordScanner(table.files[file]).rewrite(records);
    in_order = records != taken.text;
  }
  if (in_order) table.multiline = true;
  add_directory_columns(job, names, &table);
  table.has_all_names &= sampled == files;
  table.files.resize(files);
  return std::move(table);
}

// A sample that is `whole` stands for a log that was not read, and gives only its path. While there is no log, a
// pattern such as host=*/app.log names the directories, and one such as */app.log leaves them open.
StatusOr<SourceTable> recognize_followed(const JobSpec& job, const std::vector<TableSample>& samples) {
  std::vector<const TableSample*> read;
  std::vector<std::string> paths;
  for (const TableSample& sample : samples) {
    paths.push_back(sample.name);
    if (!sample.whole) read.push_back(&sample);
  }
  RS_ASSIGN_OR_RETURN(table, recognize_table(job, read.size(), [&](size_t file) { return *read[file]; }));
  const auto is_open = [](const PathPattern& path) {
    return path.glob && (path.text.ends_with("**") || path.text.find('/', path.text.find('*')) != std::string::npos);
  };
  if (samples.empty() && (table.format == TableFormat::kCsv || std::ranges::none_of(job.source.paths, is_open)))
    for (const PathPattern& path : job.source.paths) paths.push_back(path.text);
  if (job.source.scheme != "stream") add_directory_columns(job, paths, &table);
  return std::move(table);
}

StatusOr<SourceTable> recognize_view(const JobSpec& job, const StorageCall& call) {
  RS_ASSIGN_OR_RETURN(view, reply_as<storage::ViewPage>(call(view_request(job.source.paths.at(0).text))));
  RS_ASSIGN_OR_RETURN(table, recognize_table(job, 1, [&](size_t) { return TableSample{.schema = view.schema}; }));
  const DataType columns = parse_schema(view.schema).value_or(DataType());
  table.names.clear();
  for (const DataType& column : columns.children) table.names.push_back(column.name);
  table.schema = view.schema;
  table.unique = view.key;
  table.has_all_names = true;
  table.description = "a view; columns: " + names_text(table.names);
  return std::move(table);
}

StatusOr<std::vector<TableSample>> sample_live_source(const JobSpec& job, const StorageCall& call) {
  RS_CHECK(is_live(job.source), "the source has no fixed files");
  std::vector<TableSample> samples;
  if (job.source.scheme == "stream") {
    RS_ASSIGN_OR_RETURN(sample, sample_stream(job, call));
    samples.push_back(std::move(sample));
    return samples;
  }
  RS_ASSIGN_OR_RETURN(files, list_cluster_files(job.source, call));
  size_t filled = 0;
  for (const InputFile& file : files) {
    if (file.at_start.size == 0 || ++filled > kMostSamples) {
      samples.push_back({file.path, "", true});
      continue;
    }
    RS_ASSIGN_OR_RETURN(sample, sample_cluster_file(file, call));
    samples.push_back(live_sample(std::move(sample)));
  }
  return samples;
}

Status table_exists(const std::string& name) {
  return make_error(ErrorId::kFileExists, "hydfs:" + name + " already exists; a csv: sink needs a new file",
                    {{"next", "choose another name, or remove the file with rainstorm fs rm"}});
}

Status write_cluster_header(const SinkSpec& sink, const std::string& header, Uuid fresh_id, const StorageCall& call,
                            bool continues, const Rules& rules) {
  const bool is_stream = sink.scheme == "stream";
  RS_CHECK(sink.csv && sink.on_cluster() && (header.ends_with('\n') || (header.empty() && !is_stream)),
           "the sink is a CSV table with known columns, or a file whose header the job writes");
  storage::Target target{is_stream ? TargetKind::kStream : TargetKind::kFile, sink.path, fresh_id};
  RS_ASSIGN_OR_RETURN(info, reply_as<storage::Info>(call(storage::Create{.target = target, .may_exist = true})));
  target.id = info.id;
  if (!info.partitions.empty())
    return storage::needs_one_partition(sink.path, "header", "write json:stream:" + sink.path);
  if (header.empty()) return info.range.end == 0 ? Ok() : table_exists(sink.path);
  const Packing packing = output_packing(sink, rules);
  if (info.range.end == 0) return append_once(target, pack(packing, header), fresh_id, call);
  if (info.range.first > 0) return Ok();  // Retention has deleted the header, so it cannot be compared.
  const uint64_t wanted = packing == Packing::kNone ? header.size() : 2 * header.size() + kSignatureBytes;
  RS_ASSIGN_OR_RETURN(stored, read_stored(target, 0, std::min(info.range.end, wanted), call));
  const std::string head = unpack_beginning(packing, stored, header.size() + 1);
  const bool has_only_header = head == header && stored.size() == info.range.end;
  if (!is_stream) return (continues ? head.starts_with(header) : has_only_header) ? Ok() : table_exists(sink.path);
  if (head == header) return Ok();
  return make_error(ErrorId::kBadSink, "stream:" + sink.path + " does not start with the header of this job",
                    {{"header", shown_line(std::string_view(header).substr(0, header.size() - 1))},
                     {"next", "write to another stream, or select the columns that this one has"}});
}
}  // namespace rs
