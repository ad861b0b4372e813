// The HTTP server of a node's API, with its addresses and its certificate. Belongs to the node's loop.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/http.h"
#include "node/machines/api_certificate.h"
#include "node/machines/node_keys.h"

namespace rs {
// `option` is the one that sets the address.
Status cannot_listen(const io::Endpoint& at, const Status& why, const std::string& option);

class ApiServer {
 public:
  struct Deps {  // borrowed
    io::Clock& clock;
    io::Directory& directory;
    NodeKeys& keys;
    std::function<void()> wake;  // Any thread.
  };
  // Listens at the node's Unix socket and at all addresses of `config.api`. `token` is the content of the file `token`.
  // Fails with kNodeListen, kNodeFolder or kCertificate.
  static StatusOr<std::unique_ptr<ApiServer>> open(const NodeConfig& config, const std::string& token, Deps deps);

  io::HttpServer& http() { return *http_; }
  io::CertificateSource certificate() { return in_use_.source(); }
  const std::vector<std::string>& endpoints() const { return endpoints_; }  // The Unix socket is first.
  std::string advertised() const;  // The address for clients on other machines. Empty: there is no TCP address.

  // A browser on this machine gets a loopback address, which needs no certificate. It is opened if there is none.
  StatusOr<std::string> page_url(bool for_this_machine);

  void step();
  void reload(const TlsSettings& settings);
  std::vector<std::string> warnings() const;

 private:
  Status listen(const io::Endpoint& at);
  Status listen_at_all(const NodeConfig& config);
  void choose_advertised(const io::Endpoint& node);
  void reopen_page_port();
  std::string loopback_page(uint16_t port);  // Returns its URL, and remembers the port for the next start.

  io::SharedCertificate in_use_;  // The server's thread reads it, so it must outlive http_.
  std::unique_ptr<io::HttpServer> http_;
  std::optional<ApiCertificate> certificate_;  // Only with a configured TCP address.
  std::vector<std::string> endpoints_;
  std::vector<io::Endpoint> ports_;
  std::optional<io::Endpoint> advertised_;
  std::string folder_;
  io::Directory* directory_ = nullptr;
  uint16_t page_port_ = 0;        // As in the file page-port, if the node listens there.
  bool has_chosen_port_ = false;  // The system has chosen a port, so the next start gets another one.
};
}  // namespace rs
