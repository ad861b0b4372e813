// Where the requests for a bucket go, and how they are signed. All of it comes from the connection; a job can name only
// the bucket.
#pragma once
#include <string>
#include <string_view>

#include "connectors/external/connection.h"
#include "connectors/s3/signature.h"

namespace rs::s3 {
struct Endpoint {
  bool tls = true;
  std::string host;
  std::string root;  // The path before the slash that precedes a key: empty, or the bucket after a slash.
  std::string region;
  Credentials credentials;  // Without an access key, requests are anonymous.
};

bool is_region(std::string_view text);
StatusOr<Endpoint> endpoint_of(const Connection& connection);  // Errors: kBadUrl, kConnectionsFile.
}  // namespace rs::s3
