// The node's side of the routes of streams.
#pragma once
#include "api/stream_service.h"
#include "node/files/deps.h"

namespace rs {
class StreamApi final : public StreamService {
 public:
  explicit StreamApi(const files::Deps& deps) : deps_(deps) {}

  std::unique_ptr<FileOperation> list() override;
  Uuid new_id() override;
  StatusOr<std::string> gunzip(std::string_view compressed, size_t max_bytes) override;
  bool is_plain_text(std::string_view body) override;

 private:
  const files::Deps& deps_;
};
}  // namespace rs
