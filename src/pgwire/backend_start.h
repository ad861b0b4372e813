// What a gateway tells the backend that it starts, and the gateway of another node (docs/internals/formats/views.md).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pgwire/messages.h"

namespace rs::pgwire {
constexpr std::string_view kBackendCommand = "backend";
constexpr char kBackendVariable[] = "RAINSTORM_BACKEND";  // It holds the encoded start, in hexadecimal digits.
constexpr uint64_t kMaxBackendBytes = uint64_t{512} << 20;

struct BackendStart {
  // A backend for the API answers one Query message with the output of an Inspection: all rows, a table of some,
  // all rows as CSV, or the graph of the job.
  enum class Kind : uint8_t { kSession, kAllRows, kTable, kCancel, kCsv, kGraph };
  Kind kind = Kind::kSession;
  std::string database = {};  // As the client has named it.
  std::string job = {};       // On a cluster: the id for that name.
  Settings settings = {};
  uint64_t cancel_key = 0;
  uint64_t most_rows = 0;                           // Of kTable.
  bool may_change = false;                          // The client may edit the job's script.
  std::string directory = {}, temp_directory = {};  // The gateway that starts the backend sets these three.
  std::vector<std::string> update_command = {};     // See GatewayOptions.
};

std::string encode_backend_start(const BackendStart& start);  // It begins with its length.
// Returns nothing while the bytes are incomplete. Errors: kPeerVersion.
StatusOr<std::optional<BackendStart>> take_backend_start(std::string_view* bytes);
}  // namespace rs::pgwire
