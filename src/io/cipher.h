// Deterministic authenticated encryption: AES-128-SIV (RFC 5297). Equal inputs give equal ciphertexts, and nothing else
// about a text is revealed except its length. Pure, the same in the simulator; any thread.
#pragma once
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace rs::io {
constexpr size_t kCipherKeyBytes = 32;

// `context` is authenticated but not stored. It and `text` must not be empty. The result is 16 bytes longer than
// `text`.
std::string encrypt(std::string_view key, std::string_view context, std::string_view text);

// Returns nullopt unless encrypt() made `ciphertext` with the same key and context.
std::optional<std::string> decrypt(std::string_view key, std::string_view context, std::string_view ciphertext);
}  // namespace rs::io
