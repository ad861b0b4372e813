#include "format/table/irregular_lines.h"

#include <algorithm>
#include <bit>
#include <cstdint>

#include "base/check.h"
#include "format/text/byte_vector.h"
#include "format/text/kernels.h"
#include "format/text/scan.h"

namespace rs {
namespace {
using NarrowBytes = int8_t __attribute__((vector_size(16)));
using WideBytes = int8_t __attribute__((vector_size(32)));

// A rule judges each byte of `c` together with the byte before it, and marks the suspects in `hits`. Vectors are passed
// by reference because the calling convention for wide ones depends on the processor.
struct ConversionRule {
  int8_t backslash, apostrophe;  // Each is a carriage return if it is not wanted.
  template <class Bytes>
  [[gnu::always_inline]] void operator()(const Bytes& /*before*/, const Bytes& c, Bytes& hits) const {
    hits |= (c < 0) | (c == '\r') | (c == backslash) | (c == apostrophe);
  }
};

// As signed numbers, the bytes outside ASCII are less than a space, like the control characters.
struct GluedJsonRule {
  template <class Bytes>
  [[gnu::always_inline]] void operator()(const Bytes& before, const Bytes& c, Bytes& hits) const {
    constexpr int8_t kFold = '{' ^ ' ';  // A few other bytes match too, but not those that usually follow a brace.
    hits |= ((c < ' ') & ~(c == '\n')) | ((before == '}') & ((c | kFold) == '{'));
  }
};

struct JsonLineRule {
  template <class Bytes>
  [[gnu::always_inline]] void operator()(const Bytes& before, const Bytes& c, Bytes& hits) const {
    const Bytes closed = before == '}', opens = c == '{';
    hits |= ((c < ' ') ^ ((c == '\n') & closed)) | (closed & (opens | (c == ' ') | (c == ','))) |
            ((before == '\n') & ~opens);
  }
};

struct RewriteRule {
  int8_t separator, quote;
  int8_t new_separator;  // A quote if the separator stays.
  template <class Bytes>
  [[gnu::always_inline]] void operator()(const Bytes& before, const Bytes& c, Bytes& hits) const {
    const Bytes starts_line = before == '\n', ends_line = c == '\n', ends_cell = ends_line | (c == separator);
    const Bytes bad_start = (c == ' ') | (c == '=') | (c == '@') | (c == '+') | (c == '-') | (c == '\'');
    hits |= (c == '"') | (c == quote) | (c == new_separator) | ((c >= '\t') & (c <= '\r') & ~ends_cell) |
            ((starts_line | (before == separator)) & bad_start) | ((before == ' ') & ends_cell) |
            (starts_line & ends_line);
  }
};

// Applies the rule to the bytes from `at` on. The byte before them must be readable.
template <class Bytes, class Rule>
[[gnu::always_inline]] inline void apply_rule(const Rule& rule, const char* at, Bytes& hits) {
  Bytes before, c;
  std::memcpy(&before, at - 1, sizeof before);
  std::memcpy(&c, at, sizeof c);
  rule(before, c, hits);
}

template <class Bytes>
[[gnu::always_inline]] inline uint32_t bits_of_hits(const Bytes& hits) {
  ByteTests parts[sizeof(Bytes) / sizeof(ByteTests)];
  std::memcpy(parts, &hits, sizeof hits);
  return bits_of(parts[0] | parts[std::size(parts) - 1]);
}

// Returns the first suspect among the next 16 bytes, or npos. It reads nothing outside the text.
template <class Rule>
[[gnu::always_inline]] inline size_t find_nearby(std::string_view text, size_t at, const Rule& rule) {
  NarrowBytes hits = {};
  const size_t size = std::min(sizeof hits, text.size() - at);
  if (at > 0 && size == sizeof hits) {
    apply_rule(rule, text.data() + at, hits);
  } else {
    char copy[1 + sizeof hits] = {at > 0 ? text[at - 1] : '\n'};
    std::memcpy(copy + 1, text.data() + at, size);
    apply_rule(rule, copy + 1, hits);
  }
  const auto first = static_cast<size_t>(std::countr_zero(bits_of_hits(hits)));
  return first < size ? at + first : std::string_view::npos;
}

template <class Bytes, class Rule>
[[gnu::always_inline]] inline void find_lines_inline(std::string_view text, const Rule rule, LineViews* lines) {
  constexpr size_t kStep = 128;
  for (size_t at = 0; at < text.size();) {
    for (; at > 0 && at + kStep <= text.size(); at += kStep) {
      Bytes hits = {};
#pragma GCC unroll 8
      for (size_t i = 0; i < kStep; i += sizeof hits) apply_rule(rule, text.data() + at + i, hits);
      if (bits_of_hits(hits) != 0) break;
    }
    for (const size_t end = std::min(at + kStep, text.size()); at < end;) {
      const size_t hit = find_nearby(text, at, rule);
      at = hit == text.npos ? at + sizeof(NarrowBytes) : line_end(text, hit);
      if (hit == text.npos) continue;
      const size_t begin = line_begin(text, hit);
      lines->push_back(text.substr(begin, at - 1 - begin));
    }
  }
}

template <class Rule>
#ifdef __x86_64__
__attribute__((target("avx2")))
#endif
void find_lines_wide(std::string_view text, const Rule rule, LineViews* lines) {
  find_lines_inline<WideBytes>(text, rule, lines);
}

template <class Rule>
void find_lines_by(std::string_view text, const Rule rule, LineViews* lines) {
  RS_CHECK(text.empty() || text.back() == '\n', "a block consists of whole lines");
  lines->clear();
  if (avx2_kernels() != nullptr) return find_lines_wide(text, rule, lines);
  find_lines_inline<NarrowBytes>(text, rule, lines);
}

int8_t as_signed(char c) { return static_cast<int8_t>(c); }
}  // namespace

void find_lines_to_convert(std::string_view text, bool backslashes, LineViews* lines, bool apostrophes) {
  find_lines_by(text, ConversionRule{as_signed(backslashes ? '\\' : '\r'), as_signed(apostrophes ? '\'' : '\r')},
                lines);
}

void find_glued_json(std::string_view text, LineViews* lines) { find_lines_by(text, GluedJsonRule(), lines); }
void find_irregular_json(std::string_view text, LineViews* lines) { find_lines_by(text, JsonLineRule(), lines); }

size_t copyable_prefix(std::string_view row, CsvDialect dialect) {
  const RewriteRule rule{as_signed(dialect.separator), as_signed(dialect.quote), '"'};
  size_t hit = row.npos;
  for (size_t at = 0; at < row.size() && hit == row.npos; at += sizeof(NarrowBytes)) hit = find_nearby(row, at, rule);
  return row.substr(0, hit).rfind(dialect.separator) + 1;
}

void find_rows_to_rewrite(std::string_view text, CsvDialect dialect, char separator, LineViews* lines) {
  RS_CHECK(separator != '\n' && dialect.separator != '\n', "a line feed ends a row");
  const char new_separator = separator == dialect.separator ? '"' : separator;
  find_lines_by(text, RewriteRule{as_signed(dialect.separator), as_signed(dialect.quote), as_signed(new_separator)},
                lines);
}
}  // namespace rs
