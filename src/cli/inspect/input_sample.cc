#include "cli/inspect/input_sample.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/inspect/stored_lines.h"
#include "connectors/range/range.h"
#include "connectors/sample/sample.h"
#include "connectors/table/table.h"
#include "plan/bind/inputs.h"
#include "plan/sample/stored_sample.h"
#include "storage/partitions.h"

namespace rs {
namespace {
using SamplePart = InputSample::Part;

InputSample sample_of_range(const SourceSpec& source) {
  std::string text = range_beginning(source, kSampleBytes);
  const uint64_t bytes = range_file(source).at_start.size;
  const SamplePart part = text.size() < bytes ? SamplePart::kFirst : SamplePart::kAll;
  return {part, {{.text = std::move(text)}}, bytes};
}

InputSample sample_of_events(const SourceSpec& source) {
  const uint64_t bytes = sample::count_of(source) * sample::kEventBytes;
  const bool is_whole = !source.unbounded() && bytes <= kSampleBytes;
  return {
      is_whole ? SamplePart::kAll : SamplePart::kFirst, {{.text = sample::first_events(source, kSampleBytes)}}, bytes};
}

StatusOr<InputSample> sample_of_stream(const JobSpec& alone, const StorageCall& call) {
  const storage::Target stream{.name = alone.source.paths.at(0).text};
  RS_ASSIGN_OR_RETURN(info, reply_as<storage::Info>(call(storage::Stat{stream})));
  uint64_t bytes = 0;
  for (const storage::Partition& partition : storage::partitions_of(stream, info))
    bytes += partition.info.range.end - partition.info.range.first;
  if (alone.source.format != TableFormat::kCsv && !alone.source.settings.contains("changes")) {
    RS_ASSIGN_OR_RETURN(last, read_last_lines(stream, 0, kSampleBytes, call));
    return InputSample{last.is_cut ? SamplePart::kNewest : SamplePart::kAll, {{.text = std::move(last.lines)}}, bytes};
  }
  RS_ASSIGN_OR_RETURN(samples, sample_live_source(alone, call));
  std::string& text = samples.at(0).text;
  const SamplePart part = text.size() < bytes ? SamplePart::kFirst : SamplePart::kAll;
  return InputSample{part, {{.text = std::move(text)}}, bytes};
}

// Compressed files are unpacked, and the rows of a binary format become JSON lines.
StatusOr<InputSample> sample_of_files(const SourceSpec& source, const StorageCall& call) {
  RS_ASSIGN_OR_RETURN(files, list_cluster_files(source, call));
  InputSample sample;
  size_t room = kSampleBytes;
  for (const InputFile& file : files) {
    sample.stored_bytes += file.at_start.size;
    if (file.at_start.size == 0 || sample.part == SamplePart::kFirst) continue;
    if (sample.files.size() == kMostSamples) {
      sample.part = SamplePart::kFirst;
      continue;
    }
    RS_ASSIGN_OR_RETURN(taken, sample_stored_file({file.id, file.path, file.at_start.size}, true, call));
    if (!taken.whole || taken.text.size() > room) {
      sample.part = SamplePart::kFirst;
      taken.text.resize(std::string_view(taken.text).substr(0, room).rfind('\n') + 1);
    }
    room -= taken.text.size();
    if (!taken.text.empty()) sample.files.push_back({file.path, std::move(taken.text)});
  }
  if (sample.files.empty()) sample.files.emplace_back();
  return sample;
}
}  // namespace

uint64_t InputSample::lines() const {
  uint64_t count = 0;
  for (const Sample& file : files)
    count += std::ranges::count(file.text, '\n') + (file.text.empty() || file.text.ends_with('\n') ? 0 : 1);
  return count;
}

StatusOr<InputSample> sample_input(const JobSpec& job, size_t input, const StorageCall& call) {
  const SourceSpec& source = job.source_of(input);
  RS_CHECK(source.on_cluster(), "local sources were refused");
  if (table::is_written(source)) return InputSample{SamplePart::kAll, {{}}};  // A new table is empty.
  if (source.is_generated()) return sample::is_sample(source) ? sample_of_events(source) : sample_of_range(source);
  if (source.is_external() || source.is_view())
    return make_error(ErrorId::kNotYet, "a preview does not read from " + source.scheme + ":",
                      {{"next", job.inputs() == 1 ? "give the preview a sample"
                                                  : "copy some of its rows to a stream, and preview with that"}});
  return source.scheme == "stream" ? sample_of_stream(input_job(job, input), call) : sample_of_files(source, call);
}

Json describe_sample(const SourceSpec& source, const InputSample& sample) {
  constexpr const char* kPartNames[] = {"all", "first", "newest", "own"};
  std::string name = source.scheme + ":";
  for (const PathPattern& path : source.paths) absl::StrAppend(&name, name.ends_with(':') ? "" : " ", path.text);
  Json json = {{"source", name}, {"part", kPartNames[static_cast<size_t>(sample.part)]}, {"lines", sample.lines()}};
  if (sample.part != SamplePart::kOwn) json["stored_bytes"] = sample.stored_bytes;
  return json;
}
}  // namespace rs
