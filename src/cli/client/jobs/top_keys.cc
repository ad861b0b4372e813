#include "cli/client/jobs/top_keys.h"

#include <algorithm>
#include <array>
#include <utility>

namespace rs {
namespace {
constexpr char kEscape = '\x1b';
// Arrows come in two ways, by the mode of the terminal. The letters are those of vi and less.
constexpr std::array<std::pair<std::string_view, TopKey>, 37> kKeyBytes = {{
    {"\x1b[A", TopKey::kUp},
    {"\x1bOA", TopKey::kUp},
    {"k", TopKey::kUp},
    {"\x1b[B", TopKey::kDown},
    {"\x1bOB", TopKey::kDown},
    {"j", TopKey::kDown},
    {"\x1b[C", TopKey::kRight},
    {"\x1bOC", TopKey::kRight},
    {"l", TopKey::kRight},
    {"\n", TopKey::kRight},
    {"\r", TopKey::kRight},
    {"+", TopKey::kRight},
    {"\x1b[D", TopKey::kLeft},
    {"\x1bOD", TopKey::kLeft},
    {"h", TopKey::kLeft},
    {"-", TopKey::kLeft},
    {"\x1b[5~", TopKey::kPageUp},
    {"b", TopKey::kPageUp},
    {"\x1b[6~", TopKey::kPageDown},
    {" ", TopKey::kPageDown},
    {"\x1b[H", TopKey::kHome},
    {"\x1bOH", TopKey::kHome},
    {"\x1b[1~", TopKey::kHome},
    {"g", TopKey::kHome},
    {"\x1b[F", TopKey::kEnd},
    {"\x1bOF", TopKey::kEnd},
    {"\x1b[4~", TopKey::kEnd},
    {"G", TopKey::kEnd},
    {"s", TopKey::kSort},
    {">", TopKey::kSort},
    {"S", TopKey::kSortBack},
    {"<", TopKey::kSortBack},
    {"a", TopKey::kEnded},
    {"\f", TopKey::kRedraw},
    {"q", TopKey::kQuit},
    {"Q", TopKey::kQuit},
    {"\x03", TopKey::kQuit},  // Ctrl-C, where it is no signal
}};

// The first key of these bytes; 0: its end is missing. ESC [ parameters, and a byte from @ to ~; ESC O and one byte.
size_t key_size(std::string_view bytes) {
  if (bytes[0] != kEscape) return 1;
  if (bytes.size() == 1) return 0;
  if (bytes[1] == 'O') return bytes.size() >= 3 ? 3 : 0;
  if (bytes[1] != '[') return 1;  // the key Escape, before another one
  for (size_t i = 2; i < bytes.size(); ++i)
    if (bytes[i] >= '@' && bytes[i] <= '~') return i + 1;
  return 0;
}
}  // namespace

std::vector<TopKey> TopKeys::read(std::string_view bytes) {
  constexpr size_t kLongest = 32;  // no key is as long: it is something else that was pasted
  rest_ += bytes;
  std::vector<TopKey> keys;
  while (!rest_.empty()) {
    size_t size = key_size(rest_);
    if (size == 0 && rest_.size() < kLongest) break;
    if (size == 0) size = rest_.size();
    const std::string_view typed = std::string_view(rest_).substr(0, size);
    const auto* const known =
        std::find_if(kKeyBytes.begin(), kKeyBytes.end(), [typed](const auto& key) { return key.first == typed; });
    if (known != kKeyBytes.end()) keys.push_back(known->second);
    rest_.erase(0, size);
  }
  return keys;
}
}  // namespace rs
