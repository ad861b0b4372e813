#include "format/json/path_states.h"

#include "base/check.h"

namespace rs {
namespace {
// Returns how many steps of the path, from `first` on, the key names, or 0 if it is another key.
uint32_t steps_named_by(std::string_view key, const JsonPath& path, uint32_t first) {
  for (uint32_t step = first; step < path.size() && path[step].index < 0 && key.starts_with(path[step].name); ++step) {
    key.remove_prefix(path[step].name.size());
    if (key.empty()) return step + 1 - first;
    if (key[0] != '.') break;
    key.remove_prefix(1);
  }
  return 0;
}
}  // namespace

PathStates::PathStates(std::vector<JsonPath> paths) : paths_(std::move(paths)) {
  elsewhere_ = state_of_next();
  for (uint32_t path = 0; path < paths_.size(); ++path) next_.push_back({path, 0, false, paths_[path].empty()});
  root_ = state_of_next();
  if (root_->has_results) return;
  root_->is_simple = true;  // Nothing has been found before the root, so there is nothing to discard.
  root_->result = elsewhere_->result;
}

PathState* PathStates::state_of_next() {
  if (next_.empty() && elsewhere_ != nullptr) return elsewhere_;
  const auto [entry, is_new] = states_.try_emplace(next_);
  PathState& state = entry->second;
  if (!is_new) return &state;
  state.positions = next_;
  state.is_simple = next_.empty() || (next_.size() == 1 && next_[0].complete && !next_[0].dotted);
  state.result = next_.empty() ? static_cast<uint32_t>(paths_.size()) : next_[0].path;
  for (const PathPosition& at : next_) {
    RS_CHECK(at.steps <= paths_[at.path].size(), "a position lies on its path");
    state.has_results |= at.complete;
    if (!at.complete && paths_[at.path][at.steps].index >= 0)
      state.elements.emplace_back(paths_[at.path][at.steps].index, nullptr);
  }
  return &state;
}

PathState* PathStates::member(const PathState& object, std::string_view key) {
  next_.clear();
  for (const PathPosition& at : object.positions) {
    const JsonPath& path = paths_[at.path];
    const uint32_t steps = steps_named_by(key, path, at.steps);
    if (steps > 0)
      next_.push_back({at.path, at.steps + steps, at.dotted || steps > 1, at.steps + steps == path.size()});
  }
  return state_of_next();
}

PathState* PathStates::element(PathState* array, int64_t index) {
  for (auto& [wanted, state] : array->elements) {
    if (wanted != index) continue;
    if (state != nullptr) return state;
    next_.clear();
    for (const PathPosition& at : array->positions) {
      const JsonPath& path = paths_[at.path];
      if (!at.complete && path[at.steps].index == index)
        next_.push_back({at.path, at.steps + 1, at.dotted, at.steps + 1 == path.size()});
    }
    RS_CHECK(!next_.empty(), "an index is listed only if a path continues there");
    state = state_of_next();
    return state;
  }
  return elsewhere_;
}
}  // namespace rs
