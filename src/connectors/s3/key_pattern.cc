#include "connectors/s3/key_pattern.h"

#include <algorithm>

#include "base/check.h"
#include "connectors/file/inputs.h"
#include "connectors/leftovers.h"

namespace rs::s3 {
namespace {
constexpr std::string_view kAnyComponents = "**";

std::vector<std::string_view> components_of(std::string_view path) {
  std::vector<std::string_view> components;
  for (size_t slash = path.find('/'); slash != std::string_view::npos; slash = path.find('/')) {
    components.push_back(path.substr(0, slash));
    path.remove_prefix(slash + 1);
  }
  components.push_back(path);
  return components;
}

bool is_wildcard(char c) { return c == '*' || c == '?' || c == '['; }
bool is_hidden(std::string_view name) { return name.starts_with('.') || name.starts_with('_') || has_leftover(name); }

bool matches_component(std::string_view pattern, std::string_view name) {
  return !(is_hidden(name) && !pattern.empty() && is_wildcard(pattern[0])) && rs::matches(pattern, name);
}
}  // namespace

KeyPattern::KeyPattern(std::string_view path, bool glob) {
  size_t root_end = 0;  // In `path`, which may have escapes that the prefix lacks.
  size_t at = 0;
  for (; at < path.size() && !(glob && is_wildcard(path[at])); ++at) {
    if (glob && path[at] == '\\' && at + 1 < path.size()) ++at;
    query_.prefix += path[at];
    if (path[at] != '/') continue;
    root_end = at + 1;
    root_bytes_ = query_.prefix.size();
  }
  is_one_key_ = at == path.size() && root_end < path.size();
  if (is_one_key_) return;
  for (const std::string_view component : components_of(path.substr(root_end))) components_.emplace_back(component);
  if (components_.back().empty() || components_.back() == kAnyComponents) {
    components_.back() = kAnyComponents;
    components_.emplace_back("*");
  }
  query_.recursive = components_.size() > 1;
}

// reached[i] is true if the components of the pattern so far match the first i components of the key.
bool KeyPattern::matches(std::string_view key) const {
  if (is_one_key_) return key == query_.prefix;
  RS_CHECK(!components_.empty() && root_bytes_ <= query_.prefix.size(), "a pattern has a part after its root");
  if (!key.starts_with(query_.prefix) || key.ends_with('/')) return false;
  const std::vector<std::string_view> names = components_of(key.substr(root_bytes_));
  std::vector<bool> reached(names.size() + 1);
  reached[0] = true;
  for (const std::string& component : components_) {
    if (component == kAnyComponents) {
      for (size_t i = 0; i < names.size(); ++i)
        if (reached[i] && !is_hidden(names[i])) reached[i + 1] = true;
      continue;
    }
    for (size_t i = names.size(); i-- > 0;) reached[i + 1] = reached[i] && matches_component(component, names[i]);
    reached[0] = false;
  }
  return reached.back();
}
}  // namespace rs::s3
