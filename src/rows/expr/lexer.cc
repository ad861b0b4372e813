#include "rows/expr/lexer.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "re2/re2.h"
#include "rows/expr/postgres_lexer.h"

namespace rs::rows {
namespace {
// Longer signs come before their prefixes.
constexpr std::string_view kLexedSigns[] = {
    "->>", "->", "==", "::", "**", "//", "||", "<=", ">=", "<>", "!=", "!~", "(", ")",
    "[",   "]",  ",",  "+",  "-",  "*",  "/",  "%",  "^",  "=",  "<",  ">",  "~"};
// SQL has these too. The first are tried before the signs above, and the second after them.
constexpr std::string_view kSqlSigns[] = {";", ".", "=>", ":=", "<<", ">>", "^@", "@>", "<@", "&&"};
constexpr std::string_view kShortSqlSigns[] = {"{", "}", ":", "&", "|", "?", "$"};

// Signs of other languages.
struct ForeignSign {
  std::string_view sign, next;
};
constexpr ForeignSign kForeignSigns[] = {
    {"&&", "write `and`"},
    {"===", "write = to test for equality"},
    {"!==", "write != to test for inequality"},
    {"=~", "write ~ to search for a pattern: path ~ '^/api/'"},
    {"=>", "write >="},
    {"=<", "write <="},
    {"--", "put a space between two minus signs; expressions have no comments"},
    {"\u201c", "use straight quotes: ' or \""},
    {"\u201d", "use straight quotes: ' or \""},
    {"\u2018", "use straight quotes: ' or \""},
    {"\u2019", "use straight quotes: ' or \""},
};
constexpr ForeignSign kStrayCharacters[] = {
    {"!", "write `not`"},
    {"&", "write `and`"},
    {"|", "write `or`; || joins texts"},
    {"$", "write field(3) for a field of the line, and a column's name without $"},
    {"?", "write if(CONDITION, A, B), or coalesce(A, B) for a default"},
    {".", "write a path without the leading dot: user.id"},
    {":", "write a column by its name alone, and put text in quotes"},
    {"\\", "put text and patterns in quotes; to include a quote in a text, double it or use the other kind"},
};

bool is_name_character(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return absl::ascii_isalnum(byte) || c == '_' || byte >= 0x80;
}

class Lexer {
 public:
  Lexer(std::string_view text, size_t at, Dialect dialect) : text_(text), is_sql_(dialect == Dialect::kSql), at_(at) {}

  Lexeme read() {
    skip_spaces();
    token_.begin = static_cast<uint32_t>(at_);
    if (at_ < text_.size()) read_token();
    token_.end = static_cast<uint32_t>(at_);
    RS_CHECK(token_.kind == Lexeme::Kind::kEnd || token_.end > token_.begin, "a token makes progress");
    return std::move(token_);
  }

