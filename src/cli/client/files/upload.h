// One create or append from a local file, in pieces. If its node is lost, it is resumed at another one (H18).
#pragma once
#include <string>

#include "cli/client/api_client.h"
#include "cli/client/files/local_file.h"

namespace rs {
struct Uploaded {
  std::string file;  // JSON, as the API tells it
  uint64_t bytes = 0, offset = 0;
  double seconds = 0;
};

struct UploadCall {
  const char* kind = "create";  // or "append"
  std::string name;
  std::function<bool()> cancelled;            // may be null
  std::function<void(uint64_t sent)> report;  // may be null; from the thread that calls
  // Called before each try to commit, so that the caller can store the ticket. An error aborts the upload.
  std::function<Status(const std::string& ticket)> before_commit = nullptr;
};

// All or nothing; kFsUnknownOutcome where it is not known which. `client` has chosen its node.
StatusOr<Uploaded> upload(const UploadCall& call, LocalInput* input, ApiClient* client, const ClientBackend& backend);

// Whether the upload with this ticket was written. If it was not, it never will be.
StatusOr<bool> settle_upload(const std::string& name, const std::string& ticket, ApiClient* client);
}  // namespace rs
