// Who is let in before anything of a request is looked at: pages of foreign sites are not.
#pragma once
#include <string>
#include <vector>

#include "io/http.h"

namespace rs::io {
// kInvalidArgument: not exactly one Host; kPermissionDenied: a foreign Host or Origin. HTTP/1.0 may leave Host out
// (RFC 9112, 3.2). That lets no foreign page in, because browsers always send it.
Status admit(const HttpRequest& request, const std::vector<std::string>& origins, bool needs_host = true);
}  // namespace rs::io
