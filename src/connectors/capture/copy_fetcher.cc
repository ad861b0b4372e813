// Reads a table or a query once. Its snapshot ends with the connection, so an interrupted copy begins again.
#include <utility>

#include "absl/strings/cord.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "connectors/capture/fetcher.h"
#include "connectors/capture/row_lines.h"
#include "connectors/changes.h"

namespace rs::postgres {
namespace {
constexpr const char* kDeliberatePayload = "rainstorm/deliberate-outage";

class CopyFetcher final : public Fetcher {
 public:
  CopyFetcher(SourceLibrary* library, Subscription subscription, size_t batch_bytes)
      : library_(*library), subscription_(std::move(subscription)), batch_bytes_(batch_bytes) {
    RS_CHECK(subscription_.inputs.size() == 1 && subscription_.slot.empty(), "one table is read, and not followed");
  }

  StatusOr<Fetched> fetch(const FetchRequest& request) override {
    StatusOr<Fetched> fetched = advance(request);
    if (!fetched.ok()) snapshot_.reset();
    return fetched;
  }

 private:
  const SourceTable& table() const { return subscription_.inputs[0].table; }

  Status start() {
    lines_ = broken(Variant::kPostgresKeepsHalf) ? "" : kDiscardLine;
    snapshot_ = library_.read(subscription_);
    RS_RETURN_IF_ERROR(snapshot_->open().status());
    return snapshot_->start_copy(table(), {});
  }

  StatusOr<Fetched> advance(const FetchRequest& request) {
    if (request.inspects && snapshot_ != nullptr) RS_RETURN_IF_ERROR(snapshot_->yield_locks());
    if (!request.reads) return Fetched();
    if (snapshot_ == nullptr) RS_RETURN_IF_ERROR(start());
    do {
      RS_ASSIGN_OR_RETURN(copied, snapshot_->next_row(&cells_));
      if (copied == Copied::kNothing) return Fetched();
      if (copied == Copied::kEnd) return end_batch(true);
      put_row_line(table(), cells_, &lines_);
    } while (lines_.size() < batch_bytes_);
    return end_batch(false);
  }

  Fetched end_batch(bool is_last) {
    if (is_last) snapshot_.reset();
    LineBatch batch{.has_controls = true, .position = {.is_complete = is_last}};
    batch.lines.push_back(std::exchange(lines_, {}));
    batch.lines[0].append(kHoldLine).append(is_last ? kReleaseLine : "");
    return {std::move(batch)};
  }

  SourceLibrary& library_;
  const Subscription subscription_;
  const size_t batch_bytes_;
  std::unique_ptr<Snapshot> snapshot_;
  std::string lines_;
  Cells cells_;
};
}  // namespace

std::unique_ptr<Fetcher> make_copy_fetcher(SourceLibrary* library, Subscription subscription, size_t batch_bytes) {
  return std::make_unique<CopyFetcher>(library, std::move(subscription), batch_bytes);
}

Status deliberate_outage(const std::string& why) {
  Status outage = make_error(ErrorId::kServerAway, why);
  outage.SetPayload(kDeliberatePayload, absl::Cord());
  return outage;
}

bool is_deliberate(const Status& outage) { return outage.GetPayload(kDeliberatePayload).has_value(); }
}  // namespace rs::postgres
