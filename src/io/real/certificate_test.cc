#include "io/real/certificate.h"

#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/time.h"
#include "io/real/tls.h"

namespace rs::io {
namespace {
constexpr int64_t kIssuedS = 1'800'000'000, kDayS = 24 * 3600;

// An ordinary client, which has no pre-shared key and trusts one root.
ssl_st* verifying_client(const std::string& root, const char* host, int64_t now_s) {
  SSL_CTX* context = ::SSL_CTX_new(::TLS_client_method());
  BIO* text = ::BIO_new_mem_buf(root.c_str(), -1);
  X509* certificate = ::PEM_read_bio_X509(text, nullptr, nullptr, nullptr);
  ::X509_STORE_add_cert(::SSL_CTX_get_cert_store(context), certificate);
  SSL* ssl = ::SSL_new(context);
  ::SSL_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
  ::SSL_set1_host(ssl, host);
  ::X509_VERIFY_PARAM_set_time(::SSL_get0_param(ssl), now_s);
  ::X509_VERIFY_PARAM_set_flags(::SSL_get0_param(ssl), X509_V_FLAG_X509_STRICT);
  ::X509_free(certificate);
  ::BIO_free(text);
  ::SSL_CTX_free(context);
  return ssl;
}

struct CertifiedServer {
  CertifiedServer() {
    tls.offer(Authority("secret").issue({"M1.example", "10.0.0.1", "fd00::1", "x,DNS:other"}, kIssuedS * kSecond));
  }
  // Returns the client's view of the handshake.
  Status shake(Tls* client) {
    std::string plain;
    tls.decrypt_all(std::exchange(client->output(), {}), &plain).IgnoreError();
    RS_RETURN_IF_ERROR(client->decrypt_all(std::exchange(tls.output(), {}), &plain));
    return tls.decrypt_all(std::exchange(client->output(), {}), &plain);
  }

  Tls tls{Tls::Role::kServer, [] { return std::vector<std::string>{"key"}; }};
};

bool is_trusted(const std::string& root, const char* host, int64_t now_s = kIssuedS) {
  CertifiedServer server;
  Tls client(verifying_client(root, host, now_s));
  const bool trusted = server.shake(&client).ok();
  EXPECT_EQ(server.tls.established(), trusted);
  EXPECT_FALSE(server.tls.has_shared_key());
  return trusted;
}

TEST(Authority, EveryHolderOfTheSecretIssuesUnderTheSameRoot) {
  const std::string root = Authority("secret").pem(), foreign = Authority("other").pem();
  for (const char* host : {"m1.example", "10.0.0.1", "fd00::1"}) EXPECT_TRUE(is_trusted(root, host)) << host;
  for (const char* host : {"m2.example", "10.0.0.2", "other"}) EXPECT_FALSE(is_trusted(root, host)) << host;
  EXPECT_FALSE(is_trusted(foreign, "m1.example"));
  EXPECT_TRUE(Authority("secret").is_root(root));
  for (const std::string& text : {foreign, root.substr(0, 200), std::string()})
    EXPECT_FALSE(Authority("secret").is_root(text));
}

TEST(Authority, CertificatesAllowForASlowClockAndExpire) {
  const std::string root = Authority("secret").pem();
  EXPECT_TRUE(is_trusted(root, "m1.example", kIssuedS - kDayS + 1));
  EXPECT_TRUE(is_trusted(root, "m1.example", kIssuedS + 395 * kDayS));
  EXPECT_FALSE(is_trusted(root, "m1.example", kIssuedS + 397 * kDayS));
  const auto issued = Authority("secret").issue({"a", "10.0.0.1"}, kIssuedS * kSecond);
  EXPECT_EQ(issued->expires_wall_ns(), (kIssuedS + 396 * kDayS) * kSecond);
  EXPECT_EQ(issued->dns_names(), std::vector<std::string>{"a"});
}

TEST(Certificate, DoesNotChangeWhatClientsWithAKeySee) {
  for (const std::string key : {"key", "revoked"}) {
    CertifiedServer server;
    Tls client(Tls::Role::kClient, [key] { return std::vector{key}; });
    const Status shaken = server.shake(&client);
    EXPECT_EQ(shaken.code(), key == "key" ? absl::StatusCode::kOk : absl::StatusCode::kUnauthenticated) << shaken;
    EXPECT_EQ(server.tls.has_shared_key(), key == "key");
  }
}

TEST(Certificate, Hosts) {
  for (const char* host : {"m1", "1st.example.com", "*.example.com", "::1", "10.0.0.1"})
    EXPECT_TRUE(is_certificate_host(host)) << host;
  for (const char* host : {"", "*", "a..b", "a b", "m1:7080", "[::1]", "a,b", "@section"})
    EXPECT_FALSE(is_certificate_host(host)) << host;
}
}  // namespace
}  // namespace rs::io
