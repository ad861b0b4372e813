// The JSON body of a request that submits, resumes or updates a job. Only the .cc files of this folder include this.
#pragma once
#include "api/job_service.h"
#include "io/http.h"

namespace rs {
// `kind` is kSubmit, kResume or kUpdate. A field that does not apply to that kind is refused, never ignored. Fails with
// kApiRequest, or with kBadValue for an invalid name. No error contains the value of a variable.
StatusOr<JobRequest> read_job_request(const io::HttpRequest& http, JobOrder::Kind kind);
StatusOr<JobRequest> read_connection_check(const io::HttpRequest& http);
}  // namespace rs
