#include "io/real/certificate.h"

#include <arpa/inet.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/time.h"
#include "io/key_ring.h"
#include "io/seal.h"

namespace rs::io {
namespace x509 {
template <auto kFree>
struct Freed {
  void operator()(auto* object) const { kFree(object); }
};
template <class Object, auto kFree>
using Owned = std::unique_ptr<Object, Freed<kFree>>;

inline void free_chain(STACK_OF(X509) * chain) { sk_X509_pop_free(chain, ::X509_free); }

using Cert = Owned<X509, ::X509_free>;
using Chain = Owned<STACK_OF(X509), free_chain>;
using Key = Owned<EVP_PKEY, ::EVP_PKEY_free>;
using Bio = Owned<BIO, ::BIO_free>;
using Number = Owned<BIGNUM, ::BN_clear_free>;
}  // namespace x509

struct Certificate::Parts {
  x509::Cert leaf;
  x509::Key key;
  x509::Chain intermediates{sk_X509_new_null()};
};

struct Authority::Root {
  x509::Key key;
  x509::Cert certificate;
};

namespace {
constexpr int64_t kSecondsPerDay = 24 * 3600;
// The root is valid from 2020 to 2100, so that it depends on no clock.
constexpr time_t kRootBegins = 1'577'836'800, kRootEnds = 4'102'444'800;

// The machine's openssl.cnf may name provider modules, which a statically linked OpenSSL cannot load.
void start_openssl() {
  RS_CHECK(::OPENSSL_init_ssl(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr), "OpenSSL starts without a configuration");
  ::ERR_clear_error();
}

x509::Bio pem_reader(std::string_view text) {
  RS_CHECK(text.size() <= INT32_MAX, "callers limit the size of PEM files");
  x509::Bio bio(::BIO_new_mem_buf(text.empty() ? "" : text.data(), static_cast<int>(text.size())));
  RS_CHECK(bio != nullptr, "there is memory for a reader");
  return bio;
}

// Without this callback, OpenSSL would prompt for a passphrase on the terminal.
int no_passphrase(char*, int, int, void*) { return -1; }

x509::Cert read_certificate(const x509::Bio& bio) {
  return x509::Cert(::PEM_read_bio_X509(bio.get(), nullptr, no_passphrase, nullptr));
}

Status check_usable(const Certificate& certificate) {
  const x509::Owned<SSL_CTX, ::SSL_CTX_free> context(::SSL_CTX_new(::TLS_method()));
  const x509::Owned<SSL, ::SSL_free> connection(::SSL_new(context.get()));
  RS_CHECK(connection != nullptr, "there is memory for a connection");
  ::ERR_clear_error();
  if (certificate.install(connection.get())) return Ok();
  const char* reason = ::ERR_reason_error_string(::ERR_peek_error());
  return absl::InvalidArgumentError(absl::StrCat("OpenSSL rejects it: ", reason != nullptr ? reason : "unknown error"));
}

// The private key is 384 derived bits modulo the order of P-256. Its bias is negligible (FIPS 186-5, A.2.1).
x509::Key derived_key(std::string_view secret) {
  const std::string bits = seal(secret, "rainstorm authority 1") + seal(secret, "rainstorm authority 2", 16);
  const x509::Owned<EC_GROUP, ::EC_GROUP_free> curve(::EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1));
  const x509::Owned<BN_CTX, ::BN_CTX_free> scratch(::BN_CTX_new());
  const x509::Owned<EC_POINT, ::EC_POINT_free> point(::EC_POINT_new(curve.get()));
  const x509::Number wide(
      ::BN_bin2bn(reinterpret_cast<const uint8_t*>(bits.data()), static_cast<int>(bits.size()), nullptr));
  const x509::Number scalar(::BN_new());
  uint8_t public_key[65];
  RS_CHECK(point && scratch && wide && scalar &&
               ::BN_nnmod(scalar.get(), wide.get(), ::EC_GROUP_get0_order(curve.get()), scratch.get()) &&
               ::EC_POINT_mul(curve.get(), point.get(), scalar.get(), nullptr, nullptr, scratch.get()) &&
               ::EC_POINT_point2oct(curve.get(), point.get(), POINT_CONVERSION_UNCOMPRESSED, public_key,
                                    sizeof public_key, scratch.get()) == sizeof public_key,
           "every OpenSSL 3 has P-256");
  const x509::Owned<OSSL_PARAM_BLD, ::OSSL_PARAM_BLD_free> builder(::OSSL_PARAM_BLD_new());
  RS_CHECK(
      builder && ::OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, "prime256v1", 0) &&
          ::OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_PRIV_KEY, scalar.get()) &&
          ::OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, public_key, sizeof public_key),
      "there is memory for a key");
  const x509::Owned<OSSL_PARAM, ::OSSL_PARAM_free> parameters(::OSSL_PARAM_BLD_to_param(builder.get()));
  const x509::Owned<EVP_PKEY_CTX, ::EVP_PKEY_CTX_free> importer(::EVP_PKEY_CTX_new_from_name(nullptr, "EC", nullptr));
  EVP_PKEY* key = nullptr;
  RS_CHECK(importer && ::EVP_PKEY_fromdata_init(importer.get()) == 1 &&
               ::EVP_PKEY_fromdata(importer.get(), &key, EVP_PKEY_KEYPAIR, parameters.get()) == 1,
           "OpenSSL imports a valid key pair");
  return x509::Key(key);
}