 private:
  char peek(size_t ahead = 0) const { return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0'; }
  bool digit_at(size_t ahead) const { return absl::ascii_isdigit(static_cast<unsigned char>(peek(ahead))); }

  bool opens_name(char c) const { return c == '`' || (is_sql_ && c == '"'); }

  // Stops before a comment that is never closed.
  void skip_spaces() {
    while (at_ < text_.size()) {
      if (absl::ascii_isspace(static_cast<unsigned char>(text_[at_]))) {
        ++at_;
      } else if (is_sql_ && peek() == '-' && peek(1) == '-') {
        at_ = std::min(text_.find('\n', at_), text_.size());
      } else {
        const size_t end = is_sql_ && peek() == '/' && peek(1) == '*' ? text_.find("*/", at_ + 2) : text_.npos;
        if (end == text_.npos) return;
        at_ = end + 2;
      }
    }
  }

  bool read_sign(std::span<const std::string_view> signs) {
    const auto sign = std::ranges::find_if(signs, [this](auto each) { return text_.substr(at_).starts_with(each); });
    if (sign == signs.end()) return false;
    token_.kind = Lexeme::Kind::kSign;
    token_.text = token_.keyword = *sign;
    at_ += sign->size();
    return true;
  }

  void reject(size_t end, std::string message, std::string_view next) {
    token_.kind = Lexeme::Kind::kInvalid;
    token_.text = std::move(message);
    token_.next = next;
    at_ = end;
  }

  void read_token() {
    const std::string_view rest = text_.substr(at_);
    if (is_sql_ && rest.starts_with("/*")) return reject(text_.size(), "this comment is never closed", "add */");
    if (is_sql_ && !(peek() == '.' && digit_at(1)) && read_sign(kSqlSigns)) return;
    for (const auto& [sign, next] : kForeignSigns)
      if (rest.starts_with(sign))
        return reject(at_ + sign.size(), absl::StrCat("unexpected ", std::string(sign)), next);
    if (digit_at(0) || (peek() == '.' && digit_at(1))) return read_number();
    if (is_name_character(peek()) || peek() == '@' || opens_name(peek())) return read_name();
    if (peek() == '\'' || peek() == '"') {
      token_.kind = Lexeme::Kind::kText;
      if (std::optional<std::string> content = read_quoted()) token_.text = *std::move(content);
      return;
    }
    if (read_sign(kLexedSigns) || (is_sql_ && read_sign(kShortSqlSigns))) return;
    const auto* stray = std::ranges::find(kStrayCharacters, rest.substr(0, 1), &ForeignSign::sign);
    const bool visible = absl::ascii_isgraph(static_cast<unsigned char>(peek()));
    reject(at_ + 1, visible ? std::string("unexpected ") + peek() : "unexpected control character",
           stray != std::end(kStrayCharacters) ? stray->next : "put text in quotes, and an unusual name in backticks");
  }

  // A doubled quote stands for one. Backslashes are ordinary characters, so that patterns need no second escape.
  std::optional<std::string> read_quoted() {
    const char quote = text_[at_++];
    std::string content;
    for (; at_ < text_.size(); ++at_) {
      if (text_[at_] == quote && peek(1) != quote) {
        ++at_;
        return content;
      }
      content.push_back(text_[at_]);
      if (text_[at_] == quote) ++at_;
    }
    reject(text_.size(), quote == '`' ? "this backtick is never closed" : "this quote is never closed",
           std::string("add the closing ") + quote + "; to include that character, double it");
    return std::nullopt;
  }

  void read_name() {
    token_.kind = Lexeme::Kind::kName;
    bool more = read_key();
    while (more) {
      if (peek() != '.') {
        more = !is_sql_ && read_index();
      } else if (is_name_character(peek(1)) || peek(1) == '@' || opens_name(peek(1))) {
        token_.text.push_back(text_[at_++]);
        more = read_key();
      } else {
        more = false;
      }
    }
    if (token_.kind == Lexeme::Kind::kName && !token_.quoted && token_.path.size() == 1)
      token_.keyword = absl::AsciiStrToLower(token_.text);
  }

  bool read_key() {
    std::optional<std::string> key;
    if (opens_name(peek())) {
      token_.quoted = true;
      key = read_quoted();
      if (!key) return false;
    } else {
      const size_t begin = at_++;
      while (is_name_character(peek())) ++at_;
      key = text_.substr(begin, at_ - begin);
    }
    token_.text += *key;
    token_.path.push_back({.name = *std::move(key)});
    return true;
  }

  // Any subscript other than [DIGITS] is left to the parser.
  bool read_index() {
    if (peek() != '[') return false;
    size_t close = 1;
    while (digit_at(close)) ++close;
    int32_t index = 0;
    if (peek(close) != ']' || !absl::SimpleAtoi(std::string(text_.substr(at_ + 1, close - 1)), &index)) return false;
    token_.text += text_.substr(at_, close + 1);
    token_.path.push_back({.name = {}, .index = index});
    at_ += close + 1;
    return true;
  }

  // The size of the match at the current position, or 0.
  size_t match(const RE2& pattern) const {
    re2::StringPiece found;
    const re2::StringPiece rest(text_.data() + at_, text_.size() - at_);
    return pattern.Match(rest, 0, rest.size(), RE2::ANCHOR_START, &found, 1) ? found.size() : 0;
  }

  void read_number() {
    // These would be valid arithmetic, with a result that nobody wants.
    static const RE2 date(R"(\d+-\d+-\d+|(?:19|20)\d\d-(?:0\d|1[0-2])\b|(?:19|20)\d\d/\d\d?/\d\d?\b|)"
                          R"(\d\d?/\d\d?/(?:19|20)\d\d\b)");
    static const RE2 iso_date(R"((?:19|20)\d\d-(?:0\d|1[0-2])-[0-3]\d\b)");
    static const RE2 duration(R"((?:\d+(?:\.\d+)?(?:ns|us|ms|s|m|h|d|w))+)");
    static const RE2 number(R"((?:\d+(?:_\d+)*(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d+)?)");
    static const RE2 clock(R"(\d\d?:\d\d(?::\d\d)?(?:\s+[a-zA-Z]|\s*[;)]|\s*$))");  // As opposed to a slice.
    const size_t as_duration = match(duration);
    const size_t size = std::max(as_duration, match(number));
    RS_CHECK(size > 0, "a digit starts a number");
    const char after = peek(size);
    if (match(is_sql_ ? iso_date : date) > 0)
      return reject_value(" would be read as arithmetic", "; for arithmetic, add spaces");
    const bool is_clock = is_sql_ ? match(clock) > 0 : after == ':' && peek(size + 1) != ':';
    if (is_name_character(after) || after == '.' || is_clock)
      return reject_value(" is neither a number nor a duration", "; durations have the units us, ms, s, m, h, d and w");
    if (!is_sql_ && as_duration != size && peek() == '0' && digit_at(1))
      return reject_value(" has a leading zero", "; for a number, leave out the zero");
    token_.kind = as_duration == size ? Lexeme::Kind::kDuration : Lexeme::Kind::kNumber;
    token_.text = text_.substr(at_, size);
    std::erase(token_.text, '_');
    at_ += size;
  }

  void reject_value(std::string_view problem, std::string_view alternative) {
    const std::string_view value = bare_value_at(text_, at_);
    reject(at_ + value.size(), std::string(value).append(problem), quote_advice(value).append(alternative));
  }

  const std::string_view text_;
  const bool is_sql_;
  size_t at_;
  Lexeme token_;
};
}  // namespace

Lexeme next_lexeme(std::string_view text, size_t at, Dialect dialect) {
  RS_CHECK(at <= text.size(), "a token starts within the text");
  if (dialect == Dialect::kPostgres) return next_postgres_lexeme(text, at);
  Lexeme token = Lexer(text, at, dialect).read();
  return dialect == Dialect::kSql ? with_postgres_quotes(text, std::move(token)) : token;
}

std::string_view bare_value_at(std::string_view text, size_t at) {
  RS_CHECK(at <= text.size(), "a value starts within the text");
  constexpr size_t kLongestShown = 80;
  const std::string_view rest = text.substr(at, kLongestShown);
  return rest.substr(0, rest.find_first_of(" \t\r\n,)"));
}

std::string quote_advice(std::string_view value) {
  return "put text in quotes: '" + absl::StrReplaceAll(std::string(value), {{"'", "''"}}) + "'";
}
}  // namespace rs::rows
