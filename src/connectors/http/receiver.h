// The blocking client of the server to which an https:// sink sends its rows.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "connectors/external/external.h"
#include "connectors/http/answer.h"
#include "connectors/s3/http.h"

namespace rs::http {
struct Delivery {
  // kServerAway: the request must be repeated. kRowRejected: the receiver refuses these rows. Others end the job.
  Status status;
  int64_t retry_after_ns = 0;
};

class Receiver {
 public:
  Receiver(const ExternalAccess& access, const ExternalEnd& end);
  Status look_up();  // Reads the connection, and sends nothing.
  Delivery send(const std::string& body, const std::string& key);

 private:
  StatusOr<s3::HttpResponse> exchange(const std::string& body, const std::string& key);
  Answer read(const std::string& body, const s3::HttpResponse& response) const;
  Status outcome(const std::string& body, const s3::HttpResponse& response) const;

  S3Library& library_;
  const std::shared_ptr<const Connections> connections_;
  const Url url_;
  const std::string method_;
  const bool has_batches_;
  std::unique_ptr<const RE2> expected_;  // Null without expect=.
  int conflicts_ = 0;                    // The present request has got so many answers 409 in a row.
  Connection connection_;
  s3::HttpRequest request_;  // It has the address and the connection's headers.
  std::vector<std::string> secrets_;
  std::unique_ptr<s3::Http> http_;
  int64_t looked_up_ns_ = 0;
};
}  // namespace rs::http
