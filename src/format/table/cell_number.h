// Numbers as spreadsheets write them: with a decimal comma, or with their digits in groups of three.
#pragma once
#include <string_view>

#include "format/decimal.h"
#include "format/table/dialect.h"

namespace rs {
// kAmbiguous if `mark` leaves two readings that differ. What parse_decimal() takes is a number with a decimal point.
aggregate::NumberFault parse_cell_number(std::string_view text, DecimalMark mark, aggregate::Decimal* out);

// True for a blank text and for what programs write in place of a number that they lack: -, NA, N/A, NULL and the like.
bool spells_missing_number(std::string_view text);
}  // namespace rs
