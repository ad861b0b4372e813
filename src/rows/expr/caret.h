// Errors that point at a place in the text of an expression.
#pragma once
#include <cstddef>
#include <optional>
#include <string_view>

#include "base/status.h"

namespace rs::rows {
// A kExpression error. `next` is the suggestion; if it is empty, the error refers to the help.
Status expression_error(size_t offset, std::string_view message, std::string_view next = {});
// Gives any error an offset, unless it has one.
Status with_offset(const Status& error, size_t offset);
std::optional<size_t> error_offset(const Status& error);

// Replaces the offset with details that show `text` and a caret under it. The expression starts at byte `start` of
// `text`. A long text is cut to the part around the caret. A status without an offset is returned unchanged.
Status with_caret(const Status& error, std::string_view text, size_t start = 0);
}  // namespace rs::rows
