#include "format/text/python_regex.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/text/regex.h"
#include "format/text/utf8_bytes.h"

namespace rs {
namespace {
constexpr uint32_t kCodePoints = 0x110000, kSurrogates = 0xd800, kSurrogatesEnd = 0xe000;

std::string all_characters() {
  std::string all(4 * kCodePoints, '\0');
  char* end = all.data();
  for (uint32_t code = 0; code < kCodePoints; ++code)
    if (code < kSurrogates || code >= kSurrogatesEnd) end = write_utf8(code, end);
  all.resize(end - all.data());
  return all;
}

// Returns the character of all_characters() to which the byte at `offset` belongs.
uint32_t character_at(size_t offset) {
  constexpr uint32_t kBlocks[][3] = {
      {0, 0x80, 1}, {0x80, 0x800, 2}, {0x800, kSurrogates, 3}, {kSurrogatesEnd, 0x10000, 3}};
  for (const auto& [first, end, bytes] : kBlocks) {
    if (offset < (end - first) * bytes) return first + static_cast<uint32_t>(offset) / bytes;
    offset -= (end - first) * bytes;
  }
  RS_CHECK(0x10000 + offset / 4 < kCodePoints, "the offset lies in the text");
  return 0x10000 + static_cast<uint32_t>(offset) / 4;
}

std::string regex_character(uint32_t code) {
  if (code > 0xffff) return absl::StrCat("\\U", absl::Hex(code, absl::kZeroPad8));
  if (code > 0xff) return absl::StrCat("\\u", absl::Hex(code, absl::kZeroPad4));
  if (code < ' ' || code > '~' || code == '"') return absl::StrCat("\\x", absl::Hex(code, absl::kZeroPad2));
  const auto c = static_cast<char>(code);
  return std::string_view("\\.^$*+?()[]{}|-&~").find(c) == std::string_view::npos ? std::string{c}
                                                                                  : std::string{'\\', c};
}

// Surrogates stand for bytes that are no UTF-8, so no class has them.
std::string listed_class(const Regex& runs) {
  static const std::string kAll = all_characters();
  std::string list;
  size_t count = 0;
  const auto add = [&](uint32_t first, uint32_t last) {
    if (first > last) return;
    list += regex_character(first);
    if (last > first) absl::StrAppend(&list, "-", regex_character(last));
    count += last - first + 1;
  };
  for (size_t begin = 0, end = 0; runs.find(kAll, end, &begin, &end);) {
    RS_CHECK(end > begin, "a class matches a character");
    add(character_at(begin), std::min(character_at(end - 1), kSurrogates - 1));
    add(std::max(character_at(begin), kSurrogatesEnd), character_at(end - 1));
  }
  return count == 1 ? list : absl::StrCat("[", count == 0 ? "^\\s\\S" : list, "]");
}

class RegexTranslator {
 public:
  explicit RegexTranslator(std::string_view expression) : rest_(expression) {}

  StatusOr<std::string> translate() {
    while (!rest_.empty()) RS_RETURN_IF_ERROR(step());
    return absl::StrCat("r\"", out_, "\"");
  }

 private:
  // Takes what `token` matches at the front; empty if it does not.
  std::string take(const Regex& token) {
    size_t begin = 0, end = 0;
    if (!token.find(rest_, 0, &begin, &end)) return "";
    RS_CHECK(begin == 0, "tokens are anchored");
    std::string taken(rest_.substr(0, end));
    rest_.remove_prefix(end);
    return taken;
  }

  Status step() {
    constexpr auto kFirst = Regex::Prefer::kFirst;
    static const Regex kRepeat(R"(\A(?:[*+?]|\{(?:0|[1-9]\d{0,3})(?:,(?:0|[1-9]\d{0,3})?)?\})\??)", kFirst);
    static const Regex kGroup(R"(\A\((?:\?P?<[^>]*>|\?[-imsU]*[:)])?)", kFirst);
    static const Regex kAtom(R"((?s)\A(?:\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|[^]])*\]|\\[pPx]\{[^}]*\}|\\[pP].|\\x..|)"
                             R"(\\[0-7]{1,3}|\\?.[\x80-\xbf]*))",
                             kFirst);
    const bool repeatable = std::exchange(repeatable_, false);
    if (const std::string repeat = take(kRepeat); !repeat.empty()) {
      out_ += repeat;
      return repeatable ? Ok() : absl::UnimplementedError("a repeated anchor or flag");
    }
    if (const std::string group = take(kGroup); !group.empty()) {
      open(group);
      return Ok();
    }
    return atom(take(kAtom));
  }

  // Of the flags only `i` matters: a line has no line feed, and greed does not decide whether there is a match.
  void open(const std::string& group) {
    if (!group.ends_with(')')) {
      any_case_.push_back(any_case_.back());
      out_ += "(?:";
    }
    const size_t flag = group.rfind('i');
    if (!group.ends_with('>') && flag != group.npos) any_case_.back() = flag < group.find('-');
  }

  Status atom(const std::string& text) {
    static const std::map<std::string, std::string> kSigns = {{"|", "|"},   {"^", "^"},   {"$", "$"},
                                                              {"\\A", "^"}, {"\\z", "$"}, {"\\b", "(?a:\\b)"}};
    RS_CHECK(!text.empty() && !any_case_.empty(), "each step takes a byte, within some group");
    if (text == "\\B" || text == "\\C" || text == "\\Q") return absl::UnimplementedError(text);
    repeatable_ = !kSigns.contains(text);
    if (!repeatable_) {
      out_ += kSigns.at(text);
    } else if (text == ")") {
      any_case_.pop_back();
      if (any_case_.empty()) return absl::UnimplementedError("an unmatched )");
      out_ += ')';
    } else if (text.size() == 1 && text != "." && !(any_case_.back() && absl::ascii_isalpha(text[0]))) {
      out_ += regex_character(static_cast<uint8_t>(text[0]));
    } else {
      const std::string runs = absl::StrCat(any_case_.back() ? "(?is:" : "(?s:", text, ")+");
      const Regex regex(runs, Regex::Prefer::kFirst, Regex::Unit::kCharacters);
      // In [+-[:alpha:]] the inner bracket ends a range, and names no class.
      if (!regex.ok() || text.find("-[:", 2) != text.npos) return absl::UnimplementedError(text);
      if (!classes_.contains(runs)) classes_[runs] = listed_class(regex);
      out_ += classes_[runs];
    }
    return Ok();
  }

  std::string_view rest_;
  std::string out_;
  std::vector<bool> any_case_ = {false};  // For the whole expression and each open group.
  std::map<std::string, std::string> classes_;
  bool repeatable_ = false;
};
}  // namespace

StatusOr<std::string> python_regex(std::string_view expression) { return RegexTranslator(expression).translate(); }
}  // namespace rs
