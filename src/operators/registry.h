// Finds the built-in verbs. The descriptors are immutable, so any thread may call these functions.
#pragma once
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "operators/descriptor.h"

namespace rs {
std::span<const OperatorDescriptor> operator_descriptors();
const VerbDescriptor* find_verb(std::string_view name);  // Null if there is none.
std::vector<std::string_view> verb_names();
std::vector<std::string_view> reserved_words();  // Kept for later verbs; they don't name programs.
bool takes_columns(std::string_view verb);       // After a table its words are names of columns.

// Parses a stage that gets plain lines. Errors: kReservedWord if argv[0] is no verb, kVerbUse.
StatusOr<ParsedVerb> parse_verb(VerbWords argv, const Rules& rules = current_rules());

std::string verbs_help();  // The table of `rainstorm help verbs`.
}  // namespace rs
