// What the clients of web services share: the sink for webhooks, and those that fetch credentials.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "connectors/s3/http.h"

namespace rs::http {
// Returns a request for an absolute http:// or https:// URL that names one host and no user. Spaces and bytes outside
// ASCII are escaped, and escapes that are already there stay.
std::optional<s3::HttpRequest> request_to(std::string method, std::string_view url);

// Returns the request's own scheme and host, such as "https://example.org:8443". Unlike a path, they hold no secret.
std::string server_of(const s3::HttpRequest& request);

// Changes the path and the query to those of a Location header. Returns false, and changes nothing, if that names
// another scheme, host or port.
bool follow_redirect(std::string_view location, s3::HttpRequest* request);

bool is_worth_repeating(int status);  // True if the same request may succeed later.

// Returns the pause that a Retry-After header asks for, at most an hour, or 0 if the value is not valid.
int64_t retry_after_ns(std::string_view value, int64_t wall_ns);

// Returns "HTTP 403: " and the start of the body, on one line. Remove secrets from the body first.
std::string describe_response(int status, std::string_view body);

// Returns a member of a JSON object, a string without its quotes. The result is empty if there is no such member.
std::string json_member(std::string_view object, const char* name);
}  // namespace rs::http
