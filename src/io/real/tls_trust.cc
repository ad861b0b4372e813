#include "io/real/tls_trust.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/check.h"
#include "io/real/certificate.h"

namespace rs::io {
namespace {
SSL_CTX* new_client_context() {
  // The machine's openssl.cnf may name provider modules, which a statically linked OpenSSL cannot load.
  RS_CHECK(::OPENSSL_init_ssl(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr), "OpenSSL starts without a configuration");
  SSL_CTX* context = ::SSL_CTX_new(::TLS_client_method());
  // Older releases of etcd, such as that of Debian 12, do not offer TLS 1.3.
  RS_CHECK(context != nullptr && SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION), "OpenSSL has TLS 1.2");
  ::SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  ::SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
  return context;
}
}  // namespace

TlsTrust::TlsTrust() : context_(new_client_context()) {}
TlsTrust::~TlsTrust() { ::SSL_CTX_free(context_); }

StatusOr<std::shared_ptr<const TlsTrust>> TlsTrust::parse(const Pem& pem) {
  RS_CHECK(pem.certificate.empty() == pem.key.empty(), "a certificate comes with its key");
  const std::shared_ptr<TlsTrust> result(new TlsTrust());
  RS_RETURN_IF_ERROR(result->trust(pem.authorities));
  if (!pem.certificate.empty()) {
    RS_ASSIGN_OR_RETURN(certificate, Certificate::parse(pem.certificate, pem.key));
    result->certificate_ = certificate;
  }
  return result;
}

Status TlsTrust::trust(const std::string& authorities) {
  if (authorities.empty()) {
    RS_CHECK(::SSL_CTX_set_default_verify_paths(context_), "the system's authorities may be missing, but have a place");
    return Ok();
  }
  // The file may hold an intermediate authority without its root, as etcd's own clients allow.
  X509_STORE* store = ::SSL_CTX_get_cert_store(context_);
  ::X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  const std::unique_ptr<BIO, int (*)(BIO*)> text(
      ::BIO_new_mem_buf(authorities.data(), static_cast<int>(authorities.size())), ::BIO_free);
  RS_CHECK(text != nullptr, "there is memory for a BIO");
  const auto no_password = [](char*, int, int, void*) { return -1; };
  int count = 0;
  while (X509* authority = ::PEM_read_bio_X509(text.get(), nullptr, no_password, nullptr)) {
    count += ::X509_STORE_add_cert(store, authority);
    ::X509_free(authority);
  }
  const bool at_end = ERR_GET_REASON(::ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ::ERR_clear_error();
  return count > 0 && at_end ? Ok() : absl::InvalidArgumentError("expected certificates in PEM format");
}

ssl_st* TlsTrust::new_connection(const Endpoint& server) const {
  RS_CHECK(server.kind != Endpoint::Kind::kUnix, "a certificate names a host");
  SSL* ssl = ::SSL_new(context_);
  RS_CHECK(ssl != nullptr, "there is memory for a connection");
  ::SSL_set_connect_state(ssl);
  std::string host = server.host;
  if (host.ends_with('.')) host.pop_back();
  X509_VERIFY_PARAM* expected = ::SSL_get0_param(ssl);
  ::X509_VERIFY_PARAM_set_hostflags(expected, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  const bool named = server.is_name() ? ::X509_VERIFY_PARAM_set1_host(expected, host.data(), host.size()) &&
                                            SSL_set_tlsext_host_name(ssl, host.data())
                                      : ::X509_VERIFY_PARAM_set1_ip_asc(expected, host.c_str());
  RS_CHECK(named, "OpenSSL accepts every name and address that was parsed");
  RS_CHECK(!certificate_ || certificate_->install(ssl), "the certificate was tried when it was parsed");
  return ssl;
}
}  // namespace rs::io
