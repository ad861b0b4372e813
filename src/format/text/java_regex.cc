#include "format/text/java_regex.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "format/text/regex_tree.h"
#include "format/text/utf8_bytes.h"

namespace rs {
namespace {
using NodeKind = RegexNode::Kind;
using RegexNodes = std::span<const RegexNode>;

CharacterSet word_characters() {
  return CharacterSet('0', '9') + CharacterSet('A', 'Z') + CharacterSet('_', '_') + CharacterSet('a', 'z');
}

// True if the text that these nodes match may begin with a character of `set`. Unless `is_last`, anything may follow.
bool may_begin_with(RegexNodes nodes, const CharacterSet& set, bool is_last) {
  for (const RegexNode& node : nodes) {
    if (node.kind == NodeKind::kSet && node.set.overlaps(set)) return true;
    for (const RegexNode::Sequence& sequence : node.alternatives)
      if (may_begin_with(sequence, set, true)) return true;
    if (!node.is_nullable()) return false;
  }
  return !is_last;
}

// True if the first node is a repeated set, and the next character does not tell whether the repetition ends.
bool is_ambiguous(RegexNodes nodes, bool is_last) {
  RS_CHECK(!nodes.empty(), "there is a first node");
  const RegexNode& node = nodes[0];
  return node.kind == NodeKind::kSet && node.min != node.max && may_begin_with(nodes.subspan(1), node.set, is_last);
}

// Estimates the exponent with which Java's time grows with the length of the text.
int backtracking_degree(const RegexNode& group, bool is_whole) {
  constexpr int kTooHigh = 100, kFewRepetitions = 16;
  if (group.max > kFewRepetitions) return kTooHigh;  // Each repetition of a group also takes stack.
  int most = 0;
  for (const RegexNodes nodes : group.alternatives) {
    int degree = 0;
    for (size_t i = 0; i < nodes.size(); ++i) {
      // A search tries a leading repetition at every position.
      if (is_ambiguous(nodes.subspan(i), is_whole)) degree += is_whole && i == 0 ? 3 : 1;
      if (nodes[i].kind == NodeKind::kGroup) degree += backtracking_degree(nodes[i], false);
    }
    most = std::max(most, std::min(degree * group.max, kTooHigh));
  }
  return most;
}

// Greedy repetitions give the longest match if at most one is ambiguous and everything after it has a fixed length.
bool finds_longest(const RegexNode& whole) {
  if (whole.alternatives.size() > 1) return false;
  const RegexNodes nodes = whole.alternatives[0];
  bool after_ambiguous = false;
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (nodes[i].kind == NodeKind::kGroup || nodes[i].lazy) return false;
    if (after_ambiguous && nodes[i].min != nodes[i].max) return false;
    after_ambiguous |= is_ambiguous(nodes.subspan(i), true);
  }
  return true;
}

void collect_sets(const RegexNode& node, std::vector<const RegexNode*>* sets) {
  if (node.kind == NodeKind::kSet) sets->push_back(&node);
  for (const RegexNode::Sequence& sequence : node.alternatives)
    for (const RegexNode& inner : sequence) collect_sets(inner, sets);
}

// True if Java's (?i), which folds only ASCII, would change no set and would make some shorter.
bool suits_any_case(const RegexNode& whole) {
  std::vector<const RegexNode*> sets;
  collect_sets(whole, &sets);
  bool helps = false;
  for (const RegexNode* node : sets) {
    if (!node->properties.empty()) return false;
    for (uint32_t letter = 'a'; letter <= 'z'; ++letter) {
      if (node->set.has(letter) != node->set.has(letter - 'a' + 'A')) return false;
      helps |= node->set.has(letter) && node->set.size() <= 3;
    }
  }
  return helps;
}

class JavaRegexWriter {
 public:
  explicit JavaRegexWriter(const JavaRegexOptions& options) : options_(options) {}

  StatusOr<JavaRegex> write(const RegexNode& whole) && {
    any_case_ = suits_any_case(whole);
    RS_RETURN_IF_ERROR(put_alternatives(whole, false));
    const std::string flags = absl::StrCat(any_case_ ? "i" : "", has_dot_ ? "s" : "", has_lines_ ? "md" : "");
    // In Java's multi-line mode, only \A is the start of the text.
    for (size_t i = text_starts_.size(); has_lines_ && i-- > 0;) out_.pattern.replace(text_starts_[i], 1, "\\A");
    if (!flags.empty()) out_.pattern.insert(0, "(?" + flags + ")");
    out_.nullable = whole.is_nullable();
    const RegexNodes first = whole.alternatives[0];
    out_.is_anchored = whole.alternatives.size() == 1 && !first.empty() && first[0].kind == NodeKind::kTextStart;
    out_.is_longest = finds_longest(whole);
    out_.is_fast = backtracking_degree(whole, true) <= 2;
    return std::move(out_);
  }

