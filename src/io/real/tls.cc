#include "io/real/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "io/real/certificate.h"
#include "io/seal.h"

namespace rs::io {
struct Tls::Callbacks {
  static constexpr size_t kIdentityBytes = 16;

  // The identity travels unencrypted. It tells the server which key is meant, and reveals nothing of it.
  static std::string identity_of(const std::string& key) {
    return derive_secret(key, "rainstorm tls identity").substr(0, kIdentityBytes);
  }

  static SSL_SESSION* session_of(SSL* ssl, const std::string& key) {
    constexpr unsigned char kAes128GcmSha256[] = {0x13, 0x01};
    const std::string psk = seal(key, "rainstorm tls key");
    SSL_SESSION* session = ::SSL_SESSION_new();
    RS_CHECK(session != nullptr &&
                 ::SSL_SESSION_set1_master_key(session, reinterpret_cast<const uint8_t*>(psk.data()), psk.size()) &&
                 ::SSL_SESSION_set_cipher(session, ::SSL_CIPHER_find(ssl, kAes128GcmSha256)) &&
                 ::SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION),
             "OpenSSL takes a pre-shared key of 32 bytes");
    return session;
  }

  static int offer_key(SSL* ssl, const EVP_MD*, const unsigned char** identity, size_t* length, SSL_SESSION** session) {
    const Tls& tls = *static_cast<Tls*>(SSL_get_app_data(ssl));
    *session = tls.key_.empty() ? nullptr : session_of(ssl, tls.key_);
    *identity = reinterpret_cast<const unsigned char*>(tls.identity_.data());
    *length = tls.identity_.size();
    return 1;
  }

  // Only the first identity is looked up, so that a long list costs nothing. An identity of another length is a ticket
  // that a browser got from an earlier server at this address.
  static int find_key(SSL* ssl, const unsigned char* identity, size_t length, SSL_SESSION** session) {
    Tls& tls = *static_cast<Tls*>(SSL_get_app_data(ssl));
    *session = nullptr;
    if (tls.unknown_key_ || length != kIdentityBytes) return 1;
    const std::vector<std::string> keys = tls.keys_();
    const auto key = std::ranges::find(keys, std::string(identity, identity + length), identity_of);
    tls.unknown_key_ = key == keys.end();
    if (tls.unknown_key_) return 1;
    tls.key_ = *key;
    *session = session_of(ssl, *key);
    return 1;
  }

  // A client with an unknown key gets no certificate. Its handshake then fails with the alert that means a wrong key.
  static int choose_certificate(SSL* ssl, void*) {
    Tls& tls = *static_cast<Tls*>(SSL_get_app_data(ssl));
    if (::SSL_session_reused(ssl) || tls.unknown_key_) return 1;
    tls.key_.clear();  // The client may have named a key without using it.
    return tls.certificate_->install(ssl);
  }

  // Each name that the client offers follows its length.
  static int choose_protocol(SSL* ssl, const unsigned char** chosen, unsigned char* size, const unsigned char* names,
                             unsigned length, void*) {
    const std::string& wanted = static_cast<Tls*>(SSL_get_app_data(ssl))->protocol_;
    if (wanted.empty()) return SSL_TLSEXT_ERR_NOACK;
    for (unsigned at = 0; at < length && names[at] < length - at; at += 1u + names[at]) {
      *chosen = names + at + 1;
      *size = names[at];
      if (std::string(*chosen, *chosen + *size) == wanted) return SSL_TLSEXT_ERR_OK;
    }
    return SSL_TLSEXT_ERR_ALERT_FATAL;
  }

  static int read(BIO* bio, char* to, size_t most, size_t* done) {
    std::string_view& input = static_cast<Tls*>(::BIO_get_data(bio))->input_;
    *done = input.copy(to, most);
    input.remove_prefix(*done);
    BIO_clear_retry_flags(bio);
    if (*done == 0) BIO_set_retry_read(bio);
    return *done > 0;
  }

