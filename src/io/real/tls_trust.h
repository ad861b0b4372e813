// What a client needs to reach another system over TLS 1.2 or later: the authorities that it trusts, and optionally a
// certificate of its own. Immutable, so any thread may use it.
#pragma once
#include <memory>
#include <string>

#include "base/status.h"
#include "io/endpoint.h"

struct ssl_ctx_st;
struct ssl_st;

namespace rs::io {
class Certificate;

class TlsTrust {
 public:
  struct Pem {
    std::string authorities;       // If empty, those of the system are trusted.
    std::string certificate, key;  // Both or neither. Intermediate certificates follow the client's own.
  };
  // Fails with kInvalidArgument if a part is malformed, or if the key does not match the certificate.
  static StatusOr<std::shared_ptr<const TlsTrust>> parse(const Pem& pem);

  TlsTrust(const TlsTrust&) = delete;
  TlsTrust& operator=(const TlsTrust&) = delete;
  ~TlsTrust();

  // Returns a connection for io::Tls to own. It accepts only a certificate for the server's name or address.
  ssl_st* new_connection(const Endpoint& server) const;

 private:
  TlsTrust();
  Status trust(const std::string& authorities);

  ssl_ctx_st* const context_;
  std::shared_ptr<const Certificate> certificate_;
};
}  // namespace rs::io