 private:
  Status put_alternatives(const RegexNode& group, bool optional) {
    RS_CHECK(!group.alternatives.empty(), "a group has an alternative");
    for (const RegexNode::Sequence& nodes : group.alternatives) {
      if (&nodes != group.alternatives.data()) out_.pattern += '|';
      for (size_t i = 0; i < nodes.size(); ++i) {
        const RegexNode& node = nodes[i];
        if (node.kind == NodeKind::kGroup)
          RS_RETURN_IF_ERROR(put_group(node, optional || group.alternatives.size() > 1 || node.min == 0));
        else
          out_.pattern += node.kind == NodeKind::kSet ? set_text(node) : anchor_text(nodes, i);
        out_.pattern += repeat_text(node);
      }
    }
    return Ok();
  }

  Status put_group(const RegexNode& group, bool optional) {
    // The two libraries end such a loop at different points. With a lower bound, that even decides whether it matches.
    if (group.body_is_nullable() && group.max > 1 && (options_.keeps_groups || group.min > 1))
      return absl::UnimplementedError("a repeated group that can be empty");
    if (group.captures) out_.groups.push_back({group.name, optional, group.body_is_nullable()});
    const bool captures = group.captures && options_.keeps_groups;
    const bool is_needless = !captures && group.alternatives.size() == 1 && group.min == 1 && group.max == 1;
    if (!is_needless) out_.pattern += group.captures ? "(" : "(?:";
    RS_RETURN_IF_ERROR(put_alternatives(group, optional));
    if (!is_needless) out_.pattern += ')';
    return Ok();
  }

  static std::string repeat_text(const RegexNode& node) {
    const char* const lazy = node.lazy ? "?" : "";
    if (node.min == node.max) return node.min == 1 ? "" : absl::StrCat("{", node.min, "}");
    if (node.max == 1) return absl::StrCat("?", lazy);
    if (node.max != RegexNode::kUnbounded) return absl::StrCat("{", node.min, ",", node.max, "}", lazy);
    return node.min > 1 ? absl::StrCat("{", node.min, ",}", lazy) : absl::StrCat(node.min == 0 ? "*" : "+", lazy);
  }

  std::string anchor_text(RegexNodes nodes, size_t at) {
    const NodeKind kind = nodes[at].kind;
    if (kind == NodeKind::kTextEnd || (kind == NodeKind::kLineEnd && options_.one_line)) return "\\z";
    if (kind == NodeKind::kTextStart || (kind == NodeKind::kLineStart && options_.one_line)) {
      text_starts_.push_back(out_.pattern.size());
      return "^";
    }
    // Java finds no start of a line at the end of the text.
    if (kind == NodeKind::kLineStart && std::ranges::all_of(nodes.subspan(at), &RegexNode::is_nullable))
      return "(?<![^\\n])";
    if (kind == NodeKind::kLineStart || kind == NodeKind::kLineEnd) {
      has_lines_ = true;
      return kind == NodeKind::kLineStart ? "^" : "$";
    }
    // Java's \b knows the letters outside ASCII.
    out_.needs_view |= kind == NodeKind::kNoWordBorder;
    if (kind == NodeKind::kNoWordBorder) return R"((?:(?<=\w)(?=\w)|(?<!\w)(?!\w)))";
    const auto is_word = [&](size_t i) {
      return i < nodes.size() && nodes[i].kind == NodeKind::kSet && nodes[i].min > 0 &&
             word_characters().includes(nodes[i].set);
    };
    if (is_word(at + 1)) return R"((?<!\w))";
    return at > 0 && is_word(at - 1) ? R"((?!\w))" : R"((?:(?<=\w)(?!\w)|(?<!\w)(?=\w)))";
  }