  static int write(BIO* bio, const char* bytes, size_t length, size_t* done) {
    static_cast<Tls*>(::BIO_get_data(bio))->output_.append(bytes, length);
    *done = length;
    return 1;
  }

  static long control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH; }

  static BIO_METHOD* new_bio_method() {
    BIO_METHOD* method = ::BIO_meth_new(::BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "rainstorm");
    RS_CHECK(method != nullptr && ::BIO_meth_set_read_ex(method, read) && ::BIO_meth_set_write_ex(method, write) &&
                 ::BIO_meth_set_ctrl(method, control),
             "OpenSSL takes a BIO of ours");
    return method;
  }

  static SSL_CTX* new_context() {
    // The machine's openssl.cnf may name provider modules, which a statically linked OpenSSL cannot load.
    RS_CHECK(::OPENSSL_init_ssl(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr), "OpenSSL starts without a configuration");
    SSL_CTX* context = ::SSL_CTX_new(::TLS_method());
    RS_CHECK(context != nullptr && SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) &&
                 ::SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256") &&
                 SSL_CTX_set1_groups_list(context, "X25519") && ::SSL_CTX_set_num_tickets(context, 0),
             "every OpenSSL 3 has TLS 1.3, AES-GCM and X25519");
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    ::SSL_CTX_set_psk_use_session_callback(context, offer_key);
    ::SSL_CTX_set_psk_find_session_callback(context, find_key);
    ::SSL_CTX_set_alpn_select_cb(context, choose_protocol, nullptr);
    return context;
  }

  static SSL* new_ssl() {
    static SSL_CTX* const context = new_context();
    return ::SSL_new(context);
  }

  static SSL* attach(Tls* tls, SSL* ssl) {
    static BIO_METHOD* const method = new_bio_method();
    BIO* bio = ::BIO_new(method);
    RS_CHECK(ssl != nullptr && bio != nullptr && SSL_set_app_data(ssl, tls), "there is memory for a connection");
    ::BIO_set_data(bio, tls);
    ::BIO_set_init(bio, 1);
    ::SSL_set_bio(ssl, bio, bio);
    return ssl;
  }
};

Tls::Tls(Role role, KeySource keys) : keys_(std::move(keys)), ssl_(Callbacks::attach(this, Callbacks::new_ssl())) {
  RS_CHECK(keys_ != nullptr, "nothing beyond loopback is opened without a key");
  if (role == Role::kServer) {
    ::SSL_set_accept_state(ssl_);
    return;
  }
  if (const std::vector<std::string> all = keys_(); !all.empty()) {
    key_ = all.front();
    identity_ = Callbacks::identity_of(key_);
  }
  ::SSL_set_verify(ssl_, SSL_VERIFY_PEER, nullptr);  // No authority is trusted, so every certificate is refused.
  ::SSL_connect(ssl_);
  RS_CHECK(!output_.empty(), "the client speaks first");
}

Tls::Tls(ssl_st* configured) : ssl_(Callbacks::attach(this, configured)) {
  if (!::SSL_is_server(ssl_)) ::SSL_connect(ssl_);
}

Tls::~Tls() { ::SSL_free(ssl_); }

void Tls::offer(std::shared_ptr<const Certificate> certificate) {
  RS_CHECK(certificate != nullptr && ::SSL_is_server(ssl_) && ::SSL_in_before(ssl_), "a server offers it in time");
  certificate_ = std::move(certificate);
  ::SSL_set_cert_cb(ssl_, Callbacks::choose_certificate, nullptr);
  RS_CHECK(SSL_set1_groups_list(ssl_, "X25519:P-256:P-384"), "every OpenSSL 3 has these curves");
}

