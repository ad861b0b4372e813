// Asks other nodes for their offers (election.h), again and again. Belongs to the owner of the network.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "meta/election.h"
#include "meta/remote.h"

namespace rs::io {
class MetaSurvey {
 public:
  explicit MetaSurvey(const RemoteMetaLine::Deps& deps) : deps_(deps) {}

  bool handle(const NetEvent& event);  // False: it belongs to another connection.
  // Asks these nodes, each once in `pause_ns`, and hangs up on all others. Returns the next time to call it.
  int64_t step(const std::set<Endpoint>& nodes, int64_t pause_ns);
  std::map<Endpoint, MetaOffer> offers() const;
  bool complete() const;  // Each node has answered, can't be reached, or has had its time.

 private:
  struct Asked {
    std::unique_ptr<RemoteMetaLine> line;
    std::optional<MetaOffer> offer;
    int64_t since_ns = 0, asked_ns = INT64_MIN;
    bool waits = false;
  };

  const RemoteMetaLine::Deps deps_;
  std::map<Endpoint, Asked> nodes_;
  MetaAskId last_ask_;
};
}  // namespace rs::io
