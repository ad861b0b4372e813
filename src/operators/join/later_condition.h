// The part of the filters after a join that the senders of one input can test.
#pragma once
#include <optional>
#include <span>

#include "rows/program/program.h"

namespace rs::joins {
// `after` begins by parsing the joined line, in which the values `carried` of this input begin at position `first`. The
// result reads their slots.
std::optional<rows::Expression> later_condition(const rows::Program& after, std::span<const rows::Slot> carried,
                                                size_t first);
}  // namespace rs::joins
