// Lets a query read the binary rows of a view without the detour through JSON.
#pragma once
#include <span>

#include "engine/operator_spec.h"
#include "rows/formats/binary_row.h"

namespace rs::serve {
// Returns the operator that precedes `readers`, the first readers of an input. Each of its lines is a binary row or
// JSON. It passes binary rows on as vectors if all readers parse only whole columns, and otherwise as JSON.
OperatorSpecPtr binary_line_decoder(const rows::RowLayout& layout, std::span<const RowInput> readers);
}  // namespace rs::serve
