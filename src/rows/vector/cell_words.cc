#include "rows/vector/cell_words.h"

#include <bit>

#include "rows/functions/short_operands.h"
#include "rows/program/forced_batches.h"

namespace rs::rows {
std::optional<Vector> CellWords::read(const Value* values, Selected rows) {
  constexpr uint32_t kBatchesAfterFailure = 15;
  const Value& first = values[rows.front()];
  const bool is_input = first.type == Type::kCell || (first.type == Type::kDecimal && first.data != nullptr);
  if (!is_input || forced_batches.kind == ForcedBatches::Kind::kValues) return std::nullopt;
  if (skipped_batches_ > 0) {
    --skipped_batches_;
    return std::nullopt;
  }
  int64_t* const words = room_in(&words_, rows.back() + size_t{1});
  uint8_t* const nulls = room_in(&nulls_, rows.back() + size_t{1});
  uint32_t scales = 0;  // It has a bit for each.
  bool has_nulls = false;
  for (const uint32_t row : rows) {
    ShortNumber number;
    const bool is_number = read_short_number(values[row], &number);
    words[row] = is_number ? number.digits : 0;
    nulls[row] = is_number ? 0 : 1;
    has_nulls |= !is_number;
    scales |= is_number ? 1U << number.scale : 0;
    if ((!is_number && !values[row].is_null()) || (scales & (scales - 1)) != 0) {
      skipped_batches_ = kBatchesAfterFailure;
      return std::nullopt;
    }
  }
  const auto scale = static_cast<uint8_t>(std::countr_zero(scales));
  return Vector{.form = {WordType::kExact, scale}, .words = words, .nulls = has_nulls ? nulls : nullptr};
}
}  // namespace rs::rows
