#include "node/jobs/requested_job.h"

#include <utility>

#include "base/error.h"
#include "plan/stored/definition.h"

namespace rs {
StatusOr<RequestedJob> read_requested_job(const JobRequest& request) {
  RS_ASSIGN_OR_RETURN(job, parse_job(request.text));
  JobSpec typed = request.typed.empty() ? job : parse_job(request.typed).value_or(job);
  if (!request.typed.empty()) typed.text = request.typed;
  if (!decode_query(request.query, &job).ok())
    return make_error(ErrorId::kBadValue, "query: this node cannot read it, or it belongs to another text",
                      {{"next", "use the same version of rainstorm as the cluster"}});
  return RequestedJob{std::move(job), std::move(typed)};
}
}  // namespace rs
