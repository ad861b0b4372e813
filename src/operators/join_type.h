// The kinds of the verb `join` (docs/internals/design/joins.md#semi-and-anti-joins).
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

// Which right rows a temporal join gives to a left row. The numbers are stored.
enum class AsOf : uint8_t {
  kNo,
  kTime,    // The last one whose time is not after that of the left row.
  kBefore,  // The last one whose time is before that of the left row.
  kNow,     // Those that exist at the end of the left row's epoch.
};
constexpr bool has_versions(AsOf as_of) { return as_of == AsOf::kTime || as_of == AsOf::kBefore; }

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
