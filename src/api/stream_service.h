// What the routes of streams need of a node besides its storage service.
#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "api/file_service.h"
#include "storage/protocol.h"

namespace rs {
inline constexpr size_t kMaxIngestBodyBytes = size_t{8} << 20;   // Of POST /api/v1/streams/NAME, as it is sent.
inline constexpr size_t kMaxIngestTextBytes = size_t{32} << 20;  // The same after decompression.

class StreamService {
 public:
  virtual ~StreamService() = default;
  // Lists the definition files. A stream's name follows the first slash of its file's name.
  virtual std::unique_ptr<FileOperation> list() = 0;
  virtual Uuid new_id() = 0;
  // Fails with kApiRequest, or with kStreamAppendSize if the text has more than `max_bytes`.
  virtual StatusOr<std::string> gunzip(std::string_view compressed, size_t max_bytes) = 0;
  virtual bool is_plain_text(std::string_view body) = 0;  // False if it is compressed, an archive or in UTF-16.
};

// One line of JSON: the schema Stream of docs/api/openapi.yaml.
std::string stream_json(const std::string& name, const storage::Info& info, bool with_writers);
}  // namespace rs
