// The members by which a row program asks a columnar source for the totals of its row groups
// (docs/internals/design/files.md#reading-by-rows-and-columns). Ordinary rows lack them. If the footer states all that
// the program asks for, the source may replace a group by one row that has only these members. Plans store the names.
#pragma once
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>

namespace rs {
struct FooterColumn {
  // kCount is the number of values that are not null. kMin and kMax are by value, and the last two by bytes.
  enum class Kind : uint8_t { kRows, kCount, kMin, kMax, kMinText, kMaxText };
  static constexpr std::string_view kPrefixes[] = {
      "footer:rows", "footer:count:", "footer:min:", "footer:max:", "footer:min_text:", "footer:max_text:"};
  Kind kind = Kind::kRows;
  std::string column = {};  // It is empty for kRows.

  std::string name() const { return std::string(kPrefixes[static_cast<size_t>(kind)]) + column; }
};

inline std::optional<FooterColumn> footer_column_named(std::string_view name) {
  for (size_t kind = 0; kind < std::size(FooterColumn::kPrefixes); ++kind) {
    const std::string_view prefix = FooterColumn::kPrefixes[kind];
    if (name.starts_with(prefix) && (kind == 0) == (name == prefix))
      return FooterColumn{static_cast<FooterColumn::Kind>(kind), std::string(name.substr(prefix.size()))};
  }
  return std::nullopt;
}
}  // namespace rs
