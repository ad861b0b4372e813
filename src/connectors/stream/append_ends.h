// Finds where the appends to a stream end, so that a reader of changes closes its epochs only there (R7).
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>

#include "connectors/storage_client.h"

namespace rs {
class AppendEnds {
 public:
  AppendEnds(StorageClient* client, storage::Target stream, std::function<void()> woken)
      : client_(*client), stream_(std::move(stream)), woken_(std::move(woken)) {}

  // Returns the offset that the split at `from` must not pass. It is the end of an append, and within `bytes` if one
  // is. Returns nothing while the stream's index is being read. An append ends at `end`, which is after `from`.
  std::optional<uint64_t> limit(uint64_t from, uint64_t bytes, uint64_t end);
  bool is_within_append(uint64_t offset) const { return offset != begin_ && offset < limit_; }

 private:
  void take(const StatusOr<storage::IndexPage>& page, uint64_t end);

  StorageClient& client_;
  const storage::Target stream_;
  const std::function<void()> woken_;
  uint64_t begin_ = 0, limit_ = 0;  // The appends between them are being handed out.
  std::deque<uint64_t> ends_;       // Later ones, in ascending order.
  uint64_t indexed_ = 0;            // The index has been read up to here,
  int64_t time_ns_ = 0;             // and this is the time of the append before that.
  std::unique_ptr<PendingReply> asking_;
};
}  // namespace rs
