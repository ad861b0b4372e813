// The tokens of Dialect::kPostgres, which are made from those of Dialect::kSql.
#pragma once
#include <cstddef>
#include <string_view>

#include "rows/expr/lexer.h"

namespace rs::rows {
// Returns the whole text if the token begins one with escapes or between dollar signs, and otherwise the token.
Lexeme with_postgres_quotes(std::string_view text, Lexeme token);
Lexeme next_postgres_lexeme(std::string_view text, size_t at);
}  // namespace rs::rows
