// Errors that point at a place in the text of an expression. The planner, which knows the job's text, draws the caret.
#pragma once
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/status.h"

namespace rs::rows {
// A kExpression error. `next` is the suggestion; if it is empty, the error refers to the help.
Status expression_error(size_t offset, std::string_view message, std::string_view next = {});
// Gives any error an offset, unless it has one.
Status with_offset(const Status& error, size_t offset);

struct PlacedError {
  ErrorId id = ErrorId::kExpression;
  size_t offset = 0;
  std::string message, next;
};
std::optional<PlacedError> placed_error(const Status& error);  // nullopt: it has no offset.
}  // namespace rs::rows
