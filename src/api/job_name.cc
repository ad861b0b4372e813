#include "api/job_name.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "base/error.h"

namespace rs {
bool looks_like_job_id(std::string_view text) {
  return text.size() > 1 && text[0] == 'j' && std::ranges::all_of(text.substr(1), absl::ascii_isdigit);
}

Status check_job_name(std::string_view name) {
  constexpr size_t kMaxBytes = 64;
  const auto invalid = [name](const char* why) {
    return make_error(ErrorId::kBadValue, "invalid job name `" + std::string(name.substr(0, kMaxBytes)) + "`: " + why,
                      {{"next", "choose a name such as errors-by-path"}});
  };
  const auto is_allowed = [](char c) { return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_'; };
  if (name.empty() || name.size() > kMaxBytes) return invalid("it must have 1 to 64 characters");
  if (!absl::ascii_isalnum(name[0])) return invalid("it must start with a letter or a digit");
  if (!std::ranges::all_of(name, is_allowed)) return invalid("only letters, digits and . - _ are allowed");
  if (looks_like_job_id(name)) return invalid("it looks like a job id");
  if (name == "ls" || name == "rm" || name == "kill") return invalid("it is reserved for a command");
  return Ok();
}
}  // namespace rs
