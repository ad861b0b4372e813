#include "meta/survey.h"

#include <algorithm>

#include "base/check.h"
#include "base/time.h"

namespace rs::io {
namespace {
constexpr LinkLimits kSurveyLink{.first_ns = 50 * kMillisecond, .longest_ns = 2 * kSecond};
constexpr int64_t kSurveyPatienceNs = 2 * kSecond;

std::optional<MetaOffer> offer_in(const MetaAnswer& answer) {
  if (!answer.status.ok()) return std::nullopt;
  if (answer.entry) return decode_meta_offer(answer.entry->value);
  return MetaOffer{.hosts = true, .groups = 1};  // A host of an older version has looked for the key in its store.
}
}  // namespace

bool MetaSurvey::handle(const NetEvent& event) {
  return std::any_of(nodes_.begin(), nodes_.end(), [&](const auto& node) { return node.second.line->handle(event); });
}

int64_t MetaSurvey::step(const std::set<Endpoint>& nodes, int64_t pause_ns) {
  RS_CHECK(pause_ns > 0, "nodes are not asked without a pause");
  const int64_t now_ns = deps_.clock->now_ns();
  std::erase_if(nodes_, [&](const auto& node) { return !nodes.contains(node.first); });
  int64_t next_ns = INT64_MAX;
  for (const Endpoint& at : nodes) {
    Asked& node = nodes_[at];
    if (!node.line) node = {.line = std::make_unique<RemoteMetaLine>(deps_, at, kSurveyLink), .since_ns = now_ns};
    for (const MetaReply& reply : node.line->take()) {
      if (const auto* answer = std::get_if<MetaAnswer>(&reply)) node.offer = offer_in(*answer);
      node.waits = false;
    }
    if (!node.line->link().up()) {
      node.offer.reset();
      node.asked_ns = INT64_MIN;
    } else if (!node.waits && now_ns >= node.asked_ns + pause_ns) {
      last_ask_ = last_ask_.next();
      node.waits = node.line->send({last_ask_, MetaRead{kMetaOfferKey}});
      node.asked_ns = now_ns;
    }
    next_ns = std::min({next_ns, node.line->step(), now_ns + pause_ns});
  }
  return next_ns;
}

std::map<Endpoint, MetaOffer> MetaSurvey::offers() const {
  std::map<Endpoint, MetaOffer> offers;
  for (const auto& [at, node] : nodes_)
    if (node.offer) offers[at] = *node.offer;
  return offers;
}

bool MetaSurvey::complete() const {
  return std::all_of(nodes_.begin(), nodes_.end(), [this](const auto& each) {
    const Asked& node = each.second;
    return node.offer || !node.line->link().trouble().ok() ||
           deps_.clock->now_ns() - node.since_ns >= kSurveyPatienceNs;
  });
}
}  // namespace rs::io
