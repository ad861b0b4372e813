#include "node/views/view_requests.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/error.h"
#include "base/time.h"
#include "io/real/lmdb.h"
#include "node/views/view_frames.h"
#include "views/follow.h"

namespace rs {
namespace {
constexpr int64_t kViewPatienceNs = 3 * kSecond, kViewRetryNs = 5 * kMillisecond;

io::Frame view_frame(uint16_t type, uint64_t id, std::string_view encoded) {
  io::Frame frame{type, {}};
  put_fixed(&frame.body, id);
  frame.body.append(encoded);
  return frame;
}

Status views_unreachable(std::string_view why) {
  return make_error(ErrorId::kViewsAway, why, {{"next", "try again in a moment"}});
}
}  // namespace

class ViewRequests::Pending final : public storage::Call {
 public:
  Pending(std::shared_ptr<std::map<uint64_t, Waiting>> all, uint64_t id) : all_(std::move(all)), id_(id) {}
  ~Pending() override { all_->erase(id_); }

 private:
  const std::shared_ptr<std::map<uint64_t, Waiting>> all_;
  const uint64_t id_;
};

ViewRequests::ViewRequests(const Uuid& self, Deps deps)
    : self_(self),
      deps_(std::move(deps)),
      links_(&deps_.network, &deps_.files.clock, &deps_.files.random),
      waiting_(std::make_shared<std::map<uint64_t, Waiting>>()) {}

uint64_t ViewRequests::add(storage::ReadView request, Done done, bool may_forward) {
  (*waiting_)[++last_id_] = {std::move(request), std::move(done), deps_.files.clock.now_ns() + kViewPatienceNs,
                             may_forward};
  return last_id_;
}

std::unique_ptr<storage::Call> ViewRequests::call(storage::Request request, Done done) {
  return std::make_unique<Pending>(waiting_,
                                   add(std::get<storage::ReadView>(std::move(request)), std::move(done), true));
}

bool ViewRequests::handle(const io::NetEvent& event) {
  if (links_.handle(event)) return true;
  const auto* const received = std::get_if<io::Received>(&event);
  if (received == nullptr || (received->frame.type != kViewRequestFrame && received->frame.type != kViewReplyFrame))
    return false;
  ByteReader in(received->frame.body);
  const auto id = in.fixed<uint64_t>();
  const std::string_view encoded = in.raw(in.remaining());
  if (received->frame.type == kViewReplyFrame) {
    finish(id, storage::decode_reply(encoded));
    return true;
  }
  StatusOr<storage::Request> request = storage::decode_request(encoded);
  if (!request.ok() || !std::holds_alternative<storage::ReadView>(*request)) return true;
  const auto reply = [this, id, connection = received->connection](StatusOr<storage::Reply> page) {
    const std::string bytes = storage::encode(std::move(page));
    deps_.network.send(connection, view_frame(kViewReplyFrame, id, bytes))
        .IgnoreError();  // The asker gives up in time.
  };
  add(std::get<storage::ReadView>(*std::move(request)), reply, false);
  return true;
}

void ViewRequests::finish(uint64_t id, StatusOr<storage::Reply> reply) {
  if (auto waiting = waiting_->extract(id)) waiting.mapped().done(std::move(reply));
}

StatusOr<storage::Reply> ViewRequests::read_here(const storage::ReadView& request, const std::string& job) {
  auto& [reader, used_ns] = readers_[job];
  if (reader == nullptr) reader = io::read_lmdb(deps_.places.directory(job));
  used_ns = deps_.files.clock.now_ns();
  RS_ASSIGN_OR_RETURN(page, views::read_view_page(reader.get(), request));
  if (page.lines.size() + page.schema.size() > storage::kMaxListingBytes)
    return make_error(ErrorId::kQueryLimit,
                      "a row of the view " + request.view + " is too long to be sent to another job",
                      {{"next", "read a view that omits the longest columns"}});
  page.job = job;
  page.node = self_;
  if (request.view.empty()) {
    RS_ASSIGN_OR_RETURN(port, deps_.port());
    page.port = port.text();
  }
  return std::move(page);
}

std::optional<StatusOr<storage::Reply>> ViewRequests::advance(uint64_t id, Waiting* waiting) {
  if (deps_.files.clock.now_ns() >= waiting->until_ns)
    return views_unreachable("the node of the views does not respond");
  if (waiting->is_sent) return std::nullopt;
  const std::optional<StatusOr<ViewPlace>> place = deps_.places.find(waiting->request.job);
  if (!place) return std::nullopt;
  if (!place->ok()) return place->status();
  if ((*place)->node == self_) return read_here(waiting->request, (*place)->job);
  if (!waiting->may_forward) return views_unreachable("the views are moving to another node");
  storage::ReadView forwarded = waiting->request;
  forwarded.job = (*place)->job;
  waiting->is_sent =
      links_.send((*place)->node, view_frame(kViewRequestFrame, id, storage::encode(std::move(forwarded)))).ok();
  return std::nullopt;
}

// A callback may cancel other calls, so each is looked up again.
int64_t ViewRequests::step() {
  if (const auto view = deps_.files.view(); std::exchange(seen_view_, view->number) != view->number) links_.see(*view);
  links_.take();
  links_.writable();
  const int64_t now_ns = deps_.files.clock.now_ns();
  int64_t next_ns = kNever;
  for (auto at = waiting_->begin(); at != waiting_->end();) {
    const uint64_t id = at->first;
    if (std::optional<StatusOr<storage::Reply>> reply = advance(id, &at->second)) {
      finish(id, *std::move(reply));
      next_ns = now_ns;  // The caller's own step has yet to pass the reply on.
    } else {
      next_ns = std::min(next_ns, at->second.is_sent ? at->second.until_ns : now_ns + kViewRetryNs);
    }
    at = waiting_->upper_bound(id);
  }
  std::erase_if(readers_, [now_ns](const auto& reader) { return reader.second.second + kSecond < now_ns; });
  return std::min(next_ns, links_.step());
}
}  // namespace rs
