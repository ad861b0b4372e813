// Replaces secret values in text that people or logs will see.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace rs {
constexpr std::string_view kRedacted = "[redacted]";
// Shorter values, such as "1" or "on", occur in ordinary text too often to be replaced.
constexpr size_t kShortestSecretBytes = 4;

// Redacts a stream, in which a secret may be split between two pieces.
class Redactor {
 public:
  explicit Redactor(const std::vector<std::string>& secrets = {});
  bool active() const { return !secrets_.empty(); }

  // Returns the text that is safe to show. An end that could be the start of a secret is held for the next call.
  std::string feed(std::string_view bytes);
  // Returns what is still held at the end of the stream.
  std::string finish();

 private:
  std::string release(bool at_end);

  std::vector<std::string> secrets_;
  std::string held_;
  size_t covered_ = 0;  // The leading bytes of held_ that belong to a secret whose marker was already written.
};

std::string redact(std::string_view text, const std::vector<std::string>& secrets);
}  // namespace rs
