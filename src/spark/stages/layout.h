// Breaks long Python statements into lines.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace rs::spark {
// While a line is too long, each element within its longest pair of brackets gets a line of its own. A statement may
// hold string literals in double quotes, but no comment.
std::vector<std::string> statement_lines(std::string_view statement);
}  // namespace rs::spark
