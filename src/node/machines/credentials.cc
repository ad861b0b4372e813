#include "node/machines/credentials.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "base/check.h"
#include "base/fields.h"
#include "base/hash.h"
#include "io/seal.h"

namespace rs {
namespace {
constexpr std::string_view kTokensHead = "rainstorm tokens 1\n";

bool strictly_sorted(const std::vector<StoredToken>& tokens) {
  return std::ranges::adjacent_find(tokens, std::greater_equal(), &StoredToken::verifier) == tokens.end();
}

// Releases that do not know tokens for one stream must pass them on unchanged, but never accept them. Such a token is
// therefore stored with its stream in its name, and with an inverted verifier that matches no token.
// So is a token for the views of one job.
constexpr std::pair<std::string_view, std::string TokenInfo::*> kLimitMarks[] = {{" append:", &TokenInfo::append_to},
                                                                                 {" views:", &TokenInfo::views_of}};

void invert_digits(std::string* verifier) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  for (char& digit : *verifier)
    if (const size_t value = kDigits.find(digit); value != kDigits.npos) digit = kDigits[kDigits.size() - 1 - value];
}

// The same holds for a token that expires. Its verifier is reversed, which does not undo the inversion.
constexpr std::string_view kExpiryMark = " until:";

void to_stored_form(StoredToken* token) {
  for (const auto& [mark, limit] : kLimitMarks) {
    if ((token->info.*limit).empty()) continue;
    token->info.name += std::string(mark) + token->info.*limit;
    token->info.read_only = true;
    invert_digits(&token->verifier);
  }
  if (token->info.expires_wall_ns == 0) return;
  token->info.name += std::string(kExpiryMark) + std::to_string(token->info.expires_wall_ns);
  std::ranges::reverse(token->verifier);
}

void from_stored_form(StoredToken* token) {
  std::string& name = token->info.name;
  const size_t expiry = name.rfind(kExpiryMark);
  if (expiry != name.npos && absl::SimpleAtoi(name.substr(expiry + kExpiryMark.size()), &token->info.expires_wall_ns)) {
    name.resize(expiry);
    std::ranges::reverse(token->verifier);
  }
  for (const auto& [mark, limit] : kLimitMarks) {
    const size_t at = name.find(mark);
    if (at == std::string::npos) continue;
    token->info.*limit = name.substr(at + mark.size());
    name.resize(at);
    token->info.read_only = false;
    invert_digits(&token->verifier);
  }
}
}  // namespace

template <class Fields>
void fields_of(StoredToken& token, Fields& f) {
  f(token.verifier, token.info.name, token.info.read_only, token.info.created_wall_ns, token.info.revoked);
}

void Credentials::merge(const Credentials& other) {
  ring = std::max(ring, other.ring);
  for (const StoredToken& token : other.tokens) {
    auto own = std::ranges::lower_bound(tokens, token.verifier, {}, &StoredToken::verifier);
    if (own == tokens.end() || own->verifier != token.verifier) own = tokens.insert(own, token);
    own->info.revoked |= token.info.revoked;
  }
  RS_CHECK(strictly_sorted(tokens), "equal sets of tokens have equal digests");
}

std::string Credentials::digest() const { return io::seal(ring.text(), encode_tokens(tokens)); }

std::string encode_tokens(const std::vector<StoredToken>& tokens) {
  std::vector<StoredToken> stored = tokens;
  for (StoredToken& token : stored) to_stored_form(&token);
  std::ranges::stable_sort(stored, {}, &StoredToken::verifier);
  std::string bytes = std::string(kTokensHead) + write_fields(stored);
  put_fixed<uint32_t>(&bytes, crc32c(bytes));
  return bytes;
}

std::optional<std::vector<StoredToken>> decode_tokens(std::string_view bytes) {
  constexpr size_t kFraming = kTokensHead.size() + sizeof(uint32_t);
  std::vector<StoredToken> tokens;
  if (bytes.size() < kFraming || !read_fields(bytes.substr(kTokensHead.size(), bytes.size() - kFraming), &tokens))
    return std::nullopt;
  for (StoredToken& token : tokens) from_stored_form(&token);
  std::ranges::sort(tokens, {}, &StoredToken::verifier);
  const bool valid = strictly_sorted(tokens) && std::ranges::all_of(tokens, io::is_secret, &StoredToken::verifier);
  return valid && encode_tokens(tokens) == bytes ? std::optional(tokens) : std::nullopt;
}
}  // namespace rs
