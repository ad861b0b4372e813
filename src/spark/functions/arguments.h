// What the translations of functions share: access to their arguments, and refusals.
#pragma once
#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/status.h"
#include "spark/values/value.h"

namespace rs::spark {
using Operands = std::span<const Value>;

// Returns the value as text, for a Python function that also accepts the name of a column.
std::string text_input(const Value& value);

// Returns a position or a length as an INT, which is what Spark needs. It is limited to a size that no text reaches.
StatusOr<std::string> count_operand(const Value& value);

// Converts the argument of a function of times. With `needs_year`, a time of syslog stops the job.
StatusOr<Value> time_operand(const Value& value, bool needs_year);

// Returns the arguments between the parentheses if the value is nothing but a call of this Python function.
std::optional<std::string> arguments_of_call(const Value& value, std::string_view function);

// Returns the text of an argument that Spark needs in advance, such as the "format" of "strftime". Errors: kNotInSpark.
StatusOr<std::string> constant_setting(const Value& value, std::string_view setting, std::string_view function);

// Spells a name as a template argument.
template <size_t kSize>
struct FixedName {
  constexpr FixedName(const char (&name)[kSize]) { std::copy_n(name, kSize, text); }
  char text[kSize] = {};
};
}  // namespace rs::spark
