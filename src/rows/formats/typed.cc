// Reads and writes the lines in which rows travel between tasks: values of put_typed(), separated by tabs.
#include "rows/value/typed.h"

#include <bit>

#include "base/error.h"
#include "format/text/byte_vector.h"
#include "format/text/field.h"
#include "rows/formats/parse_step.h"

namespace rs::rows {
namespace {
// Reads the two most common forms, a text without escapes and a short integer, as read_typed() would.
[[gnu::always_inline]] inline bool read_common_cell(std::string_view cell, bool has_escapes, Value* value) {
  if (cell.size() < 3) return false;
  const std::string_view payload(cell.data() + 2, cell.size() - 2);
  if (cell[0] == 's' && cell[1] == ':' && !has_escapes) {
    *value = Value::of_text(payload);
    return true;
  }
  if (cell[0] != 'i' || (cell[1] != '=' && cell[1] != ':') || payload.size() > 18) return false;
  int64_t integer = 0;
  for (const char digit : payload) {
    if (digit < '0' || digit > '9') return false;
    integer = integer * 10 + (digit - '0');
  }
  *value = cell[1] == '=' ? Value::of_integer(integer).spelled(payload) : Value::of_integer(integer);
  return true;
}

class TypedFormat {
 public:
  explicit TypedFormat(const Parse& parse) : parse_(parse) {}

  bool read(std::string_view text, ParsedRow row, Arena* arena) {
    const bool has_escapes = split(text);
    if (parse_.format.width != 0 && cells_.size() != parse_.format.width) return false;
    for (size_t i = 0; i < parse_.columns.size(); ++i) {
      const uint32_t position = parse_.columns[i].position;
      const std::string_view cell = position < cells_.size() ? cells_[position] : std::string_view();
      if (read_common_cell(cell, has_escapes, &row[i])) continue;
      const std::optional<Value> value = read_typed(cell, arena);
      if (!value) return false;
      row[i] = *value;
    }
    return true;
  }

  static Status refusal(std::string_view text) {
    return make_error(ErrorId::kNoMatch, "a row from an earlier stage is malformed", {{"tuple", shown_line(text)}});
  }

 private:
  // Fills cells_, and returns true if the text has a backslash.
  bool split(std::string_view text) {
    cells_.clear();
    const char* begin = text.data();
    const char* const end = begin + text.size();
    const auto end_cell = [&](const char* tab) {
      cells_.emplace_back(begin, static_cast<size_t>(tab - begin));
      begin = tab + 1;
    };
    uint32_t backslashes = 0;
    const char* at = begin;
    for (; end - at >= 16; at += 16) {
      const ByteVector bytes = load_bytes(at);
      backslashes |= bits_of(bytes == each_byte('\\'));
      for (uint32_t tabs = bits_of(bytes == each_byte('\t')); tabs != 0; tabs &= tabs - 1)
        end_cell(at + std::countr_zero(tabs));
    }
    for (; at < end; ++at) {
      backslashes |= *at == '\\';
      if (*at == '\t') end_cell(at);
    }
    cells_.emplace_back(begin, static_cast<size_t>(end - begin));
    return backslashes != 0;
  }

  const Parse& parse_;
  std::vector<std::string_view> cells_;
};

class TypedWriter final : public FormatStep {
 public:
  explicit TypedWriter(const Write& write) : result_(write.slot) {
    for (const WrittenColumn& column : write.columns) slots_.push_back(column.slot);
  }

  void run(std::span<Column> slots, Selected rows, Arena* arena, Refusals*) override {
    for (const uint32_t row : rows) {
      char* const line = arena->reserve(most_typed_bytes(slots, slots_, row));
      slots[result_][row] = Value::of_text(arena->commit(put_typed(slots, slots_, row, line)));
    }
  }

 private:
  const Slot result_;
  std::vector<Slot> slots_;
};
}  // namespace

std::unique_ptr<FormatStep> make_typed_parser(const Parse& parse) {
  return std::make_unique<ParseStep<TypedFormat>>(parse);
}
std::unique_ptr<FormatStep> make_typed_writer(const Write& write) { return std::make_unique<TypedWriter>(write); }
}  // namespace rs::rows
