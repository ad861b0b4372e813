// Serves the views of the cluster's jobs on one node: to clients of PostgreSQL at the addresses of the setting `sql`,
// and to other nodes (docs/internals/design/served-views.md#connections-and-queries). Belongs to the node's loop.
#pragma once
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "api/access_service.h"
#include "node/config.h"
#include "node/node_core.h"
#include "node/views/loop_queue.h"
#include "node/views/view_requests.h"
#include "node/views/view_statuses.h"
#include "pgwire/gateway.h"

namespace rs {
class ViewHost {
 public:
  struct Options {
    Uuid node;
    io::Endpoint address;  // Of the node.
    std::string folder;    // See JobHostOptions.
    std::string program;   // The path of this executable.
    std::string token;     // The content of the file `token`.
  };
  struct Deps {  // They outlive the object.
    const NodeConfig& config;
    NodeCore& core;
    AccessService& access;
    io::Network& network;
    io::Directory& directory;
    io::Children& children;
    io::CertificateSource certificate;
    io::KeySource node_keys;
    std::function<void()> wake;  // Any thread may call it.
  };
  ViewHost(Options options, Deps deps);
  ~ViewHost();

  Status listen();                                         // Errors: kNodeListen.
  const std::string& address() const { return address_; }  // For clients. It is empty if there is none.
  bool handle(const io::NetEvent& event) { return requests_.handle(event); }
  int64_t step();  // Returns when it is due again, unless something happens before.

 private:
  pgwire::GatewayOptions gateway_options();
  pgwire::Rights admits(const std::string& password, const std::string& database);
  void route(const std::string& database, const std::function<void(StatusOr<pgwire::Route>)>& done);
  StatusOr<io::Endpoint> port_for_nodes();

  const Options options_;
  const Deps deps_;
  ViewPlaces places_;
  ViewStatuses statuses_;
  ViewRequests requests_;
  std::list<std::unique_ptr<storage::Call>> routing_;
  LoopQueue queue_;
  std::string address_;
  std::optional<io::Endpoint> port_;
  pgwire::Gateway gateway_;  // Its threads use the other members, so it is destroyed first.
};
}  // namespace rs
