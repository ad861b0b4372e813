#include "io/key_ring.h"

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "io/seal.h"

namespace rs::io {
namespace {
constexpr size_t kSecretDigits = 64;
}  // namespace

std::string new_secret(Random* random) {
  std::string text;
  while (text.size() < kSecretDigits) absl::StrAppend(&text, absl::Hex(random->next(), absl::kZeroPad16));
  RS_CHECK(is_secret(text), "a new secret can be read back");
  return text;
}

bool is_secret(std::string_view text) {
  return text.size() == kSecretDigits && text.find_first_not_of("0123456789abcdef") == text.npos;
}

std::string derive_secret(std::string_view secret, std::string_view purpose) {
  RS_CHECK(purpose.starts_with("rainstorm "), "a purpose differs from everything else that is sealed with the key");
  return absl::BytesToHexString(seal(secret, purpose));
}

KeyRing KeyRing::next(Random* random) const {
  RS_CHECK(keys.size() == (replacing() ? 2u : 1u), "there is a second key exactly during a replacement");
  if (step % 3 == 0) return {step + 1, {keys[0], new_secret(random)}};
  if (step % 3 == 1) return {step + 1, {keys[1], keys[0]}};
  return {step + 1, {keys[0]}};
}

std::string KeyRing::text() const {
  std::string lines;
  for (const std::string& key : keys) lines += key + "\n";
  return step == 0 ? lines : absl::StrCat(lines, "step ", step, "\n");
}

std::optional<KeyRing> parse_key_ring(std::string_view text) {
  KeyRing ring;
  const std::vector<std::string> lines = absl::StrSplit(std::string(text), '\n');
  for (const std::string& line : lines) {
    if (is_secret(line)) ring.keys.push_back(line);
    if (line.starts_with("step ") && !absl::SimpleAtoi(line.substr(5), &ring.step)) return std::nullopt;
  }
  const bool valid = ring.step < INT64_MAX && ring.keys.size() == (ring.replacing() ? 2u : 1u) && ring.text() == text;
  return valid ? std::optional(ring) : std::nullopt;
}
}  // namespace rs::io
