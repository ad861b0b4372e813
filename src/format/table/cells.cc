#include "format/table/cells.h"

#include <algorithm>
#include <bit>

#include "base/check.h"
#include "format/table/marks.h"
#include "format/text/byte_vector.h"
#include "format/text/utf8_bytes.h"

namespace rs {
namespace {
// Bytes 0x80 to 0x9f of Windows-1252; all others are their own code points.
constexpr std::u16string_view kWindowsLetters = u"€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ";
static_assert(kWindowsLetters.size() == 32);

constexpr uint64_t kEachByte = 0x0101010101010101;
static_assert(std::endian::native == std::endian::little);

// Sets the top bit of each byte of `word` that equals `c`, and no other bit.
uint64_t bytes_equal(uint64_t word, char c) {
  constexpr uint64_t kLowBits = 0x7f * kEachByte;
  word ^= static_cast<uint8_t>(c) * kEachByte;
  return ~(((word & kLowBits) + kLowBits) | word | kLowBits);
}

bool has_quote_or_break(std::string_view value) {
  if (value.size() < 16)
    return std::ranges::any_of(value, [](char c) { return c == '"' || c == '\r' || c == kCellBreak; });
  ByteTests found = {};
  for (size_t at = 0; at < value.size(); at += 16) {
    const ByteVector bytes = load_bytes(value.data() + std::min(at, value.size() - 16));
    found |= (bytes == '"') | (bytes == '\r') | (bytes == kCellBreak);
  }
  return bits_of(found) != 0;
}

void put_quoted(std::string_view value, char quote, std::string* out) {
  RS_CHECK(quote != '\0', "the dialect has quotes");
  *out += quote;
  for (size_t at = value.find(quote); at != value.npos; at = value.find(quote)) {
    out->append(value.substr(0, at + 1)).push_back(quote);
    value.remove_prefix(at + 1);
  }
  out->append(value).push_back(quote);
}
}  // namespace

bool CellReader::quoted(const char* begin, std::string* scratch, std::string_view* value) {
  const char quote = dialect_.quote;
  const std::string_view rest(begin, end_);
  const char* at = begin + std::min(rest.find(quote), rest.size());
  *value = {begin, at};
  for (bool first = true; end_ - at >= 2 && at[1] == quote; first = false) {  // A doubled quote stands for one.
    if (first) scratch->assign(*value);
    begin = at + 1;
    at = std::find(at + 2, end_, quote);
    *value = scratch->append(begin, at);
  }
  const bool closed = at != end_;
  at += closed;
  while (at != end_ && *at == ' ') ++at;
  broken_ = !closed || (at != end_ && *at != dialect_.separator);
  more_ = !broken_ && at != end_;
  at_ = at + more_;
  return !broken_;
}

// Counts separators eight bytes at a time. Cells with a quote, and the last few bytes, are left to next().
size_t CellReader::skip(size_t cells, std::string* scratch) {
  size_t left = cells;
  for (std::string_view cell; left > 0 && more_; left -= next(scratch, &cell)) {
    const char* begin = at_;  // Of the cell that is open.
    uint64_t word = 0, quotes = 0;
    for (const char* at = at_; end_ - at >= 8 && quotes == 0; at += 8) {
      std::memcpy(&word, at, 8);
      quotes = bytes_equal(word, dialect_.quote);
      uint64_t ends = bytes_equal(word, dialect_.separator) & (quotes - 1) & ~quotes;  // Before the first quote.
      const size_t count = (ends >> 7) * kEachByte >> 56;
      if (count >= left) {
        while (--left > 0) ends &= ends - 1;
        at_ = at + std::countr_zero(ends) / 8 + 1;
        return cells;
      }
      left -= count;
      begin = ends == 0 ? begin : at + std::bit_width(ends) / 8;
    }
    at_ = begin;
  }
  return cells - left;
}

std::vector<std::string> split_cells(std::string_view row, CsvDialect dialect) {
  std::vector<std::string> cells;
  CellReader reader(row, dialect);
  std::string scratch;
  for (std::string_view cell; reader.next(&scratch, &cell);) cells.emplace_back(cell);
  if (reader.broken()) cells.clear();
  return cells;
}

bool needs_quotes(std::string_view value, CsvDialect dialect) {
  if (value.empty() || dialect.quote == '\0') return false;
  return value.front() == dialect.quote || value.front() == ' ' || value.back() == ' ' ||
         value.find(dialect.separator) != value.npos;
}

void put_cell(std::string_view value, CsvDialect dialect, std::string* out) {
  if (needs_quotes(value, dialect)) return put_quoted(value, dialect.quote, out);
  *out += value;
}

void put_file_cell(std::string_view value, char separator, bool guard, std::string* out) {
  if (guard && is_formula(value)) return put_file_cell(std::string("'").append(value), separator, false, out);
  if (has_quote_or_break(value)) return put_quoted(value, '"', out);
  put_cell(value, {separator}, out);
}

void put_without_escapes(std::string_view row, CsvDialect dialect, std::string* out) {
  const auto is_quote = [&](size_t at) { return at < row.size() && row[at] == dialect.quote && row[at] != '\0'; };
  const auto is_escape = [&](size_t at) {
    return row[at] == '\\' && at + 1 < row.size() &&
           (is_quote(at + 1) || row[at + 1] == '\\' || row[at + 1] == dialect.separator);
  };
  std::string cell;
  for (size_t at = 0;; ++at) {
    at = std::min(row.find_first_not_of(' ', at), row.size());
    const bool quoted = is_quote(at);
    cell.clear();
    for (at += quoted ? 1 : 0; at < row.size(); cell += row[at++]) {
      if (is_escape(at) || (quoted && is_quote(at) && is_quote(at + 1))) {
        ++at;
      } else if (quoted ? is_quote(at) : row[at] == dialect.separator) {
        break;
      }
    }
    const bool closed = !quoted || at < row.size();
    if (quoted) at = std::min(row.find_first_not_of(' ', at + 1), row.size());
    if (!closed || (at < row.size() && row[at] != dialect.separator)) {
      // The cell is left open, so that no later reader takes the row for a sound one.
      put_quoted(cell.append(row.substr(at)), dialect.quote, out);
      out->pop_back();
      return;
    }
    put_cell(quoted ? std::string_view(cell) : without_spaces(cell), dialect, out);
    if (at == row.size()) break;
    *out += dialect.separator;
  }
}

std::string separator_name(char separator) {
  constexpr std::string_view kSeparators = ",;\t|:";
  constexpr const char* kNames[] = {"comma", "semicolon", "tab", "pipe", "colon"};
  const size_t index = kSeparators.find(separator);
  RS_CHECK(index != kSeparators.npos, "each separator has a name");
  return kNames[index];
}

void put_as_utf8(std::string_view row, Encoding encoding, std::string* out) {
  if (encoding == Encoding::kUtf8 || (encoding == Encoding::kAuto && is_utf8(row))) {
    *out += row;
    return;
  }
  for (const char c : row) {
    const auto byte = static_cast<uint8_t>(c);
    char bytes[4];
    out->append(bytes, write_utf8(byte >= 0x80 && byte < 0xa0 ? kWindowsLetters[byte - 0x80] : byte, bytes));
  }
}
}  // namespace rs
