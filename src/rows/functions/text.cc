// Functions of text. Positions and lengths count characters, from 1.
#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/ascii.h"
#include "format/text/utf8_bytes.h"
#include "rows/functions/entries.h"
#include "rows/functions/groups.h"
#include "rows/functions/letter_case.h"
#include "rows/functions/row_kernel.h"
#include "rows/value/characters.h"

namespace rs::rows {
namespace {
constexpr int64_t kFarPosition = int64_t{1} << 40;  // Beyond any text, and small enough to add to.

int64_t position_at(Operands& in, size_t i) { return std::clamp(in.integer(i), -kFarPosition, kFarPosition); }

// The characters from `begin` up to `end`, counted from 0. Either may lie outside the text.
Value slice_of(std::string_view text, int64_t begin, int64_t end) {
  begin = std::max<int64_t>(begin, 0);
  if (end <= begin) return Value::of_text("");
  text.remove_prefix(bytes_of_characters(text, static_cast<size_t>(begin)));
  return Value::of_text(text.substr(0, bytes_of_characters(text, static_cast<size_t>(end - begin))));
}

int64_t length_of(std::string_view text) { return static_cast<int64_t>(count_characters(text)); }

Value substring_of(Operands& in) {
  const int64_t start = position_at(in, 1), length = in.size() > 2 ? position_at(in, 2) : 2 * kFarPosition;
  const int64_t at = start < 0 ? length_of(in.text(0)) + start : start - 1;
  return length < 0 ? slice_of(in.text(0), at + length, at) : slice_of(in.text(0), at, at + length);
}

Value left_part(Operands& in) {
  const int64_t count = position_at(in, 1);
  return slice_of(in.text(0), 0, count < 0 ? length_of(in.text(0)) + count : count);
}

Value right_part(Operands& in) {
  const int64_t count = position_at(in, 1);
  return slice_of(in.text(0), count < 0 ? -count : length_of(in.text(0)) - count, 2 * kFarPosition);
}

template <bool kUpper>
Value change_case(Operands& in) {
  put_in_case(in.text(0), kUpper, &in.empty_buffer());
  return in.buffered();
}

template <bool kLeft, bool kRight>
Value trim_ends(Operands& in) {
  // These are Unicode's space separators. A tab is not among them.
  constexpr std::string_view kSpaces =
      " \u00a0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u202f\u205f\u3000";
  const std::string_view unwanted = in.size() > 1 ? in.text(1) : kSpaces;
  const auto is_unwanted = [&](std::string_view character) {
    const bool is_stray_byte = character.size() == 1 && (character[0] & 0x80) != 0;
    return !is_stray_byte && unwanted.find(character) != unwanted.npos;
  };
  std::string_view text = in.text(0);
  while (kLeft && !text.empty() && is_unwanted(first_character(text))) text.remove_prefix(first_character(text).size());
  while (kRight && !text.empty()) {
    size_t start = text.size() - 1;
    while (start > 0 && text.size() - start < 4 && continues_character(text[start])) --start;
    if (valid_character_bytes(text.substr(start)) != text.size() - start || !is_unwanted(text.substr(start))) break;
    text = text.substr(0, start);
  }
  return Value::of_text(text);
}

// Calls `visit` for each part until it returns false. An empty separator splits the text into characters.
template <class Visit>
void for_each_part(std::string_view text, std::string_view separator, Visit visit) {
  for (;;) {
    size_t end = find_part(text, separator);
    if (separator.empty())
      end = text.empty() || first_character(text) == text ? text.npos : first_character(text).size();
    if (!visit(text.substr(0, end)) || end == text.npos) return;
    text.remove_prefix(end + separator.size());
  }
}

Value replace_all(Operands& in) {
  if (in.text(1).empty() || find_part(in.text(0), in.text(1)) == std::string_view::npos) return in[0];
  std::string& out = in.empty_buffer();
  bool first = true;
  for_each_part(in.text(0), in.text(1), [&](std::string_view part) {
    if (!std::exchange(first, false)) out += in.text(2);
    return !in.is_too_long(out.append(part).size());
  });
  return in.buffered();
}

Value nth_part(Operands& in) {
  int64_t wanted = position_at(in, 2);
  if (wanted < 0) {
    ++wanted;
    for_each_part(in.text(0), in.text(1), [&](std::string_view) { return ++wanted < kFarPosition; });
  }
  std::string_view found;
  for_each_part(in.text(0), in.text(1), [&](std::string_view part) {
    if (wanted == 1) found = part;
    return --wanted > 0;
  });
  return Value::of_text(found);
}

Value split_into_list(Operands& in) {
  std::string& out = in.empty_buffer();
  for_each_part(in.text(0), in.text(1), [&](std::string_view part) {
    out += out.empty() ? '[' : ',';
    put_json_string(part, &out);
    return !in.is_too_long(out.size());
  });
  out += ']';
  return in.buffered(Type::kJson);
}

Value test_prefix(Operands& in) { return Value::of_boolean(in.text(0).starts_with(in.text(1))); }
Value test_suffix(Operands& in) { return Value::of_boolean(in.text(0).ends_with(in.text(1))); }
Value count_bytes(Operands& in) { return Value::of_integer(in[0].size); }

Value position_of(Operands& in) {
  const size_t at = find_part(in.text(0), in.text(1));
  return Value::of_integer(at == std::string_view::npos ? 0 : length_of(in.text(0).substr(0, at)) + 1);
}

// With kSeparated, the first argument goes between the others.
template <bool kSeparated>
Value concatenate(Operands& in) {
  std::string& out = in.empty_buffer();
  bool first = true;
  for (size_t i = kSeparated ? 1 : 0; i < in.size() && !in.is_too_long(out.size()); ++i) {
    if (is_absent(in[i])) continue;
    if (kSeparated && !std::exchange(first, false)) out += in.text(0);
    out += to_text(in[i], in.arena());
  }
  return in.buffered();
}

template <bool kLeft>
Value pad_to_length(Operands& in) {
  const std::string_view text = in.text(0), fill = in.size() > 2 ? in.text(2) : " ";
  const int64_t lacking = position_at(in, 1) - length_of(text);
  if (lacking <= 0) return slice_of(text, 0, position_at(in, 1));
  if (fill.empty()) return in.refuse(2, {"has no characters to pad with", {}});
  if (in.is_too_long(text.size() + static_cast<size_t>(lacking))) return in.refuse_length();
  const int64_t fill_length = length_of(fill);
  RS_CHECK(fill_length > 0, "every byte belongs to a character");
  std::string& out = in.empty_buffer();
  if (!kLeft) out += text;
  for (int64_t i = 0; i < lacking / fill_length; ++i) out += fill;
  out += slice_of(fill, 0, lacking % fill_length).text();
  if (kLeft) out += text;
  return in.buffered();
}

Value reverse_characters(Operands& in) {
  std::string_view text = in.text(0);
  char* const end = in.arena()->reserve(text.size()) + text.size();
  for (char* to = end; !text.empty();) {
    const std::string_view character = first_character(text);
    to -= character.size();
    std::ranges::copy(character, to);
    text.remove_prefix(character.size());
  }
  return Value::of_text(in.arena()->commit(end));
}

Value character_of_code(Operands& in) {
  const int64_t code = in.integer(0);
  if (code < 0 || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff))
    return in.refuse(0, {"is not a Unicode code point", {}});
  return Value::of_text(in.arena()->commit(write_utf8(static_cast<char32_t>(code), in.arena()->reserve(4))));
}

Value repeat_text(Operands& in) {
  const auto count = static_cast<size_t>(in.text(0).empty() ? 0 : std::clamp<int64_t>(in.integer(1), 0, INT32_MAX));
  if (in.is_too_long(count * in.text(0).size())) return in.refuse_length();
  std::string& out = in.empty_buffer();
  for (size_t i = 0; i < count; ++i) out += in.text(0);
  return in.buffered();
}

Value decode_url(Operands& in) {
  const std::string_view text = in.text(0);
  const auto is_hex = [&](size_t at) {
    return at < text.size() && absl::ascii_isxdigit(static_cast<unsigned char>(text[at]));
  };
  const auto hex = [&](size_t at) { return text[at] <= '9' ? text[at] - '0' : (text[at] | 32) - 'a' + 10; };
  std::string& out = in.empty_buffer();
  for (size_t at = 0; at < text.size(); ++at) {
    const bool escaped = text[at] == '%' && is_hex(at + 1) && is_hex(at + 2);
    out += escaped ? static_cast<char>(hex(at + 1) << 4 | hex(at + 2)) : text[at];
    if (escaped) at += 2;
  }
  return in.buffered();
}

Value encode_url(Operands& in) {
  constexpr std::string_view kHex = "0123456789ABCDEF", kUnreserved = "-._~";
  std::string& out = in.empty_buffer();
  for (const char c : in.text(0)) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isalnum(byte) || kUnreserved.find(c) != kUnreserved.npos)
      out += c;
    else
      out.append({'%', kHex[byte >> 4], kHex[byte & 15]});
  }
  return in.buffered();
}

