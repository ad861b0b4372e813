// Reads a stream from an offset to its present end, behind the interface through which simulated clients read files.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/file_service.h"
#include "storage/partitions.h"
#include "storage/service.h"

namespace rs::sim {
class StreamDownload final : public FileDownload {
 public:
  StreamDownload(storage::Service* service, storage::Target target, uint64_t from)
      : service_(*service), target_(std::move(target)), offset_(from) {}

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

// Reads one partition after the other, and yields whole lines. `texts` holds what has been read of each partition, so a
// later download continues from there.
class PartitionsDownload final : public FileDownload {
 public:
  PartitionsDownload(storage::Service* service, std::string name, std::vector<std::string>* texts)
      : service_(*service), target_{.name = std::move(name)}, texts_(*texts) {
    call_ = service_.call(storage::Stat{target_}, [this](StatusOr<storage::Reply> reply) { info_ = std::move(reply); });
  }

  DownloadPiece next(size_t at_most) override {
    DownloadPiece piece;
    if (!info_) return piece;
    piece.status = info_->status();
    std::vector<storage::Partition> partitions;
    if (info_->ok()) partitions = storage::partitions_of(target_, std::get<storage::Info>(**info_));
    if (texts_.size() < partitions.size()) texts_.resize(partitions.size());
    for (; partition_ < partitions.size(); ++partition_, download_.reset()) {
      std::string& text = texts_[partition_];
      if (!download_) download_.emplace(&service_, partitions[partition_].target, text.size());
      piece = download_->next(at_most);
      if (piece.kind == DownloadPiece::Kind::kEnd && piece.status.ok()) continue;
      const size_t yielded = text.rfind('\n') + 1;
      text += piece.bytes;
      piece.bytes = text.substr(yielded, text.rfind('\n') + 1 - yielded);
      return piece;
    }
    piece.kind = DownloadPiece::Kind::kEnd;
    return piece;
  }

 private:
  storage::Service& service_;
  const storage::Target target_;
  std::vector<std::string>& texts_;
  std::unique_ptr<storage::Call> call_;
  std::optional<StatusOr<storage::Reply>> info_;
  size_t partition_ = 0;
  std::optional<StreamDownload> download_;
};
}  // namespace rs::sim
