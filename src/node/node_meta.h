// A node's way to the meta store: an etcd, or the embedded one, which it looks for among the nodes and may host itself.
// HyDFS and jobs have a client each, behind one guard (meta/guard.h). Belongs to the loop of the node; only the
// journals write on loops of their own.
#pragma once
#include <array>
#include <memory>
#include <optional>
#include <string>

#include "api/node_service.h"
#include "base/uuid.h"
#include "io/clock.h"
#include "io/endpoint.h"
#include "io/file.h"
#include "io/runner.h"
#include "membership/view.h"
#include "meta/client.h"
#include "meta/guard.h"
#include "meta/host.h"
#include "meta/journal.h"
#include "meta/remote.h"
#include "meta/survey.h"
#include "node/etcd_access.h"

namespace rs {
struct NodeMetaOptions {
  Uuid node;
  std::string name, cluster;
  EtcdSettings etcd;
  io::Endpoint self;
  std::vector<io::Endpoint> seeds;
  std::optional<io::Endpoint> host;  // Of the embedded store; nullopt: the nodes agree on one.
  std::string folder;                // The node's.
  std::function<void()> wake;        // Any thread: there is something to do.
  std::function<std::string(const io::MetaKeys&)> unknown_to;  // See io::MetaUser. Not called by open().
};

class NodeMeta {
 public:
  struct Deps {  // all borrowed
    io::Clock* clock;
    io::Random* random;
    io::Directory* directory;
    io::Network* network;
    io::Runner* runner;
  };
  // Fails with kDataLoss or kFailedPrecondition if the journal cannot be used, with kNodeConfig if a file of the etcd
  // settings cannot, and otherwise with the system's error for the directory.
  static StatusOr<std::unique_ptr<NodeMeta>> open(const NodeMetaOptions& options, const Deps& deps);

  bool handle(const io::NetEvent& event);            // false: it belongs to another connection
  int64_t step(const membership::MemberView& view);  // the next time that something is due
  // Replaces the two options when a host name resolves to other addresses.
  void set_addresses(std::vector<io::Endpoint> seeds, std::optional<io::Endpoint> host);
  io::MetaStore& of_files() { return *clients_[0]; }
  io::MetaStore& of_jobs() { return *clients_[1]; }
  // As io::MetaGuard::recover. If no node keeps an embedded store, this one does from now on.
  Status recover(const std::vector<std::string>& without);
  MetaWhere where() const;
  std::string warning();  // for people; empty: the store is there, or has had no time to be
  void close();           // the loops of the journals will end

 private:
  NodeMeta(const NodeMetaOptions& options, const Deps& deps);
  Status open_store();
  void start_store();
  io::MetaOffer offer() const;
  void search(const membership::MemberView& view);
  void elect();
  void use_etcd();
  Status choose(const io::Endpoint& host);
  Status absence(const io::MetaElection& election) const;

  NodeMetaOptions options_;
  const Deps deps_;
  const std::string store_folder_;
  const int64_t opened_ns_;
  const uint64_t process_ = deps_.random->next();

  // The embedded store in this node's folder, if there is one.
  std::unique_ptr<io::MetaJournal> journal_;
  std::unique_ptr<io::MetaHost> host_;
  bool retired_ = false;  // The node has accepted another node's store instead.
  io::MetaServer server_;

  io::MetaSurvey survey_;
  std::optional<io::Endpoint> chosen_;
  std::set<std::string> living_;  // Names and UUIDs of the members.
  int64_t search_ns_ = 0;

  std::unique_ptr<EtcdAccess> etcd_;      // Null if the store is embedded.
  bool uses_etcd_ = false;                // The guard has its line.
  io::RemoteMetaLine* remote_ = nullptr;  // The guard's line, if it leads to another node.
  std::unique_ptr<io::MetaCopy> copy_;
  std::optional<io::MetaGuard> guard_;
  std::array<std::unique_ptr<io::MetaClient>, 2> clients_;
};
}  // namespace rs
