// A column of the type `json` can hold JSON's null, which is not SQL's. A source that declares the type writes it as
// kJsonNull: a null with white space after it that no common writer produces. Every reader of JSON takes that for null,
// and so do all expressions. It keeps its spelling while it is passed on unchanged, so a sink with types can tell the
// two apart.
#pragma once
#include <string_view>

namespace rs {
inline constexpr char kJsonNullBytes[] = "null\t ";  // A rows::Value that is JSON's null points to these very bytes.
inline constexpr std::string_view kJsonNull = kJsonNullBytes;

// `rest` begins with a value, and extends to the end of the enclosing text.
constexpr bool begins_with_json_null(std::string_view rest) { return rest.starts_with(kJsonNull); }
}  // namespace rs
