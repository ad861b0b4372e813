// The requests that the connector makes of one bucket. Each of them blocks, so a task makes them through a Client.
// Errors: kServerAway if a later attempt may succeed; kServerDenied, kServerCertificate, kServerLacks, kServerRefused
// and those of Connections::find; and the ones that a function names.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "connectors/external/external.h"
#include "connectors/s3/endpoint.h"
#include "connectors/s3/http.h"
#include "connectors/s3/listing.h"

namespace rs::s3 {
// The URL of a key, for messages. Control characters are percent-encoded.
std::string object_url(const Url& bucket, std::string_view key);

struct ListQuery {
  std::string prefix;
  bool recursive = true;  // If false, keys with a slash after the prefix are left out.
};

class Bucket {
 public:
  // Only the host of `url` matters. A request fails if the server is silent for `silence_ns`.
  Bucket(const ExternalAccess& access, Url url, int64_t silence_ns);

  StatusOr<Page> list(const ListQuery& query, const std::string& token);
  StatusOr<std::optional<Object>> find(const std::string& key);
  // Returns exactly these bytes of the version that was listed. Error: kSourceVanished.
  StatusOr<std::string> read(const Object& object, uint64_t offset, uint64_t length);
  // Creates the object unless it exists. One with the same digest counts as success, so the call can be repeated.
  // Error: kObjectConflict.
  Status create(const std::string& key, std::string_view content, const std::string& digest);
  // Creates and deletes a small object, to learn whether create() can be relied on. Error: kServerUnfit.
  Status probe(const std::string& key);

 private:
  struct Request {
    std::string method, key;
    std::string query = {};
    Headers headers = {};
    std::string_view body = {};
    uint64_t range_bytes = 0;
  };
  Status connect();
  StatusOr<HttpResponse> send(const Request& request);
  StatusOr<HttpResponse> send_once(const Request& request);
  StatusOr<HttpResponse> put_if_absent(const std::string& key, std::string_view content, const std::string& digest);
  Status refusal(const HttpResponse& response, const char* action, const std::string& key) const;

  S3Library& library_;
  const std::shared_ptr<const Connections> connections_;
  const Url url_;
  const int64_t silence_ns_;
  Connection connection_;
  Endpoint endpoint_;
  std::string region_;  // Empty unless the server has corrected the connection's.
  std::unique_ptr<Http> http_;
  int64_t looked_up_ns_ = 0;
};
}  // namespace rs::s3
