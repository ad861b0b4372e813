// Keeps the pages of other sites from using a browser to reach the server.
#pragma once
#include <span>
#include <string>
#include <vector>

#include "io/http.h"

namespace rs::io {
struct HttpTransport {
  bool needs_host = true;  // HTTP/1.0 may omit Host (RFC 9112, 3.2). Browsers always send it.
  bool encrypted = false;
  std::span<const std::string> hosts = {};  // See HttpServerOptions::hosts.
};

// Fails with kInvalidArgument unless there is exactly one Host, and with kPermissionDenied for a foreign Host or
// Origin. With TLS every Host is accepted, because the client has checked that name against the certificate.
Status admit(const HttpRequest& request, const std::vector<std::string>& origins, HttpTransport transport = {});
}  // namespace rs::io
