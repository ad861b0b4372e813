// What Tab offers at the prompt of `rainstorm sql`: keywords, functions, tables and columns, and files within quotes.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "io/file.h"
#include "io/line_editor.h"

namespace rs {
// `text` is the statement up to the cursor, and `names` are those of tables and columns.
io::Completion complete_sql(const std::string& text, const std::vector<std::string>& names, io::Directory* files);

// The strings that directly follow FROM or JOIN, with their quotes.
std::vector<std::string> sources_in_sql(std::string_view text);
}  // namespace rs
