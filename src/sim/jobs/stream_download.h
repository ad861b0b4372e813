// Reads a stream from an offset to its present end, behind the interface through which simulated clients read files.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "api/file_service.h"
#include "storage/service.h"

namespace rs::sim {
class StreamDownload final : public FileDownload {
 public:
  StreamDownload(storage::Service* service, std::string name, uint64_t from)
      : service_(*service), target_{.name = std::move(name)}, offset_(from) {}

  DownloadPiece next(size_t at_most) override {
    DownloadPiece piece;
    if (reply_) {
      call_.reset();
      piece.status = reply_->status();
      if (reply_->ok()) piece.bytes = std::get<storage::Bytes>(**reply_).text;
      piece.kind = piece.bytes.empty() ? DownloadPiece::Kind::kEnd : DownloadPiece::Kind::kBytes;
      offset_ += piece.bytes.size();
      reply_.reset();
    } else if (!call_) {
      call_ = service_.call(storage::Read{target_, offset_, static_cast<uint32_t>(at_most)},
                            [this](StatusOr<storage::Reply> reply) { reply_ = std::move(reply); });
    }
    return piece;
  }

 private:
  storage::Service& service_;
  const storage::Target target_;
  uint64_t offset_;
  std::unique_ptr<storage::Call> call_;
  std::optional<StatusOr<storage::Reply>> reply_;
};
}  // namespace rs::sim
