// Regular expressions in RE2's syntax, applied to Columns. Errors: kNotInSpark, which names the part of the pattern.
#pragma once
#include <string_view>

#include "base/status.h"
#include "format/text/java_regex.h"
#include "spark/values/value.h"

namespace rs::spark {
// The `~` of the short form of `where`. The result is a kBoolean, which is null if the value is.
StatusOr<Value> short_match(const Value& value, std::string_view expression);

// Like java_regex(), but with an error for the user.
StatusOr<JavaRegex> translate_pattern(std::string_view expression, const JavaRegexOptions& options);
}  // namespace rs::spark
