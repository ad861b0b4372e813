#include "io/cipher.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <memory>

#include "base/check.h"

namespace rs::io {
namespace {
constexpr int kSivTagBytes = 16;

const unsigned char* siv_bytes(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

// Encryption writes `*tag`, and decryption verifies it.
std::optional<std::string> run_siv(bool encrypts, std::string_view key, std::string_view context, std::string_view in,
                                   std::string* tag) {
  RS_CHECK(key.size() == kCipherKeyBytes && tag->size() == kSivTagBytes, "the sizes are those of AES-128-SIV");
  RS_CHECK(!context.empty() && !in.empty(), "OpenSSL 3.0 does not authenticate empty inputs");
  // The machine's openssl.cnf may name provider modules, which a statically linked OpenSSL cannot load.
  RS_CHECK(::OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr) == 1, "OpenSSL starts without a configuration");
  const std::unique_ptr<EVP_CIPHER, void (*)(EVP_CIPHER*)> cipher(::EVP_CIPHER_fetch(nullptr, "AES-128-SIV", nullptr),
                                                                  ::EVP_CIPHER_free);
  const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> owner(::EVP_CIPHER_CTX_new(), ::EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* const state = owner.get();
  RS_CHECK(cipher && state != nullptr, "the default provider has AES-SIV");
  std::string out(in.size(), '\0');
  auto* const to = reinterpret_cast<unsigned char*>(out.data());
  int written = 0;
  const bool done =
      ::EVP_CipherInit_ex(state, cipher.get(), nullptr, siv_bytes(key), nullptr, encrypts ? 1 : 0) == 1 &&
      (encrypts || ::EVP_CIPHER_CTX_ctrl(state, EVP_CTRL_AEAD_SET_TAG, kSivTagBytes, tag->data()) == 1) &&
      ::EVP_CipherUpdate(state, nullptr, &written, siv_bytes(context), static_cast<int>(context.size())) == 1 &&
      ::EVP_CipherUpdate(state, to, &written, siv_bytes(in), static_cast<int>(in.size())) == 1 &&
      ::EVP_CipherFinal_ex(state, to, &written) == 1 &&
      (!encrypts || ::EVP_CIPHER_CTX_ctrl(state, EVP_CTRL_AEAD_GET_TAG, kSivTagBytes, tag->data()) == 1);
  if (!done) return std::nullopt;
  return out;
}
}  // namespace

std::string encrypt(std::string_view key, std::string_view context, std::string_view text) {
  std::string tag(kSivTagBytes, '\0');
  const std::optional<std::string> encrypted = run_siv(true, key, context, text, &tag);
  RS_CHECK(encrypted.has_value(), "any text can be encrypted");
  return tag + *encrypted;
}

std::optional<std::string> decrypt(std::string_view key, std::string_view context, std::string_view ciphertext) {
  if (ciphertext.size() <= kSivTagBytes) return std::nullopt;
  std::string tag(ciphertext.substr(0, kSivTagBytes));
  return run_siv(false, key, context, ciphertext.substr(kSivTagBytes), &tag);
}
}  // namespace rs::io
