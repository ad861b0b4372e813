// LIKE, and regular expressions in RE2's syntax.
#include <re2/re2.h>

#include <array>

#include "format/text/utf8_bytes.h"
#include "rows/functions/entries.h"
#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"
#include "rows/value/characters.h"

namespace rs::rows {
namespace {
re2::StringPiece piece_of(std::string_view text) { return {text.data(), text.size()}; }
std::string_view view_of(re2::StringPiece piece) { return {piece.data(), piece.size()}; }

// The pattern is the second argument of each function.
class PatternBody {
 protected:
  // `flags` is the index of the argument with the options, which need not exist.
  bool compile_regex(Operands& in, std::string_view pattern, size_t flags, bool case_sensitive = true) {
    re2::RE2::Options options;
    options.set_log_errors(false);
    options.set_case_sensitive(case_sensitive);
    const std::string_view letters = flags < in.size() ? in.text(flags) : "";
    if (letters.find_first_not_of("cilmnpsg") != letters.npos) {
      in.refuse(flags,
                {"has an unknown option", "use i to ignore case, g to replace all, s to let a dot match a line break"});
      return false;
    }
    for (const char letter : letters) {
      if (letter == 'c' || letter == 'i') options.set_case_sensitive(letter == 'c');
      if (letter == 's' || letter == 'm' || letter == 'n' || letter == 'p') options.set_dot_nl(letter == 's');
      if (letter == 'l') options.set_literal(true);
    }
    global_ = letters.find('g') != letters.npos;
    regex_ = std::make_unique<re2::RE2>(piece_of(pattern), options);
    for_bytes_.reset();
    if (!regex_->ok())
      in.refuse(1, {"is not a valid regular expression: " + regex_->error(),
                    "use RE2's syntax, which has no lookahead or backreferences"});
    return regex_->ok();
  }

  bool has_group(Operands& in, int64_t group) const {
    if (group >= 0 && group <= regex_->NumberOfCapturingGroups() && group < static_cast<int64_t>(groups_.size()))
      return true;
    in.refuse(2, {"is not a group of the pattern",
                  "put the part in parentheses; 0 is the whole match, and 9 the last group"});
    return false;
  }

  // Fills groups_ up to `last_group`. The first search in a text starts at 0.
  bool search(std::string_view text, size_t from, int64_t last_group, re2::RE2::Anchor anchor = re2::RE2::UNANCHORED) {
    RS_CHECK(regex_ != nullptr && from <= text.size(), "the pattern is compiled before the first row");
    if (from == 0) current_ = is_utf8(text) ? regex_.get() : regex_for_bytes();
    return current_->Match(piece_of(text), from, text.size(), anchor, groups_.data(), static_cast<int>(last_group) + 1);
  }

  // A dot does not match a byte that is invalid in UTF-8, so such a text is read as Latin-1.
  const re2::RE2* regex_for_bytes() {
    if (for_bytes_ == nullptr) {
      re2::RE2::Options options = regex_->options();
      options.set_encoding(re2::RE2::Options::EncodingLatin1);
      for_bytes_ = std::make_unique<re2::RE2>(regex_->pattern(), options);
    }
    return for_bytes_->ok() ? for_bytes_.get() : regex_.get();
  }

  // Where to search after the last match. After an empty one this is a character later, which may be beyond the text.
  size_t next_start(std::string_view text) const {
    const auto end = static_cast<size_t>(groups_[0].data() - text.data()) + groups_[0].size();
    if (!groups_[0].empty()) return end;
    return end + (end < text.size() ? first_character(text.substr(end)).size() : 1);
  }