struct CertificateOrder {
  std::string common_name;
  EVP_PKEY* key;
  time_t begins, ends;
  std::vector<std::pair<int, std::string>> extensions;  // In the syntax of x509v3_config(5).
};

// A null `issuer` makes the certificate self-signed.
x509::Cert signed_certificate(const CertificateOrder& order, X509* issuer, EVP_PKEY* issuer_key) {
  x509::Cert made(::X509_new());
  const x509::Number serial(::BN_new());
  RS_CHECK(made && serial && ::BN_rand(serial.get(), 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY),
           "OpenSSL has memory and randomness");
  X509* const cert = made.get();
  if (issuer == nullptr) issuer = cert;
  RS_CHECK(::X509_set_version(cert, X509_VERSION_3) &&
               ::BN_to_ASN1_INTEGER(serial.get(), ::X509_get_serialNumber(cert)) &&
               ::X509_NAME_add_entry_by_txt(::X509_get_subject_name(cert), "CN", MBSTRING_ASC,
                                            reinterpret_cast<const uint8_t*>(order.common_name.c_str()), -1, -1, 0) &&
               ::X509_set_issuer_name(cert, ::X509_get_subject_name(issuer)) &&
               ::ASN1_TIME_set(::X509_getm_notBefore(cert), order.begins) &&
               ::ASN1_TIME_set(::X509_getm_notAfter(cert), order.ends) && ::X509_set_pubkey(cert, order.key),
           "the fields of a certificate are valid");
  X509V3_CTX context{};
  ::X509V3_set_ctx(&context, issuer, cert, nullptr, nullptr, 0);
  for (const auto& [kind, value] : order.extensions) {
    const x509::Owned<X509_EXTENSION, ::X509_EXTENSION_free> extension(
        ::X509V3_EXT_nconf_nid(nullptr, &context, kind, value.c_str()));
    RS_CHECK(extension && ::X509_add_ext(cert, extension.get(), -1), "the extensions of a certificate are valid");
  }
  RS_CHECK(::X509_sign(cert, issuer_key, ::EVP_sha256()) > 0, "the authority's key can sign");
  return made;
}

bool is_numeric_host(const std::string& host) {
  in6_addr address{};
  return host.find('\0') == host.npos &&
         (::inet_pton(AF_INET, host.c_str(), &address) == 1 || ::inet_pton(AF_INET6, host.c_str(), &address) == 1);
}

bool is_dns_label(absl::string_view label) {
  const auto allowed = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_'; };
  return !label.empty() && label.size() <= 63 && std::ranges::all_of(label, allowed);
}
}  // namespace

bool is_certificate_host(const std::string& host) {
  if (is_numeric_host(host)) return true;
  const std::string name = host.substr(host.starts_with("*.") ? 2 : 0);
  const std::vector<absl::string_view> labels = absl::StrSplit(name, '.');
  return host.size() <= 253 && std::ranges::all_of(labels, is_dns_label);
}

