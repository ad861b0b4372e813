// How a node reaches an etcd: the settings meta.etcd and meta.etcd-*.
#pragma once
#include <string>
#include <vector>

#include "io/endpoint.h"

namespace rs {
struct EtcdSettings {
  std::vector<io::Endpoint> members;  // Empty: the meta store is embedded.
  bool tls = false;
  std::string ca_file, cert_file, key_file;  // PEM. Each may be empty.
  std::string user, password_file;           // Both or neither.
};
}  // namespace rs