  std::unique_ptr<re2::RE2> regex_, for_bytes_;
  const re2::RE2* current_ = nullptr;  // The one for the text of this row.
  std::array<re2::StringPiece, 10> groups_;
  bool global_ = false;
};

template <re2::RE2::Anchor kAnchor>
struct RegexTest : PatternBody {
  bool compile(Operands& in) { return compile_regex(in, in.text(1), 2); }
  Value operator()(Operands& in) { return Value::of_boolean(search(in.text(0), 0, -1, kAnchor)); }
};

struct RegexExtract : PatternBody {
  bool compile(Operands& in) { return compile_regex(in, in.text(1), 3); }
  Value operator()(Operands& in) {
    const int64_t group = in.size() > 2 ? in.integer(2) : 0;
    if (!has_group(in, group)) return {};
    return Value::of_text(search(in.text(0), 0, group) ? view_of(groups_[static_cast<size_t>(group)]) : "");
  }
};

struct RegexExtractAll : PatternBody {
  bool compile(Operands& in) { return compile_regex(in, in.text(1), 3); }
  Value operator()(Operands& in) {
    const int64_t group = in.size() > 2 ? in.integer(2) : 0;
    if (!has_group(in, group)) return {};
    const std::string_view text = in.text(0);
    std::string& out = in.empty_buffer().append("[");
    for (size_t from = 0; from <= text.size() && !in.is_too_long(out.size()) && search(text, from, group);
         from = next_start(text)) {
      const re2::StringPiece found = groups_[static_cast<size_t>(group)];
      if (out.size() > 1) out += ',';
      put_json(found.data() != nullptr ? Value::of_text(view_of(found)) : Value(), &out);
    }
    out += ']';
    return in.buffered(Type::kJson);
  }
};

// An empty match splits the text between two characters, but not at either end.
struct RegexSplit : PatternBody {
  bool compile(Operands& in) { return compile_regex(in, in.text(1), 2); }
  Value operator()(Operands& in) {
    const std::string_view text = in.text(0);
    std::string& out = in.empty_buffer().append("[");
    size_t part = 0;
    for (size_t from = 0; from < text.size() && !in.is_too_long(out.size()) && search(text, from, 0);
         from = next_start(text)) {
      const auto begin = static_cast<size_t>(groups_[0].data() - text.data());
      if (groups_[0].empty() && (begin == part || begin == text.size())) continue;
      put_json_string(text.substr(part, begin - part), &out);
      out += ',';
      part = begin + groups_[0].size();
    }
    put_json_string(text.substr(part), &out);
    out += ']';
    return in.buffered(Type::kJson);
  }
};

Value quote_for_regex(Operands& in) {
  in.empty_buffer() = re2::RE2::QuoteMeta(piece_of(in.text(0)));
  return in.buffered();
}

struct RegexReplace : PatternBody {
  bool compile(Operands& in) { return compile_regex(in, in.text(1), 3); }
  Value operator()(Operands& in) {
    const std::string_view text = in.text(0);
    const re2::StringPiece replacement = piece_of(in.text(2));
    if (std::string why; !regex_->CheckRewriteString(replacement, &why))
      return in.refuse(
          2, {"is not a valid replacement", "write \\1 for the first group of the pattern, and \\\\ for a backslash"});
    const int last_group = re2::RE2::MaxSubmatch(replacement);
    std::string& out = in.empty_buffer();
    size_t copied = 0;
    bool any = false;
    for (size_t from = 0; from <= text.size() && (global_ || !any) && search(text, from, last_group);
         from = next_start(text)) {
      const auto begin = static_cast<size_t>(groups_[0].data() - text.data());
      if (any && begin == copied && groups_[0].empty())
        continue;  // An empty match directly after a match does not count.
      if (in.is_too_long(out.size() + rewritten_bytes(in.text(2)))) return in.refuse_length();
      out += text.substr(copied, begin - copied);
      regex_->Rewrite(&out, replacement, groups_.data(), last_group + 1);
      copied = begin + groups_[0].size();
      any = true;
    }
    out += text.substr(copied);
    return any ? in.buffered() : in[0];
  }

  size_t rewritten_bytes(std::string_view replacement) const {
    size_t bytes = 0;
    for (size_t at = 0; at < replacement.size(); ++at) {
      const bool is_group = replacement[at] == '\\' && replacement[++at] != '\\';
      bytes += is_group ? groups_[static_cast<size_t>(replacement[at] - '0')].size() : 1;
    }
    return bytes;
  }
};

// A pattern with no wildcard but % is matched by searching for its parts, which is much faster than RE2.
template <bool kCaseSensitive>
class LikeTest : PatternBody {
 public:
  bool compile(Operands& in) {
    const std::string_view escape = in.size() > 2 ? in.text(2) : "";
    if (escape.size() > 1) {
      in.refuse(2, {"is not a single character", {}});
      return false;
    }
    std::string expression = "(?s)";
    bool simple = kCaseSensitive;
    parts_.assign(1, "");
    for (std::string_view rest = in.text(1); !rest.empty(); rest.remove_prefix(1)) {
      const bool escaped = !escape.empty() && rest.starts_with(escape) && rest.size() > 1;
      if (escaped) rest.remove_prefix(1);
      if (!escaped && rest[0] == '%') {
        expression += "\\C*";
        parts_.emplace_back();
      } else if (!escaped && rest[0] == '_') {
        expression += '.';
        simple = false;
      } else {
        expression += re2::RE2::QuoteMeta(piece_of(rest.substr(0, 1)));
        parts_.back() += rest[0];
      }
    }
    if (!simple) parts_.clear();
    return simple || compile_regex(in, expression, in.size(), kCaseSensitive);
  }