// Turns a value into part of a directory name (connectors/partitioned/partitioning.h).
// Only the plans of release 0.3.0 call this. It gives null, the empty text and the text "null" the same name.
Value partition_name(Operands& in) {
  constexpr std::string_view kHex = "0123456789ABCDEF";
  constexpr size_t kMaxNameBytes = 200;
  const std::string_view text = in[0].is_null() ? "" : to_text(in[0], in.arena());
  if (text.empty()) return Value::of_text("null");
  std::string& out = in.empty_buffer();
  for (const char c : text.substr(0, kMaxNameBytes + 1)) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isalnum(byte) || byte >= 0x80 || c == '-' || c == '_' || (c == '.' && !out.empty()))
      out += c;
    else
      out.append({'%', kHex[byte >> 4], kHex[byte & 15]});
  }
  if (out.size() <= kMaxNameBytes) return in.buffered();
  return in.refuse(0, {"is too long for the name of a directory", "shorten it, as in: set name = left(name, 50)"},
                   ErrorId::kPartitionName);
}

// An absent field is null. The others are cells, so that they are numbers or times wherever they read as such.
Value field_of_line(Operands& in) {
  std::string_view line = in.text(0), field;
  if (line.ends_with('\r')) line.remove_suffix(1);
  const int64_t number = std::clamp<int64_t>(in.integer(1), -INT32_MAX, INT32_MAX);
  if (number == 0) field = line;
  // As in awk, a line feed within a record of several lines also ends a field.
  const auto is_blank = [](char c) { return c == ' ' || c == '\t' || c == '\n'; };
  const auto nth_field = [&](auto at, auto end) {
    auto begin = at;
    for (int64_t left = std::abs(number); left > 0; --left) {
      begin = std::find_if_not(at, end, is_blank);
      at = std::find_if(begin, end, is_blank);
      if (begin == end) break;
    }
    return std::pair(begin, at);
  };
  if (number > 0) {
    const auto [begin, end] = nth_field(line.begin(), line.end());
    field = {begin, end};
  } else if (number < 0) {
    const auto [last, before] = nth_field(line.rbegin(), line.rend());
    field = {before.base(), last.base()};
  }
  return field.empty() ? Value() : Value::of_cell(field);
}

