// The tokens of Dialect::kPostgres, which are made from those of Dialect::kSql.
#pragma once
#include <cstddef>
#include <string_view>

#include "rows/expr/lexer.h"

namespace rs::rows {
Lexeme next_postgres_lexeme(std::string_view text, size_t at);
}  // namespace rs::rows
