// The kinds of the verb `join` (docs/internals/design/0093-semi-joins.md).
#pragma once
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace rs {
// The numbers are stored in plans and definitions.
enum class JoinType : uint8_t {
  kInner,
  kLeft,
  kSemi,  // It emits each left row that has a match, once and without the columns of the match.
  kAnti,  // It emits each left row that has none.
};

// The words after `join`, by type. An inner join has none.
constexpr std::array<std::string_view, 4> kJoinTypeWords = {"", "left", "semi", "anti"};
constexpr std::string_view word_of(JoinType type) { return kJoinTypeWords.at(static_cast<size_t>(type)); }

constexpr std::optional<JoinType> join_type_of(std::string_view word) {
  for (size_t number = 1; number < kJoinTypeWords.size(); ++number)
    if (kJoinTypeWords.at(number) == word) return static_cast<JoinType>(number);
  return std::nullopt;
}

constexpr bool emits_pairs(JoinType type) { return type == JoinType::kInner || type == JoinType::kLeft; }
constexpr bool emits_unmatched(JoinType type) { return type == JoinType::kLeft || type == JoinType::kAnti; }
}  // namespace rs
