#include "format/text/regex_tree.h"

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/text/utf8_bytes.h"

namespace rs {
namespace {
constexpr int kMaxRegexDepth = 100;

struct RegexFlags {
  bool any_case = false, multi_line = false, dot_matches_lf = false, ungreedy = false;

  void apply(std::string_view letters) {
    bool on = true;
    for (const char letter : letters) {
      if (letter == '-') on = false;
      if (letter == 'i') any_case = on;
      if (letter == 'm') multi_line = on;
      if (letter == 's') dot_matches_lf = on;
      if (letter == 'U') ungreedy = on;
    }
  }
};

uint32_t decode_character(std::string_view bytes) {
  RS_CHECK(!bytes.empty() && bytes.size() <= 4, "it is one character");
  if (bytes.size() == 1) return static_cast<uint8_t>(bytes[0]);
  uint32_t code = bytes[0] & (0x7f >> bytes.size());
  for (const char c : bytes.substr(1)) code = code << 6 | (c & 0x3f);
  return code;
}

std::vector<std::string> properties_in(std::string_view text) {
  std::vector<std::string> names;
  for (size_t at = text.find('\\'); at < text.size() - 1; at = text.find('\\', at + 2)) {
    if (absl::ascii_tolower(text[at + 1]) != 'p' || at + 2 == text.size()) continue;
    std::string_view name = text.substr(at + 2, 1);
    if (name == "{") name = text.substr(at + 3, text.find('}', at) - at - 3);
    names.emplace_back(name.substr(name.starts_with('^') ? 1 : 0));
  }
  return names;
}

class RegexParser {
 public:
  RegexParser(std::string_view expression, Regex::Unit unit) : rest_(expression), unit_(unit) {}

  StatusOr<RegexNode> parse() {
    StatusOr<RegexNode> all = group({}, 0);
    if (all.ok() && !rest_.empty()) return absl::UnimplementedError("an unmatched )");
    return all;
  }

 private:
  using Kind = RegexNode::Kind;
  using Sequence = RegexNode::Sequence;

  // Removes and returns what `token` matches at the front.
  std::string take(const Regex& token) {
    size_t begin = 0, end = 0;
    if (!token.find(rest_, 0, &begin, &end)) return "";
    RS_CHECK(begin == 0, "tokens are anchored");
    std::string taken(rest_.substr(0, end));
    rest_.remove_prefix(end);
    return taken;
  }

  bool skip(std::string_view text) {
    const bool found = rest_.starts_with(text);
    if (found) rest_.remove_prefix(text.size());
    return found;
  }

  // Reads up to the closing parenthesis.
  StatusOr<RegexNode> group(RegexFlags flags, int depth) {
    static const Regex kFlags(R"(\A\(\?[-imsU]*\))", Regex::Prefer::kFirst);
    static const Regex kRepeat(R"(\A(?:[*+?]|\{(?:0|[1-9]\d{0,3})(?:,(?:0|[1-9]\d{0,3})?)?\}))", Regex::Prefer::kFirst);
    if (depth > kMaxRegexDepth) return absl::UnimplementedError("groups that are nested so deeply");
    RegexNode node{.alternatives = {{}}};
    for (bool repeatable = false; !rest_.empty() && rest_[0] != ')';) {
      Sequence& sequence = node.alternatives.back();
      const size_t before = sequence.size();
      const bool may_repeat = std::exchange(repeatable, false);
      if (skip("|")) {
        node.alternatives.emplace_back();
      } else if (const std::string letters = take(kFlags); !letters.empty()) {
        flags.apply(letters);
      } else if (const std::string repeat = take(kRepeat); !repeat.empty()) {
        if (!may_repeat) return absl::UnimplementedError("a repeated anchor or flag");
        set_repeat(repeat, skip("?") != flags.ungreedy, &sequence.back());
      } else {
        RS_RETURN_IF_ERROR(add_atom(flags, depth, &sequence));
        repeatable = sequence.size() > before && sequence.back().kind <= Kind::kGroup;
      }
    }
    return node;
  }

  static void set_repeat(const std::string& text, bool lazy, RegexNode* node) {
    node->min = text == "+" ? 1 : 0;
    node->max = text == "?" ? 1 : RegexNode::kUnbounded;
    if (text[0] == '{') {
      char* end = nullptr;
      node->min = static_cast<int>(std::strtol(text.c_str() + 1, &end, 10));
      if (*end == '}') node->max = node->min;
      if (*end == ',' && end[1] != '}') node->max = static_cast<int>(std::strtol(end + 1, nullptr, 10));
    }
    node->lazy = lazy && node->min != node->max;
  }

