#include "rows/formats/binary_cell.h"

#include <optional>

#include "format/json/json_null.h"
#include "format/text/short_copy.h"
#include "rows/formats/format.h"
#include "rows/value/short_number.h"
#include "rows/value/spelling.h"
#include "rows/vector/packed.h"

namespace rs::rows {
char* put_text_cell(int tag, std::string_view text, char* to) {
  *to = static_cast<char>(tag);
  return copy_short(text, put_cell_number(text.size(), to + 1));
}

char* put_string_cell(std::string_view content, char* to) {
  if (content.size() == std::string_view("2026-03-01").size())
    if (const std::optional<int64_t> day = day_of_date(content)) return put_word_cell(kDateCell, *day, to);
  if (content.size() > kShortStringBytes) return put_text_cell(kStringCell, content, to);
  *to = static_cast<char>(kShortStringCell + content.size());
  return copy_short(content, to + 1);
}

// Without an exponent, JSON has one spelling for each digits and scale, except for a negative zero.
char* put_token_cell(JsonSpan::Kind kind, std::string_view token, char* to) {
  using enum JsonSpan::Kind;
  constexpr size_t kLongestNumberBytes = 16;
  if (kind == kString) return put_string_cell(token.substr(1, token.size() - 2), to);
  if (kind <= kTrue) {
    const CellTag null = token == kJsonNull ? kJsonNullCell : kNullValueCell;
    *to = static_cast<char>(kind == kTrue ? kTrueCell : kind == kFalse ? kFalseCell : null);
    return to + 1;
  }
  if (Value number; kind <= kNumber && token.size() <= kLongestNumberBytes &&
                    parse_short_number(token, DecimalMark::kPlain, &number) && (number.integer != 0 || token[0] != '-'))
    return put_word_cell(kNumberCell + number.scale, number.integer, to);
  return put_text_cell(kTokenCell + static_cast<int>(kind), token, to);
}

Value value_of_cell(const BinaryCell& cell, Arena* arena) {
  if (cell.tag == kStringCell) return Value::of_text(cell.text);
  if (cell.tag >= kTokenCell)
    return read_json_token(static_cast<JsonSpan::Kind>(cell.tag - kTokenCell), cell.text, arena);
  if (cell.tag == kDateCell) return Value::of_text(arena->commit(spell_day(cell.word, arena->reserve(kSpellingBytes))));
  if (cell.tag == kTrueCell) return Value::of_boolean(true).spelled("true");
  if (cell.tag == kFalseCell) return Value::of_boolean(false).spelled("false");
  if (cell.tag > kDateCell) return cell.tag == kJsonNullCell ? Value().spelled(kJsonNull.substr(0, 0)) : Value();
  const int scale = cell.tag - kNumberCell;
  Value number;
  set_exact(cell.word, static_cast<size_t>(scale),
            arena->commit(spell_decimal(cell.word, scale, arena->reserve(kSpellingBytes))), &number);
  return number;
}
}  // namespace rs::rows
