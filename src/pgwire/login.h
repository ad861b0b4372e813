// The beginning of a client's connection, up to its password. It blocks for at most kLoginMs.
#pragma once
#include <cstdint>
#include <string>

#include "io/http.h"
#include "io/real/socket.h"
#include "pgwire/messages.h"

namespace rs::pgwire {
constexpr int64_t kLoginMs = 10'000;

struct Login {
  Startup startup;  // It is a kSession or a kCancel.
  std::string database = {}, password = {};
};

// `certificate` may be null, or give null. The password is requested only over TLS, or on loopback.
// Errors: kClientMessage, kQueryDenied, and kUnavailable if the client has left.
StatusOr<Login> read_login(io::Socket* client, const io::CertificateSource& certificate);
}  // namespace rs::pgwire