constexpr Function kTextFunctions[] = {
    {"||", 2, 2, {}, Type::kText, by_row<concatenate<false>, Need::kText>},
    {"field",
     2,
     2,
     {Topic::kLines, "field(n)", "integer -> any", "the nth field of the line, as in awk; -1 is the last",
      "(FROM 'file:access.log | limit 1 | select status = field(9)')"},
     {},
     by_row<field_of_line, Need::kText, Need::kInteger>},
    original({Topic::kText, "lower(text)", "text -> text", "the text in lower case", "lower('Oslo')"},
             by_row<change_case<false>, Need::kText>),
    original({Topic::kText, "upper(text)", "text -> text", "the text in upper case", "upper('Oslo')"},
             by_row<change_case<true>, Need::kText>),
    {"lcase", 1, 1, {}, Type::kText, by_row<change_case<false>, Need::kText>},
    {"ucase", 1, 1, {}, Type::kText, by_row<change_case<true>, Need::kText>},
    original(
        {Topic::kText, "strlen(text)", "text -> bigint", "the number of bytes", "strlen('K\u00f6ln')", "octet_length"},
        by_row<count_bytes, Need::kText>),
    original({Topic::kText, "trim(text[, characters])", "text[, text] -> text",
              "removes spaces or these characters from both ends", "trim('--a--', '-')", "btrim"},
             by_row<trim_ends<true, true>, Need::kText>),
    original({Topic::kText, "ltrim(text[, characters])", "text[, text] -> text", "removes them from the start",
              "ltrim('007', '0')"},
             by_row<trim_ends<true, false>, Need::kText>),
    original({Topic::kText, "rtrim(text[, characters])", "text[, text] -> text", "removes them from the end",
              "rtrim('1.500', '0')"},
             by_row<trim_ends<false, true>, Need::kText>),
    original({Topic::kText, "substring(text, start[, n])", "text, integer[, integer] -> text",
              "n characters from the start, which counts from 1", "substring('umbrella', 3, 4)"},
             by_row<substring_of, Need::kText, Need::kInteger>),
    {"substr", 2, 3, {}, Type::kText, by_row<substring_of, Need::kText, Need::kInteger>},
    original({Topic::kText, "left(text, n)", "text, integer -> text", "the first n characters, or all but the last -n",
              "left('umbrella', 3)"},
             by_row<left_part, Need::kText, Need::kInteger>),
    original({Topic::kText, "right(text, n)", "text, integer -> text", "the last n characters, or all but the first -n",
              "right('umbrella', 4)"},
             by_row<right_part, Need::kText, Need::kInteger>),
    original({Topic::kText, "replace(text, old, new)", "text, text, text -> text", "replaces every occurrence",
              "replace('a-b-c', '-', '/')"},
             by_row<replace_all, Need::kText>),
    original({Topic::kText, "split_part(text, separator, n)", "text, text, integer -> text",
              "the nth part; -1 is the last", "split_part('a,b,c', ',', -1)"},
             by_row<nth_part, Need::kText, Need::kText, Need::kInteger>),
    original({Topic::kText, "string_split(text, separator)", "text, text -> list(text)", "an array of the parts",
              "string_split('a,b', ',')", "string_to_array"},
             by_row<split_into_list, Need::kText>, Type::kJson),
    {"split", 2, 2, {.types = "text, text -> list(text)"}, Type::kJson, by_row<split_into_list, Need::kText>},
    {"str_split", 2, 2, {.types = "text, text -> list(text)"}, Type::kJson, by_row<split_into_list, Need::kText>},
    original({Topic::kText, "starts_with(text, part)", "text, text -> boolean", "true if the text starts with the part",
              "starts_with('/cart', '/')"},
             by_row<test_prefix, Need::kText>),
    original({Topic::kText, "ends_with(text, part)", "text, text -> boolean", "true if the text ends with the part",
              "ends_with('a.csv', '.csv')"},
             by_row<test_suffix, Need::kText>),
    {"prefix", 2, 2, {}, Type::kBoolean, by_row<test_prefix, Need::kText>},
    {"suffix", 2, 2, {}, Type::kBoolean, by_row<test_suffix, Need::kText>},
    original({Topic::kText, "strpos(text, part)", "text, text -> bigint", "the position of the part, or 0",
              "strpos('raincoat', 'coat')"},
             by_row<position_of, Need::kText>),
    {"instr", 2, 2, {}, Type::kInteger, by_row<position_of, Need::kText>},
    original({Topic::kText, "concat(a, ...)", "any, ... -> text", "joins values as text, skipping nulls",
              "concat('a', NULL, 1)"},
             by_row<concatenate<false>, Need::kNullable>),
    original({Topic::kText, "concat_ws(separator, a, ...)", "text, any, ... -> text", "the same, with a separator",
              "concat_ws('-', 'a', 'b')"},
             by_row<concatenate<true>, Need::kText, Need::kNullable>),
    original({Topic::kText, "lpad(text, n, fill)", "text, integer[, text] -> text",
              "pads on the left, or cuts, to n characters", "lpad('7', 3, '0')"},
             by_row<pad_to_length<true>, Need::kText, Need::kInteger, Need::kText>),
    original({Topic::kText, "rpad(text, n, fill)", "text, integer[, text] -> text",
              "pads on the right, or cuts, to n characters", "rpad('7', 3, '.')"},
             by_row<pad_to_length<false>, Need::kText, Need::kInteger, Need::kText>),
    original({Topic::kText, "reverse(text)", "text -> text", "the characters in reverse order", "reverse('rain')"},
             by_row<reverse_characters, Need::kText>),
    original({Topic::kText, "repeat(text, n)", "text, integer -> text", "the text n times", "repeat('ab', 2)"},
             by_row<repeat_text, Need::kText, Need::kInteger>),
    original({Topic::kText, "chr(code)", "integer -> text", "the character with this code point", "chr(65)"},
             by_row<character_of_code, Need::kInteger>),
    original({Topic::kText, "url_decode(text)", "text -> text", "decodes escapes such as %20", "url_decode('a%20b')"},
             by_row<decode_url, Need::kText>),
    original(
        {Topic::kText, "url_encode(text)", "text -> text", "escapes the text for use in a URL", "url_encode('a b')"},
        by_row<encode_url, Need::kText>),
    {"partition_name", 1, 1, {}, Type::kText, by_row<partition_name, Need::kNullable>},
};
}  // namespace

size_t find_part(std::string_view text, std::string_view part) {
  if (part.size() <= 32) return text.find(part);
  const void* const found = memmem(text.data(), text.size(), part.data(), part.size());
  return found != nullptr ? static_cast<size_t>(static_cast<const char*>(found) - text.data()) : text.npos;
}

std::span<const Function> text_functions() { return kTextFunctions; }
}  // namespace rs::rows
