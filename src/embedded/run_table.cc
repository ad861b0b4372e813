#include "embedded/run_table.h"

#include "base/check.h"
#include "base/time.h"
#include "connectors/file/inputs.h"
#include "io/real/signals.h"
#include "plan/sample/ends.h"
#include "plan/sample/generated_table.h"

namespace rs {
namespace {
using TableSamples = std::vector<TableSample>;

// A log that is rotated away meanwhile is left out.
StatusOr<TableSamples> sample_logs(const SourceSpec& source, io::Directory& directory) {
  TableSamples samples;
  size_t filled = 0;
  for (const std::string& path : list_logs(source, directory)) {
    const StatusOr<io::FileStat> stat = directory.stat(path);
    if (!stat.ok() || stat->type != io::FileStat::Type::kRegular) continue;
    if (stat->size == 0 || ++filled > kMostSamples) {
      samples.push_back({path, "", true});
      continue;
    }
    StatusOr<TableSample> sample = sample_file(path, stat->size, directory);
    if (!sample.ok() && directory.stat(path).ok()) return sample.status();
    if (sample.ok()) samples.push_back(live_sample(*std::move(sample)));
  }
  return samples;
}

StatusOr<SourceTable> recognize_live(const TableSearch& search, const std::function<StatusOr<TableSamples>()>& take) {
  constexpr int64_t kPollNs = 100 * kMillisecond;
  for (bool told = false;; told = true) {
    RS_ASSIGN_OR_RETURN(samples, take());
    if (!search.waits || !awaits_header(search.job, samples)) return recognize_followed(search.job, samples);
    if (!told && search.watch.note) search.watch.note("the table is empty; waiting for its header");
    io::nap_ns(kPollNs);
    if (io::caught_signals() > 0) return absl::CancelledError("the table has no header yet");
  }
}

StatusOr<SourceTable> recognize_on_cluster(const TableSearch& search, const StorageCall& call) {
  const JobSpec& job = search.job;
  if (job.source.is_view()) return recognize_view(job, call);
  if (is_live(job.source)) return recognize_live(search, [&] { return sample_live_source(job, call); });
  RS_ASSIGN_OR_RETURN(files, search.files.empty() ? list_cluster_files(job.source, call) : search.files);
  std::vector<std::string> names;
  for (const InputFile& file : files) names.push_back(file.path);
  return recognize_in_place(
      job, names, [&](size_t file) { return sample_cluster_file(files[file], call); }, call);
}

StatusOr<SourceTable> recognize_in_source(const TableSearch& search) {
  const SourceSpec& source = search.job.source;
  if (!source.on_cluster()) return recognize_live(search, [&] { return sample_logs(source, search.directory); });
  if (source.is_generated()) return recognize_generated(search.job);
  if (source.is_external()) {
    RS_ASSIGN_OR_RETURN(found, search.cluster.resolve_external_source(search.input));
    return std::move(found.table.value());
  }
  RS_ASSIGN_OR_RETURN(call, search.cluster.connect());
  return recognize_on_cluster(search, call);
}
}  // namespace

bool records_table(const SourceSpec& source) {
  return source.format != TableFormat::kNone && (source.on_cluster() || source.unbounded());
}

// The table is rebuilt from its words, so that the first start plans exactly what the later ones do.
StatusOr<SourceTable> recognize_first_start(const TableSearch& search) {
  const SourceSpec& source = search.job.source;
  RS_CHECK(records_table(source), "the source is in a cluster, or is followed");
  TableSearch bounded = search;
  bounded.waits &= source.unbounded();
  RS_ASSIGN_OR_RETURN(found, recognize_in_source(bounded));
  RS_ASSIGN_OR_RETURN(table, recorded_table(source.format, words_of(found), found.files.size()));
  table.description = std::move(found.description);
  table.notes = std::move(found.notes);
  table.has_all_names = found.has_all_names;
  return std::move(table);
}
}  // namespace rs
