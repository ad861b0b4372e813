#include "cli/query/sources.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "cli/client/jobs/submit_table.h"
#include "cli/local_programs.h"
#include "embedded/external_ends.h"
#include "plan/bind/lookup_tables.h"
#include "plan/bind/schema_files.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
// A table cannot spill, and is in memory about six times while the job starts.
constexpr uint64_t kMostLocalLookupBytes = uint64_t{64} << 20, kMemoryPerLookupByte = 32;
using InspectInput = std::function<StatusOr<InputSize>(size_t input, JobSpec* job)>;

// A source that has its table already is not looked at again, unless its size is needed.
StatusOr<sql::SourceSize> inspect_each_input(const InspectInput& inspect, JobSpec* job) {
  RS_CHECK(job->sink.is_stdout(), "a source of a query has no sink");
  sql::SourceSize first;
  for (size_t input = 0; input < job->inputs(); ++input) {
    if (input > 0 && job->source_of(input).table) continue;
    RS_ASSIGN_OR_RETURN(size, inspect(input, job));
    if (input == 0) first = {.bytes = size.bytes, .rows = size.rows, .columns = size.columns};
  }
  return first;
}

StatusOr<InputSize> inspect_within(SourceReach reach, const InspectionDeps& deps, size_t input, JobSpec* job) {
  const SourceSpec& source = job->source_of(input);
  if (reach == SourceReach::kOffline && source.on_cluster()) return InputSize();
  StatusOr<InputSize> size = inspect_input(input, deps, job);
  if (reach == SourceReach::kOffline && error_id(size.status()) == ErrorId::kNoInput) return InputSize();
  if (reach == SourceReach::kForSpark && source.is_external()) return size.value_or(InputSize());
  return size;
}
}  // namespace

sql::InspectSource sources_of_run(InspectionDeps deps, SourceReach reach, const Console& console,
                                  uint64_t memory_bytes) {
  return [deps = std::move(deps), reach, memory_bytes, &console](JobSpec* job) -> StatusOr<sql::SourceSize> {
    resolve_local_programs(job, console, deps.files);
    const Status read = read_lookup_tables(
        deps.files, job, reach == SourceReach::kOffline ? TableServers() : TableServers{read_database_rows});
    if (reach != SourceReach::kOffline) RS_RETURN_IF_ERROR(read);
    const auto inspect = [&](size_t input, JobSpec* each) { return inspect_within(reach, deps, input, each); };
    RS_ASSIGN_OR_RETURN(size, inspect_each_input(inspect, job));
    if (reach != SourceReach::kForSpark)
      size.most_lookup_bytes = std::min(kMostLocalLookupBytes, memory_bytes / kMemoryPerLookupByte);
    return size;
  };
}

sql::InspectSource sources_of_submit(const Console& console, ApiClient* client) {
  return [&console, client](JobSpec* job) -> StatusOr<sql::SourceSize> {
    io::Directory* const files = client->backend().directory;
    resolve_local_programs(job, console, files);
    RS_RETURN_IF_ERROR(read_lookup_tables(files, job, {read_database_rows, storage_calls(client)}));
    const auto inspect = [&](size_t input, JobSpec* each) -> StatusOr<InputSize> {
      const SourceSpec& source = each->source_of(input);
      if (source.on_cluster()) return inspect_through_node(input, client, each);
      if (source.unbounded()) return cannot_follow_local_file();
      return inspect_input(input, {.files = files}, each);
    };
    RS_ASSIGN_OR_RETURN(size, inspect_each_input(inspect, job));
    size.was_sorted = job->source.on_cluster();
    size.most_lookup_bytes = kMostTappedLookupBytes;
    return size;
  };
}

// Only the table is taken over. The job keeps the options and the paths that were typed.
StatusOr<InputSize> inspect_through_node(size_t input, ApiClient* client, JobSpec* job) {
  SourceSpec& source = job->source_of(input);
  RS_CHECK(source.on_cluster(), "a node reads no local file");
  if (source.is_generated()) return inspect_input(input, {}, job);
  if (source.format != TableFormat::kNone) {
    JobSpec sampled{.source = source, .revision = job->revision};
    sampled.source.table.reset();
    sampled.sink.csv = job->sink.csv;  // The names of JSON then have the order of the records.
    if (job->pipelines() == 1) sampled.stages = job->stages;
    RS_RETURN_IF_ERROR(pin_schema_files(client->backend().directory, &sampled));
    const Status prepared = prepare_table(&sampled, {}, client->backend(), client, client->cancelled()).status();
    if (!sampled.source.table) return prepared;  // Any later error is about that sink's header.
    source.table = std::move(sampled.source.table);
  }
  return size_in_cluster(source, storage_calls(client));
}

sql::InspectSource with_recorded_tables(sql::InspectSource inspect, FindTable recorded) {
  const auto away = std::make_shared<std::set<std::string>>();  // Each server is waited for only once.
  return [inspect = std::move(inspect), recorded = std::move(recorded), away](JobSpec* job) {
    const std::string source = one_line({.source = job->source});
    StatusOr<sql::SourceSize> size = away->contains(source) ? make_error(ErrorId::kServerAway, source) : inspect(job);
    const bool is_followed = job->inputs() == 1 && job->source.is_external() && job->source.unbounded();
    if (error_id(size.status()) != ErrorId::kServerAway || !is_followed) return size;
    job->source.table = recorded(job->source);
    if (!job->source.table) return size;
    away->insert(source);
    return StatusOr<sql::SourceSize>(sql::SourceSize());
  };
}

std::optional<size_t> input_of_source(const JobSpec& job, const SourceSpec& source) {
  const std::string line = one_line({.source = source});
  for (size_t input = 0; input < job.inputs(); ++input)
    if (one_line({.source = job.source_of(input)}) == line) return input;
  return std::nullopt;
}
}  // namespace rs
