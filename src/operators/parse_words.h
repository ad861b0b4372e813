// What the parsers of several verbs share.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"
#include "format/field_spec.h"
#include "format/text/pattern_fault.h"

namespace rs {
// kVerbUse, with a hint that shows how the verb is written.
Status wrong_use(const std::string& verb, std::string_view what, std::string_view form);
// For options such as -z: a stage gets lines and gives lines, and would see one line end too many.
Status wrong_end(const std::string& verb);

bool parse_column(std::string_view text, uint32_t* column);                       // A number from 1.
StatusOr<FieldSpec> parse_field(const std::string& verb, std::string_view text);  // N, csv:N, tsv:N or json:PATH.

// Reports a broken pattern as its program would, before the job starts. `literally` is how to ask for plain text.
Status check_pattern(const std::string& verb, std::string_view pattern, Dialect dialect, const char* literally);
}  // namespace rs
