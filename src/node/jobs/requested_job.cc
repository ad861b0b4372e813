#include "node/jobs/requested_job.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "plan/stored/check_definition.h"
#include "plan/stored/definition.h"

namespace rs {
namespace {
// If there is a definition, the text is only shown, as above the caret of an error.
StatusOr<JobSpec> sent_job(const std::string& text, const std::string& definition) {
  if (definition.empty()) return parse_job(text);
  StatusOr<JobSpec> job = decode_definition(definition);
  if (!job.ok())
    return make_error(ErrorId::kBadValue, "definition: this node cannot read it",
                      {{"next", "use the same version of rainstorm as the cluster"}});
  RS_RETURN_IF_ERROR(check_definition(*job));
  job->text = text;
  size_t after = 0;
  for (StageSpec& stage : job->stages) {
    if (stage.origin) continue;
    const size_t next = text.find(stage.text, after);  // A join begins before the stages of its second input.
    stage.offset = std::min(next != text.npos ? next : text.rfind(stage.text), text.size());
    after = std::max(after, stage.offset + 1);
  }
  return job;
}
}  // namespace

StatusOr<RequestedJob> read_requested_job(const JobRequest& request) {
  RS_ASSIGN_OR_RETURN(job, sent_job(request.text, request.definition));
  // A client may give any words to be shown instead of its job.
  JobSpec typed = request.typed.empty() ? job : sent_job(request.typed, request.typed_definition).value_or(job);
  if (!request.typed.empty()) typed.text = request.typed;
  if (!decode_query(request.query, &job).ok())
    return make_error(ErrorId::kBadValue, "query: this node cannot read it, or it belongs to another text",
                      {{"next", "use the same version of rainstorm as the cluster"}});
  return RequestedJob{std::move(job), std::move(typed)};
}
}  // namespace rs