void Tls::offer_protocol(std::string name) {
  RS_CHECK(certificate_ != nullptr && ::SSL_in_before(ssl_), "a server offers it in time");
  protocol_ = std::move(name);
  ::SSL_set_options(ssl_, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
  RS_CHECK(SSL_set_min_proto_version(ssl_, TLS1_2_VERSION) && ::SSL_set_cipher_list(ssl_, "ECDHE+AESGCM"),
           "every OpenSSL 3 has TLS 1.2");
}

bool Tls::has_protocol() const {
  const unsigned char* name = nullptr;
  unsigned size = 0;
  ::SSL_get0_alpn_selected(ssl_, &name, &size);
  return size > 0;
}

void Tls::close() {
  RS_CHECK(established_, "only an established connection is closed in order");
  ::SSL_shutdown(ssl_);
}

StatusOr<size_t> Tls::decrypt(std::string_view* wire, std::span<char> to) {
  RS_CHECK(!to.empty(), "0 bytes means that the input is used up");
  input_ = *wire;
  size_t bytes = 0;
  ::ERR_clear_error();
  const int error = ::SSL_get_error(ssl_, ::SSL_read_ex(ssl_, to.data(), to.size(), &bytes));
  *wire = std::exchange(input_, {});
  if (error != SSL_ERROR_NONE && error != SSL_ERROR_WANT_READ) return failure(error);
  established_ |= ::SSL_is_init_finished(ssl_) == 1;
  RS_CHECK(!established_ || !keys_ || (::SSL_session_reused(ssl_) ? !key_.empty() : certificate_ && key_.empty()),
           "a handshake proves either a key or the offered certificate");
  RS_CHECK(established_ || bytes == 0, "there is no early data");
  return bytes;
}

Status Tls::decrypt_all(std::string_view wire, std::string* to) {
  std::array<char, kRecordBytes> record;
  for (;;) {
    RS_ASSIGN_OR_RETURN(bytes, decrypt(&wire, record));
    if (bytes == 0) return Ok();
    to->append(record.data(), bytes);
  }
}

Status Tls::failure(int ssl_error) {
  established_ = false;
  if (ssl_error == SSL_ERROR_ZERO_RETURN) return absl::UnavailableError("the peer closed the connection");
  const unsigned long error = ::ERR_peek_error();
  if (unknown_key_ || (keys_ && ERR_GET_REASON(error) == SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE))
    return absl::UnauthenticatedError("wrong key: the two ends have different keys");
  const char* reason = ::ERR_reason_error_string(error);
  std::string message = absl::StrCat("TLS: ", reason != nullptr ? reason : "unknown error");
  if (const long verdict = ::SSL_get_verify_result(ssl_); verdict != X509_V_OK)
    absl::StrAppend(&message, ": ", ::X509_verify_cert_error_string(verdict));
  return absl::DataLossError(message);
}

void Tls::encrypt(std::span<const std::string_view> pieces) {
  RS_CHECK(established_, "nothing is sent before the handshake is complete");
  std::array<char, kRecordBytes> record;
  size_t filled = 0;
  for (std::string_view piece : pieces) {
    while (!piece.empty()) {
      const std::string_view part = piece.substr(0, kRecordBytes - filled);
      piece.remove_prefix(part.size());
      if (part.size() == kRecordBytes) {
        write_record(part);
        continue;
      }
      filled += part.copy(record.data() + filled, part.size());
      if (filled == kRecordBytes) write_record({record.data(), std::exchange(filled, 0)});
    }
  }
  if (filled > 0) write_record({record.data(), filled});
}

// The output takes any number of bytes, so a write fails only if the peer has left a handshake message unfinished. Then
// the stream would have a gap: nothing more is written, and the connection runs into its time limit.
void Tls::write_record(std::string_view bytes) {
  if (++records_ % kRecordsPerKey == 0 && ::SSL_version(ssl_) == TLS1_3_VERSION)
    ::SSL_key_update(ssl_, SSL_KEY_UPDATE_NOT_REQUESTED);
  size_t written = 0;
  if (::SSL_write_ex(ssl_, bytes.data(), bytes.size(), &written) != 1)
    ::SSL_set_shutdown(ssl_, SSL_SENT_SHUTDOWN | SSL_RECEIVED_SHUTDOWN);
}

bool Tls::key_was_retired() const {
  if (!has_shared_key()) return false;
  const std::vector<std::string> keys = keys_();
  return !keys.empty() && std::ranges::find(keys, key_) == keys.end();
}
}  // namespace rs::io
