#include "spark/stages/layout.h"

#include "base/check.h"

namespace rs::spark {
namespace {
constexpr size_t kStatementColumns = 116, kIndent = 4, kDeepestIndent = 10 * kIndent;

// Returns the offsets of the longest outermost opening bracket, of the commas directly within it, and of its closing
// bracket. It is empty if the text has no brackets with anything between them.
std::vector<size_t> longest_list(std::string_view text) {
  std::vector<size_t> longest, current;
  size_t depth = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"' || c == '\'') {
      for (++at; at < text.size() && text[at] != c;) at += text[at] == '\\' ? 2 : 1;
    } else if (c == '(' || c == '[' || c == '{') {
      if (depth++ == 0) current = {at};
    } else if (c == ',' && depth == 1) {
      current.push_back(at);
    } else if (c == ')' || c == ']' || c == '}') {
      RS_CHECK(depth > 0, "brackets come in pairs");
      if (--depth > 0 || at - current[0] <= (longest.empty() ? 1 : longest.back() - longest[0])) continue;
      longest = current;
      longest.push_back(at);
    }
  }
  return longest;
}

void add_lines(std::string_view text, size_t indent, std::vector<std::string>* lines) {
  const std::string spaces(indent, ' ');
  const std::vector<size_t> list = indent + text.size() <= kStatementColumns || indent >= kDeepestIndent
                                       ? std::vector<size_t>()
                                       : longest_list(text);
  if (list.empty()) return lines->push_back(spaces + std::string(text));
  lines->push_back(spaces + std::string(text.substr(0, list[0] + 1)));
  for (size_t i = 1; i < list.size(); ++i) {
    std::string element(text.substr(list[i - 1] + 1, list[i] - list[i - 1] - 1));
    element.erase(0, element.find_first_not_of(' '));
    // A comma after the only element of a pair of parentheses could make it a tuple.
    if (!element.empty()) add_lines(list.size() > 2 ? element + "," : element, indent + kIndent, lines);
  }
  lines->push_back(spaces + std::string(text.substr(list.back())));
}
}  // namespace

std::vector<std::string> statement_lines(std::string_view statement) {
  std::vector<std::string> lines;
  add_lines(statement, 0, &lines);
  return lines;
}
}  // namespace rs::spark
