// Builds syntax trees without a text, and prints them as the verbs spell them. Parsing the printed text gives a tree
// that computes the same.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "rows/expr/syntax.h"

namespace rs::rows {
// True if the name can stand without backticks in every stage. Some stage gives a meaning to words such as `on`.
bool is_bare_name(std::string_view name);
std::string duration_literal(int64_t micros);  // With the largest unit that divides it, as in 90s.

// The path has at least one name. The result is `quoted` if that is asked for, or if a name needs it.
Syntax column_syntax(const std::vector<std::string>& path, bool quoted = false);
// `function` may also be and, or, case or coalesce.
Syntax call_syntax(std::string function, std::vector<Syntax> arguments);

// True if the parser could have made this node. Its arguments are not checked.
bool is_valid_node(const Syntax& node);

// These append to *text, and set the offsets and the height of each node.
void print_expression(Syntax* tree, std::string* text);
void print_item(ListItem* item, std::string* text);
}  // namespace rs::rows
