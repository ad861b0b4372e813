// The packets and the login of MySQL's protocol on a socket. The protocol is written here because the client library of
// MariaDB cannot ask for a log by GTIDs, and that of MySQL is under the GPL.
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <openssl/sha.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "connectors/external/external.h"
#include "connectors/mysql/packet.h"
#include "connectors/mysql/sql_library.h"
#include "io/digests.h"
#include "io/real/call_threads.h"
#include "io/real/credential_sources.h"
#include "io/real/dial.h"
#include "io/real/socket.h"
#include "io/real/tls_trust.h"

namespace rs::mysql {
namespace {
constexpr size_t kPacketHeaderBytes = 4, kFullPacketBytes = 0xffffff, kNonceBytes = 20;
constexpr size_t kMostLoginBytes = 64u << 10, kMostPacketBytes = size_t{5} << 28;  // The server sends at most 1 GiB.
constexpr int64_t kLoginMs = kServerPatienceNs / kMillisecond;
constexpr uint32_t kWithDatabase = 1 << 3, kWithTls = 1 << 11;
// Long passwords, protocol 4.1, transactions, its login, plugins with long data, and no packet after the columns.
constexpr uint32_t kCapabilities = 1 | 1 << 9 | 1 << 13 | 1 << 15 | 1 << 19 | 1 << 21 | 1 << 24;
constexpr std::string_view kSha2Plugin = "caching_sha2_password", kSha1Plugin = "mysql_native_password";
constexpr const char* kTlsAdvice =
    "set sslrootcert in the connection to the server's ca.pem, with sslmode: verify-ca if its certificate names no "
    "host; "
    "sslmode: require encrypts without a check";

std::string masked_with(std::string bytes, std::string_view mask) {
  for (size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(bytes[i] ^ mask[i % mask.size()]);
  return bytes;
}

const unsigned char* unsigned_bytes(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

std::string sha1_of(std::string_view bytes) {
  std::string digest(SHA_DIGEST_LENGTH, '\0');
  ::SHA1(unsigned_bytes(bytes), bytes.size(), reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

std::string proof_of_password(std::string_view plugin, const std::string& password, const std::string& nonce) {
  if (password.empty()) return "";
  if (plugin == kSha1Plugin) return masked_with(sha1_of(password), sha1_of(nonce + sha1_of(sha1_of(password))));
  return masked_with(io::sha256(password), io::sha256(io::sha256(io::sha256(password)) + nonce));
}

// Returns an empty text if the key is malformed or too short.
std::string encrypted_with(std::string_view public_key, std::string_view plain) {
  const std::unique_ptr<BIO, decltype(&::BIO_free)> pem(
      ::BIO_new_mem_buf(public_key.data(), static_cast<int>(public_key.size())), ::BIO_free);
  const std::unique_ptr<EVP_PKEY, decltype(&::EVP_PKEY_free)> key(
      ::PEM_read_bio_PUBKEY(pem.get(), nullptr, nullptr, nullptr), ::EVP_PKEY_free);
  if (key == nullptr) return "";
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&::EVP_PKEY_CTX_free)> context(::EVP_PKEY_CTX_new(key.get(), nullptr),
                                                                              ::EVP_PKEY_CTX_free);
  std::string cipher(static_cast<size_t>(::EVP_PKEY_get_size(key.get())), '\0');
  size_t size = cipher.size();
  const bool is_done = ::EVP_PKEY_encrypt_init(context.get()) > 0 &&
                       ::EVP_PKEY_CTX_set_rsa_padding(context.get(), RSA_PKCS1_OAEP_PADDING) > 0 &&
                       ::EVP_PKEY_encrypt(context.get(), reinterpret_cast<unsigned char*>(cipher.data()), &size,
                                          unsigned_bytes(plain), plain.size()) > 0;
  return is_done ? cipher.substr(0, size) : "";
}

Status bad_mysql_setting(std::string_view message) {
  return make_error(ErrorId::kConnectionsFile, message, {{"next", "see rainstorm help connections"}});
}

StatusOr<std::unique_ptr<io::Tls>> new_tls(const Connection& connection, const std::string& mode,
                                           const io::Endpoint& server) {
  io::TlsTrust::Pem pem;
  for (const auto& [name, text] :
       {std::pair("sslrootcert", &pem.authorities), {"sslcert", &pem.certificate}, {"sslkey", &pem.key}}) {
    if (connection.get(name).empty()) continue;
    const StatusOr<io::CredentialFile> file = io::real_credential_sources()->read(connection.get(name));
    if (!file.ok()) return bad_mysql_setting(absl::StrCat(name, ": ", file.status().message()));
    *text = file->text;
  }
  if (pem.certificate.empty() != pem.key.empty()) return bad_mysql_setting("sslcert and sslkey must be given together");
  if (mode == "verify-ca" && pem.authorities.empty()) return bad_mysql_setting("sslmode: verify-ca needs sslrootcert");
  const StatusOr<std::shared_ptr<const io::TlsTrust>> trust = io::TlsTrust::parse(pem);
  if (!trust.ok()) return bad_mysql_setting(absl::StrCat("sslrootcert, sslcert or sslkey: ", trust.status().message()));
  SSL* const ssl = (*trust)->new_connection(server);
  if (mode == "verify-ca") {
    ::X509_VERIFY_PARAM_set1_host(::SSL_get0_param(ssl), nullptr, 0);
    ::X509_VERIFY_PARAM_set1_ip(::SSL_get0_param(ssl), nullptr, 0);
  }
  if (!mode.starts_with("verify")) ::SSL_set_verify(ssl, SSL_VERIFY_NONE, nullptr);
  return std::make_unique<io::Tls>(ssl);
}

class SocketWire final : public Wire {
 public:
  SocketWire(io::Socket socket, io::Endpoint server)
      : socket_(std::move(socket)), server_(std::move(server)), address_(server_.text()) {}

  Status send_command(std::string_view payload) override {
    sequence_ = 0;
    return send(payload);
  }

  StatusOr<std::optional<std::string_view>> receive(int64_t wait_ms) override {
    while (true) {
      if (const std::optional<std::string_view> packet = take_packet()) return packet;
      if (io::is_call_abandoned()) return lost();
      if (joined_.size() + received_.size() - taken_ > (is_logged_in_ ? kMostPacketBytes : kMostLoginBytes))
        return not_mysql();
      received_.erase(0, std::exchange(taken_, 0));
      const Status status = socket_.receive(&received_, wait_ms);
      silence_ms_ = status.ok() ? 0 : silence_ms_ + wait_ms;
      if (absl::IsDeadlineExceeded(status)) return std::nullopt;
      if (!status.ok()) return absl::IsDataLoss(status) && !is_logged_in_ ? untrusted(status) : lost();
    }
  }

  int64_t silence_ms() const override { return silence_ms_; }
  const std::string& address() const override { return address_; }

  Status log_in(const Connection& connection) {
    const std::string mode = connection.get("sslmode", socket_.is_loopback() ? "prefer" : "verify-full");
    if (!std::ranges::contains(std::array{"disable", "prefer", "require", "verify-ca", "verify-full"}, mode))
      return bad_mysql_setting("sslmode must be disable, prefer, require, verify-ca or verify-full");
    RS_ASSIGN_OR_RETURN(offered, read_greeting());
    const bool uses_tls = mode != "disable" && (mode != "prefer" || (offered & kWithTls) != 0);
    if (uses_tls && (offered & kWithTls) == 0)
      return make_error(ErrorId::kServerCertificate, "MySQL at " + address_ + " does not offer TLS",
                        {{"next", "give the server a certificate; sslmode: disable in the connection turns TLS off"}});
    const std::string database = connection.get("database"), password = connection.get("password");
    constexpr char kUtf8Collation = '\xff';
    std::string response;
    put_fixed(&response, kCapabilities | (uses_tls ? kWithTls : 0) | (database.empty() ? 0 : kWithDatabase));
    put_fixed(&response, uint32_t{1} << 30);
    response.append(1, kUtf8Collation).append(23, '\0');
    if (uses_tls) {
      RS_ASSIGN_OR_RETURN(tls, new_tls(connection, mode, server_));
      RS_RETURN_IF_ERROR(send(response));
      const Status started = socket_.start_tls(std::move(tls), kLoginMs);
      if (!started.ok()) return absl::IsDataLoss(started) ? untrusted(started) : lost();
    }
    const std::string proof = proof_of_password(kSha2Plugin, password, nonce_);
    response.append(connection.get("user")).append({'\0', static_cast<char>(proof.size())}).append(proof);
    if (!database.empty()) response.append(database).push_back('\0');
    RS_RETURN_IF_ERROR(send(response.append(kSha2Plugin).append(1, '\0')));
    return answer_challenges(password);
  }

 private:
  Status lost() const { return make_error(ErrorId::kServerAway, "lost the connection to MySQL at " + address_); }
  Status untrusted(const Status& cause) const {
    return make_error(ErrorId::kServerCertificate,
                      absl::StrCat("could not connect to MySQL at ", address_, ": ", cause.message()),
                      {{"next", kTlsAdvice}});
  }
  Status not_mysql() const {
    return make_error(ErrorId::kServerUnfit, "the server at " + address_ + " does not speak the protocol of MySQL",
                      {{"next", "check the host and the port of the connection"}});
  }

  Status send(std::string_view payload) {
    silence_ms_ = 0;
    std::string packets;
    for (size_t size = kFullPacketBytes; size == kFullPacketBytes; payload.remove_prefix(size)) {
      size = std::min(payload.size(), kFullPacketBytes);
      put_fixed(&packets, static_cast<uint32_t>(size | size_t{sequence_++} << 24));
      packets.append(payload.substr(0, size));
    }
    return socket_.send(packets, kLoginMs).ok() ? Ok() : lost();
  }

  // A full packet is continued by the next.
  std::optional<std::string_view> take_packet() {
    if (!is_continued_) joined_ = std::string();
    while (true) {
      ByteReader in(std::string_view(received_).substr(taken_));
      const auto header = in.fixed<uint32_t>();
      const std::string_view payload = in.raw(header & kFullPacketBytes);
      if (!in.ok()) return std::nullopt;
      taken_ += kPacketHeaderBytes + payload.size();
      sequence_ = static_cast<uint8_t>((header >> 24) + 1);
      is_continued_ = payload.size() == kFullPacketBytes;
      if (!is_continued_ && joined_.empty()) return payload;
      joined_.append(payload);
      if (!is_continued_) return joined_;
    }
  }

  StatusOr<std::string> await_login_packet() {
    RS_ASSIGN_OR_RETURN(packet, receive(kLoginMs));
    if (!packet) return make_error(ErrorId::kServerAway, "MySQL at " + address_ + " does not respond");
    if (packet->starts_with('\xff')) return server_error(*packet, address_);
    return std::string(*packet);
  }

  // Returns the first half of the server's capabilities.
  StatusOr<uint32_t> read_greeting() {
    RS_ASSIGN_OR_RETURN(greeting, await_login_packet());
    ByteReader in(greeting);
    in.raw(greeting.find('\0') + 1 + 4);
    nonce_ = in.raw(8);
    in.raw(1);
    const uint32_t capabilities = in.fixed<uint16_t>();
    in.raw(16);
    nonce_ += in.raw(kNonceBytes - 8);
    if (!in.ok() || greeting[0] != 10 || taken_ != received_.size()) return not_mysql();
    return capabilities;
  }

  // Until the server has cached the password, it wants to see it: over TLS, or else encrypted with its public key.
  Status answer_challenges(const std::string& password) {
    constexpr std::string_view kWantsPassword = "\1\4", kRequestOfKey = "\2";
    bool awaits_key = false;
    for (int round = 0; round < 5; ++round) {
      RS_ASSIGN_OR_RETURN(packet, await_login_packet());
      is_logged_in_ = packet.starts_with('\0');
      if (is_logged_in_) return Ok();
      if (packet.starts_with('\xfe')) {
        const std::string plugin = packet.c_str() + 1;
        if (plugin != kSha1Plugin && plugin != kSha2Plugin)
          return make_error(ErrorId::kServerDenied, "MySQL at " + address_ + " wants a login by " + plugin,
                            {{"next", "use a user who is IDENTIFIED WITH caching_sha2_password"}});
        if (packet.size() < plugin.size() + 2 + kNonceBytes) break;
        nonce_ = packet.substr(plugin.size() + 2, kNonceBytes);
        RS_RETURN_IF_ERROR(send(proof_of_password(plugin, password, nonce_)));
      } else if (packet == kWantsPassword) {
        awaits_key = socket_.tls() == nullptr;
        RS_RETURN_IF_ERROR(send(awaits_key ? std::string(kRequestOfKey) : password + '\0'));
      } else if (awaits_key && !packet.empty()) {
        RS_RETURN_IF_ERROR(send(encrypted_with(packet.substr(1), masked_with(password + '\0', nonce_))));
      }
    }
    return not_mysql();
  }

  io::Socket socket_;
  const io::Endpoint server_;
  const std::string address_;
  std::string received_, joined_, nonce_;
  size_t taken_ = 0;  // The bytes of `received_` that have been returned.
  int64_t silence_ms_ = 0;
  uint8_t sequence_ = 0;
  bool is_continued_ = false, is_logged_in_ = false;
};

StatusOr<std::unique_ptr<Wire>> dial_server(const Connection& connection) {
  const std::string host = connection.get("host");
  const bool has_port = host.contains(':') && !host.ends_with(']');
  const StatusOr<io::Endpoint> server =
      io::parse_server_address(has_port ? host : host + ":" + connection.get("port", "3306"));
  if (!server.ok() || server->kind == io::Endpoint::Kind::kUnix)
    return bad_mysql_setting("invalid host or port of MySQL: " + host);
  const StatusOr<std::vector<io::Endpoint>> addresses = io::addresses_to_dial(*server);
  io::forget_addresses(*server);  // After a failover, the name may stand for another server.
  Status failure = addresses.status();
  for (const io::Endpoint& address : addresses.value_or(std::vector<io::Endpoint>())) {
    StatusOr<io::Socket> socket = io::Socket::dial(address, kLoginMs);
    failure = socket.status();
    if (!socket.ok()) continue;
    auto wire = std::make_unique<SocketWire>(*std::move(socket), *server);
    RS_RETURN_IF_ERROR(wire->log_in(connection));
    return wire;
  }
  return make_error(ErrorId::kServerAway, absl::StrCat("could not connect to MySQL at ", server->text(),
                                                       addresses.ok() ? "" : absl::StrCat(": ", failure.message())));
}
}  // namespace
}  // namespace rs::mysql

rs::postgres::SourceLibrary* rs::linked_mysql() {
  static auto* const library = new mysql::SqlLibrary(mysql::dial_server);
  return library;
}
