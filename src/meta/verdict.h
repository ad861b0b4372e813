// Rule L7 as pure functions: may a node use the store that it sees, and if not, what does it write there next?
// (docs/internals/design/nodes.md#the-identity-of-the-meta-store)
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "meta/identity.h"

namespace rs::io {
struct MetaUser {  // A node, and what its keys mean.
  Uuid node;
  std::string name;
  std::string data_keys;            // A store without a key of this prefix knows no files.
  std::vector<std::string> leased;  // Prefixes of the keys that hang on leases.
  // Says what the node's disk holds that these keys do not know; empty: nothing. It protects nodes without a copy.
  std::function<std::string(const MetaKeys&)> unknown_to;

  bool copies(std::string_view key) const;  // Sessions, leased keys and reports are not copied.
  std::vector<MetaWrite> difference(const MetaKeys& from, const MetaKeys& to) const;  // Of the keys that are copied.
};

struct MetaOfPeers {  // The store that knows the files of other nodes, if they have named one.
  Uuid id;
  uint64_t progress = 0;
  auto operator<=>(const MetaOfPeers&) const = default;
};

struct MetaFacts {
  const MetaUser& user;
  const MetaKeys &store, &copy;
  std::string where;    // "etcd at 127.0.0.1:2379"
  Revision at;          // Of `store`.
  Revision shown;       // The last revision, with its era, that this process has shown to its clients.
  bool in_use = false;  // The node has accepted the store already.
  MetaOfPeers of_peers;
  Uuid fresh;  // Random.
};

struct MetaVerdict {
  Status status;  // OK: the node uses the store. Else kMetaRefused, or kMetaAway while it is made ready.
  std::optional<MetaTransaction> write;  // It compares what it depends on, so it may be lost or repeated.
};
MetaVerdict judge_store(const MetaFacts& facts);

// What an operator orders. Errors are kMetaRecover. Nodes are named as the verdict of a waiting recovery names them.
StatusOr<std::set<Uuid>> find_nodes(const MetaFacts& facts, const std::vector<std::string>& names);
StatusOr<MetaTransaction> order_recovery(const MetaFacts& facts, std::set<Uuid> without);
}  // namespace rs::io