  Value operator()(Operands& in) {
    return Value::of_boolean(parts_.empty() ? search(in.text(0), 0, -1, re2::RE2::ANCHOR_BOTH) : has_parts(in.text(0)));
  }

 private:
  bool has_parts(std::string_view text) const {
    if (parts_.size() == 1) return text == parts_[0];
    if (!text.starts_with(parts_[0])) return false;
    text.remove_prefix(parts_[0].size());
    for (size_t i = 1; i + 1 < parts_.size(); ++i) {
      const size_t at = find_part(text, parts_[i]);
      if (at == text.npos) return false;
      text.remove_prefix(at + parts_[i].size());
    }
    return text.ends_with(parts_.back());
  }

  std::vector<std::string> parts_;  // The texts between the % signs, or nothing if RE2 is needed.
};

constexpr auto kMakeSearch = with_state<RegexTest<re2::RE2::UNANCHORED>, Need::kText, Need::kSetting>;
constexpr Function kPatternFunctions[] = {
    {"like", 2, 3, {}, Type::kBoolean, with_state<LikeTest<true>, Need::kText, Need::kSetting>},
    {"ilike", 2, 3, {}, Type::kBoolean, with_state<LikeTest<false>, Need::kText, Need::kSetting>},
    {"~", 2, 2, {}, Type::kBoolean, kMakeSearch},
    original({Topic::kPatterns, "regexp_matches(text, re[, 'i'])", "text, pattern[, options] -> boolean",
              "true if the text contains a match", "regexp_matches('Error 5', 'error', 'i')", "regexp_like"},
             kMakeSearch),
    original({Topic::kPatterns, "regexp_full_match(text, re)", "text, pattern[, options] -> boolean",
              "true if the whole text matches", "regexp_full_match('a12', '[a-z]\\d')"},
             with_state<RegexTest<re2::RE2::ANCHOR_BOTH>, Need::kText, Need::kSetting>),
    original({Topic::kPatterns, "regexp_extract(text, re[, n])", "text, pattern[, integer[, options]] -> text",
              "the first match or its nth group; '' if none", "regexp_extract('order 1041', '\\d+')"},
             with_state<RegexExtract, Need::kText, Need::kSetting, Need::kInteger, Need::kSetting>),
    original(
        {Topic::kPatterns, "regexp_extract_all(text, re[, n])", "text, pattern[, integer[, options]] -> list(text)",
         "an array of all matches or their nth groups", "regexp_extract_all('1 and 22', '\\d+')"},
        with_state<RegexExtractAll, Need::kText, Need::kSetting, Need::kInteger, Need::kSetting>, Type::kJson),
    original({Topic::kPatterns, "regexp_replace(text, re, new[, 'g'])", "text, pattern, text[, options] -> text",
              "replaces the first match, or all; \\1 is a group", "regexp_replace('a1b2', '\\d', '#', 'g')"},
             with_state<RegexReplace, Need::kText, Need::kSetting, Need::kText, Need::kSetting>),
    described({Topic::kPatterns, "regexp_split_to_array(text, re)", "text, pattern[, options] -> list(text)",
               "an array of the parts between the matches", "regexp_split_to_array('a, b;c', '[,;] ?')",
               "string_split_regex str_split_regex"},
              with_state<RegexSplit, Need::kText, Need::kSetting>),
    described({Topic::kPatterns, "regexp_escape(text)", "text -> text", "a pattern that matches just this text",
               "regexp_escape('a.csv')"},
              by_row<quote_for_regex, Need::kText>),
};
}  // namespace

std::span<const Function> pattern_functions() { return kPatternFunctions; }
}  // namespace rs::rows
