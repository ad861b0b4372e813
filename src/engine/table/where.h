// The words of `where`: a column, one of = != < <= > >= ~, and a number or a text.
#pragma once
#include <functional>
#include <span>
#include <string>

#include "engine/verbs/verbs.h"

namespace rs {
// `find` resolves what stands left of the comparison; its error is passed on.
StatusOr<Where> parse_condition(std::span<const std::string> argv,
                                const std::function<StatusOr<FieldSpec>(std::string_view name)>& find);
}  // namespace rs
