// Who sent a request to the API, and what they may do.
#pragma once
#include <string>
#include <string_view>

#include "base/status.h"
#include "io/http.h"
#include "storage/protocol.h"

namespace rs {
struct Caller {
  std::string name;   // For the audit log: "user" at the Unix socket, "token" for the file `token`, or "token NAME".
  std::string token;  // At the Unix socket, it is the content of the file `token`.
  bool revocable = false;
  bool read_only = false;
  std::string append_to = {};   // If it is not empty, the caller can only append to the stream of this name.
  int64_t expires_wall_ns = 0;  // Of its token. Zero: never.
  bool gets_redacted = false;   // The response to this request must not show the values of a job's variables.
  std::string views_of = {};    // If it is not empty, the caller can only query the views of this job.

  // Empty unless the caller has presented a token with a name.
  std::string token_name() const { return name.starts_with("token ") ? name.substr(name.find(' ') + 1) : ""; }
};

// Returns the credentials of the Authorization header if its scheme is "Bearer" in any case, or else an empty string.
std::string_view bearer_token(const io::HttpRequest& request);

// `job` is the first word that fills the template `route`. REQUIRES: the caller has `views_of`. Errors: kQueryDenied.
Status check_views_route(const Caller& caller, std::string_view method, std::string_view route, std::string_view job);

// The following functions require a caller with `append_to`, and fail with kStreamToken.

// `route` is the template of the path, and `stream` is the first word that fills it.
Status check_stream_route(const Caller& caller, std::string_view method, std::string_view route,
                          std::string_view stream);
// Accepts the requests that a writer of the stream needs. Writers ask to create their stream unless it exists; such a
// request becomes a lookup.
Status limit_to_stream(const Caller& caller, storage::Request* request);
}  // namespace rs
