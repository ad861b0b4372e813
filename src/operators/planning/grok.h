// Expands the pattern of `parse grok` into a regular expression. In such a pattern, %{NAME} stands for a named pattern,
// and %{NAME:column} also captures what that matches. Pure.
#pragma once
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "format/data_type.h"

namespace rs {
constexpr size_t kMaxGrokBytes = size_t{64} << 10;  // Of the regular expression.
constexpr size_t kMaxGrokDepth = 16;                // Of named patterns within each other.
constexpr std::string_view kGrokGroup = "grok_";    // The group of column i, from 0, has this name followed by i.

struct NamedPattern {
  std::string_view name, pattern;
};
std::span<const NamedPattern> grok_patterns();  // The built-in ones.

struct ExpandedGrok {
  std::string regex;
  std::vector<std::string> columns;   // They are distinct.
  std::vector<DataType::Kind> types;  // One for each column. It is kAny unless its pattern or its suffix tells.
};

// The time is linear in the size of the result. RE2 has yet to check that. Errors: kVerbUse, with the offset in
// `pattern` of the reference that causes it (rows/expr/caret.h).
StatusOr<ExpandedGrok> expand_grok(std::string_view pattern, std::span<const NamedPattern> known = grok_patterns());
}  // namespace rs
