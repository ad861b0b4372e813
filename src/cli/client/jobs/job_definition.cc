#include "cli/client/jobs/job_definition.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "api/routes.h"
#include "cli/client/jobs/job_revision.h"
#include "cli/released/query_field.h"
#include "control/released/recorded_text.h"
#include "node/jobs/updated_plan.h"
#include "plan/stored/definition.h"

namespace rs {
void add_job_fields(const JobSpec& job, const JobSpec& typed, ApiClient* client, Json* body) {
  (*body)["text"] = job.text;
  if (typed.text != job.text) (*body)["typed"] = typed.text;
  Json definitions = {{"definition", absl::Base64Escape(encode_definition(job))}};
  if (typed.text != job.text) definitions["typed_definition"] = absl::Base64Escape(encode_definition(typed));
  // A quarter of the request is left for its files and variables.
  const bool fits = dumped(*body).size() + dumped(definitions).size() <= kJobRequestBytes / 4 * 3;
  if (fits && !takes_only_text(revision_of_new_jobs(client)))
    body->update(definitions);
  else
    add_query_field(job, body);
}

DefinitionFacts facts_in(const Json& job) {
  if (!has(job, "facts")) return facts_of_recorded_text(text_in(job, "text"));
  const Json& facts = job["facts"];
  uint64_t digest = 0;
  if (!absl::SimpleHexAtoi(text_in(facts, "digest"), &digest)) digest = 0;
  return {.digest = digest,
          .sources = texts_in(facts, "sources"),
          .sinks = texts_in(facts, "sinks"),
          .has_changing_rows = flag_in(facts, "has_changing_rows"),
          .follows_postgres = flag_in(facts, "follows_postgres"),
          .branch_outputs = texts_in(facts, "branch_outputs"),
          .scripts = texts_in(facts, "scripts"),
          .inferred_time = text_in(facts, "inferred_time")};
}

JobSpec definition_of_job(const Json& job, ApiClient* client) {
  const std::optional<SubmittedJob> plan = has(job, "job") ? plan_of_job(job, *client) : std::nullopt;
  StatusOr<JobSpec> stored = plan ? stored_job(*plan) : absl::NotFoundError("the job has no plan");
  // An earlier node does not say which plan runs, so the first one may be outdated.
  if (!stored.ok() || recorded_part(plan->text) != recorded_part(text_in(job, "text")))
    return job_of_recorded_text(text_in(job, "text"));
  stored->text = plan->text;
  return *std::move(stored);
}
}  // namespace rs
