#include "serve/query_shape.h"

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <utility>

#include "absl/strings/str_cat.h"
#include "rows/expr/lexer.h"

namespace rs::serve {
namespace {
// Each row that is read carries a copy of every parameter.
constexpr size_t kMostConstants = 8, kLongestConstantBytes = 64;

bool is_among(const rows::Lexeme& token, std::initializer_list<std::string_view> words) {
  return std::ranges::count(words, std::string_view(token.keyword)) > 0;
}

std::optional<QueryShape::Constant> constant_in(const rows::Lexeme& token) {
  if (token.kind == rows::Lexeme::Kind::kText && token.text.size() <= kLongestConstantBytes)
    return QueryShape::Constant{token.text};
  int64_t number = 0;
  const char* const end = token.text.data() + token.text.size();
  const std::from_chars_result read = std::from_chars(token.text.data(), end, number);
  if (token.kind != rows::Lexeme::Kind::kNumber || read.ec != std::errc() || read.ptr != end) return std::nullopt;
  return QueryShape::Constant{std::to_string(number), true};
}
}  // namespace

std::optional<QueryShape> shape_of(std::string_view query) {
  const auto token_at = [query](size_t at) { return rows::next_lexeme(query, at, rows::Dialect::kPostgres); };
  QueryShape shape;
  rows::Lexeme second_last, last;
  bool is_in_condition = false;
  size_t copied = 0;
  for (rows::Lexeme token = token_at(0); token.kind != rows::Lexeme::Kind::kEnd; token = token_at(last.end)) {
    if (token.kind == rows::Lexeme::Kind::kInvalid || is_among(token, {"$", "?"})) return std::nullopt;
    if (is_among(token, {"where", "select", "group", "having", "order"})) is_in_condition = token.keyword == "where";
    const bool is_operand =
        (second_last.kind == rows::Lexeme::Kind::kName && is_among(last, {"=", "<", "<=", ">", ">=", "between"})) ||
        (second_last.keyword == "in" && last.keyword == "(") ||
        (second_last.keyword == "array" && last.keyword == "[") ||
        (second_last.end == copied && is_among(last, {",", "and"}));
    if (std::optional<QueryShape::Constant> constant =
            is_in_condition && is_operand ? constant_in(token) : std::nullopt) {
      if (shape.constants.size() == kMostConstants) return std::nullopt;
      shape.constants.push_back(*std::move(constant));
      shape.text.append(query.substr(copied, token.begin - copied));
      absl::StrAppend(&shape.text, " $", shape.constants.size(), " ");
      copied = token.end;
    }
    second_last = std::exchange(last, std::move(token));
  }
  if (shape.constants.empty()) return std::nullopt;
  shape.text.append(query.substr(copied));
  return shape;
}
}  // namespace rs::serve
