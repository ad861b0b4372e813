// What a node does, apart from the machine that it runs on: membership, HyDFS and log queries over a network, a disk, a
// clock and a meta store that are handed in. The daemon runs it over real ones (daemon.cc), the simulator over its own.
//
// One thread, the node's loop: handle() what the network brought, then step().
#pragma once
#include <functional>
#include <memory>
#include <optional>

#include "io/runner.h"
#include "node/files/deps.h"
#include "node/jobs/job_host.h"
#include "node/member_host.h"
#include "node/node_files.h"
#include "node/query/host.h"
#include "node/relay/relaying_network.h"
#include "node/storage/node_storage.h"

namespace rs {
struct NodeCoreOptions {
  membership::MembershipOptions member;  // says the node's name, UUID and address to all parts
  NodeFiles::Options files;
  JobHostOptions jobs;
  streams::Limits streams = {};
};

struct NodeCoreDeps {  // borrowed
  io::Clock& clock;
  io::Random& random;
  io::Directory& directory;
  io::Subtree& logs;  // below the node's log root
  io::Children& children;
  io::Runner& runner;  // ends after close(), and before this object
  RelayingNetwork& network;
  io::MetaStore& files_meta;                                                     // nobody else takes its events
  io::MetaStore& jobs_meta;                                                      // the same
  std::function<std::unique_ptr<io::Network>(const SubmittedJob&)> job_network;  // JobHost::Deps
  NodeIdentity& identity;
  std::function<void()> wake;                          // any thread: the node's loop has something to do
  std::function<void(const membership::Event&)> tell;  // hears each event once
  ExternalAccess external = {};
};

class NodeCore {
 public:
  // As NodeFiles::open. The node is no member yet: members().join().
  static StatusOr<std::unique_ptr<NodeCore>> open(const NodeCoreOptions& options, const NodeCoreDeps& deps);

  void handle(io::NetEvent* event);  // may take the bytes of a frame
  // Does all that is due. `serve` answers those who use the parts below; it is called once, says whether there is more
  // to serve at once, and what it asked of them is done before this returns.
  io::Wake step(const std::function<bool()>& serve);
  void close();  // the loops of its disks end when all is durable

  MemberHost& members() { return members_; }
  QueryHost& queries() { return queries_; }
  NodeFiles& files() { return *files_; }
  NodeStorage& storage() { return *storage_; }
  JobHost& jobs() { return *jobs_; }
  const files::Deps& file_deps() const { return *file_deps_; }  // for operations on files

 private:
  NodeCore(const NodeCoreOptions& options, const NodeCoreDeps& deps);

  const NodeCoreDeps deps_;
  bool news_ = false;  // the file system was asked for something, or somebody who waits can be answered
  MemberHost members_;
  QueryHost queries_;
  std::unique_ptr<NodeFiles> files_;
  std::optional<files::Deps> file_deps_;
  std::optional<NodeStorage> storage_;
  std::optional<JobHost> jobs_;
};

std::map<uint16_t, uint32_t> node_frame_bounds();  // of all parts: for NetworkLimits::frame_bytes
}  // namespace rs
