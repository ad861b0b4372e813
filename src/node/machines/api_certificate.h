// The certificate with which a node's API serves HTTPS: the one in tls.cert and tls.key, or else one that the node
// issues to itself as the cluster's authority (docs/internals/design/nodes.md#https). Belongs to the node's loop.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "io/clock.h"
#include "io/file.h"
#include "io/real/certificate.h"
#include "io/real/key_sources.h"
#include "node/config.h"

namespace rs {
// Reads tls.cert and tls.key. REQUIRES: they are set. Fails with kCertificate.
StatusOr<std::shared_ptr<const io::Certificate>> read_given_certificate(const TlsSettings& settings,
                                                                        io::Directory* directory);

class ApiCertificate {
 public:
  struct Deps {  // borrowed
    io::Clock& clock;
    io::Directory& directory;
    io::KeySource cluster_keys;
    io::SharedCertificate& in_use;
  };
  // `authority_file` is where clients find the root certificate. `hosts` are the names and addresses of the node.
  ApiCertificate(std::string authority_file, std::vector<std::string> hosts, Deps deps);

  // Called at the start and on SIGHUP. After an error (kCertificate), the previous certificate stays in use.
  Status load(const TlsSettings& settings);
  // Issues a new certificate if the cluster's key has changed or the node's own certificate is a month old.
  void step();

  std::string preferred_host() const;  // The name under which browsers should reach the node, or empty.
  std::vector<std::string> warnings() const;

 private:
  void issue(const std::string& key);

  const std::string authority_file_;
  const std::vector<std::string> hosts_;
  const Deps deps_;
  TlsSettings settings_;  // Of the certificate in use.
  std::shared_ptr<const io::Certificate> certificate_;
  std::string issuing_key_;  // Empty if the certificate was given.
  int64_t issued_wall_ns_ = 0, next_check_ns_ = 0;
  std::string unsaved_root_;  // The content of the authority's file, until it has been written.
  std::string load_trouble_, save_trouble_;
};
}  // namespace rs
