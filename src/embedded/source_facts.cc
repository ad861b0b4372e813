#include "embedded/source_facts.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "codecs/statistics.h"
#include "connectors/range/range.h"
#include "connectors/sample/sample.h"
#include "connectors/table/table.h"
#include "embedded/run_table.h"
#include "embedded/sample_statistics.h"
#include "format/packing.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "plan/bind/inputs.h"
#include "plan/sample/ends.h"
#include "plan/sample/generated_table.h"
#include "plan/sample/input_files.h"

namespace rs {
namespace {
constexpr double kUsualCompression = 4;  // The ratio of gzip or zstd on logs and tables.
constexpr double kUsualRowBytes = 100;   // For files of which no row has been seen.

InputSize size_of_rows(uint64_t bytes, double bytes_per_row) {
  RS_CHECK(bytes_per_row > 0, "a row takes some room");
  return {bytes, std::max<uint64_t>(1, static_cast<uint64_t>(static_cast<double>(bytes) / bytes_per_row))};
}

// The stored bytes of a row in a file of `file_bytes`, going by the lines of its sample.
double bytes_per_line(const TableSample& sample, uint64_t file_bytes, bool is_packed) {
  const auto lines = static_cast<double>(std::ranges::count(sample.text, '\n'));
  if (lines == 0 || file_bytes == 0) return kUsualRowBytes;
  if (sample.whole) return static_cast<double>(file_bytes) / lines;
  return static_cast<double>(sample.text.size()) / lines / (is_packed ? kUsualCompression : 1);
}

// Returns zeros unless the file's metadata counts its rows.
InputSize described_rows(const Codec* codec, const std::string& path, io::Directory* files) {
  if (codec == nullptr || codec->files == nullptr || !codec->files->has_footer) return {};
  const StatusOr<std::unique_ptr<io::File>> file = files->open(path, io::OpenMode::kRead);
  if (!file.ok()) return {};
  const std::unique_ptr<ColumnarFile> columns = codec->files->open_columns(file->get());
  if (!columns->open().value_or(false)) return {};
  uint64_t rows = 0;
  for (const ColumnarFile::Group& group : columns->groups()) rows += group.rows;
  return {.rows = rows, .columns = statistics_of(*columns)};
}

// Other files may have other ranges. A column whose values repeat often is taken to have the same ones in all files.
void extend_to_files(double file_rows, InputSize* size) {
  for (auto& [name, column] : size->columns) {
    column.range.reset();
    if (column.distinct_values > file_rows / 10) column.distinct_values *= static_cast<double>(size->rows) / file_rows;
  }
}

StatusOr<std::vector<InputPath>> fixed_files_of(const JobSpec& job, size_t input, io::Directory* files) {
  if (!job.source_of(input).is_stdin()) return list_needed_inputs(job, input, *files);
  std::vector<InputPath> found;
  const std::optional<std::string> path = io::stdin_file();
  if (const StatusOr<io::FileStat> stat = path ? files->stat(*path) : absl::NotFoundError("a pipe"); stat.ok())
    found.push_back({path.value_or(""), *stat});
  return found;
}

// The largest file stands for all of them in the estimate. If it is also sampled for the table, it is read once.
StatusOr<InputSize> inspect_fixed_files(size_t input, io::Directory* files, JobSpec* job) {
  const JobSpec alone = input_job(*job, input);
  RS_ASSIGN_OR_RETURN(listed, fixed_files_of(*job, input, files));
  const std::vector<InputPath> found = std::move(listed);
  if (found.empty() && alone.source.is_stdin()) return InputSize();
  const auto take = [&](const InputPath& file) {
    return sample_file(file.path, file.stat.size, *files, alone.source.codec == nullptr);
  };
  const auto largest = std::ranges::max_element(found, {}, [](const InputPath& file) { return file.stat.size; });
  const StatusOr<TableSample> typical = found.empty() ? TableSample() : take(*largest);
  uint64_t bytes = 0;
  std::vector<std::string> paths;
  paths.reserve(found.size());
  for (const InputPath& file : found) {
    bytes += file.stat.size;
    paths.push_back(file.path);
  }
  if (alone.source.format != TableFormat::kNone) {
    RS_ASSIGN_OR_RETURN(table, recognize_table(alone, found.size(), [&](size_t file) {
                          return &found[file] == &*largest ? typical : take(found[file]);
                        }));
    if (!alone.source.is_stdin()) add_directory_columns(alone, paths, &table);
    job->source_of(input).table = std::move(table);
  }
  if (bytes == 0 || !typical.ok()) return size_of_rows(std::max<uint64_t>(bytes, 1), kUsualRowBytes);
  InputSize described = described_rows(typical->codec, largest->path, files);
  if (described.rows == 0) {
    InputSize size = size_of_rows(bytes, bytes_per_line(*typical, largest->stat.size, largest->packed));
    if (const SourceSpec& source = job->source_of(input); source.samples_types && source.table && found.size() == 1)
      size.columns = statistics_of_sample(*source.table, *typical);
    return size;
  }
  const auto file_rows = static_cast<double>(described.rows);
  InputSize size = size_of_rows(bytes, static_cast<double>(largest->stat.size) / file_rows);
  size.columns = std::move(described.columns);
  if (found.size() > 1) extend_to_files(file_rows, &size);
  return size;
}

InputSize generated_size(const SourceSpec& source) {
  if (table::is_written(source)) return {};
  if (sample::is_sample(source)) return {sample::count_of(source) * sample::kEventBytes, sample::count_of(source)};
  return {range_file(source).at_start.size, range_count(source)};
}

StatusOr<InputSize> remote_size(size_t input, const SourceSpec& source, ClusterEnds* ends) {
  if (!source.on_cluster() || source.unbounded()) return InputSize();
  if (!source.is_external()) {
    RS_ASSIGN_OR_RETURN(call, ends->connect());
    return size_in_cluster(source, call);
  }
  RS_ASSIGN_OR_RETURN(found, ends->resolve_external_source(input));
  uint64_t bytes = 0;
  for (const InputFile& file : found.input.files) bytes += file.at_start.size;
  bytes = std::max(bytes, found.input.bytes);
  return bytes == 0 ? InputSize() : size_of_rows(bytes, kUsualRowBytes);
}
}  // namespace

StatusOr<InputSize> inspect_input(size_t input, const InspectionDeps& deps, JobSpec* job) {
  RS_CHECK(input < job->inputs(), "the job has this input");
  SourceSpec& source = job->source_of(input);
  if (sample::is_sample(source) || table::is_written(source)) {
    RS_ASSIGN_OR_RETURN(table, recognize_generated(input_job(*job, input)));
    source.table = std::move(table);
  }
  if (source.is_generated()) return generated_size(source);
  RS_CHECK(deps.files != nullptr, "other sources may have local files");
  if (!source.on_cluster() && !source.unbounded()) return inspect_fixed_files(input, deps.files, job);
  if (!source.on_cluster()) RS_RETURN_IF_ERROR(list_needed_inputs(*job, input, *deps.files).status());
  const RunOptions options{.job = *job, .connect = deps.connect};
  const std::unique_ptr<io::Clock> clock = io::real_clock();
  const std::unique_ptr<io::Random> random = io::real_random();
  ClusterEnds ends(options, deps.watch, clock.get(), random.get());
  if (source.format != TableFormat::kNone) {
    StatusOr<SourceTable> table =
        recognize_first_start({input_job(*job, input), {}, *deps.files, ends, deps.watch, false, input});
    // The job itself waits for the header, or reports what else is unclear.
    if (error_id(table.status()) == ErrorId::kTableUnclear && source.unbounded()) return InputSize();
    RS_RETURN_IF_ERROR(table.status());
    source.table = *std::move(table);
  }
  return remote_size(input, source, &ends);
}

InputSize size_in_cluster(const SourceSpec& source, const StorageCall& call) {
  if (source.is_generated()) return generated_size(source);
  if (!source.on_cluster() || is_live(source)) return {};
  const std::vector<InputFile> files = list_cluster_files(source, call).value_or(std::vector<InputFile>());
  if (files.empty()) return {};
  uint64_t bytes = 0;
  for (const InputFile& file : files) bytes += file.at_start.size;
  const InputFile& largest =
      *std::ranges::max_element(files, {}, [](const InputFile& file) { return file.at_start.size; });
  const TableSample sample = sample_cluster_file(largest, call).value_or(TableSample());
  const bool is_text = packing_of(sample.text) == Packing::kNone;
  return size_of_rows(std::max<uint64_t>(bytes, 1), is_text ? bytes_per_line(sample, largest.at_start.size, false)
                                                            : kUsualRowBytes / kUsualCompression);
}
}  // namespace rs
