// One blocking HTTP exchange. This is all that the S3 connector and the client of schema registries need from libcurl,
// and all that their fake servers implement.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rs {
namespace s3 {
using Headers = std::map<std::string, std::string>;  // The names are in lower case.

struct HttpRequest {
  std::string method;
  bool tls = true;
  std::string host;        // With the port, if the endpoint names one.
  std::string path;        // Percent-encoded.
  std::string query = {};  // Percent-encoded, and sorted by name.
  Headers headers = {};
  std::string_view body = {};
  size_t max_response_bytes = size_t{16} << 20;
  int64_t silence_ns = 0;  // The exchange fails if the server is silent for this long.
};

struct HttpResponse {
  int status = 0;
  Headers headers = {};
  std::string body = {};
  bool truncated = false;  // The body was longer than the request allowed.
};

// A connection, which is opened when it is needed and then kept. It belongs to one thread.
class Http {
 public:
  virtual ~Http() = default;
  // Redirects are not followed. Errors: kServerAway, after which the outcome is unknown, and kServerCertificate.
  virtual StatusOr<HttpResponse> send(const HttpRequest& request) = 0;
  virtual bool reached_server() const = 0;  // True if the last exchange got as far as sending its request.
};

struct HttpOptions {
  std::string ca_file = {};  // Empty: the certificates of the system.
  // For messages: what the server is, and where users name the certificate of its authority.
  std::string service = "S3", ca_setting = "AWS_CA_BUNDLE, or in the connection's ca_file";
  bool uses_proxy = true;  // The proxy is the one that the environment names.
};
}  // namespace s3

class S3Library {
 public:
  virtual ~S3Library() = default;
  virtual std::unique_ptr<s3::Http> open(const s3::HttpOptions& options) = 0;
  virtual bool pause(int64_t ns) = 0;  // Blocks. Returns false if nobody waits for the result of this call any more.
  virtual int64_t wall_ns() = 0;       // A request is signed with the time at which it is sent.
};
}  // namespace rs
