// The functions that the planner puts before a sink. They name the directories of a partitioned output
// (docs/guides/partitions.md), and give a CSV output one decimal mark.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"
#include "rows/value/characters.h"
#include "rows/value/numbers.h"

namespace rs::rows {
namespace {
// Returns the length of the character with which `text` starts, or 0 if its first byte must be escaped.
size_t plain_name_bytes(std::string_view text) {
  const auto byte = static_cast<unsigned char>(text[0]);
  if (byte < 0x80) return absl::ascii_isalnum(byte) || byte == '-' || byte == '_' || byte == '.' ? 1 : 0;
  const size_t size = valid_character_bytes(text);
  const bool is_control = size == 2 && byte == 0xc2 && static_cast<unsigned char>(text[1]) < 0xa0;
  return is_control ? 0 : size;
}

// Different values get different names. The second argument has further bytes to escape: the separator between two
// values in one name. Readers skip a name that starts with a dot or an underscore, so neither comes first.
Value partition_part(Operands& in) {
  constexpr std::string_view kHex = "0123456789ABCDEF";
  constexpr size_t kMaxPartBytes = 200;
  if (is_absent(in[0])) return Value::of_text("null");
  const std::string_view text = to_text(in[0], in.arena()), separators = in.text(1);
  if (text.empty()) return Value::of_text("%empty");
  std::string& out = in.empty_buffer();
  for (size_t at = 0; at < text.size() && out.size() <= kMaxPartBytes;) {
    const char c = text[at];
    const bool is_reserved = separators.find(c) != text.npos || (at == 0 && (c == '.' || c == '_' || text == "null"));
    if (const size_t size = is_reserved ? 0 : plain_name_bytes(text.substr(at)); size > 0) {
      out.append(text, at, size);
      at += size;
    } else {
      const auto byte = static_cast<unsigned char>(text[at++]);
      out.append({'%', kHex[byte >> 4], kHex[byte & 15]});
    }
  }
  if (out.size() <= kMaxPartBytes) return in.buffered();
  return in.refuse(0, {"is too long for the name of a directory", "shorten it, as in: set name = left(name, 50)"},
                   ErrorId::kPartitionName);
}

// Returns the path unless it has more bytes than the second argument, or a directory's name is too long.
Value partition_path(Operands& in) {
  constexpr size_t kMaxDirectoryBytes = 255;
  const std::string_view path = in.text(0);
  const auto too_long = [&in](const char* what, auto limit) {
    return in.refuse(0, {absl::StrCat(what, " of more than ", limit, " bytes"), "partition by shorter values"},
                     ErrorId::kPartitionName);
  };
  if (std::ssize(path) > in.integer(1)) return too_long("is a path", in.integer(1));
  for (std::string_view rest = path; rest.size() > kMaxDirectoryBytes; rest.remove_prefix(rest.find('/') + 1))
    if (rest.find('/') > kMaxDirectoryBytes) return too_long("has a name", kMaxDirectoryBytes);
  return in[0];
}

// An address such as 192.168.100.200 is never taken for a number with separators of thousands.
bool has_other_mark(const Value& value, char mark) {
  const std::string_view text = value.text();
  const size_t last = text.find_last_of(".,");
  if (last == text.npos || (text[last] == '.' && std::ranges::count(text, '.') == 3)) return false;
  if (value.mark == DecimalMark::kComma || value.mark == DecimalMark::kPoint)
    return (value.mark == DecimalMark::kComma) != (mark == ',');
  return text[last] != mark && text.find(text[last]) == last;
}

// Spells a number, or a cell that holds one, with the second argument as its decimal mark.
Value with_decimal_mark(Operands& in) {
  const char mark = in.text(1) == "," ? ',' : '.';
  Value number = in[0];
  if (!number.is_number() && number.type != Type::kCell) return in[0];
  if (number.data != nullptr &&
      (!has_other_mark(in[0], mark) ||
       parse_number(Value::of_cell(in[0].text(), in[0].mark), &number) != aggregate::NumberFault::kNone))
    return in[0];
  std::string& text = in.empty_buffer();
  text = to_text(without_spelling(number), in.arena());
  std::ranges::replace(text, '.', mark);
  return in.buffered();
}

constexpr Function kPartitionFunctions[] = {
    {"partition_part", 2, 2, {}, Type::kText, by_row<partition_part, Need::kNullable, Need::kText>},
    {"partition_path", 2, 2, {}, Type::kText, by_row<partition_path, Need::kText, Need::kInteger>},
    {"with_decimal_mark", 2, 2, {}, {}, by_row<with_decimal_mark, Need::kNullable, Need::kText>},
};
}  // namespace

std::span<const Function> partition_functions() { return kPartitionFunctions; }
}  // namespace rs::rows
