#include "base/redact.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rs {
namespace {
// Returns the offset of the longest end of `text` that is a proper prefix of `secret`, or the size of `text`.
size_t start_of_partial_secret(std::string_view text, std::string_view secret) {
  size_t start = text.size() - std::min(text.size(), secret.size() - 1);
  while (!secret.starts_with(text.substr(start))) ++start;
  return start;
}
}  // namespace

Redactor::Redactor(const std::vector<std::string>& secrets) {
  for (const std::string& secret : secrets)
    if (secret.size() >= kShortestSecretBytes) secrets_.push_back(secret);
}

std::string Redactor::feed(std::string_view bytes) {
  held_.append(bytes);
  return release(false);
}

std::string Redactor::finish() { return release(true); }

// Secrets that overlap become one marker, so that no part of either is shown.
std::string Redactor::release(bool at_end) {
  RS_CHECK(covered_ <= held_.size(), "only a secret that has arrived completely gets a marker");
  size_t safe = held_.size();
  for (const std::string& secret : secrets_)
    if (!at_end) safe = std::min(safe, start_of_partial_secret(held_, secret));
  std::vector<std::pair<size_t, size_t>> matches;
  for (const std::string& secret : secrets_)
    for (size_t at = held_.find(secret); at < safe; at = held_.find(secret, at + 1))
      matches.emplace_back(at, at + secret.size());
  std::ranges::sort(matches);
  std::string shown;
  size_t next = covered_;
  for (const auto& [begin, end] : matches) {
    if (begin >= next) shown.append(held_, next, begin - next).append(kRedacted);
    next = std::max(next, end);
  }
  if (next < safe) shown.append(held_, next, safe - next);
  covered_ = std::max(next, safe) - safe;
  held_.erase(0, safe);
  RS_CHECK(!at_end || held_.empty(), "nothing is held after the end of the stream");
  return shown;
}

std::string redact(std::string_view text, const std::vector<std::string>& secrets) {
  Redactor redactor(secrets);
  const std::string head = redactor.feed(text);
  return head + redactor.finish();
}
}  // namespace rs
