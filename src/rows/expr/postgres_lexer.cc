#include "rows/expr/postgres_lexer.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"

namespace rs::rows {
namespace {
Lexeme text_lexeme(const Lexeme& first, size_t end, std::string text) {
  return {
      .kind = Lexeme::Kind::kText, .begin = first.begin, .end = static_cast<uint32_t>(end), .text = std::move(text)};
}

Lexeme invalid_lexeme(const Lexeme& first, size_t end, const char* problem, const char* next) {
  return {Lexeme::Kind::kInvalid, first.begin, static_cast<uint32_t>(end), problem, "", next};
}

// The escapes are those of C, but a backslash before any other character stands for that character.
Lexeme escaped_string(std::string_view text, const Lexeme& letter) {
  constexpr std::string_view kEscapes = "bfnrtxuU01234567\\";
  std::string escaped, content;
  for (size_t at = letter.end + 1; at < text.size(); ++at) {
    const bool has_next = at + 1 < text.size();
    if (text[at] == '\'' && !(has_next && text[at + 1] == '\'')) {
      if (absl::CUnescape(escaped, &content)) return text_lexeme(letter, at + 1, std::move(content));
      return invalid_lexeme(letter, at + 1, "this text has a malformed escape", R"(write \\ for a backslash)");
    }
    if (has_next && text[at] == '\\' && kEscapes.find(text[at + 1]) != std::string_view::npos) escaped.push_back('\\');
    if (has_next && (text[at] == '\\' || text[at] == '\'')) ++at;
    escaped.push_back(text[at]);
  }
  return invalid_lexeme(letter, text.size(), "this quote is never closed", "add the closing '");
}

Lexeme dollar_string(std::string_view text, Lexeme dollar) {
  size_t end = dollar.end;
  const auto is_tag = [&](unsigned char c) {
    return absl::ascii_isalpha(c) || c == '_' || (end > dollar.end && absl::ascii_isdigit(c));
  };
  while (end < text.size() && is_tag(static_cast<unsigned char>(text[end]))) ++end;
  if (!text.substr(end).starts_with('$')) return dollar;
  const std::string_view tag = text.substr(dollar.begin, ++end - dollar.begin);
  const size_t close = text.find(tag, end);
  if (close == std::string_view::npos)
    return invalid_lexeme(dollar, text.size(), "this quote is never closed", "repeat its tag at the end of the text");
  return text_lexeme(dollar, close + tag.size(), std::string(text.substr(end, close - end)));
}

Lexeme qualified_operator(std::string_view text, Lexeme word) {
  constexpr std::string_view kOpening = "(pg_catalog.";
  constexpr size_t kLongestSign = 4;
  if (!text.substr(word.end).starts_with(kOpening)) return word;
  const std::string_view rest = text.substr(word.end + kOpening.size(), kLongestSign + 1);
  const size_t size = rest.find(')');
  if (size == 0 || size == std::string_view::npos) return word;
  const std::string sign = absl::StrReplaceAll(std::string(rest.substr(0, size)), {{"~~*", "ilike"}, {"~~", "like"}});
  return {Lexeme::Kind::kSign, word.begin, static_cast<uint32_t>(word.end + kOpening.size() + size + 1), sign, sign};
}

// A table of the other schemas keeps its schema, because a WITH query may have its name.
void drop_schema(std::string_view text, Lexeme* name) {
  const std::string schema = absl::AsciiStrToLower(name->path[0].name);
  const bool is_table = name->path.size() == 2 && !text.substr(name->end).starts_with('(');
  if (schema != "pg_catalog" && (is_table || (schema != "public" && schema != "information_schema"))) return;
  name->path.erase(name->path.begin());
  name->text.erase(0, schema.size() + 1);
  if (!name->quoted && name->path.size() == 1) name->keyword = absl::AsciiStrToLower(name->text);
}
}  // namespace

Lexeme with_postgres_quotes(std::string_view text, Lexeme token) {
  if (token.keyword == "e" && text.substr(token.end).starts_with('\'')) return escaped_string(text, token);
  if (token.keyword == "$") return dollar_string(text, std::move(token));
  return token;
}

Lexeme next_postgres_lexeme(std::string_view text, size_t at) {
  Lexeme token = next_lexeme(text, at, Dialect::kSql);
  while (token.keyword == "collate") {  // Texts are always compared by their bytes.
    const Lexeme name = next_lexeme(text, token.end, Dialect::kSql);
    const std::string collation = name.path.empty() ? "" : name.path.back().name;
    if (collation != "default" && collation != "C" && collation != "POSIX") break;
    token = next_lexeme(text, name.end, Dialect::kSql);
  }
  constexpr std::string_view kSigns[] = {"#>>", "#>", "#-", "?|", "?&"};
  for (const std::string_view sign : kSigns)
    if (token.kind != Lexeme::Kind::kEnd && text.substr(token.begin).starts_with(sign) &&
        !text.substr(token.begin).starts_with("?||"))
      return {Lexeme::Kind::kSign, token.begin, static_cast<uint32_t>(token.begin + sign.size()), std::string(sign),
              std::string(sign)};
  for (const auto& [sign, word] : {std::pair("~~*", "ilike"), std::pair("~~", "like")})
    if (token.keyword == "~" && text.substr(token.begin).starts_with(sign) && token.begin > 0 &&
        text[token.begin - 1] == ' ' && text.substr(token.begin + std::strlen(sign)).starts_with(' '))
      return {Lexeme::Kind::kSign, token.begin, static_cast<uint32_t>(token.begin + std::strlen(sign)), word, word};
  if (token.keyword == "operator") return qualified_operator(text, std::move(token));
  if (token.kind == Lexeme::Kind::kName && token.path.size() > 1) drop_schema(text, &token);
  return token;
}
}  // namespace rs::rows
