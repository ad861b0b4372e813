#include "embedded/page_login.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "io/key_ring.h"
#include "io/real/real.h"
#include "io/real/secret_file.h"

namespace rs {
StatusOr<std::string> token_of_page(const std::optional<std::string>& state) {
  const std::string fresh = io::new_secret(io::real_random().get());
  if (!state) return fresh;
  RS_ASSIGN_OR_RETURN(token, io::read_or_make_secret(*state + kPageTokenFile, fresh + "\n"));
  absl::StripAsciiWhitespace(&token);
  if (token.empty()) return absl::InvalidArgumentError(*state + kPageTokenFile + " is empty; remove it");
  return std::move(token);
}
}  // namespace rs
