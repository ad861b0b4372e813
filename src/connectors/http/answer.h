// What the answer of a receiver says about the rows of a request (docs/connectors/https.md).
#pragma once
#include <cstdint>

#include "connectors/s3/http.h"
#include "re2/re2.h"

namespace rs::http {
enum class Answer {
  kDelivered,
  kBusy,      // The request must be repeated.
  kRejected,  // The receiver refuses these rows.
  kDenied,    // It would refuse any rows with these credentials.
  kRefused,   // The address is wrong.
};

// The request has its body. `expected` is the sink's expect=, or null.
Answer read_answer(const s3::HttpRequest& request, const s3::HttpResponse& response, const RE2* expected);

int64_t asked_pause_ns(const s3::HttpResponse& response, int64_t wall_ns);  // It is 0 if the answer asks for none.
std::string response_header(const s3::HttpResponse& response, const char* name);  // It is empty if there is none.
}  // namespace rs::http
