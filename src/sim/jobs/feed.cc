#include "sim/jobs/feed.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"

namespace rs::sim {
namespace {
constexpr uint64_t kPieces = 20;  // On average.
}

Feed::Feed(FeedPlan plan, io::SimWorld* world, StreamPort* port, Verdict* verdict)
    : plan_(std::move(plan)),
      port_(*port),
      verdict_(*verdict),
      random_(world->seed, "feed " + plan_.target.name),
      writer_{derived_uuid("feed " + plan_.target.name), 1} {
  send(plan_.whole.value_or(storage::Create{plan_.target, plan_.retention}), [this] {
    send(storage::OpenWriter{plan_.target, writer_, "feed"},
         [this] { append(plan_.before, [this] { prepared_ = true; }); });
  });
}

void Feed::send(const storage::Request& request, const std::function<void()>& next) {
  port_.insist(request, [this, next](const StatusOr<storage::Reply>& reply) {
    if (reply.ok()) return next();
    verdict_.breach(Invariant::kReason,
                    "the writer of " + plan_.target.name + ": " + report_of(reply.status()).message);
  });
}

void Feed::append(const std::string& text, const std::function<void()>& next) {
  if (text.empty()) return next();
  send(storage::Append{.target = plan_.target, .writer = writer_, .sequence = ++sequence_, .text = text, .token = "t"},
       next);
}

void Feed::begin() {
  RS_CHECK(prepared_, "the input exists before its job");
  if (!std::exchange(begun_, true)) append_piece();
}

void Feed::extend(const std::string& text) {
  RS_CHECK(is_done(), "one append at a time");
  plan_.text += text;
  append_piece();
}

// A piece of a file may end inside a line.
void Feed::append_piece() {
  if (is_done()) return;
  size_t end = std::min(plan_.text.size(), sent_ + 1 + random_.below(2 * plan_.text.size() / kPieces + 1));
  if (plan_.target.kind == storage::Target::Kind::kStream) end = plan_.text.find('\n', end - 1) + 1;
  port_.later(static_cast<int64_t>(random_.below(2 * static_cast<uint64_t>(plan_.duration_ns) / kPieces + 1)),
              [this, end] {
                append(plan_.text.substr(sent_, end - sent_), [this, end] {
                  sent_ = end;
                  append_piece();
                });
              });
}
}  // namespace rs::sim
