// X.509 certificates for HTTPS: those that an operator provides, and those that a cluster issues to its own nodes
// (docs/internals/design/nodes.md#https). This file does no I/O.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

struct ssl_st;

namespace rs::io {
// A certificate with its intermediate certificates and its private key. It is immutable, so threads may share it.
class Certificate {
 public:
  // Both arguments are PEM, and may be the same text. Fails with kInvalidArgument and the reason if TLS 1.3 cannot use
  // them. An expired certificate is accepted.
  static StatusOr<std::shared_ptr<const Certificate>> parse(std::string_view chain, std::string_view key);

  struct Parts;
  explicit Certificate(std::unique_ptr<Parts> parts);
  ~Certificate();

  bool install(ssl_st* connection) const;  // Returns false if OpenSSL rejects the certificate.
  int64_t expires_wall_ns() const;
  std::vector<std::string> dns_names() const;  // Of its subject alternative names.

 private:
  const std::unique_ptr<const Parts> parts_;
};

// A certificate authority whose private key is derived from a secret. All holders of the secret are the same authority,
// without storing or exchanging anything else.
class Authority {
 public:
  static constexpr int64_t kLifetimeDays = 397;  // Of issued certificates. Some browsers reject longer ones.

  explicit Authority(std::string_view secret);
  ~Authority();

  std::string pem() const;                   // The root certificate. The texts of two calls differ, but are equivalent.
  bool is_root(std::string_view pem) const;  // True if `pem` is a root certificate of this authority.

  // Issues a server certificate with a new key. `hosts` are DNS names and numeric addresses; others are skipped.
  std::shared_ptr<const Certificate> issue(const std::vector<std::string>& hosts, int64_t wall_ns) const;

 private:
  struct Root;
  const std::unique_ptr<const Root> root_;
};

// True if a certificate can contain `host`: it is a numeric address, or a DNS name that may start with "*.".
bool is_certificate_host(const std::string& host);
}  // namespace rs::io
