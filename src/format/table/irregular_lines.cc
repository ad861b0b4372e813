#include "format/table/irregular_lines.h"

#include <algorithm>
#include <cstdint>

#include "base/check.h"
#include "format/text/kernels.h"
#include "format/text/scan.h"

namespace rs {
namespace {
// A rule judges a byte and the one before it. Rules have no branches, so that the compiler vectorizes their loop.
constexpr uint8_t flag(bool condition) { return condition ? 1 : 0; }

struct ConversionRule {
  char also = '\r';
  [[gnu::always_inline]] uint8_t operator()(char /*before*/, char c) const {
    return flag(static_cast<int8_t>(c) < 0) | flag(c == '\r') | flag(c == also);
  }
};

struct JsonLineRule {
  [[gnu::always_inline]] uint8_t operator()(char before, char c) const {
    const uint8_t closed = flag(before == '}'), ends = flag(c == '\n'), opens = flag(c == '{');
    const uint8_t unusual = flag(static_cast<int8_t>(c) < ' ');  // A line feed, another control byte, or not ASCII.
    return (unusual ^ (ends & closed)) | (closed & (opens | flag(c == ' '))) | (flag(before == '\n') & (opens ^ 1));
  }
};

struct RewriteRule {
  char separator, quote;
  char new_separator;  // A quote if the separator stays.
  [[gnu::always_inline]] uint8_t operator()(char before, char c) const {
    const uint8_t starts_line = flag(before == '\n'), ends_line = flag(c == '\n'), separates = flag(c == separator);
    const uint8_t needs_quotes =
        flag(c == '"') | flag(c == quote) | flag(c == new_separator) | flag(c == '\r') | flag(c == kCellBreak);
    const uint8_t bad_start = flag(c == ' ') | flag(c == '=') | flag(c == '@') | flag(c == '+') | flag(c == '-') |
                              (flag(c == '\t') & (separates ^ 1));
    return needs_quotes | ((starts_line | flag(before == separator)) & bad_start) |
           (flag(before == ' ') & (separates | ends_line)) | (starts_line & ends_line);
  }
};

template <class Rule>
[[gnu::always_inline]] inline void find_lines_inline(std::string_view text, const Rule rule, LineViews* lines) {
  constexpr size_t kBlock = 4096, kStep = 64;
  uint8_t flags[kBlock];
  size_t next = 0;  // The end of the last line that was reported.
  const auto report = [&](size_t at) {
    const size_t begin = line_begin(text, at);
    next = line_end(text, at);
    lines->push_back(text.substr(begin, next - 1 - begin));
  };
  if (rule('\n', text[0]) != 0) report(0);
  for (size_t block = 1; block < text.size(); block = std::max(block + kBlock, next)) {
    const size_t size = std::min(kBlock, text.size() - block);
    const char* const before = text.data() + block - 1;
    size_t done = 0;
    for (; done + kStep <= size; done += kStep) {
      for (size_t i = 0; i < kStep; ++i) flags[done + i] = rule(before[done + i], before[done + i + 1]);
    }
    for (; done < size; ++done) flags[done] = rule(before[done], before[done + 1]);
    for (size_t at = std::max(block, next) - block; at < size; at = next - block) {
      const void* const hit = std::memchr(flags + at, 1, size - at);
      if (hit == nullptr) break;
      report(block + static_cast<size_t>(static_cast<const uint8_t*>(hit) - flags));
    }
  }
}

template <class Rule>
#ifdef __x86_64__
__attribute__((target("avx2")))
#endif
void find_lines_wide(std::string_view text, const Rule rule, LineViews* lines) {
  find_lines_inline(text, rule, lines);
}

template <class Rule>
void find_lines_by(std::string_view text, const Rule rule, LineViews* lines) {
  RS_CHECK(text.empty() || text.back() == '\n', "a block consists of whole lines");
  lines->clear();
  if (text.empty()) return;
  if (avx2_kernels() != nullptr) return find_lines_wide(text, rule, lines);
  find_lines_inline(text, rule, lines);
}
}  // namespace

void find_lines_to_convert(std::string_view text, bool backslashes, LineViews* lines) {
  find_lines_by(text, ConversionRule{backslashes ? '\\' : '\r'}, lines);
}

void find_irregular_json(std::string_view text, LineViews* lines) { find_lines_by(text, JsonLineRule(), lines); }

void find_rows_to_rewrite(std::string_view text, CsvDialect dialect, char separator, LineViews* lines) {
  RS_CHECK(separator != '\n' && dialect.separator != '\n', "a line feed ends a row");
  find_lines_by(text, RewriteRule{dialect.separator, dialect.quote, separator == dialect.separator ? '"' : separator},
                lines);
}
}  // namespace rs
