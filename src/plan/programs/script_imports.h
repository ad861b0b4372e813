// Finds what a script loads by reading its source; nothing is run. Names that a script computes are not found. Pure.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "plan/programs/command_files.h"

namespace rs {
// Returns dotted names, with the leading dots of a relative import. `from a import b` gives "a.b", because b may be a
// module. Literal arguments of import_module() count, and each name x in __all__ gives ".x".
std::vector<std::string> python_imports(std::string_view source);

// For the other languages: paths that may be relative to the script or to the working directory.
std::vector<std::string> included_paths(ScriptLanguage language, std::string_view source);
}  // namespace rs
