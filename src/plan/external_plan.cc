#include "plan/external_plan.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "plan/table/columns.h"
#include "plan/table/recognize.h"

namespace rs {
bool has_external_end(const JobSpec& job) {
  return job.source.is_external() || job.sink.is_external() ||
         std::ranges::any_of(job.joined, &SourceSpec::is_external);
}

bool reaches_cluster(const JobSpec& job) {
  const auto is_there = [](const auto& end) { return end.connector().location == Location::kCluster; };
  return is_there(job.source) || is_there(job.sink) || std::ranges::any_of(job.joined, is_there);
}

bool needs_sample(const SourceSpec& source) { return source.format == TableFormat::kCsv; }

StatusOr<SourceTable> recognize_external(const JobSpec& job, std::string sample) {
  const SourceSpec& source = job.source;
  RS_CHECK(source.is_external() && source.format != TableFormat::kNone, "the source is a table in another system");
  const std::string name = source.scheme + ":" + source.paths.at(0).text;
  std::vector<TableSample> samples;
  if (needs_sample(source) && !sample.empty()) samples.push_back(live_sample({name, std::move(sample)}));
  if (awaits_header(job, samples))
    return make_error(ErrorId::kTableUnclear, name + " is empty, so its columns are not known",
                      {{"next", "name them: csv:" + name + " columns=a,b,c"}});
  return recognize_table(job, samples.size(), [&](size_t file) { return samples[file]; });
}

StatusOr<SinkContent> sink_content(const JobSpec& job) {
  using Format = SinkContent::Format;
  RS_CHECK(job.sink.is_external(), "other sinks are told nothing");
  RS_ASSIGN_OR_RETURN(stages, resolve_columns(job));
  SinkContent content{.format = job.sink.csv ? Format::kCsv : job.sink.json ? Format::kJson : Format::kLines};
  content.header = std::move(stages.header);
  content.table_shape = std::move(stages.table_shape);
  content.parquet = std::move(stages.parquet);
  content.partitioning = std::move(stages.partitioning);
  return content;
}
}  // namespace rs
