#include "pgwire/login.h"

#include <algorithm>
#include <utility>

#include "base/time.h"
#include "io/real/real.h"
#include "pgwire/replies.h"

namespace rs::pgwire {
namespace {
class LoginReader {
 public:
  LoginReader(io::Socket* client, const io::CertificateSource& certificate)
      : client_(*client), certificate_(certificate) {}

  StatusOr<Login> read() {
    RS_ASSIGN_OR_RETURN(startup, read_startup());
    Login login{std::move(startup)};
    if (login.startup.kind == Startup::Kind::kCancel) return login;
    if (client_.tls() == nullptr && !client_.is_loopback())
      return sql_error(ErrorId::kQueryDenied, "28000", "a connection beyond loopback must use TLS",
                       "add sslmode=require");
    for (const auto& [name, value] : login.startup.settings)
      if (name == "database" ? !value.empty() : name == "user" && login.database.empty()) login.database = value;
    RS_RETURN_IF_ERROR(client_.send(password_request(login.startup), left_ms()));
    RS_ASSIGN_OR_RETURN(message,
                        next<Message>([](std::string_view* bytes) { return take_message(bytes, kMaxStartupBytes); }));
    if (std::holds_alternative<Terminate>(message)) return absl::UnavailableError("the client has left");
    const auto* const password = std::get_if<Password>(&message);
    if (password == nullptr) return malformed_message("expected a password");
    login.password = password->text;
    return login;
  }

 private:
  int64_t left_ms() const { return std::max<int64_t>(until_ns_ - clock_->now_ns(), 0) / kMillisecond; }

  // The client must wait for each reply. Bytes that it sent before TLS could otherwise pass for encrypted ones.
  template <class Taken, class Take>
  StatusOr<Taken> next(const Take& take) {
    for (input_.clear();;) {
      const Status received = left_ms() > 0 ? client_.receive(&input_, left_ms()) : absl::DeadlineExceededError("");
      if (absl::IsDeadlineExceeded(received)) return malformed_message("the login took more than 10 s");
      if (!received.ok()) return absl::UnavailableError(received.message());
      std::string_view rest = input_;
      RS_ASSIGN_OR_RETURN(taken, take(&rest));
      if (taken && !rest.empty()) return malformed_message("the client did not wait for the reply to its login");
      if (taken) return *std::move(taken);
    }
  }

  Status start_tls(std::shared_ptr<const io::Certificate> certificate) {
    auto tls = std::make_unique<io::Tls>(io::Tls::Role::kServer, [] { return std::vector<std::string>(); });
    tls->offer(std::move(certificate));
    tls->offer_protocol("postgresql");
    return client_.start_tls(std::move(tls), left_ms()).ok() ? Ok()
                                                             : absl::UnavailableError("the handshake has failed");
  }

  // With sslnegotiation=direct, a client begins with the handshake. It must then name the protocol, so that no client
  // of another service can be led here.
  Status take_direct_tls() {
    constexpr char kHandshakeRecord = 0x16;
    if (client_.peek(left_ms()).value_or('\0') != kHandshakeRecord) return Ok();
    std::shared_ptr<const io::Certificate> certificate = certificate_ ? certificate_() : nullptr;
    if (!certificate) return absl::UnavailableError("this port has no certificate");
    RS_RETURN_IF_ERROR(start_tls(std::move(certificate)));
    return client_.tls()->has_protocol() ? Ok() : malformed_message("direct TLS needs the ALPN protocol postgresql");
  }

  StatusOr<Startup> read_startup() {
    RS_RETURN_IF_ERROR(take_direct_tls());
    for (;;) {
      RS_ASSIGN_OR_RETURN(startup, next<Startup>(take_startup));
      if (startup.kind != Startup::Kind::kTls && startup.kind != Startup::Kind::kGss) return std::move(startup);
      const bool may_begin = startup.kind == Startup::Kind::kTls && certificate_ && client_.tls() == nullptr;
      std::shared_ptr<const io::Certificate> certificate = may_begin ? certificate_() : nullptr;
      RS_RETURN_IF_ERROR(client_.send(certificate ? "S" : "N", left_ms()));
      if (certificate) RS_RETURN_IF_ERROR(start_tls(std::move(certificate)));
    }
  }

  // A client that asks for a later version or for an extension is told that there is only 3.0.
  static std::string password_request(const Startup& startup) {
    constexpr uint32_t kVersion30 = 3 << 16, kClearPassword = 3;
    std::vector<std::string> extensions;
    for (const auto& [name, value] : startup.settings)
      if (name.starts_with("_pq_.")) extensions.push_back(name);
    std::string bytes;
    if (startup.minor_version > 0 || !extensions.empty()) {
      Reply version('v', &bytes);
      version.int32(kVersion30).int32(extensions.size());
      for (const std::string& name : extensions) version.text(name);
    }
    Reply('R', &bytes).int32(kClearPassword);
    return bytes;
  }

  io::Socket& client_;
  const io::CertificateSource& certificate_;
  const std::unique_ptr<io::Clock> clock_ = io::real_clock();
  const int64_t until_ns_ = clock_->now_ns() + kLoginMs * kMillisecond;
  std::string input_;
};
}  // namespace

StatusOr<Login> read_login(io::Socket* client, const io::CertificateSource& certificate) {
  return LoginReader(client, certificate).read();
}
}  // namespace rs::pgwire
