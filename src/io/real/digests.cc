#include "io/digests.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include "base/check.h"

namespace rs::io {
namespace {
std::string digest_with(const EVP_MD* algorithm, std::string_view bytes) {
  // The machine's openssl.cnf may name provider modules, which a statically linked OpenSSL cannot load.
  static const int initialized = ::OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  RS_CHECK(initialized == 1, "OpenSSL starts without a configuration");
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  RS_CHECK(::EVP_Digest(bytes.data(), bytes.size(), digest, &size, algorithm, nullptr) == 1,
           "OpenSSL's default provider has the algorithm");
  return std::string(reinterpret_cast<const char*>(digest), size);
}
}  // namespace

std::string sha256(std::string_view bytes) { return digest_with(::EVP_sha256(), bytes); }
std::string md5(std::string_view bytes) { return digest_with(::EVP_md5(), bytes); }
}  // namespace rs::io