  std::string set_text(const RegexNode& node) {
    const CharacterSet all = CharacterSet::all(options_.unit);
    CharacterSet set = node.set;
    if (options_.skips_invalid && set.size() > 1) set = set - CharacterSet(0xfffd, 0xfffd);
    if (options_.one_line && set.size() > all.size() / 2) set = set + CharacterSet('\n', '\n');
    // A run of any characters outside ASCII is a run of any such bytes. A negated class has all of both.
    const CharacterSet beyond_ascii = all - CharacterSet(0, 0x7f);
    const bool is_any_run = set.includes(beyond_ascii) && node.min == 0 && node.max == RegexNode::kUnbounded;
    out_.needs_view |= set.overlaps(beyond_ascii) && !is_any_run;
    out_.is_ascii &= !set.overlaps(beyond_ascii);
    has_dot_ |= set == all;
    if (set == all) return ".";
    if (set.empty()) return R"([^\s\S])";
    if (const CharacterSet one = without_capitals(set); one.size() == 1)
      return character_text(one.ranges()[0].first, false);
    const std::string members = members_text(set, node.properties), others = members_text(all - set, node.properties);
    const bool is_property = members.starts_with("\\p{") && members.find('}') == members.size() - 1;
    if (members == "\\d" || members == "\\w" || is_property) return members;
    if (others == "\\d" || others == "\\w") return absl::AsciiStrToUpper(others);
    return is_any_run || others.size() < members.size() ? "[^" + others + "]" : "[" + members + "]";
  }

  CharacterSet without_capitals(const CharacterSet& set) const {
    return any_case_ ? set - CharacterSet('A', 'Z') : set;
  }

  // Returns what stands between the brackets.
  std::string members_text(const CharacterSet& set, const std::vector<std::string>& properties) const {
    std::vector<std::pair<std::string, CharacterSet>> classes;
    for (const std::string& name : properties) {
      // Java's \p{C} also has the unassigned characters.
      const auto members = CharacterSet::matched_by("\\p{" + name + "}", options_.unit);
      if (!members || name == "C" || name == "Any" || options_.unit == Regex::Unit::kBytes) continue;
      classes.emplace_back(absl::StrCat("\\p{", name.size() <= 2 && name != "Yi" ? "" : "Is", name, "}"), *members);
    }
    classes.emplace_back("\\w", word_characters());
    classes.emplace_back("\\d", CharacterSet('0', '9'));
    std::string text;
    CharacterSet rest = set;
    for (const auto& [spelling, members] : classes) {
      if (!set.includes(members) || (rest - members).ranges().size() >= rest.ranges().size()) continue;
      text += spelling;
      rest = rest - members;
    }
    rest = without_capitals(rest);
    for (const auto& [first, last] : rest.ranges()) {
      text += character_text(first, true);
      if (last > first) absl::StrAppend(&text, last > first + 1 ? "-" : "", character_text(last, true));
    }
    return text;
  }

  std::string character_text(uint32_t code, bool in_class) const {
    if (code > 0x7f && code != 0xfffd && options_.unit == Regex::Unit::kCharacters) {
      char bytes[4];
      std::string character(bytes, write_utf8(code, bytes));
      if (python_str(character).find('\\') == std::string::npos) return character;
    }
    if (code > 0xff) return absl::StrCat("\\x{", absl::Hex(code), "}");
    const auto c = static_cast<char>(code);
    if (const size_t at = std::string_view("\t\n\f\r").find(c); at != std::string_view::npos) return {'\\', "tnfr"[at]};
    if (code < ' ' || code > '~') return absl::StrCat("\\x", absl::Hex(code, absl::kZeroPad2));
    const std::string_view special = in_class ? "\\\"[]^-&" : "\\\".^$*+?()[]{}|";
    return special.find(c) == special.npos ? std::string{c} : std::string{'\\', c};
  }

  const JavaRegexOptions options_;
  JavaRegex out_;
  std::vector<size_t> text_starts_;  // Offsets in the pattern.
  bool any_case_ = false, has_dot_ = false, has_lines_ = false;
};
}  // namespace

StatusOr<JavaRegex> java_regex(std::string_view expression, const JavaRegexOptions& options) {
  RS_ASSIGN_OR_RETURN(whole, parse_regex(expression, options.unit));
  return JavaRegexWriter(options).write(whole);
}

std::string java_replacement_text(std::string_view text, bool follows_group) {
  std::string escaped;
  for (const char c : text) {
    if (c == '$' || c == '\\' || (follows_group && escaped.empty() && absl::ascii_isdigit(c))) escaped += '\\';
    escaped += c;
  }
  return escaped;
}
}  // namespace rs
