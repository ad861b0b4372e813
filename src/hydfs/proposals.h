// Combines a node's transactions, so that the meta store takes many of them in one round trip
// (docs/internals/design/hydfs.md#bursts-of-view-changes). The failure of a node changes every group that it belonged
// to, while a client of the store has only one transaction in progress at a time.
//
// A batch has the effect of its proposals applied in order. If one of its comparisons fails, the proposals are retried
// in smaller batches, so each has the outcome that it would have had alone.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "meta/meta_store.h"

namespace rs::hydfs {
class Proposals {
 public:
  using Done = std::function<void(const Status&)>;  // The codes are those of io::MetaCommitted.
  using Holds = std::function<bool(const io::MetaCompare&)>;
  enum class Priority : uint8_t { kNormal, kAwaited };  // kAwaited: a client is known to be waiting.

  // The transaction must be small and use no lease. `done` is called once, by send() or hear(), and may call add().
  void add(io::MetaTransaction transaction, Priority priority, Done done);
  // Commits what can be committed now. A proposal fails at once if `holds` rejects one of its comparisons.
  void send(io::MetaStore* store, const Holds& holds);
  void hear(const io::MetaCommitted& committed);

 private:
  struct Proposal {
    io::MetaTransaction transaction;
    Done done;
    Priority priority = Priority::kNormal;
    size_t max_batch = SIZE_MAX;  // Halved whenever a batch that contains it is refused.
  };
  void drop_outdated(const Holds& holds);
  std::vector<Proposal> take_batch(io::MetaTransaction* combined);

  std::deque<Proposal> waiting_;
  std::map<io::MetaCall, std::vector<Proposal>> sent_;
};
}  // namespace rs::hydfs
