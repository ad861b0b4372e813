// An automaton that follows several JSON paths at once. Its states are built when the input first leads to them.
#pragma once
#include <compare>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "format/field_spec.h"

namespace rs {
struct PathPosition {
  uint32_t path = 0;
  uint32_t steps = 0;     // How many of the path's steps lead here.
  bool dotted = false;    // A key on the way, such as "a.b", stood for several steps.
  bool complete = false;  // The path ends here.
  auto operator<=>(const PathPosition&) const = default;
};

// Describes the place of a value in a document by the paths that lead to it or through it.
struct PathState {
  std::vector<PathPosition> positions;
  // The usual cases need no look at `positions`: `result` is the one path that ends here, or the number of paths if
  // there is nothing to record.
  bool is_simple = false;
  uint32_t result = 0;
  bool has_results = false;                              // Some path ends here.
  std::vector<std::pair<int64_t, PathState*>> elements;  // The array indexes at which a path continues.
};

class PathStates {
 public:
  explicit PathStates(std::vector<JsonPath> paths);
  PathStates(const PathStates&) = delete;

  PathState* root() const { return root_; }
  PathState* elsewhere() const { return elsewhere_; }  // Of the values that no path reaches.
  PathState* member(const PathState& object, std::string_view key);
  PathState* element(PathState* array, int64_t index);

 private:
  PathState* state_of_next();

  const std::vector<JsonPath> paths_;
  std::map<std::vector<PathPosition>, PathState> states_;
  std::vector<PathPosition> next_;
  PathState* elsewhere_ = nullptr;
  PathState* root_ = nullptr;
};
}  // namespace rs
