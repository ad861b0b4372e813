#include "streams/stream.h"

#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "storage/partitions.h"
#include "streams/client.h"

namespace rs::streams {
namespace {
// Watches without news end a little early and at common moments, so that one step of the node answers many.
int64_t watch_end_ns(int64_t now_ns) {
  constexpr int64_t kGrainNs = storage::kWatchNs / 2;
  return (now_ns + storage::kWatchNs) / kGrainNs * kGrainNs;
}
}  // namespace

void Responder::answer(StatusOr<storage::Reply> reply) const {
  if (!reply.ok() && !confirmed && !storage::is_transient(reply.status())) return ask_for_confirmation();
  done(service_reply(std::move(reply)));
}

void Stream::serve(storage::Request request, const Responder& to) {
  if (error_id(failure_) == ErrorId::kStreamDamaged) return to.answer(failure_);
  rests_ &= std::holds_alternative<storage::ReportShipper>(request);
  // A deposed owner may have appended to a successor that this one has not opened yet.
  if (phase_ != Phase::kServing || (unfenced_ && successor_exists())) return to.moved();
  if (partitions_ > 1 && !std::holds_alternative<storage::Stat>(request) &&
      !std::holds_alternative<storage::SetRetention>(request))
    return to.answer(storage::needs_one_partition(identity_.name, "offsets of its own", "name a partition"));
  if (auto* lines = std::get_if<storage::Append>(&request)) return append(std::move(*lines), to);
  if (const auto* bytes = std::get_if<storage::Read>(&request)) return read(*bytes, to);
  if (const auto* watch = std::get_if<storage::WatchStream>(&request))
    return watches_.push_back({to, watch->end, watch_end_ns(deps_.clock.now_ns())});
  if (const auto* index = std::get_if<storage::ReadIndex>(&request))
    return watches_.push_back({to, index->offset, watch_end_ns(deps_.clock.now_ns()), true, index->with_details});
  const auto* report = std::get_if<storage::ReportShipper>(&request);
  if (!to.confirmed && (report == nullptr || !report->new_logs.empty())) return to.ask_for_confirmation();
  if (const auto* facts = std::get_if<storage::Stat>(&request)) return stat(*facts, to);
  if (report != nullptr) {
    shippers_.take(*report, deps_.clock.now_ns());
    // A reader of this partition must hear of a new log before the log's lines in another one advance its time.
    if (!report->caught_up && !report->new_logs.empty() && storage::stream_of(identity_.name) != identity_.name)
      for (Watch& watch : watches_) watch.until_ns = 0;
    return to.answer(range());
  }
  if (const auto* open = std::get_if<storage::OpenWriter>(&request))
    return answer_when_committed(open_writer(*open), to);
  if (const auto* close = std::get_if<storage::CloseWriter>(&request))
    return answer_when_committed(close_writer(*close), to);
  if (const auto* set = std::get_if<storage::SetRetention>(&request))
    return answer_when_committed(set_retention(*set), to);
  to.answer(make_error(ErrorId::kApiRequest, "this request is not for the owner of a stream"));
}

int64_t Stream::step() {
  constexpr int64_t kCleanupNs = 60 * kSecond;
  if (phase_ == Phase::kFailed) stop();
  if (phase_ != Phase::kServing) return reload_ns_;
  seal_if_due();
  flush();
  while (journals_.front().number() < checkpointed_ && archive_.store(journals_.front(), journals_.size() > 2))
    journals_.pop_front();
  RS_CHECK(!journals_.empty(), "S6: the journal with the newest checkpoint stays");
  archive_.apply_retention(committed_.retention, committed_.end);
  if (deps_.clock.now_ns() >= next_cleanup_ns_) {
    next_cleanup_ns_ = deps_.clock.now_ns() + kCleanupNs;
    archive_.remove_strays(journals_.front());
  }
  rests_ = phase_ == Phase::kServing && batches_.empty() && watches_.empty() && journals_.size() == 1 &&
           files_.calls() == 0 && !unfenced_;
  return phase_ == Phase::kServing ? answer_watches() : deps_.clock.now_ns();
}

// A request whose answer waits for a file is not answered here; its caller repeats it.
void Stream::stop() {
  writer_ = nullptr;
  archive_.stop();
  files_.cancel();
  for (const Batch& batch : std::exchange(batches_, {}))
    for (const Waiting& waiting : batch.waiting) waiting.to.moved();
  for (const Watch& watch : std::exchange(watches_, {})) watch.to.moved();
}

bool Stream::is_obsolete() const {
  return !files_.still_serves() || files_.table().is_deleted(identity_.id, files_.commit()) ||
         (phase_ == Phase::kFailed && deps_.clock.now_ns() >= reload_ns_);
}
}  // namespace rs::streams
