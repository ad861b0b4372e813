#include "node/jobs/connection_check.h"

#include <utility>

#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/kafka/feedback.h"
#include "control/released/required_level.h"
#include "plan/bind/external_plan.h"
#include "plan/bind/kafka_ends.h"
#include "plan/released/sampling.h"
#include "plan/sample/external_table.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
// The table of a source that is not external is known only if the text describes it.
StatusOr<SinkContent> content_of_sink(JobSpec job, uint32_t branch, const std::string& given) {
  if (!given.empty()) {
    if (std::optional<SinkContent> content = decode_sink_content(given)) return *std::move(content);
    return make_error(ErrorId::kApiRequest, "invalid sink_content: expected what rainstorm check sends");
  }
  for (size_t input = 0; input < job.inputs(); ++input) {
    SourceSpec& source = job.source_of(input);
    if (source.format == TableFormat::kNone) continue;
    if (StatusOr<SourceTable> table = table_of(source.format, source.options); table.ok())
      source.table = *std::move(table);
  }
  return sink_content(job, branch);
}

// Returns nothing unless the request only asks for a sample. A command that names no revision is of 0.4.0, which cannot
// pass on how container files are read, or it has found nodes of that release.
std::optional<uint32_t> revision_to_sample(const JobSpec& job, const std::string& request, uint32_t level) {
  for (uint32_t revision = kRevision040; is_known_revision(revision); ++revision)
    if (request == sample_request(revision)) return revision;
  if (request != kOnlySample) return std::nullopt;
  if (!declares_types(job.source)) return kRevision050;
  return job.source.is_container() ? kRevision040 : sampling_revision(revision_for_level(job, level).number);
}

// `submit` asks for the columns of a source. That is part of a start, so nothing else is checked. Earlier releases ask
// by sending a CSV source alone, and do not know the options of later revisions.
StatusOr<JobSpec> try_connections(JobSpec job, const std::string& given_content, uint32_t level, ExternalJob shared) {
  const std::optional<uint32_t> revision = revision_to_sample(job, given_content, level);
  const bool only_samples = revision.has_value();
  if (revision) job.revision.number = *revision;
  const bool is_former_request =
      !only_samples && job.source.format == TableFormat::kCsv && job.text == one_line({.source = job.source});
  shared.only_checks = !only_samples && !is_former_request;
  if (is_former_request) job.revision.number = kRevision030;
  for (size_t input = 0; input < job.inputs(); ++input) {
    SourceSpec& source = job.source_of(input);
    if (!source.is_external()) continue;
    source.samples_types = source.options.erase("sampled") > 0;
    RS_ASSIGN_OR_RETURN(found, resolve_external_table(job, input, shared));
    if (!found.table) continue;
    found.table->schema = schema_for_rules(found.table->schema, job.rules());
    if (!only_samples) found.table->reading.clear();  // A command of 0.4.0 could not parse the answer.
    source.options = words_of(*found.table);
    if (only_samples && !found.table->notes.empty()) source.options["notes"] = absl::StrJoin(found.table->notes, "\n");
    if (only_samples && source.format == TableFormat::kJson && found.table->has_all_names)
      source.options["complete"] = "true";
  }
  for (const uint32_t branch : job.sinks()) {
    if (!job.sink_of(branch).is_external()) continue;
    for (size_t input = 0; input < job.inputs(); ++input)
      RS_RETURN_IF_ERROR(check_kafka_feedback(job.source_of(input), job.sink_of(branch), shared.access));
    RS_ASSIGN_OR_RETURN(content, content_of_sink(job, branch, branch == 0 ? given_content : ""));
    RS_RETURN_IF_ERROR(
        resolve_external(sink_to_resolve(job, branch), content, shared, sink_codec(job, branch)).status());
  }
  return as_printed(job);
}
}  // namespace

ExternalJob external_job(const JobHost::Deps& deps, const std::string& name) {
  RS_CHECK(deps.external.threads != nullptr && deps.wake != nullptr, "a node can reach other systems");
  return {files::new_uuid(deps.random), name, deps.external, deps.clock.wall_ns()};
}

ConnectionCheck::ConnectionCheck(const JobHost::Deps& deps, const JobSpec& job, const std::string& sink_content,
                                 uint32_t cluster_level)
    : call_(
          deps.external.threads,
          [=, shared = external_job(deps, "")] { return try_connections(job, sink_content, cluster_level, shared); },
          deps.wake) {}
}  // namespace rs
