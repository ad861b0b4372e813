// The Python that generated programs share. Its source is python/*.py, which the build embeds. A program gets only the
// top-level definitions that it names, and those that these name, so all top-level names in these files are distinct.
#pragma once
#include <string>
#include <string_view>

namespace rs {
struct PythonSupport {
  std::string imports;
  std::string constants;
  std::string definitions;  // Functions and classes, each followed by two blank lines.
};
PythonSupport python_support(std::string_view code);
}  // namespace rs
