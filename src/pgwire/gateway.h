// Accepts clients of PostgreSQL, and gives each a backend: a process of its own on the node that has the views
// (docs/internals/design/served-views.md#connections-and-queries). Each connection has a thread, which calls the
// functions of the options.
#pragma once
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/uuid.h"
#include "io/child.h"
#include "io/http.h"
#include "io/real/socket.h"
#include "pgwire/backend_start.h"

namespace rs::pgwire {
constexpr size_t kMaxConnections = 100;

// Where the views of a job are.
struct Route {
  std::string directory = {};  // If it is empty, they are on another node, which listens at `port`.
  io::Endpoint port = {};
  std::string job = {};
  Uuid node = {};
};

enum class Rights : uint8_t { kNone, kQuery, kChange };

struct GatewayOptions {
  std::string program;  // The path of this executable.
  io::Children* children = nullptr;
  std::string temp_directory = "/tmp";
  // These two are also asked every second while a connection lasts. The second may be null.
  std::function<Rights(const std::string& password, const std::string& database)> admits = nullptr;
  std::function<bool(const Route& route)> is_current = nullptr;
  std::function<StatusOr<Route>(const std::string& database)> route = nullptr;  // Errors: kNoJob, kViewsAway.
  io::CertificateSource certificate = nullptr;
  io::KeySource node_keys = nullptr;
  std::vector<std::string> update_command = {};  // On a cluster. It lacks the job and what is to be done.
};

// Connects to the gateway of a node, and sends it the start. Errors: kViewsAway.
StatusOr<io::Socket> dial_gateway(const io::Endpoint& port, const io::KeySource& node_keys, const BackendStart& start);

// Its methods belong to one thread. The destructor ends all connections.
class Gateway {
 public:
  explicit Gateway(GatewayOptions options);
  ~Gateway();

  // Both return the endpoint with its port. Clients wait until start(), whereas nodes are served at once.
  StatusOr<io::Endpoint> listen(const io::Endpoint& at) { return clients_->listen(at); }
  StatusOr<io::Endpoint> listen_to_nodes(const io::Endpoint& at);
  void start() { clients_->start(); }

  // Starts a backend on this machine that talks over `socket`. Any thread may call it.
  StatusOr<std::unique_ptr<io::Child>> start_backend(BackendStart start, const Route& route,
                                                     const io::Socket& socket) const;

 private:
  class Sessions;
  using Check = std::function<Status()>;
  Status serve_client(io::Socket* client);
  Status serve_node(io::Socket* node);
  Status check(const Route& route) const;
  Status run_backend(io::Socket* peer, const BackendStart& start, const Route& route, const Check& check,
                     std::string_view unread);
  Status relay_to_node(io::Socket* client, const BackendStart& start, const Route& route, const Check& check) const;
  void cancel(uint64_t key) const;

  const GatewayOptions options_;
  const std::unique_ptr<Sessions> sessions_;
  std::optional<io::SocketServer> clients_, nodes_;
};
}  // namespace rs::pgwire