Certificate::Certificate(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {
  RS_CHECK(parts_->leaf && parts_->key && parts_->intermediates, "a certificate is complete");
}

Certificate::~Certificate() = default;

StatusOr<std::shared_ptr<const Certificate>> Certificate::parse(std::string_view chain, std::string_view key) {
  start_openssl();
  auto parts = std::make_unique<Parts>();
  const x509::Bio reader = pem_reader(chain);
  parts->leaf = read_certificate(reader);
  if (!parts->leaf) return absl::InvalidArgumentError("the certificate file contains no PEM certificate");
  for (x509::Cert next = read_certificate(reader); next; next = read_certificate(reader))
    RS_CHECK(sk_X509_push(parts->intermediates.get(), next.release()) > 0, "there is memory for the chain");
  if (ERR_GET_REASON(::ERR_peek_last_error()) != PEM_R_NO_START_LINE)
    return absl::InvalidArgumentError("an intermediate certificate is damaged");
  parts->key.reset(::PEM_read_bio_PrivateKey(pem_reader(key).get(), nullptr, no_passphrase, nullptr));
  if (!parts->key)
    return absl::InvalidArgumentError(key.find("ENCRYPTED") != key.npos ? "the private key has a passphrase"
                                                                        : "the key file contains no PEM private key");
  if (::X509_check_private_key(parts->leaf.get(), parts->key.get()) != 1)
    return absl::InvalidArgumentError("the private key does not belong to the first certificate");
  auto certificate = std::make_shared<const Certificate>(std::move(parts));
  RS_RETURN_IF_ERROR(check_usable(*certificate));
  return certificate;
}

bool Certificate::install(ssl_st* connection) const {
  return ::SSL_use_cert_and_key(connection, parts_->leaf.get(), parts_->key.get(), parts_->intermediates.get(), 1) == 1;
}

int64_t Certificate::expires_wall_ns() const {
  std::tm time{};
  if (::ASN1_TIME_to_tm(::X509_get0_notAfter(parts_->leaf.get()), &time) != 1) return 0;
  return std::clamp<int64_t>(::timegm(&time), 0, kNever / kSecond) * kSecond;
}

std::vector<std::string> Certificate::dns_names() const {
  const x509::Owned<GENERAL_NAMES, ::GENERAL_NAMES_free> all(
      static_cast<GENERAL_NAMES*>(::X509_get_ext_d2i(parts_->leaf.get(), NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i)
    if (const GENERAL_NAME* name = sk_GENERAL_NAME_value(all.get(), i); name->type == GEN_DNS)
      names.emplace_back(name->d.dNSName->data, name->d.dNSName->data + name->d.dNSName->length);
  return names;
}

Authority::Authority(std::string_view secret)
    : root_([secret] {
        start_openssl();
        x509::Key key = derived_key(secret);
        // Clients find a root by its name, so different authorities need different names.
        const CertificateOrder order{
            "RainStorm cluster " + derive_secret(secret, "rainstorm authority name").substr(0, 8),
            key.get(),
            kRootBegins,
            kRootEnds,
            {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
             {NID_key_usage, "critical,keyCertSign"},
             {NID_ext_key_usage, "serverAuth"},
             {NID_subject_key_identifier, "hash"}}};
        x509::Cert certificate = signed_certificate(order, nullptr, key.get());
        return std::make_unique<Root>(Root{std::move(key), std::move(certificate)});
      }()) {}

Authority::~Authority() = default;

std::string Authority::pem() const {
  const x509::Bio writer(::BIO_new(::BIO_s_mem()));
  RS_CHECK(writer && ::PEM_write_bio_X509(writer.get(), root_->certificate.get()), "there is memory for the text");
  char* text = nullptr;
  const long length = BIO_get_mem_data(writer.get(), &text);
  return {text, static_cast<size_t>(length)};
}

bool Authority::is_root(std::string_view pem) const {
  const x509::Cert found = read_certificate(pem_reader(pem));
  return found && ::X509_check_ca(found.get()) == 1 && ::X509_verify(found.get(), root_->key.get()) == 1;
}

std::shared_ptr<const Certificate> Authority::issue(const std::vector<std::string>& hosts, int64_t wall_ns) const {
  std::set<std::string> names;
  for (const std::string& host : hosts)
    if (is_certificate_host(host)) names.insert((is_numeric_host(host) ? "IP:" : "DNS:") + absl::AsciiStrToLower(host));
  RS_CHECK(!names.empty(), "a certificate is valid for at least one host");
  auto parts = std::make_unique<Certificate::Parts>();
  parts->key.reset(::EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  RS_CHECK(parts->key != nullptr, "every OpenSSL 3 has P-256");
  const time_t begins = wall_ns / kSecond - kSecondsPerDay;  // A client's clock may be behind.
  const CertificateOrder order{"RainStorm node",
                               parts->key.get(),
                               begins,
                               begins + kLifetimeDays * kSecondsPerDay,
                               {{NID_basic_constraints, "critical,CA:FALSE"},
                                {NID_key_usage, "critical,digitalSignature"},
                                {NID_ext_key_usage, "serverAuth"},
                                {NID_subject_key_identifier, "hash"},
                                {NID_authority_key_identifier, "keyid:always"},
                                {NID_subject_alt_name, absl::StrJoin(names, ",")}}};
  parts->leaf = signed_certificate(order, root_->certificate.get(), root_->key.get());
  return std::make_shared<const Certificate>(std::move(parts));
}
}  // namespace rs::io
