// Reads the values that a client binds to the parameters of a statement. Pure.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "serve/client_encoding.h"
#include "serve/types.h"
#include "sql/parameter.h"

namespace rs::serve {
// The text of a parameter with an unknown type is read as text. Errors: kBadValue.
StatusOr<sql::Parameter> read_parameter(const WireType& type, std::optional<std::string_view> bytes, bool is_binary,
                                        ClientEncoding encoding = ClientEncoding::kUtf8);

// Returns the value as a row of a view would hold it, or nothing if only a cast can tell that.
std::optional<std::string> json_of_parameter(const sql::Parameter& parameter);
}  // namespace rs::serve