  std::string take_character() {
    const auto lead = static_cast<size_t>(std::countl_one(static_cast<uint8_t>(rest_[0])));
    std::string character(rest_.substr(0, unit_ == Regex::Unit::kBytes ? 1 : std::clamp<size_t>(lead, 1, 4)));
    rest_.remove_prefix(character.size());
    return character;
  }

  Status add_atom(const RegexFlags& flags, int depth, Sequence* sequence) {
    static const Regex kGroup(R"(\A\((?:\?P?<[^>]*>|\?[-imsU]*:)?)", Regex::Prefer::kFirst);
    static const Regex kClass(
        R"((?s)\A(?:\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|[^]])*\]|\\[pPx]\{[^}]*\}|\\[pP].|\\x..|\\[0-7]{1,3}|\\.|\.))",
        Regex::Prefer::kFirst);
    if (const std::string opening = take(kGroup); !opening.empty()) return add_group(opening, flags, depth, sequence);
    const std::pair<std::string_view, Kind> anchors[] = {{"^", flags.multi_line ? Kind::kLineStart : Kind::kTextStart},
                                                         {"$", flags.multi_line ? Kind::kLineEnd : Kind::kTextEnd},
                                                         {"\\A", Kind::kTextStart},
                                                         {"\\z", Kind::kTextEnd},
                                                         {"\\b", Kind::kWordBorder},
                                                         {"\\B", Kind::kNoWordBorder}};
    // RE2 finds both of these between the bytes of one character.
    if (unit_ == Regex::Unit::kCharacters && (rest_.starts_with("\\B") || rest_.starts_with("\\C")))
      return absl::UnimplementedError(std::string(rest_.substr(0, 2)));
    for (const auto& [text, kind] : anchors) {
      if (!skip(text)) continue;
      sequence->push_back({.kind = kind});
      return Ok();
    }
    if (skip("\\Q")) {
      while (!rest_.empty() && !skip("\\E")) RS_RETURN_IF_ERROR(add_character(take_character(), flags, sequence));
      return Ok();
    }
    const std::string text = take(kClass);
    return text.empty() ? add_character(take_character(), flags, sequence) : add_class(text, flags, sequence);
  }

  Status add_group(const std::string& opening, RegexFlags flags, int depth, Sequence* sequence) {
    if (opening.ends_with(':')) flags.apply(opening);
    RS_ASSIGN_OR_RETURN(inner, group(flags, depth + 1));
    if (!skip(")")) return absl::UnimplementedError("an unmatched (");
    inner.captures = !opening.ends_with(':');
    if (const size_t name = opening.find('<') + 1; name > 0)
      inner.name = opening.substr(name, opening.size() - name - 1);
    sequence->push_back(std::move(inner));
    return Ok();
  }

  Status add_character(const std::string& bytes, const RegexFlags& flags, Sequence* sequence) {
    const uint32_t code = decode_character(bytes);
    if (code > 0x10ffff) return absl::UnimplementedError("bytes that are not UTF-8");
    if (flags.any_case && (code > 0x7f || absl::ascii_isalpha(bytes[0]))) return add_class(bytes, flags, sequence);
    sequence->push_back({.kind = Kind::kSet, .set = {code, code}});
    return Ok();
  }

  Status add_class(const std::string& text, const RegexFlags& flags, Sequence* sequence) {
    const std::string alone = absl::StrCat("(?", flags.any_case ? "i" : "", flags.dot_matches_lf ? "s" : "", ")", text);
    const auto [known, is_new] = classes_.try_emplace(alone);
    if (is_new) known->second = CharacterSet::matched_by(alone, unit_);
    // In [+-[:alpha:]] the inner bracket ends a range, and names no class.
    if (!known->second || text.find("-[:", 2) != text.npos) return absl::UnimplementedError(text);
    sequence->push_back({.kind = Kind::kSet, .set = *known->second, .properties = properties_in(text)});
    return Ok();
  }

  std::string_view rest_;
  const Regex::Unit unit_;
  std::map<std::string, std::optional<CharacterSet>> classes_;
};
}  // namespace

bool RegexNode::body_is_nullable() const {
  if (kind != Kind::kGroup) return kind != Kind::kSet;
  return std::ranges::any_of(
      alternatives, [](const Sequence& sequence) { return std::ranges::all_of(sequence, &RegexNode::is_nullable); });
}

StatusOr<RegexNode> parse_regex(std::string_view expression, Regex::Unit unit) {
  return RegexParser(expression, unit).parse();
}
}  // namespace rs
