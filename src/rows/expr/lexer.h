// Splits the text of an expression into tokens.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "format/field_spec.h"

namespace rs::rows {
// In SQL, double quotes enclose a name, comments are skipped, a path has no indexes, and `;`, `.` and `=>` are signs.
// kPostgres is for its clients. It adds E'', dollar quotes and OPERATOR(), and skips the default schemas and
// collations.
enum class Dialect : uint8_t { kVerbs, kSql, kPostgres };

struct Lexeme {
  enum class Kind : uint8_t {
    kEnd,
    kName,  // A keyword, a function or a column with its path.
    kText,
    kNumber,
    kDuration,
    kSign,
    kInvalid,  // `text` says why, and `next` what to write instead.
  };
  Kind kind = Kind::kEnd;
  uint32_t begin = 0, end = 0;
  std::string text = {};     // Without quotes or backticks.
  std::string keyword = {};  // A sign, or a name in lower case if it has neither a path nor backticks.
  std::string next = {};
  JsonPath path = {};
  bool quoted = false;  // Of kName.
};

// The first token at or after `at`. Only kEnd is empty.
Lexeme next_lexeme(std::string_view text, size_t at, Dialect dialect = Dialect::kVerbs);

// What a user who left out the quotes would take for one value: up to the next space, comma or closing parenthesis.
std::string_view bare_value_at(std::string_view text, size_t at);
// The suggestion to put that value in quotes.
std::string quote_advice(std::string_view value);
}  // namespace rs::rows
